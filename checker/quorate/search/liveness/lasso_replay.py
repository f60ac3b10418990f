"""Runs that never end, run again by native Python: every step of them is one of the model's own, the loop is fair, and
the property is false of it."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from typing import Any

from quorate.data.reasons.trace_notes import MOST_NAMED, LostForEver, NeverTaken, RunIsStuck, in_words
from quorate.data.trace import Trace
from quorate.execution.explain_property import Reason, because, explain_property, show
from quorate.execution.explain_step import values_at
from quorate.execution.lasso_evaluation import LassoTruth, may_change, unfair_to
from quorate.execution.refinement_check import not_refined
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.runtime_errors import fault_of
from quorate.language.state import State, Transition
from quorate.search.bfs import Search
from quorate.search.liveness.fairness import Groups
from quorate.search.liveness.lasso import Lasso
from quorate.search.replay import Replay

"""How many of the steps that never happen are named."""


class LassoReplay:
    """Turns what was found in the graph into replayed traces."""

    def __init__(self, model: Model, search: Search, groups: Groups) -> None:
        self.model, self.search, self.groups = model, search, groups
        self.replay = Replay(model, search.kernel, search, ())

    def fault(self, path: tuple[int, ...], condition: Callable[..., Any]) -> Trace:
        """The trace to a state in which a condition cannot be evaluated."""
        states = self.states(path)
        try:
            condition(self.model.at(states[-1]))
        except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
            found = dataclasses.replace(fault_of(error, condition.__name__, {}), values=values_at(error))
            return self.replay.trace("fault", None, states, found)
        raise self.replay.disagreement(f"{condition.__name__} can be evaluated natively where the kernel fails")

    def lost(self, prop: Property, path: tuple[int, ...], count: int) -> Trace:
        """The trace to a state from which a condition can no longer be reached; there are `count` such states."""
        states = self.states(path)
        if prop(self.model.at(states[-1])):
            raise self.replay.disagreement(f"{prop.name} is true natively in a state from which it is out of reach")
        reason = explain_property(prop, self.model.at(states[-1])) or Reason(prop.name)
        trace = self.replay.trace("recoverable", prop.name, states)
        return because(trace, reason, in_words(LostForEver(count)))

    def lasso(self, prop: Property, lasso: Lasso) -> Trace:
        """The trace of a lasso. Its last step leads back to the state with the index `loop`, unless the run stops."""
        prefix = self.states(lasso.prefix)
        taken = self._steps(lasso, prefix[-1])
        loop = [step.state for step in taken if step.state is not None]
        truth = LassoTruth(prop, self.model, prefix[:-1], [prefix[-1], *loop[:-1]])
        if not truth.is_false:
            raise self.replay.disagreement(f"{prop.name} is true natively of the run that was found to violate it")
        self._check_fairness(taken, [prefix[-1], *loop[:-1]])
        run = self.replay.run(prefix).then(*taken)
        trace = self.replay.participants.trace(prop.kind, prop.name, run, None, truth.why(), len(prefix) - 1)
        is_stuck = not loop and not any(True for _ in self.model.transitions(prefix[-1]))
        return dataclasses.replace(trace, is_stuck=is_stuck)

    def refuted(self, prop: Property, path: tuple[int, ...]) -> Trace:
        """The trace of steps after which a property of runs is false, however they go on."""
        states = self.states(path)
        truth = LassoTruth(prop, self.model, states[:-1], states[-1:])
        if not truth.is_refuted:
            raise self.replay.disagreement(f"{prop.name} may still come true natively, and was found to be false")
        return because(self.replay.trace(prop.kind, prop.name, states), truth.why())

    def not_refined(self, prop: Refinement, lasso: Lasso, *, is_whole: bool) -> Trace:
        """The trace of a run that is none of another model, with the reason. Without a loop it is looked at up to its
        end; `is_whole` says that it goes on for ever."""
        prefix = self.states(lasso.prefix)
        taken = self._steps(lasso, prefix[-1])
        states = [*prefix, *(step.state for step in taken if step.state is not None)]
        loop = len(prefix) - 1 if is_whole else None
        why = not_refined(prop, self.model, states, loop)
        if why is None:
            raise self.replay.disagreement(f"native Python finds that {prop.name} is true of a run that violates it")
        trace = self.replay.participants.trace(prop.kind, prop.name, self.replay.run(prefix).then(*taken), loop=loop)
        return because(trace, None, in_words(why))

    def states(self, numbers: tuple[int, ...]) -> list[State]:
        """The native states with these ids, of a run."""
        return self.replay.grown([self.replay.decode(self.search.store.state(number)) for number in numbers])

    def _loop(self, lasso: Lasso) -> tuple[list[State], list[Transition]]:
        """The states of the loop, each once, and its steps."""
        start = self.states(lasso.prefix)[-1]
        taken = self._steps(lasso, start)
        return [start, *(step.state for step in taken[:-1] if step.state is not None)], taken

    def _steps(self, lasso: Lasso, start: State) -> list[Transition]:
        """The native steps of the loop, which begins in a state."""
        found: list[Transition] = []
        for label, number in lasso.loop:
            action, arguments = self.groups.step(label)
            new, old = self.replay.decode(self.search.store.state(number)), found[-1].state if found else start
            assert old is not None
            steps = (step for step in self.model.transitions(old, only=action) if step.state == new)
            step = next((step for step in steps if arguments.items() <= step.arguments.items()), None)
            if step is None:
                raise self.replay.disagreement("the kernel takes a step in a loop that native Python does not")
            found.append(step)
        return found

    def _check_fairness(self, taken: list[Transition], states: list[State]) -> None:
        """That the loop is fair as the model declares."""
        action = unfair_to(self.model, states, [[(step.action, step.arguments)] for step in taken])
        if action is not None:
            raise self.replay.disagreement(f"a loop that was found to be fair puts {action} off for ever")

    # -- words

    def starved(self, lasso: Lasso) -> RunIsStuck | NeverTaken | None:
        """What could happen in the loop and never does, if there is something."""
        states, steps = self._loop(lasso)
        taken = {self._call(step): step.action for step in steps}
        offered: list[dict[str, Any]] = []
        for state in states:
            offered.append(
                {self._call(step): step.action for step in self.model.transitions(state) if may_change(step, state)}
            )
        calls = {call: action for found in offered for call, action in found.items() if call not in taken}
        # actions of which nothing ever happens say more than single steps
        idle = dict.fromkeys(action for action in calls.values() if action not in taken.values())
        names = list(idle) or list(calls)
        if not names:
            return None if lasso.loop else RunIsStuck()
        if not lasso.loop:
            return NeverTaken(tuple(names), "at the end")
        always = all(
            any(name in (call, action) for call, action in found.items())
            for found in offered
            for name in names[:MOST_NAMED]
        )
        return NeverTaken(tuple(names), "always" if always else "again and again")

    @staticmethod
    def _call(step: Transition) -> str:
        return f"{step.action}({', '.join(show(value) for value in step.arguments.values())})"
