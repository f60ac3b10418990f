"""The two meanings of `@action(x=variable)`, where the variable is a Set, Seq or Bag.

Today `x` ranges over the variable's current elements. Up to release b837b05 it ranged over all values of the variable's
type. An action that only type-checks with the old meaning keeps it. `x=elements(variable)` is never ambiguous.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from quorate.language.actions import Action
from quorate.language.collection_arguments import Contents


def with_intended_ranges(model: Any, action: Action, compiles: Callable[[Any, Action], bool]) -> Action:
    """Return the action with the meaning that type-checks. Warns if that is the old one, or if both do."""
    bare = {name: one for name, one in action.contents.items() if isinstance(one, Contents) and one.is_implicit}
    if not bare:
        return action
    types = {name: model._resolver.type(one.variable) for name, one in bare.items()}
    contents = {name: one for name, one in action.contents.items() if name not in bare}
    old = replace(action, arguments={**action.arguments, **types}, contents=contents)
    if not compiles(model, old):
        return action
    name, place = next(iter(bare.items()))
    by_type = f"{name}={place.type_text}"
    is_ambiguous = compiles(model, action)
    if is_ambiguous:
        message = (
            f"{name}={place} ranges over the elements of {place}; in earlier releases it ranged over all values of its "
            f"type. Write {name}=elements({place}) for the elements, or {by_type} for the type."
        )
    else:
        message = f"{name}={place} for all values of the type of {place} is deprecated. Write {by_type}."
    code = action.body.__code__
    # unlike a DeprecationWarning, a FutureWarning is shown by default
    registry = action.body.__globals__.setdefault("__warningregistry__", {})
    warnings.warn_explicit(message, FutureWarning, code.co_filename, code.co_firstlineno, registry=registry)
    return action if is_ambiguous else old
