"""Evaluation of a model's conditions in CPython: properties, their atoms, constraints and fairness filters.

A condition is true, is false, or raises an error. `condition_holds` keeps these outcomes apart, so a caller that treats
an error as a truth value must do so explicitly.
"""

import functools
from collections.abc import Callable
from typing import Any

from quorate.data.errors import LoadError
from quorate.data.trace import Fault
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime.runtime_errors import fault_from_exception
from quorate.language.state import State

Condition = Callable[..., Any]
_HINT = "guard the failing expression, so that the condition has a value in every state"


class ConditionError(LoadError):
    """A runtime error in the condition `name`. Unless a caller handles it, it is reported as an error in the model."""

    def __init__(self, name: str, error: Exception) -> None:
        fault = fault_from_exception(error, name, {})
        location = f" at {fault.span.path}:{fault.span.line}" if fault.span else ""
        self.detail = f"{location}: {fault.message}"
        """The source position and the cause, as the end of a sentence."""
        super().__init__(f"{name} cannot be evaluated{self.detail}", hint=_HINT)
        self.name = name
        self.error = error

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickle the error as a plain LoadError, since the model's exception need not survive pickling."""
        return functools.partial(LoadError, hint=self.hint), (self.message,)

    @functools.cached_property
    def fault(self) -> Fault:
        """The error as a `Fault`, with the values that the failing statement read."""
        # Imported lazily: most checks never explain an error.
        from quorate.execution.explanation.explain_step import explain_error

        return explain_error(self.error, self.name, {})


def condition_holds(condition: Condition, *views: Any) -> bool:
    """Evaluate a condition on `model.at(state)`, or a step invariant on the old and the new view.

    Raises ConditionError if the model's code raises an exception.
    """
    try:
        is_on_state = isinstance(views[0], Model) and views[0]._working is not None
        return views[0]._interpreter.holds(condition, *views) if is_on_state else bool(condition(*views))
    except Exception as error:
        if type(error).__module__ == "bdb":
            raise  # the user is quitting the debugger
        name = condition.name if isinstance(condition, Property) else condition.__name__
        raise ConditionError(name, error) from error


def find_condition_fault(condition: Condition, *views: Any) -> Fault | None:
    """Return the runtime error that a condition raises on these views, or None if it has a truth value."""
    try:
        condition_holds(condition, *views)
    except ConditionError as error:
        return error.fault
    return None


def violated_constraint(model: Model, state: State) -> str | None:
    """Return the name of the first constraint that prunes a state, or None. Raises ConditionError."""
    for constraint in model._meta.constraints():
        if not condition_holds(constraint, model._interpreter.at(state)):
            return constraint.name
    return None
