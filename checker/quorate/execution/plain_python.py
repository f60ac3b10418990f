"""A model whose every action and property runs on plain Python objects, as a second opinion on the other engines.

It calls the model's own functions on ordinary lists, sets, dicts and dataclasses, and saves the state by value after
each step. It uses none of the compiler's or the interpreter's rules for references and snapshots.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from quorate.language.actions import Action
from quorate.language.code_analysis.call_graph import model_functions
from quorate.language.model import Model
from quorate.language.objects.step import ObjectStep
from quorate.language.runtime.interpreter import Interpreter


class PlainInterpreter(Interpreter):
    """The interpreter of a model from `in_plain_python`."""

    def new_step(self, view: Any) -> ObjectStep:
        return ObjectStep(view, is_lazy=False)

    def runs_on_objects(self, action: Action) -> bool:
        return True

    def call(
        self, action: Action, view: Any, arguments: Mapping[str, Any], body: Callable[..., Any] | None = None
    ) -> None:
        # This saves the constants before any step can change one.
        constants = self.constants
        step = self.new_step(view)
        try:
            self.on_tape(action, arguments, body)(view, **step.arguments(action, arguments))
            view._working.update(step.changes())
        finally:
            constants.restore()
        step.close()

    def holds(self, condition: Callable[..., Any], *views: Any) -> bool:
        return self.holds_on_objects(condition, views)

    def evaluate_condition(self, condition: Callable[..., Any], views: Sequence[Any]) -> bool:
        steps = list(map(self.new_step, views))
        try:
            return bool(condition(*views))
        finally:
            for step in steps:
                step.close()


def in_plain_python(model: Model, interpreter: Callable[[Model], PlainInterpreter] = PlainInterpreter) -> Model:
    """Return a copy of a model instance that runs on plain objects."""
    plain = object.__new__(type(model))
    vars(plain).update(vars(model))
    vars(plain)["_interpreter"] = interpreter(plain)
    return plain


@contextmanager
def fixed_set_order(model: Model) -> Iterator[None]:
    """Make the model's functions iterate over Python's own sets in ascending order, as compiled code does.

    The order can decide whether an invariant is false or fails, and both are violations. The change is slow, and can
    wait until a difference has been found.
    """
    # Imported lazily, because most rechecks find no difference.
    from quorate.language.runtime.runtime_checks import add_runtime_checks

    codes = {function: function.__code__ for function in model_functions(model)}
    try:
        for function in codes:
            add_runtime_checks(function, type(model), is_predicate=False)
        yield
    finally:
        for function, code in codes.items():
            function.__code__ = code
