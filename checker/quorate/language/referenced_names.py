"""What the code of a model mentions, by names."""

from __future__ import annotations

from types import FunctionType

from quorate.language.actions import ActionDeclaration
from quorate.language.database.declarations import Transaction
from quorate.language.model import Model
from quorate.language.source.parse_cache import names_in


def names_of_steps(model: type[Model]) -> set[str]:
    """The names of the steps of a model, and of all methods that they call; helpers of properties are none of them."""
    names = [
        name
        for owner in model.__mro__
        for name in vars(owner)
        if isinstance(model.lookup(name), ActionDeclaration | Transaction)
    ]
    used: set[str] = set()
    while names:
        name = names.pop()
        if name in used:
            continue
        used.add(name)
        for owner in model.__mro__:
            function = vars(owner).get(name)
            body = function.body if isinstance(function, ActionDeclaration | Transaction) else function
            if isinstance(body, FunctionType) and issubclass(owner, Model) and owner is not Model:
                names += names_in(body.__code__)
    return used
