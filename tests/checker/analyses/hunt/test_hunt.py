"""The hunt for violations beyond the searched bounds."""

import pytest

from quorate import (
    Bool,
    Bound,
    History,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    action,
    invariant,
    receive,
    require,
    within,
)
from quorate.analyses.hunt.hunt import hunt
from quorate.analyses.hunt.novelty import NoveltySearch
from quorate.analyses.hunt.plan import plan_hunt
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.host.deadline import Deadline
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions


class Rounds(Model):
    nodes = Param(2, minimum=1, maximum=3)
    max_round = Bound(1, minimum=1)
    crashes = Param(1, minimum=0)
    N = Node(nodes)
    round = Map(N, Int(0, max_round), init=0)

    @action(n=N)
    def advance(self, n):
        within(self.round[n] < self.max_round)
        self.round[n] += 1

    @invariant
    def stay_close(self):
        return all(self.round[a] - self.round[b] < 3 for a in self.N for b in self.N)


FREE = ["nodes", "max_round", "crashes"]


def never():
    return False


def test_the_plan_raises_each_parameter_and_repeats_no_search():
    searched = [{"max_round": 2, "crashes": 0}, {"nodes": 3}]
    plan = [values for _, values in plan_hunt(Rounds(), FREE, searched)]
    assert {"nodes": 2, "max_round": 3, "crashes": 0} in plan
    assert {"nodes": 2, "max_round": 1, "crashes": 2} in plan
    assert {"nodes": 2, "max_round": 2, "crashes": 0} not in plan
    assert max(values["nodes"] for values in plan) == 2, "3 is the maximum, and has been searched"


@pytest.mark.never_demoted
def test_a_violation_one_step_beyond_the_searched_bounds_is_found():
    result = hunt(ModelBuild(Rounds), FREE, [{"max_round": 2}], deadline=Deadline(600, never))
    assert result.violation.parameters["max_round"] == 3
    assert result.violation.trace.property == "stay_close"


@pytest.mark.slow
def test_a_hunt_that_finds_nothing_ends_when_its_searches_do():
    result = hunt(ModelBuild(Rounds), ["crashes"], [{}], deadline=Deadline(600, never))
    assert result.violation is None
    assert result.instances == 1


class Haystack(Model):
    """A violation 30 steps deep, among 10**10 combinations of independent counters."""

    a = Int(0, 99, init=0)
    b = Int(0, 99, init=0)
    c = Int(0, 99, init=0)
    d = Int(0, 99, init=0)
    e = Int(0, 99, init=0)
    depth = Int(0, 30, init=0)

    @action(which=Int(0, 4))
    def wander(self, which):
        self.a = (self.a + int(which == 0)) % 100
        self.b = (self.b + int(which == 1)) % 100
        self.c = (self.c + int(which == 2)) % 100
        self.d = (self.d + int(which == 3)) % 100
        self.e = (self.e + int(which == 4)) % 100

    @action
    def dig(self):
        require(self.depth < 30)
        self.depth += 1

    @invariant
    def is_shallow(self):
        return self.depth < 30


class Triple(Model):
    """The violating state has no new pair of values."""

    a = Bool(init=False)
    b = Bool(init=False)
    c = Bool(init=False)

    @action(which=Int(0, 2))
    def flip(self, which):
        self.a = self.a or which == 0
        self.b = self.b or which == 1
        self.c = self.c or which == 2

    @invariant
    def not_all(self):
        return not (self.a and self.b and self.c)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("model", "steps"), [(Triple, 3), (Haystack, 30)])
def test_the_novelty_search_finds_a_violation_in_few_states(model, steps):
    # A breadth-first search of Haystack stores C(35, 6) = 1,623,160 states before it reaches depth 30.
    options = SearchOptions(Limits(max_states=50_000), never, threads=1)
    with Exploration(ModelBuild(model), model._meta.model_properties(), options, NoveltySearch) as exploration:
        assert len(exploration.result().trace.steps) - 1 == steps


class Started(Rounds):
    @invariant
    def stay_close(self):
        return all(self.round[n] < 3 for n in self.N if self.round[n] > 0)


def test_the_novelty_search_can_be_interrupted_before_it_starts():
    """The initial states are still inserted, and the invariant records on them whether its range is empty."""
    model = Started()
    options = SearchOptions(Limits(), lambda: True, threads=1)
    with Exploration(ModelBuild(model), model._meta.model_properties(), options, NoveltySearch) as exploration:
        assert exploration.result().exit_code == Exit.INCONCLUSIVE


@invariant
def stays_low(m):
    return all(m.round[n] < 3 for n in m.N)


@invariant
def never_was_high(m):
    return not m.was_high


@invariant
def is_in_range(m):
    return all(m.round[n] <= m.max_round for n in m.N)


class Recorded(Rounds):
    was_high = History(Bool(init=False))
    lemmas = [stays_low, never_was_high, is_in_range]

    def advance(self, n):
        super().advance(n)
        if self.round[n] >= 3:
            self.was_high = True


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "goals", [["never_was_high"], ["stays_low"], ["never_was_high", "is_in_range"], ["stay_close", "never_was_high"]]
)
def test_the_goals_may_be_lemmas_with_or_without_history(goals):
    """Regression: a lemma among a proof's goals ended the run with "has no property"."""
    result = hunt(
        ModelBuild(Recorded), ["max_round"], [{"max_round": 2}], properties=goals, deadline=Deadline(600, never)
    )
    assert result.violation.trace.property == goals[0]


class Terms(Model):
    jobs = Bound(1, minimum=1)
    max_term = Bound(2, minimum=2)
    fatal_term = Param(5)
    is_loud = Param(True)
    N = Node(2)
    News = Message(dst=N, term=Int(0, max_term))
    net = Network(News)
    term = Map(N, Int(0, max_term), init=0)

    @action(n=N, other=N)
    def advance(self, n, other):
        within(self.term[n] < self.max_term)
        self.term[n] += 1
        if self.is_loud:
            self.net.send(self.News(other, self.term[n]))

    @receive(News)
    def adopt(self, m):
        self.term[m.dst] = max(self.term[m.dst], m.term)

    @invariant
    def safe(self):
        return self.is_loud or all(self.term[n] < self.fatal_term for n in self.N)


@pytest.mark.slow
@pytest.mark.parametrize("fatal_term", [6, 7])
def test_the_search_with_the_most_rounds_is_repeated_with_six(fatal_term):
    loud = {"jobs": 2, "max_term": 2, "fatal_term": fatal_term, "is_loud": True}
    quiet = {"jobs": 1, "max_term": 3, "fatal_term": fatal_term, "is_loud": False}
    starts = [loud | {"jobs": 1}, loud, quiet]
    result = hunt(ModelBuild(Terms()), ["jobs", "max_term"], [], covers=True, starts=starts, deadline=Deadline(60))
    assert result.covered[0] == loud | {"max_term": 3}
    if fatal_term == 6:
        assert result.values == quiet | {"max_term": 6}
    else:
        assert (result.violation, result.covered[1:]) == (None, (quiet | {"max_term": 6},))


@pytest.mark.slow
def test_waiting_for_the_processor_does_not_end_the_search_with_the_most_rounds():
    """The deadline's clock stands still, as the CPU time does while other jobs run."""
    start = {"jobs": 1, "max_term": 3, "fatal_term": 6, "is_loud": False}
    deadline = Deadline(1e-6, clock=lambda: 0.0)
    result = hunt(ModelBuild(Terms()), ["max_term"], [], covers=True, starts=[start], deadline=deadline)
    assert result.values == start | {"max_term": 6}
