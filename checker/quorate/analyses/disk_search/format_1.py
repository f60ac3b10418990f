"""Migration of search directories of format 1, which stored pickles.

The unpickler runs no stored code: it builds only allowlisted classes and discards the rest. Format 1 has no source
fingerprints, so the stored IR is compared with the current IR instead.
"""

import enum
import io
import pickle
import re
from dataclasses import fields, is_dataclass, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from quorate.analyses.disk_search.checkpoint import Checkpoint, CheckpointCodec
from quorate.analyses.disk_search.kernel_serialization import make_enum
from quorate.analyses.disk_search.key_mismatch import MODEL_SECTIONS, describe_mismatch
from quorate.analyses.disk_search.tasks import StateFinding, StateSegment
from quorate.codegen.coverage import plan_coverage
from quorate.compiler import ir
from quorate.compiler.fingerprint import canonical_type
from quorate.data.errors import QuorateError, Span
from quorate.language import types
from quorate.search.results import Violation

MODEL_FILE, SYMMETRY_FILE, LEVELS_FILE = "model", "twins", "levels"


class Format1Reader:
    """A reader for a format 1 directory, which compares it with the `wanted` resume key and the current IR."""

    def __init__(self, folder: Path, metadata: dict[str, Any], wanted: dict[str, Any], system: ir.System) -> None:
        """Load the stored IR. Raises QuorateError if its file is damaged."""
        self.folder, self.metadata, self.wanted, self.system = folder, metadata, wanted, system
        self.stored_system: ir.System = self._unpickle(MODEL_FILE)

    def _unpickle(self, name: str) -> Any:
        content = (self.folder / name).read_bytes()
        try:
            return _RestrictedUnpickler(io.BytesIO(content)).load()
        except (pickle.UnpicklingError, EOFError, ValueError, TypeError, AttributeError, IndexError) as error:
            raise QuorateError(f"{self.folder / name} is damaged", hint="start over in an empty folder") from error

    def describe_mismatch(self) -> str | None:
        """Describe how the stored search differs from the wanted one, or return None if they match."""
        stored, wanted = dict(self.metadata), self.wanted
        key = {**wanted, "model": stored["model"], "options": stored["options"], "corrections": []}
        if stored["parameters"] != {name: str(value) for name, value in wanted["parameters"].items()}:
            key["parameters"] = stored["parameters"]
        if stored["properties"] != [name for name, _ in wanted["properties"]]:
            key["properties"] = [[name, ""] for name in stored["properties"]]
            return describe_mismatch(key, wanted)
        for section in MODEL_SECTIONS:
            before = [_normalized_text(item) for item in getattr(self.stored_system, section)]
            current = [_normalized_text(item) for item in getattr(self.system, section)]
            key[section] = [
                item if text in before else [item[0], ""] for item, text in zip(wanted[section], current, strict=True)
            ]
            if before != current and key[section] == wanted[section]:
                # An entry was removed or reordered.
                key[section].append(["", ""])
        return describe_mismatch(key, wanted, is_before_1_0=True)

    def read_checkpoint(self) -> dict[str, Any] | None:
        """Return the stored checkpoint in the form of `CheckpointCodec.to_data`, or None if there is none."""
        if not (self.folder / LEVELS_FILE).exists():
            return None
        attributes = vars(self._unpickle(LEVELS_FILE))
        attributes["has_symmetry"] = attributes.pop("has_twins")
        return CheckpointCodec(self.stored_system, plan_coverage(self.stored_system)).to_data(Checkpoint(**attributes))

    def read_symmetric_types(self) -> list[str]:
        nodes = self._unpickle(SYMMETRY_FILE)[0] if (self.folder / SYMMETRY_FILE).exists() else ()
        return [canonical_type(node) for node in nodes]

    def remove_legacy_files(self) -> None:
        for name in (MODEL_FILE, SYMMETRY_FILE, LEVELS_FILE):
            (self.folder / name).unlink(missing_ok=True)


# -- IR comparison across compiler versions


def _normalized_text(part: Any) -> str:
    """Return an IR fragment as text, with aliases of variables inlined, locals renumbered and sites removed."""
    stripped = _strip_sites(part if isinstance(part, tuple) else replace(part, locals=()), {})
    slots: dict[str, int] = {}
    return re.sub(r"\bslot=\d+", lambda match: f"slot={slots.setdefault(match[0], len(slots))}", repr(stripped))


def _strip_sites(node: Any, aliases: dict[int, Any]) -> Any:
    """Return an IR node without its sites. `aliases` maps local slots to the state variables that they copy."""
    if isinstance(node, tuple):
        # An integer next to a key is that key's site.
        return tuple(_strip_sites(part, aliases) for part in node if not isinstance(part, int))
    if isinstance(node, ir.Local) and node.slot in aliases:
        return aliases[node.slot]
    if isinstance(node, ir.Do) and all(isinstance(stmt, ir.Assign) for stmt in node.body):
        read = {stmt.slot: _strip_sites(stmt.value, aliases) for stmt in node.body if isinstance(stmt, ir.Assign)}
        if all(isinstance(value, ir.Variable) for value in read.values()):
            return _strip_sites(node.result, aliases | read)
    match node:
        case ir.Fold(kind, "seq", (ir.Loop(slot, ir.Elements(_, source), (), ()),), ir.Local(_, element)):
            # The shipped models now write `list(...)` where they relied on an implicit copy.
            if slot == element and source.type == kind:
                return _strip_sites(source, aliases)
    if not is_dataclass(node) or isinstance(node, type):
        return node
    values = {field.name: _strip_sites(getattr(node, field.name), aliases) for field in fields(node) if field.compare}
    return replace(node, **values | dict.fromkeys({"site", "overflow"} & values.keys()))


# -- restricted unpickling


class _DiscardedObject:
    """An inert placeholder for an instance of any class that is not allowlisted."""

    def __new__(cls, *_: Any, **__: Any) -> _DiscardedObject:
        return super().__new__(cls)

    def __setstate__(self, state: Any) -> None:
        pass


def _enum_member(owner: Any, name: str) -> Any:
    """Look up an enum member. This replaces the `getattr` that the pickle refers to."""
    return owner[name] if isinstance(owner, enum.EnumMeta) else None


_ALLOWED_GLOBALS: dict[tuple[str, str], Any] = {
    ("quorate.errors", "Span"): Span,
    ("quorate.compiler.coerce", "Nothing"): types.NothingType,
    ("quorate.explore.search", "Violation"): Violation,
    ("quorate.explore.levels.folder", "Known"): SimpleNamespace,
    ("quorate.explore.levels.tasks", "Part"): StateSegment,
    ("quorate.explore.levels.tasks", "Seen"): StateFinding,
    ("quorate.explore.levels.portable", "_enumeration"): make_enum,
    ("builtins", "getattr"): _enum_member,
    ("quorate.language.types", "Enumeration"): types.EnumType,
    **{("quorate.language.types", name): getattr(types, f"{name}Type") for name in ("Bool", "Int", "Node", "Option")},
    **{
        ("quorate.language.compound", name): getattr(types, f"{name}Type")
        for name in ("Record", "Message", "Union", "Map", "Set", "Seq", "Bag")
    },
    **{("builtins", kind.__name__): kind for kind in (list, tuple, set, frozenset, dict)},
}


class _RestrictedUnpickler(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> Any:
        if module == "quorate.compiler.ir" and is_dataclass(node_class := vars(ir).get(name)):
            return node_class
        return _ALLOWED_GLOBALS.get((module, name), _DiscardedObject)
