"""Reads folders of the first format, in which Quorate pickled what it knew, classes and all.

Nothing in them is run: of a pickle only the classes below are made, and everything else is left out. That first format
does not say what a model said, but has what it was compiled to. So this is what is compared.
"""

from __future__ import annotations

import enum
import io
import pickle
import re
from dataclasses import fields, is_dataclass, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from quorate.analyses.disk_search.checkpoint import Checkpoint, CountedPlaces
from quorate.analyses.disk_search.resume_key import difference
from quorate.analyses.disk_search.tasks import Sighting, StatesPart
from quorate.codegen.coverage import plans
from quorate.compiler import ir
from quorate.compiler.fingerprint import spelled
from quorate.data.errors import QuorateError, Span
from quorate.language import types
from quorate.search.bfs import Violation

MODEL, TWINS, KNOWN = "model", "twins", "levels"


class FirstFormat:
    """A search that was begun in the first format, for one that is `wanted`, with the compiled model of today."""

    def __init__(self, folder: Path, about: dict[str, Any], wanted: dict[str, Any], system: ir.System) -> None:
        """Raises QuorateError if the files are damaged."""
        self.folder, self.about, self.wanted, self.system = folder, about, wanted, system
        self.old: ir.System = self._read(MODEL)

    def _read(self, name: str) -> Any:
        content = (self.folder / name).read_bytes()
        try:
            return _InertUnpickler(io.BytesIO(content)).load()
        except (pickle.UnpicklingError, EOFError, ValueError, TypeError, AttributeError, IndexError) as error:
            raise QuorateError(f"{self.folder / name} is damaged", hint="begin anew with an empty folder") from error

    def difference(self) -> str | None:
        """The difference between both searches, in words; None if there is none."""
        there, wanted = dict(self.about), self.wanted
        found = {**wanted, "model": there["model"], "options": there["options"]}
        if there["parameters"] != {name: str(value) for name, value in wanted["parameters"].items()}:
            found["parameters"] = there["parameters"]
        if there["properties"] != [name for name, _ in wanted["properties"]]:
            found["properties"] = [[name, ""] for name in there["properties"]]
            return difference(found, wanted)
        for part in ("variables", "actions", "constraints", "properties"):
            before = [_sense(one) for one in getattr(self.old, part)]
            today = [_sense(one) for one in getattr(self.system, part)]
            found[part] = [
                one if sense in before else [one[0], ""] for one, sense in zip(wanted[part], today, strict=True)
            ]
            if before != today and found[part] == wanted[part]:
                # something was taken out, or moved
                found[part].append(["", ""])
        return difference(found, wanted)

    def known(self) -> dict[str, Any] | None:
        """What was known of the search, as `CountedPlaces.to_data` has it; None if nothing was."""
        if not (self.folder / KNOWN).exists():
            return None
        known = vars(self._read(KNOWN))
        known["has_symmetry"] = known.pop("has_twins")
        return CountedPlaces(self.old, plans(self.old)).to_data(Checkpoint(**known))

    def symmetric(self) -> list[str]:
        """The types of nodes of which one state stands for several."""
        return [spelled(node) for node in self._read(TWINS)[0]] if (self.folder / TWINS).exists() else []

    def remove(self) -> None:
        """Remove what only the first format has."""
        for name in (MODEL, TWINS, KNOWN):
            (self.folder / name).unlink(missing_ok=True)


# -- the same sense, however it was compiled


def _sense(part: Any) -> str:
    """A part of a compiled model as text, in which what means the same is the same: locals that only stand for a
    variable are gone, others have numbers in their order, and places in the text play no part."""
    bare = _bare(part if isinstance(part, tuple) else replace(part, locals=()), {})
    seen: dict[str, int] = {}
    return re.sub(r"\bslot=\d+", lambda found: f"slot={seen.setdefault(found[0], len(seen))}", repr(bare))


def _bare(node: Any, known: dict[int, Any]) -> Any:
    """A piece of IR without places in the text. `known` are locals that stand for a variable."""
    if isinstance(node, tuple):
        # a number beside a key is where that stands
        return tuple(_bare(part, known) for part in node if not isinstance(part, int))
    if isinstance(node, ir.Local) and node.slot in known:
        return known[node.slot]
    if isinstance(node, ir.Do) and all(isinstance(one, ir.Assign) for one in node.body):
        read = {one.slot: _bare(one.value, known) for one in node.body if isinstance(one, ir.Assign)}
        if all(isinstance(value, ir.Variable) for value in read.values()):
            return _bare(node.result, known | read)
    if not is_dataclass(node) or isinstance(node, type):
        return node
    values = {one.name: _bare(getattr(node, one.name), known) for one in fields(node) if one.compare}
    return replace(node, **values | dict.fromkeys({"site", "overflow"} & values.keys()))


# -- pickles


class _LeftOut:
    """What is of no use any more, whatever it was made of."""

    def __new__(cls, *_: Any, **__: Any) -> _LeftOut:
        return super().__new__(cls)

    def __setstate__(self, state: Any) -> None:
        pass


def _enumeration(name: str, members: list[str]) -> type[enum.Enum]:
    return enum.Enum(name, members)  # type: ignore[return-value]


def _member(owner: Any, name: str) -> Any:
    """What `getattr` was pickled for: the member of an enumeration."""
    return owner[name] if isinstance(owner, enum.EnumMeta) else None


_CLASSES: dict[tuple[str, str], Any] = {
    ("quorate.errors", "Span"): Span,
    ("quorate.compiler.coerce", "Nothing"): types.NothingType,
    ("quorate.explore.search", "Violation"): Violation,
    ("quorate.explore.levels.folder", "Known"): SimpleNamespace,
    ("quorate.explore.levels.tasks", "Part"): StatesPart,
    ("quorate.explore.levels.tasks", "Seen"): Sighting,
    ("quorate.explore.levels.portable", "_enumeration"): _enumeration,
    ("builtins", "getattr"): _member,
    ("quorate.language.types", "Enumeration"): types.EnumType,
    **{("quorate.language.types", name): getattr(types, f"{name}Type") for name in ("Bool", "Int", "Node", "Option")},
    **{
        ("quorate.language.compound", name): getattr(types, f"{name}Type")
        for name in ("Record", "Message", "Union", "Map", "Set", "Seq", "Bag")
    },
    **{("builtins", kind.__name__): kind for kind in (list, tuple, set, frozenset, dict)},
}


class _InertUnpickler(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> Any:
        if module == "quorate.compiler.ir" and is_dataclass(found := vars(ir).get(name)):
            return found
        return _CLASSES.get((module, name), _LeftOut)
