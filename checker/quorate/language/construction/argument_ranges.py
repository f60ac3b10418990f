"""Backward compatibility for `@action(x=variable)`, where the variable is a Set, Seq or Bag.

`x` ranges over the variable's current elements. Up to release b837b05 it ranged over all values of the variable's type.
An action that type-checks only with the legacy meaning keeps it. `x=elements(variable)` is never ambiguous.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from quorate.language.actions import Action
from quorate.language.collection_arguments import StateDomain


def disambiguate_ranges(model: Any, action: Action, compiles: Callable[[Any, Action], bool]) -> Action:
    """Decide whether `x=variable` ranges over the elements of the variable or, as formerly, over its whole type. Prefer
    the elements if that type-checks, and warn if the former meaning type-checks."""
    implicit = {name: dom for name, dom in action.contents.items() if isinstance(dom, StateDomain) and dom.is_implicit}
    if not implicit:
        return action
    types = {name: model._resolver.type(dom.variable) for name, dom in implicit.items()}
    contents = {name: dom for name, dom in action.contents.items() if name not in implicit}
    legacy = replace(action, arguments={**action.arguments, **types}, contents=contents)
    if not compiles(model, legacy):
        return action
    name, var = next(iter(implicit.items()))
    by_type = f"{name}={var.type_source}"
    is_ambiguous = compiles(model, action)
    if is_ambiguous:
        message = (
            f"{name}={var} ranges over the elements of {var}; in earlier releases it ranged over all values of its "
            f"type. Write {name}=elements({var}) for the elements, or {by_type} for the type."
        )
    else:
        message = f"{name}={var} for all values of the type of {var} is deprecated. Write {by_type}."
    code = action.body.__code__
    # Unlike a DeprecationWarning, a FutureWarning is shown by default.
    registry = action.body.__globals__.setdefault("__warningregistry__", {})
    warnings.warn_explicit(message, FutureWarning, code.co_filename, code.co_firstlineno, registry=registry)
    return action if is_ambiguous else legacy
