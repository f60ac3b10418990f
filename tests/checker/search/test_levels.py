"""Tests of the number of states at each depth against a reference breadth-first search in Python."""

import pytest

import quorate
from quorate import Int, Model, action, invariant, require


class Grid(Model):
    top = 4
    x = Int(0, 4, init=0)
    y = Int(0, 4, init=0)

    @action()
    def right(self):
        require(self.x < 4)
        self.x += 1

    @action()
    def double(self):
        require(self.y + self.x <= 4)
        self.y += self.x

    @invariant
    def small(self):
        return self.x + self.y < 7


def natively(model):
    """Return the size of each BFS level, computed in Python."""
    level = model.initial_states()
    seen, sizes = set(level), []
    while level:
        sizes.append(len(level))
        successors = [step.state for state in level for step in model.successors(state)]
        level = [state for state in dict.fromkeys(successors) if state not in seen]
        seen |= set(level)
    return tuple(sizes)


def test_level_sizes_match_reference_bfs():
    result = quorate.check(Grid(), properties=[])
    assert result.levels == natively(Grid())
    assert len(result.levels) == result.states.depth


@pytest.mark.parametrize("limits", [{"max_depth": 3}, {"max_states": 5}, {}])
def test_early_stop_reports_the_levels_explored_so_far(limits):
    result = quorate.check(Grid(), **limits)
    assert sum(result.levels) == result.states.distinct
    all_levels = natively(Grid())
    assert result.levels[:-1] == all_levels[: len(result.levels) - 1]
    assert result.levels[-1] <= all_levels[len(result.levels) - 1]
