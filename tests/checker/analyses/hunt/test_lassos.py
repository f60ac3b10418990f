"""The hunt for a violation of a temporal property reports bugs, and no artifacts of bounds."""

import pytest

from quorate import Bool, Bound, Int, Model, Param, action, eventually, require, within
from quorate.analyses.hunt import plan
from quorate.analyses.hunt.lassos import hunt_lasso
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow_after_first


@pytest.fixture(autouse=True)
def short_plan(monkeypatch):
    monkeypatch.setattr(plan, "LASSO_INCREASES", (0, 1, 2))


def hunt(model, *free, seconds=600):
    return hunt_lasso(ModelBuild(model), free, ["finishes"], deadline=Deadline(seconds))


class Rounds(Model):
    """It needs one round per node, and would finish if it had enough of them."""

    nodes = Param(2, minimum=2)
    max_round = Bound(2, minimum=0)
    round = Int(0, max_round, init=0)

    @action(fair="weak")
    def advance(self):
        require(self.round < self.nodes)
        self.stop_at_bound()
        self.round += 1

    def stop_at_bound(self):
        within(self.round < self.max_round)

    @eventually
    def finishes(self):
        return self.round == self.nodes


class StopsAtBound(Rounds):
    def stop_at_bound(self):
        require(self.round < self.max_round)


class OutgrowsItsType(Rounds):
    round = Int(0, 2, init=0)

    def stop_at_bound(self):
        pass


class GivesUp(StopsAtBound):
    def stop_at_bound(self):
        require(self.nodes < 4)
        super().stop_at_bound()


class Asserts(Rounds):
    def stop_at_bound(self):
        assert self.nodes < 4
        super().stop_at_bound()


class LosesLongBatches(Model):
    """Every run fills a batch up to the bound, so no counterexample replays with a larger one."""

    max_batch = Bound(1, minimum=1)
    batch = Int(0, max_batch, init=0)
    is_sent = Bool(init=False)

    @action(fair="weak")
    def fill(self):
        require(self.batch < self.max_batch)
        self.batch += 1

    @action(fair="weak")
    def send(self):
        require(self.batch == self.max_batch and self.batch < 3)
        self.is_sent = True

    @eventually
    def finishes(self):
        return self.is_sent


@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [Rounds, StopsAtBound, OutgrowsItsType])
def test_lack_of_room_is_no_bug(model):
    result = hunt(model, "nodes", "max_round")
    assert (result.violation, result.instances) == (None, 5)


@pytest.mark.parametrize(
    ("model", "values"),
    [(GivesUp, {"nodes": 4, "max_round": 2}), (Asserts, {"nodes": 4}), (LosesLongBatches, {"max_batch": 3})],
)
def test_bug_at_a_larger_value_is_found(model, values):
    result = hunt(model, *values)
    assert result.values == values
    assert result.violation.exit_code == (Exit.ASSERTION if model is Asserts else Exit.LIVENESS)


def test_no_search_starts_after_the_deadline():
    assert hunt(GivesUp, "nodes", seconds=0).instances == 0
