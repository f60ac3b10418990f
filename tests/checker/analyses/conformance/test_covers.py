"""Tests that are made from the state graph of a model."""

import pytest

from quorate import Adapter, Int, Model, Param, action, covers, require
from quorate.analyses.conformance.adapter import NotAsTheModel
from quorate.analyses.conformance.transition_tours import TourGraph
from quorate.data.errors import NothingCheckedError, UsageError
from quorate_models.lock_server import LockServer
from quorate_models.two_phase_commit import TwoPhaseCommit


class Stock(Model):
    """Things are added to a shelf and sold; some are stolen."""

    most = Param(2)
    things = Int(0, most, init=0)

    @action()
    def add(self):
        require(self.things < self.most)
        self.things += 1

    @action()
    def sell(self):
        require(self.things > 0)
        self.things -= 1

    @action()
    def steal(self):
        require(self.things > 0)
        self.things -= 1


class Shelf(Adapter):
    """Refuses in two ways: what does not fit is left outside, and what is not there cannot be sold."""

    model = Stock
    hidden = ("steal",)

    def __init__(self):
        self.things = []

    def add(self):
        if len(self.things) < 2:
            self.things.append("thing")

    def sell(self):
        self.things.pop()

    def state(self):
        return {"things": len(self.things)}


def results_of(adapter):
    """How each test of an adapter ends, by its name."""
    test = covers(adapter)
    found = {}
    for case in test.pytestmark[0].args[1]:
        if case.marks:
            found[case.id] = "skipped"
            continue
        try:
            test(*case.values)
        except Exception as error:  # noqa: BLE001 - it is what the test asks about
            found[case.id] = type(error)
        except pytest.skip.Exception:
            found[case.id] = "skipped"
        else:
            found[case.id] = "passed"
    return found


def test_each_two_steps_and_each_forbidden_one_are_a_test():
    assert results_of(Shelf) == {
        "add() at the start": "passed",
        "sell() forbidden at the start": "passed",
        "add() after add()": "passed",
        "sell() after add()": "passed",
        "add() forbidden after add()": "passed",
        "add() after sell()": "passed",
        "sell() after sell()": "passed",
        "sell() forbidden after sell()": "passed",
    }


def test_what_is_forbidden_must_not_happen():
    class Endless(Shelf):
        def add(self):
            self.things.append("thing")

    class Indebted(Shelf):
        debts = 0

        def sell(self):
            if self.things:
                self.things.pop()
            else:
                self.debts += 1

        def state(self):
            return {"things": len(self.things) - self.debts}

    for adapter, wrong in ((Endless, {"add() forbidden after add()"}), (Indebted, {"sell() forbidden at the start"})):
        failed = {name for name, result in results_of(adapter).items() if result is NotAsTheModel}
        assert wrong <= failed <= {name for name in results_of(Shelf) if "forbidden" in name}


def test_what_hidden_actions_explain_is_right():
    class Thieves(Shelf):
        def state(self):
            # the second thing is stolen at once
            del self.things[1:]
            return super().state()

    results = results_of(Thieves)
    assert {*results.values()} == {"passed", "skipped"}
    # two cannot be sold one after the other where one is all there ever is
    assert results["sell() after sell()"] == "skipped"

    class Honest(Thieves):
        hidden = ()

    assert NotAsTheModel in results_of(Honest).values()


def test_an_exception_tells_the_steps_before():
    class Broken(Shelf):
        def sell(self):
            raise RuntimeError("the till is locked")

    test = covers(Broken)
    [tour] = [case.values[0] for case in test.pytestmark[0].args[1] if case.id == "sell() after add()"]
    with pytest.raises(RuntimeError) as caught:
        test(tour)
    assert "add()" in "".join(caught.value.__notes__)


def test_an_action_that_the_code_never_takes_is_skipped_by_name():
    class Open(Shelf):
        hidden = ()

    assert results_of(Open)["steal"] == "skipped"


def test_a_beginning_unlike_that_of_the_model_is_caught():
    class Full(Shelf):
        def __init__(self):
            self.things = ["thing"]

    class Silent(Shelf):
        def state(self):
            return {}

    class Never(Adapter):
        model = Stock

        def sell(self):
            pass

        def state(self):
            return {"things": 0}

    # one thing is no state that thieves explain
    assert {*results_of(Full).values()} == {NotAsTheModel}
    assert {*results_of(Silent).values()} == {UsageError}
    with pytest.raises(NothingCheckedError):
        covers(Never)


def shortest(model):
    """How long the shortest run is that ends with each two actions: a search over states with the action before."""
    level = {(state, "") for state in model.initial_states()}
    seen, found, length = set(level), {}, 0
    while level:
        length += 1
        after = set()
        for state, before in level:
            for step in model.successors(state):
                found.setdefault((before, step.action), length)
                after.add((step.state, step.action))
        level = after - seen
        seen |= level
    return found


@pytest.mark.parametrize("model", [LockServer(clients=2), TwoPhaseCommit(resource_managers=2), Stock(most=3)])
def test_each_two_actions_are_reached_by_a_shortest_run(model):
    names = [action.name for action in model.actions if action.kind != "init"]
    lengths = {}
    for tour in TourGraph(model, names).tours():
        if tour.is_allowed:
            actions = ["", *(step.action for step in tour.steps)]
            lengths[tuple(actions[-2:])] = len(tour.steps)
    assert lengths == shortest(model)
