"""The names that a model's actions refer to, directly or through helper methods."""

from __future__ import annotations

from types import FunctionType

from quorate.language.actions import ActionDeclaration
from quorate.language.generated_steps import DeclaredTransaction
from quorate.language.model import Model
from quorate.language.source.parse_cache import referenced_names


def names_used_by_actions(model: type[Model]) -> set[str]:
    """Return the names of all actions and transactions, and every name that they use through any chain of methods."""
    pending = [
        name
        for owner in model.__mro__
        for name in vars(owner)
        if isinstance(model.lookup(name), ActionDeclaration) or isinstance(vars(owner)[name], DeclaredTransaction)
    ]
    used: set[str] = set()
    while pending:
        name = pending.pop()
        if name in used:
            continue
        used.add(name)
        for owner in model.__mro__:
            function = vars(owner).get(name)
            body = function.body if isinstance(function, ActionDeclaration | DeclaredTransaction) else function
            if isinstance(body, FunctionType) and owner is not Model:
                pending += referenced_names(body.__code__)
    return used
