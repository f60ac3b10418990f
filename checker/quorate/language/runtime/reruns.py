"""The two cases in which a compiled action does not mean on values what it means on plain objects.

CPython also runs the actions that compile, as in a replay. It does so on *values*, Quorate's typed forms of the state,
which behave like compiled code. *Plain objects* are Python's own lists, sets and dicts, and define the semantics.

* A value cannot exceed its capacity, but an object can until the step ends.
* Values iterate in one order. If a guard ends a loop over a set, another order may reach an error before that guard.
  Compiled code reports that error (`compiler/lowering/deferred_guards.py`).

Both show as an aborted run on values, and the step then runs again on plain objects.
"""

import functools
from collections.abc import Callable, Iterable, Mapping
from typing import Any
from weakref import WeakSet

from quorate.data.trace import Fault
from quorate.language.actions import Action, StepDisabled, StepPruned
from quorate.language.objects.findings import SharedObjectError
from quorate.language.runtime.picks import PickedArguments, PickTape, all_tapes, leading_tapes, run_on_tape
from quorate.language.runtime.runtime_errors import fault_from_exception, is_beyond_python
from quorate.language.state import State, Transition
from quorate.language.types import ModelFault

type Interpreter = Any
"""The class of `interpreter.py`, which imports this module."""
DEFERRING_BODIES: WeakSet[Callable[..., Any]] = WeakSet()
"""The methods of the actions whose guards the compiler has deferred, in some instance. A needless rerun is harmless."""


def run_compiled_action(interpreter: Interpreter, action: Action, view: Any, arguments: Mapping[str, Any]) -> None:
    """Run a step on `view`, the `self` of its method, like `Interpreter.run_body`. The action must not pick."""
    try:
        interpreter.run_body(action, view, arguments, interpreter.call)
    except (ModelFault, StepDisabled, StepPruned) as abort:
        is_overflow = isinstance(abort, ModelFault) and abort.kind == "capacity"
        if not is_overflow and action.body not in DEFERRING_BODIES:
            raise
        try:
            vars(view).update(vars(_worst_run(interpreter, action, view, arguments)))
        except StepDisabled, StepPruned, SharedObjectError:
            raise
        except Exception as error:
            fault = fault_from_exception(error, action.name, {})
            # The run on values locates an error better, and allows some operations that Python does not.
            if is_beyond_python(fault) or (isinstance(abort, ModelFault) and abort.kind == fault.kind):
                raise abort from None
            raise


def overflow_on_values(interpreter: Interpreter, action: Action, state: State) -> Fault | None:
    """Return an error of an action on values, in any order, that plain objects need not have before the step ends."""
    for arguments, before in interpreter.declared_choices(action, state):
        for tape in _tapes(interpreter, action):
            picked = arguments if tape is None else PickedArguments(arguments, tape)
            run = functools.partial(interpreter.run_on_values, action, picked, before)
            step: Transition | None = run() if tape is None else run_on_tape(tape, run)
            if step is not None and is_outside_type(step):
                return step.fault
    return None


def is_outside_type(step: Transition | None) -> bool:
    return step is not None and step.fault is not None and step.fault.kind in ("capacity", "range", "none")


def _tapes(interpreter: Interpreter, action: Action) -> Iterable[PickTape | None]:
    """Return the tapes (`picks.py`) of an action whose outcome may depend on the order of a set, or else only None.

    With deferred guards it suffices that each element comes first once: an iteration that fails does so in any place.
    """
    if action.body not in DEFERRING_BODIES and not interpreter.may_pick(action):
        return [None]
    interpreter.prepare_picks(action.body)
    return all_tapes(action.name) if interpreter.may_pick(action) else leading_tapes()


def _worst_run(interpreter: Interpreter, action: Action, view: Any, arguments: Mapping[str, Any]) -> Any:
    """Run a step on plain objects. Return its view, or raise the error of any order, or else the guard's signal."""
    from quorate.language.objects.interpreted import run_step

    def call(tape: PickTape | None, action: Action, view: Any, arguments: Mapping[str, Any]) -> None:
        body = action.body if tape is None else functools.partial(run_on_tape, tape, action.body)
        run_step(action, body, view, arguments)

    aborts: list[BaseException] = []
    for tape in _tapes(interpreter, action):
        fresh = interpreter.restart(view)
        try:
            interpreter.run_body(action, fresh, arguments, functools.partial(call, tape))
        except (StepDisabled, StepPruned) as abort:
            aborts.append(abort)
        else:
            # Every iteration has passed, so all orders succeed, and with the same result.
            return fresh
    # The guards of a loop are deferred only if all of them end the step alike.
    raise aborts[0]
