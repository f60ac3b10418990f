"""Validation of the names in `@invariant(uses=[...])`."""

from collections.abc import Iterator, Sequence

from quorate.data.errors import did_you_mean
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at


def check_uses(model: type, properties: Sequence[Property]) -> None:
    """Raise LoadError if one of `properties` uses a name that is not an invariant of `properties` or of `model`.

    The invariants of base classes count, so that a subclass can shorten `properties` or `lemmas`.
    """
    users = [prop for prop in properties if prop.uses]
    if not users:
        return
    kinds = {prop.name: prop.kind for prop in (*inherited_properties(model), *properties)}
    invariants = [name for name, kind in kinds.items() if kind == "invariant"]
    for prop in users:
        for entry, name in zip(prop.uses or (), prop.used_names, strict=True):
            if name in invariants:
                continue
            hint = f"add {name} to `lemmas`, or remove it from `uses`"
            if name in kinds:
                hint = "only an @invariant can be a hypothesis; remove it from `uses`"
            elif isinstance(entry, str):
                hint = did_you_mean(name, (other for other in invariants if other != prop.name)) or hint
            message = f"{prop.name} uses {name}, which is not an invariant or lemma of {model.__name__}"
            raise error_at(model, "Q008", message, prop.name if hasattr(model, prop.name) else "lemmas", hint)


def inherited_properties(model: type, lists: Sequence[str] = ("properties", "lemmas")) -> Iterator[Property]:
    """Yield the properties that the model and its bases declare, as attributes or in the named `lists`."""
    for base in reversed(model.__mro__):
        for name, value in vars(base).items():
            is_list = name in lists and isinstance(value, list | tuple)
            yield from (entry for entry in (value if is_list else [value]) if isinstance(entry, Property))
