"""The orders of sets under which a model's picks give a certain run.

The implementation picks an element from a set, not the scheduler. So a pass must not rely on a *lucky* step, which one
order enables and another does not. Conversely, a failure is real only if some order causes it. All equal sets are given
the same order here, throughout the run, because an implementation may well do that.
"""

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from quorate.data.reasons.trace_notes import UnluckyPicks
from quorate.data.trace import Trace
from quorate.execution.explanation.explain_violation import with_notes
from quorate.language.model import Model
from quorate.language.runtime.picks import Precedence
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import step_label

MAX_ORDERS = 256
"""Forgetting the other orders can only leave a real failure unconfirmed, and the verdict inconclusive."""

type PartialOrder = frozenset[Precedence]
type Runs = Sequence[tuple[PartialOrder, Transition | None]]
"""The runs of one step: the order that each assumes, and its outcome, which is None if it is disabled."""


@dataclass(frozen=True)
class SetOrders:
    """Transitive partial orders, each of which meets all requirements so far, however it is completed."""

    steps_from: Callable[[State], list[Runs]]
    orders: tuple[PartialOrder, ...] = (frozenset(),)

    @classmethod
    def of(cls, model: Model) -> SetOrders:
        return cls(functools.cache(lambda state: list(_steps(model, state))))

    def __bool__(self) -> bool:
        return bool(self.orders)

    def with_step(self, state: State, test: Callable[[Transition], bool]) -> SetOrders:
        """Keep the orders under which some step from `state` passes the test."""
        runs = itertools.chain.from_iterable(self.steps_from(state))
        return self._with_any([order for order, step in runs if step is not None and test(step)])

    def without_step(self, states: Iterable[State], test: Callable[[State, Transition], bool]) -> SetOrders:
        """Keep the orders under which at least one of the `states` has no step that passes the test."""
        orders: list[PartialOrder] = []
        for state in states:
            remaining = self
            for runs in self.steps_from(state):
                harmless = [order for order, step in runs if step is None or not test(state, step)]
                if len(harmless) < len(runs):
                    remaining = remaining._with_any(harmless)
            orders += remaining.orders
        return replace(self, orders=tuple(dict.fromkeys(orders))[:MAX_ORDERS])

    def _with_any(self, alternatives: list[PartialOrder]) -> SetOrders:
        merged = itertools.starmap(_merge, itertools.product(self.orders, alternatives))
        consistent = (order for order in merged if order is not None)
        return replace(self, orders=tuple(dict.fromkeys(itertools.islice(consistent, MAX_ORDERS))))


def can_be_deadlock(model: Model, state: State) -> bool:
    """Return True if a state has no step, under some order of its sets."""
    return bool(SetOrders.of(model).without_step([state], lambda *_: True))


def picking_actions(model: Model, states: Iterable[State]) -> tuple[str, ...]:
    """Return the actions whose outcome depends on a pick in one of the states."""
    names = []
    for runs in (runs for state in states for runs in _steps(model, state)):
        if any(step != runs[0][1] for _, step in runs):
            names += [step_label(model, step.action) for _, step in runs if step is not None]
    return tuple(dict.fromkeys(names))


def with_unlucky_picks(trace: Trace, model: Model, states: Iterable[State]) -> Trace:
    """If these states have picks, name them in place of the `blocked` steps, whose reasons assume one fixed order."""
    actions = picking_actions(model, states)
    return with_notes(replace(trace, blocked=()), UnluckyPicks(actions)) if actions else trace


def _steps(model: Model, state: State) -> Iterator[Runs]:
    interpreter = model._interpreter
    picking = {each.name: each for each in model._meta.actions if each.kind != "init" and interpreter.may_pick(each)}
    yield from ([(frozenset(), step)] for step in interpreter.transitions(state) if step.action not in picking)
    for action in picking.values():
        for arguments, before in interpreter.declared_choices(action, state):
            yield [(frozenset(picked.tape.order), step) for picked, step in interpreter.runs(action, arguments, before)]


def _merge(order: PartialOrder, additions: PartialOrder) -> PartialOrder | None:
    """Return the transitive closure of both, or None if they contradict each other."""
    for source, first, second in additions:
        if (source, second, first) in order:
            return None
        earlier = {first, *(element for key, element, other in order if (key, other) == (source, first))}
        later = {second, *(element for key, other, element in order if (key, other) == (source, second))}
        order |= set(itertools.product([source], earlier, later))
    return order
