"""The interpreter's fallback for actions and conditions that do not compile.

They run on plain objects (`objects/`), and on a tape that selects their picks from sets (`picks.py`).
"""

import functools
import importlib
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from quorate.language.actions import Action
from quorate.language.runtime.picks import PickedArguments, agreed_value, run_on_tape
from quorate.language.runtime.runtime_errors import fault_from_exception, is_beyond_python
from quorate.language.types import (
    ModelFault,
    Type,
)

if TYPE_CHECKING:
    from quorate.language.objects.builders import Builder
    from quorate.language.objects.constants import Constants


class ObjectFallback:
    """The base of `Interpreter`, which calls each action and condition either on values or on plain objects."""

    runs_beyond_python = 0
    """The number of steps and conditions that have run on values, because they fail on plain objects."""

    def __init__(self, model: Any) -> None:
        self.model = model
        self.meta = model._meta
        self.object_types: dict[str, Any] = {}
        """The named types that steps on plain objects have read, as they see them."""

    @functools.cached_property
    def builders(self) -> dict[str, Builder]:
        """The builders of plain objects, by variable."""
        # Imported lazily, like all of `objects/` that runs steps, to keep loading a model fast.
        from quorate.language.objects.step import variable_builders

        return variable_builders(self.model)

    @functools.cached_property
    def constants(self) -> Constants:
        from quorate.language.objects.constants import Constants

        return Constants(self.model)

    def visible_type(self, kind: Type) -> Any:
        """Return what a method sees in place of a named type."""
        return kind

    def visible_value(self, kind: Type, value: Any) -> Any:
        """Return what a method sees in place of a constant of the type `kind`."""
        return value

    def call(
        self, action: Action, view: Any, arguments: Mapping[str, Any], body: Callable[..., Any] | None = None
    ) -> None:
        """Call an action's method, or another `body` in its place, on values or on plain objects."""
        if not self.runs_on_objects(action):
            (body or action.body)(view, **arguments)
            return
        from quorate.language.objects.interpreted import run_step

        run_step(action, self.on_tape(action, arguments, body), view, arguments)

    def call_on_values(self, action: Action, view: Any, arguments: Mapping[str, Any]) -> None:
        self.on_tape(action, arguments)(view, **arguments)

    def on_tape(
        self, action: Action, arguments: Mapping[str, Any], body: Callable[..., Any] | None = None
    ) -> Callable[..., Any]:
        """Return an action's method, or `body`, as a function that makes the picks which the arguments select."""
        body = body or action.body
        if not self.may_pick(action):
            return body
        self.prepare_picks(action.body)
        return functools.partial(run_on_tape, arguments.tape if isinstance(arguments, PickedArguments) else None, body)

    def may_pick(self, action: Action) -> bool:
        """Return True if an action does not compile, so that its result may depend on the order of a set."""
        # A subclass may run a compiled action on objects, but that has no picks.
        return ObjectFallback.runs_on_objects(self, action)

    def prepare_picks(self, function: Callable[..., Any]) -> None:
        prepared = self.model._object_findings.prepared_for_picks
        if function not in prepared:
            from quorate.language.runtime.runtime_checks import prepare_picks

            prepare_picks(function, type(self.model))
            prepared.add(function)

    def prepare_steps(self) -> None:
        """Compile and import eagerly what the first step of each action would need."""
        if list(filter(self.runs_on_objects, self.meta.actions)):
            for module in ("constants", "interpreted"):
                importlib.import_module(f"quorate.language.objects.{module}")

    def runs_on_objects(self, action: Action) -> bool:
        """Return True if an action does not compile. Compile it unless the answer is cached, as after a search."""
        known = self.model._object_findings.on_objects
        if action.name not in known:
            known[action.name] = not type(self.model)._is_compiled(self.model, action)
        return bool(known[action.name])

    def holds(self, condition: Callable[..., Any], *views: Any) -> bool:
        """Evaluate a condition on views from `Interpreter.at`, or on plain objects if it does not compile."""
        if getattr(condition, "predicate", condition) not in self.model._object_findings.conditions_on_objects:
            return bool(condition(*views))
        return self.holds_on_objects(condition, views)

    def holds_on_objects(self, condition: Callable[..., Any], views: Sequence[Any]) -> bool:
        predicate = getattr(condition, "predicate", condition)
        if predicate in self.model._object_findings.conditions_on_objects:
            self.prepare_picks(predicate)
            return agreed_value(predicate.__name__, functools.partial(self._evaluate_once, condition, views))
        return self._evaluate_once(condition, views)

    def _evaluate_once(self, condition: Callable[..., Any], views: Sequence[Any]) -> bool:
        try:
            return self.evaluate_condition(condition, views)
        except (TypeError, AttributeError, ModelFault) as error:
            if not is_beyond_python(fault_from_exception(error, "", {})):
                raise
        self.runs_beyond_python += 1
        return bool(condition(*views))

    def evaluate_condition(self, condition: Callable[..., Any], views: Sequence[Any]) -> bool:
        from quorate.language.objects.interpreted import evaluate_condition

        return evaluate_condition(condition, views)
