"""The option type and the empty (bottom) type."""

from typing import Any

from quorate.language.types.base import Type


class OptionType(Type):
    """A value of the type `of`, or None."""

    def __init__(self, of: Type) -> None:
        self.of = of

    def key(self) -> tuple[Any, ...]:
        return (self.of,)

    @property
    def parts(self) -> tuple[Type, ...]:
        return (self.of,)

    @property
    def is_mutable(self) -> bool:
        return self.of.is_mutable

    def noun_phrase(self) -> str:
        return "None" if isinstance(self.of, NothingType) else super().noun_phrase()

    def describe(self) -> str:
        return f"Option({self.of.describe()})"

    @property
    def cardinality(self) -> int:
        return 1 + self.of.cardinality

    def rank(self, value: Any) -> int:
        return 0 if value is None else 1 + self.of.rank(value)

    def sort_key(self, value: Any) -> Any:
        return (0,) if value is None else (1, self.of.sort_key(value))

    def unrank(self, rank: int) -> Any:
        return None if rank == 0 else self.of.unrank(rank - 1)

    def check(self, value: Any) -> Any:
        return None if value is None else self.of.check(value)

    def show(self, value: Any) -> str:
        return "None" if value is None else self.of.show(value)

    def to_data(self, value: Any) -> Any:
        return None if value is None else self.of.to_data(value)

    def from_data(self, data: Any) -> Any:
        return None if data is None else self.of.from_data(data)


class NothingType(Type):
    """The bottom type, which has no values. It is the element type of an empty literal and the payload of `None`."""

    def key(self) -> tuple[Any, ...]:
        return ()

    @property
    def is_mutable(self) -> bool:
        return False

    def describe(self) -> str:
        return "nothing"

    @property
    def cardinality(self) -> int:
        return 0


def describe_collection(collection: str, element: Type) -> str:
    """Describe a collection for a message, such as "a set of Node" or "an empty set"."""
    return f"an empty {collection}" if isinstance(element, NothingType) else f"a {collection} of {element.describe()}"
