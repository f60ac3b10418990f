"""The JSON Schemas (draft 2020-12) of all of Quorate's JSON output.

Objects allow additional properties. A report of a later release that only adds keys therefore still validates
against an old schema. The tests forbid additional properties, which ensures that every current key is in its schema.
"""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from quorate_reports import extension_table

SCHEMA_DIR = Path(__file__).parent
URN_PREFIX = "urn:quorate:schema:"


def bundled_schema(name: str) -> dict[str, Any]:
    """Return a report's schema with every schema that it references, transitively, embedded under `$defs`."""
    root = _read_schema(name)
    bundled: dict[str, Any] = {}
    pending = [root]
    while pending:
        for other in sorted(set(_referenced_schemas(pending.pop())) - {name} - bundled.keys()):
            bundled[other] = _read_schema(other)
            pending.append(bundled[other])
    return {**root, "$defs": {**root.get("$defs", {}), **{f"{URN_PREFIX}{other}": bundled[other] for other in bundled}}}


def _read_schema(name: str) -> dict[str, Any]:
    folder = extension_table.SCHEMA_DIRS.get(name, SCHEMA_DIR)
    data: dict[str, Any] = json.loads((folder / f"{name}.schema.json").read_text(encoding="utf-8"))
    return data


def _referenced_schemas(node: Any) -> Iterator[str]:
    """Yield the name of each schema that a `$ref` at or below `node` points to."""
    if isinstance(node, dict):
        target = node.get("$ref")
        if isinstance(target, str) and target.startswith(URN_PREFIX):
            yield target.removeprefix(URN_PREFIX).partition("#")[0]
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else ():
        yield from _referenced_schemas(child)
