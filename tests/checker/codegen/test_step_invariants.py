"""Optimized step invariant checks must agree with evaluating the invariant in Python on every step."""

from types import SimpleNamespace

import pytest

import quorate
from quorate import Int, Map, Model, Node, action, require, step_invariant
from quorate.codegen.pointwise_step_invariants import is_pointwise, only_written_key
from quorate.codegen.step_invariants import pre_state_quantifiers, quantified_map
from quorate.compiler.compile import compile_model
from quorate.data.verdict import Holds, Violated


class Levels(Model):
    """Levels rise one by one; a full one is emptied together with another."""

    N = Node(3)
    has = Map(N, Int(0, 2), init=0)

    @action(i=N)
    def fill(self, i):
        require(self.has[i] < 2)
        self.has[i] += 1

    @action(i=N, j=N)
    def empty(self, i, j):
        require(i != j and self.has[i] == 2)
        self.has[i] = 0
        self.has[j] = 0


def steps():
    """Yield every reachable step of `Levels`, computed independently of Quorate."""
    todo, seen = [(0, 0, 0)], {(0, 0, 0)}
    while todo:
        old = todo.pop()
        filled = [tuple(old[k] + (k == i) for k in range(3)) for i in range(3) if old[i] < 2]
        emptied = [
            tuple(0 if k in (i, j) else old[k] for k in range(3))
            for i in range(3)
            for j in range(3)
            if i != j and old[i] == 2
        ]
        for new in filled + emptied:
            yield tuple(SimpleNamespace(N=range(3), has=has) for has in (old, new))
            if new not in seen:
                seen.add(new)
                todo.append(new)


# Step invariants under test. The parametrization below lists the optimizations that apply to each.
def rises_by_one_or_falls(old, new):
    return all(new.has[i] in (0, old.has[i], old.has[i] + 1) for i in old.N)


def never_falls(old, new):
    return all(new.has[i] >= old.has[i] for i in old.N)


def falls_if_one_is_full(old, new):
    return all(new.has[i] >= old.has[i] or any(old.has[j] == 2 for j in old.N) for i in old.N)


def falls_if_all_are_full(old, new):
    return all(new.has[i] >= old.has[i] or all(old.has[j] == 2 for j in old.N) for i in old.N)


def falls_if_another_is_full(old, new):
    return all(new.has[i] >= old.has[i] or any(old.has[j] == 2 for j in old.N if j != i) for i in old.N)


def all_change(old, new):
    return all(new.has[i] != old.has[i] for i in old.N)


def empty_ones_rise(old, new):
    return all(new.has[i] <= 1 for i in old.N if old.has[i] == 0)


def follows_another(old, new):
    return all(new.has[i] == old.has[i] or any(new.has[j] == old.has[j] for j in old.N) for i in old.N)


def none_is_alone_in_front(old, new):
    return all(new.has[i] < 2 or any(new.has[j] > 0 for j in old.N if j != i) for i in old.N)


def something_changes(old, new):
    return any(new.has[i] != old.has[i] for i in old.N)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("condition", "by_key", "beforehand", "by_cells"),
    [
        (rises_by_one_or_falls, True, 0, True),
        (never_falls, True, 0, True),
        (falls_if_one_is_full, True, 1, True),
        (falls_if_all_are_full, True, 1, True),
        (falls_if_another_is_full, True, 0, False),
        (all_change, True, 0, True),
        (empty_ones_rise, True, 0, True),
        (follows_another, False, 0, False),
        (none_is_alone_in_front, False, 0, False),
        (something_changes, False, 0, False),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_step_invariant_verdict_matches_python(condition, by_key, beforehand, by_cells):
    class Asked(Levels):
        properties = [step_invariant(condition)]

    system = compile_model(Asked())
    condition_ir = system.properties[0].condition
    cells, hoisted = quantified_map(condition_ir), pre_state_quantifiers(condition_ir)
    assert (cells is not None) == by_key
    assert len(hoisted) == beforehand
    assert (cells is not None and is_pointwise(condition_ir, cells, hoisted)) == by_cells
    # Only `fill` writes a single map entry.
    assert [only_written_key(compiled, 0) is not None for compiled in system.actions] == [True, False]
    verdict = quorate.check(Asked()).properties[0].verdict
    assert isinstance(verdict, Holds if all(condition(old, new) for old, new in steps()) else Violated)


def test_action_that_stores_the_whole_map_and_one_cell_is_checked_at_every_key():
    class Reset(Model):
        N = Node(2)
        has = Map(N, Int(0, 2), init=0)
        properties = [step_invariant(never_falls)]

        @action(i=N)
        def take_over(self, i):
            self.has = {j: 0 for j in self.N}  # noqa: C420 - model code
            self.has[i] = 1

    quorate.check(Reset()).assert_violates("never_falls")
