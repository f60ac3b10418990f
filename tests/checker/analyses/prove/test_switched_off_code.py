"""Code that a Boolean parameter switches off neither blocks a parameterized proof nor makes it vacuous."""

import pytest
from validating import validate_fully

import quorate
from quorate import Bool, Int, Map, Model, Node, Param, Set, action, invariant, require
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.compiler.build import ModelBuild
from quorate.compiler.never_enabled import is_disabled_by_constant

pytestmark = pytest.mark.never_sampled


class Election(Model):
    servers = Param(3, minimum=1)
    fixed = Param(True)
    Server = Node(servers)
    config = Map(Server, Set(Server), init=set())
    votes = Map(Server, Set(Server), init=set())
    leads = Map(Server, Bool(), init=False)

    def has_quorum(self, i):
        if self.fixed:
            return 2 * len(self.votes[i]) > self.servers
        return 3 * len(self.votes[i] & self.config[i]) > 2 * len(self.config[i])

    @action(i=Server, j=Server)
    def vote(self, i, j):
        self.votes[i].add(j)
        if self.fixed:
            return
        for k in self.Server:
            if self.leads[k]:
                self.config[i] = self.config[k]

    @action(i=Server)
    def win(self, i):
        require(self.has_quorum(i))
        self.leads[i] = True

    @invariant
    def leaders_have_quorums(self):
        return all(self.has_quorum(i) for i in self.Server if self.leads[i])


@pytest.mark.parametrize("fixed", [True, False])
def test_code_after_an_unconditional_return_is_not_encoded(fixed):
    model = Election(fixed=fixed)
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["servers"])
    assert (solver.property_error(0) is None) == fixed
    assert (not any(solver.step_errors())) == fixed
    if fixed:
        assert validate_fully(solver, model, [0]).counts["action vote"]


class Retirement(Model):
    servers = Param(2, minimum=1)
    fixed = Param(True)
    Server = Node(servers)
    member = Map(Server, Bool(), init=True)
    leads = Map(Server, Bool(), init=False)
    retired = Map(Server, Bool(), init=False)

    def is_member(self, i):
        listed = self.member[i]
        return self.fixed or listed

    @action(i=Server)
    def win(self, i):
        require(not self.retired[i])
        self.leads[i] = True

    @action(i=Server)
    def retire(self, i):
        require(self.leads[i] and not self.is_member(i))
        self.leads[i] = False
        self.retired[i] = True

    @invariant
    def retired_do_not_lead(self):
        return not any(self.leads[i] and self.retired[i] for i in self.Server)


class ReturnsEarly(Retirement):
    def is_member(self, i):
        if self.fixed:
            return True
        return self.member[i]


class GuardsWithALocal(Retirement):
    def retire(self, i):
        may_retire = not self.fixed and self.leads[i]
        require(may_retire)
        self.leads[i] = False


class Reassigns(Retirement):
    def is_member(self, i):
        is_listed = self.fixed
        if self.leads[i]:
            is_listed = self.member[i]
        return is_listed


class AlwaysTrueByType(Retirement):
    age = Int(0, 3, init=0)

    def is_member(self, i):
        listed = self.member[i]
        return self.age < 4 or listed


def is_retire_disabled(model):
    [retire] = [action for action in ModelBuild(model).system(()).actions if action.name == "retire"]
    return is_disabled_by_constant(model, retire)


@pytest.mark.parametrize("model", [Retirement, ReturnsEarly, GuardsWithALocal])
def test_a_parameter_disables_an_action_through_helpers_and_locals(model):
    assert is_retire_disabled(model())
    assert not is_retire_disabled(model(fixed=False))


@pytest.mark.parametrize("model", [Reassigns, AlwaysTrueByType])
def test_a_guard_that_no_parameter_decides_does_not_disable_an_action(model):
    assert not is_retire_disabled(model())


@pytest.mark.slow
@pytest.mark.parametrize(("fixed", "verdict"), [(True, "proved"), (False, "vacuous")])
def test_a_proof_is_vacuous_only_if_no_parameter_disables_the_dead_action(fixed, verdict):
    class MembersStay(Retirement):
        @invariant
        def all_are_members(self):
            return all(self.member[i] for i in self.Server)

    assert (
        quorate.prove(MembersStay(fixed=fixed), unbounded=["servers"], workers=1, generalize=False).verdict.name
        == verdict
    )
