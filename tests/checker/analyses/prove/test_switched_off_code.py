"""Code that a Boolean parameter switches off neither blocks a parameterized proof nor makes it vacuous."""

import pytest

from quorate import Bool, Map, Model, Node, Param, Set, action, invariant, require
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation.validate import validate_encoding
from quorate.compiler.build import ModelBuild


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
        return 2 * len(self.votes[i] & self.config[i]) > len(self.config[i])

    @action(i=Server, j=Server)
    def vote(self, i, j):
        self.votes[i].add(j)
        if self.fixed:
            return
        for k in self.Server:
            if self.leads[k]:
                self.config[i] = self.config[k]
                break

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
    solver = ParameterizedSolver(ModelBuild(model), model.model_properties(), ["servers"])
    assert (solver.property_error(0) is None) == fixed
    assert (not any(solver.step_errors())) == fixed
    if fixed:
        assert validate_encoding(solver, model, [0])["action vote"]
