"""The representations of a Counter, a dict that may lack keys, and a view such as `m.values()`.

The IR has only total maps, so none of these is a value. Each is stored in ordinary locals, and `dict_operations` lowers
the supported uses. Any other use is refused where it lowers the name.
"""

from dataclasses import dataclass

from quorate.compiler import ir
from quorate.language.types import Type


@dataclass(frozen=True)
class CountedItems:
    """A Counter, as the slot of the list of all items that it has counted."""

    slot: int


@dataclass(frozen=True)
class ListedEntries:
    """A dict, as the parallel lists of the keys and values that were inserted. A key may occur several times."""

    keys: ir.Expr
    values: ir.Expr


@dataclass(frozen=True)
class PartialMap:
    """A dict, as the set of its keys and a total map that has a placeholder for each other key."""

    keys: ir.Expr
    cells: ir.Expr
    value_type: Type


@dataclass(frozen=True)
class TotalMap:
    """A snapshot of a map."""

    cells: ir.Expr


DictContents = CountedItems | ListedEntries | PartialMap | TotalMap


@dataclass(frozen=True)
class LocalDict:
    """A dict or, if `view` is "keys", "values" or "items", that view of it."""

    contents: DictContents
    view: str | None = None

    @property
    def is_counter(self) -> bool:
        return isinstance(self.contents, CountedItems) and self.view is None

    def noun_phrase(self) -> str:
        if self.view is not None:
            return f"a view of {self.view}"
        return "a Counter" if self.is_counter else "a dict that may lack keys"

    def usage_hint(self, name: str) -> str:
        """Return the hint for an unsupported use of this object, which the source calls `name`."""
        if self.view is not None:
            return f"write list({name}) or set({name})"
        if self.is_counter:
            return f"read it with {name}[key], `in`, len() or a loop, and change it only with {name}[key] += 1"
        return f"read it with {name}[key], `in`, len() or a loop; for a Map, write {{k: {name}.get(k) for k in ...}}"
