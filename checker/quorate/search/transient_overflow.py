"""Steps that exceed the type of a collection only before they end, such as `append` followed by `pop`.

Such a step is legal, but compiled code has no room for the value and reports an error. Whether a reachable step does
this is known only once a search takes it. The action then counts as code that does not compile, and the search starts
again. A model without such a step loses nothing, whereas a static test would also deny the IR, and so proofs, to many
models that never overflow.
"""

import functools
from collections.abc import Callable
from typing import Any, cast

from quorate.compiler.build import ModelBuild, as_build
from quorate.data.errors import Diagnostic, NotCompiledError
from quorate.language.model import Model
from quorate.language.runtime.reruns import overflow_on_values
from quorate.language.state import State


class TransientOverflowError(NotCompiledError):
    """The refusal of a compiled `action`. An analysis that needs the IR reports it like any code in CPython."""

    action: str


def raise_transient_overflow(model: Model, name: str, state: State) -> None:
    """Raise TransientOverflowError if that explains why an action fails in the IR, but not in Python."""
    action = next((action for action in model._meta.actions if action.name == name), None)
    if action is None or name in dict(model._transient_overflows):
        return
    if (fault := overflow_on_values(model._interpreter, action, state)) is None:
        return
    message = "exceeding the type of a collection inside a step does not compile"
    hint = "test or make room before this line, so that the value always fits"
    limit = Diagnostic("Q312", message, fault.span, hint, is_limit=True)
    error = TransientOverflowError(f"{type(model).__name__} must compile for this analysis", diagnostics=(limit,))
    error.action = name
    raise error


def interpreting_overflows[Search: Callable[..., Any]](search: Search) -> Search:
    """Make a search of a model or a build start again, with each action in CPython that has a transient overflow."""

    @functools.wraps(search)
    def repeat(model: Any, *arguments: Any, **options: Any) -> Any:
        while True:
            try:
                return search(model, *arguments, **options)
            except TransientOverflowError as error:
                build = as_build(model, options.get("cache_dir")).with_overflow(error.action, *error.diagnostics)
                model = build if isinstance(model, ModelBuild) else build.model

    return cast("Search", repeat)
