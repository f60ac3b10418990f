"""Detection of declarations that lack `init=`, but that methods use as state variables.

Such a declaration names a type, so nearly every use is a compile error, and each has a different message. To replace
them all with one error at the declaration, the model is compiled again as if the declaration were a variable.
"""

import copy
import re
from collections.abc import Callable, Collection, Sequence

from quorate.data.errors import Diagnostic
from quorate.language.construction.initial_value_hints import missing_init_error, possible_variables
from quorate.language.model import Model, user_classes


def blame_missing_inits(
    model: Model, errors: Sequence[Diagnostic], method_errors: Callable[[Model], Sequence[Diagnostic]]
) -> tuple[list[str], list[Diagnostic]]:
    """Return the declarations whose missing `init=` causes some of the `errors`, and the errors to report instead.

    `method_errors` compiles the methods of a model.
    """
    candidates = possible_variables(model, user_classes(type(model)))
    if not any(_errors_around(name, errors) for name in candidates):
        return [], list(errors)
    blamed: list[str] = []
    original = remaining = method_errors(model)
    # One error can hide another in the same statement, so each success restarts the search.
    pending = list(candidates)
    while pending:
        name = pending.pop(0)
        if not _errors_around(name, remaining):
            continue
        trial = method_errors(_with_variables(model, [*blamed, name]))
        if _is_improvement(name, remaining, trial):
            blamed.append(name)
            remaining = trial
            pending = [other for other in candidates if other not in blamed]
    resolved = {error for error in original if error not in remaining}
    # History updates are compiled separately, so the trial does not cover their errors.
    resolved |= {error for name in blamed for error in _errors_around(name, errors) if error not in original}
    unrelated = [error for error in errors if error not in resolved]
    revealed = [error for error in remaining if error not in original]
    return blamed, [*(missing_init_error(model, name) for name in blamed), *unrelated, *revealed]


def _is_improvement(name: str, before: Sequence[Diagnostic], after: Sequence[Diagnostic]) -> bool:
    """Return True if making `name` a variable removed errors, as opposed to breaking its valid uses as a type."""
    old = _errors_around(name, before)
    new = _errors_around(name, after)
    at_the_name = [error for error in old if re.fullmatch(rf"\w+\.{name}", _marked_text(error))]
    return len(new) < len(old) or any(error not in new for error in at_the_name)


def _errors_around(name: str, errors: Sequence[Diagnostic]) -> list[Diagnostic]:
    """Return the errors whose marked code contains the attribute `name`."""
    return [error for error in errors if re.search(rf"\.{name}\b", _marked_text(error))]


def _marked_text(error: Diagnostic) -> str:
    return "" if error.span is None else error.span.text()


def _with_variables(model: Model, names: Collection[str]) -> Model:
    """Return a copy of the model in which the named types are state variables. It can be compiled, but not run."""
    meta = copy.copy(model._meta)
    meta.variables = {**meta.variables, **{name: meta.types[name] for name in names}}
    trial = object.__new__(type(model))
    vars(trial).update(vars(model), _meta=meta, _guards={})
    return trial
