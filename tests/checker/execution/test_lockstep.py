"""Shrinking a run that only one version allows."""

import itertools

from quorate import Int, Model, action, require
from quorate.execution.divergence.lockstep import LockstepReplay
from quorate.execution.divergence.translation import VersionTranslator


class Lenient(Model):
    level = Int(0, 3, init=0)
    noise = Int(0, 1, init=0)

    @action()
    def climb(self):
        require(self.level < 3)
        self.level += 1

    @action()
    def hum(self):
        self.noise = 1 - self.noise

    @action()
    def fall(self):
        require(self.level > 0)
        self.level = 0


class Strict(Lenient):
    @action()
    def fall(self):
        require(self.level == 1 or (self.level == 2 and self.noise == 1))
        self.level = 0


def shrunk_from_the_start(replay, run):
    """Shrink a run by replaying each candidate in full."""
    for index in reversed(range(len(run.steps) - 1)):
        run = replay.own_prefix(run.start, [*run.steps[:index], *run.steps[index + 1 :]]) or run
    return run


def test_shrinking_from_known_positions_equals_replaying_each_candidate():
    leader, follower = Lenient(), Strict()
    replay = LockstepReplay(leader, follower, VersionTranslator(follower, leader))
    [start] = leader.initial_states()
    climbed = next(step for step in leader.successors(start) if step.action == "climb")
    steps = list(leader.successors(climbed.state))
    runs = [run for wanted in itertools.product(steps, repeat=5) if (run := replay.own_prefix(start, wanted))]
    shrunk = [list(replay.shrunk(run).steps) for run in runs]
    assert shrunk == [list(shrunk_from_the_start(replay, run).steps) for run in runs]
    assert any(len(short) < len(run.steps) - 1 for short, run in zip(shrunk, runs, strict=True))
