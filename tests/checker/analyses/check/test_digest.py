"""The state digest, which depends on the set of reachable states and not on the search order."""

import pytest

from quorate import Int, Model, Param, action, check, invariant, layout_report, require


class Grid(Model):
    """Two numbers that go up in steps."""

    size = Param(40, minimum=0)
    x = Int(0, 100, init=0)
    y = Int(0, 100, init=0)

    @action()
    def right(self):
        require(self.x < self.size)
        self.x += 1

    @action()
    def up(self):
        require(self.y < self.size)
        self.y += 1


class UpFirst(Grid):
    """The same states, met in another order."""

    def right(self):
        require(self.x < self.size and (self.y == self.size or self.x < self.y))
        self.x += 1

    @action()
    def jump(self):
        require(self.y < self.x)
        self.y = self.x

    @action()
    def back(self):
        require(self.x > 0)
        self.x -= 1

    @action()
    def down(self):
        require(self.y > 0)
        self.y -= 1


class Hole(Grid):
    """The same but for one state at the far corner."""

    def up(self):
        require(self.y < self.size and (self.x, self.y) != (self.size, self.size - 1))
        self.y += 1

    def right(self):
        require(self.x < self.size and (self.x, self.y) != (self.size - 1, self.size))
        self.x += 1


@pytest.fixture
def digest(cache):
    return lambda model: check(model, cache_dir=cache, with_digest=True).digest


def test_digest_is_independent_of_search_order(digest, cache):
    first, second = (check(model, cache_dir=cache, with_digest=True) for model in (Grid(), UpFirst()))
    assert first.states.distinct == second.states.distinct == 41**2
    assert first.levels != second.levels
    assert first.digest == second.digest


class Spacious(Grid):
    """The same states, packed in other words and bits."""

    x = Int(-1000, 2**40, init=0)


def test_digest_is_independent_of_state_layout(digest):
    assert layout_report(Spacious()) != layout_report(Grid())
    assert digest(Spacious()) == digest(Grid())


def test_digest_changes_when_one_state_is_missing(digest, cache):
    assert check(Hole(), cache_dir=cache).states.distinct == 41**2 - 1
    assert digest(Hole()) != digest(Grid())


@pytest.mark.slow
def test_different_state_spaces_have_different_digests(digest):
    digests = [digest(Grid(size=size)) for size in range(30)]
    assert len(set(digests)) == len(digests)


def test_digest_is_opt_in(cache):
    assert check(Grid(), cache_dir=cache).digest is None


def test_bfs_levels_of_grid_are_its_diagonals(cache):
    result = check(Grid(size=3), cache_dir=cache)
    assert result.levels == (1, 2, 3, 4, 3, 2, 1)


def test_levels_of_stopped_search_sum_to_state_count(cache):
    class Short(Grid):
        @invariant
        def near(self):
            return self.x + self.y < 2

    result = check(Short(), cache_dir=cache)
    assert sum(result.levels) == result.states.distinct
    assert result.levels[:2] == (1, 2)
