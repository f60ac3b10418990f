"""Reordering of an execution so that PostgreSQL chooses the same deadlock victims as the model did.

A waiting client looks for a deadlock once, after `deadlock_timeout`, and aborts itself if it finds one. When statements
are typed by hand, the victim is therefore the client whose statement closes the cycle. The model allows any victim.
"""

from collections.abc import Sequence

from quorate.extensions.database.step_outcome import step_outcome
from quorate.language.model import Model
from quorate.language.state import State, Transition


def client_of(step: Transition) -> str:
    """Return the name of the client that takes a transaction's step."""
    return repr(next(iter(step.arguments.values()), ""))


def is_waiting(step: Transition) -> bool:
    """Return True if the step's statement blocks."""
    return step_outcome(step).wait is not None


def is_deadlock_victim(step: Transition) -> bool:
    """Return True if the step's statement fails because of a deadlock."""
    return step_outcome(step).is_deadlock_victim


def closes_cycle(steps: Sequence[Transition], index: int) -> bool:
    """Return True if the victim in step `index` was the last client to block."""
    last = next((step for step in reversed(steps[:index]) if is_waiting(step)), steps[index])
    return client_of(last) == client_of(steps[index])


def let_victims_close_cycles(model: Model, initial: State, steps: Sequence[Transition]) -> list[Transition]:
    """Delay each victim's blocking statement until just before its abort, if that leads to the same state."""
    result = list(steps)
    for index, step in enumerate(steps):
        if not is_deadlock_victim(step) or closes_cycle(result, index):
            continue
        start = max((i for i in range(index) if client_of(result[i]) == client_of(step)), default=index)
        before = result[start - 1].state if start else initial
        delayed = _replay(model, before, [*result[start + 1 : index], result[start]])
        if delayed and delayed[-1].state == result[index - 1].state:
            result[start:index] = delayed
    return result


def _replay(model: Model, state: State | None, steps: Sequence[Transition]) -> list[Transition]:
    """Take the same steps from another state. Return [] if one is disabled or has a different result."""
    replayed = []
    for step in steps:
        choices = () if state is None else model._interpreter.transitions(state, only=step.action)
        same = next((new for new in choices if (new.arguments, new.title) == (step.arguments, step.title)), None)
        if same is None:
            return []
        replayed.append(same)
        state = same.state
    return replayed
