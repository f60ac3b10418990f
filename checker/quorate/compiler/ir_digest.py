"""Digests of parts of the IR that stay the same when another part of the model is edited."""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Any

from quorate.compiler import ir
from quorate.host.digest import digest
from quorate.host.question import QuestionDescriber
from quorate.language.types import Type

VARIABLE_FIELDS = {ir.Variable: "index", ir.Target: "variable", ir.ActionIR: "receives"}


class StableDigester(QuestionDescriber):
    """A describer that identifies a site by its kind, and a variable by its name and types, instead of by number.

    `declared` has the declared types, which distinguish a FIFO network from a map. The nodes whose `id` is in `marked`
    differ from equal nodes.
    """

    def __init__(self, system: ir.System, declared: Mapping[str, Type], marked: Container[int] = ()) -> None:
        super().__init__()
        self._sites = [f"{site.kind} {site.is_written} {site.in_history}" for site in system.sites]
        self._marked = marked
        self.variables = [self.digest((name, kind, declared[name])) for name, kind in system.variables]

    def digest(self, part: object) -> str:
        """Raises UndescribableError."""
        return digest(self.describe(part))

    def _describe_object(self, value: Any) -> str:
        kind = type(value)
        if kind.__module__ != ir.__name__:
            return super()._describe_object(value)
        fields = dict(vars(value))
        fields.pop("doc", None)
        for name in ("site", "overflow"):
            if fields.get(name) is not None:
                fields[name] = self._sites[fields[name]]
        if (field := VARIABLE_FIELDS.get(kind)) is not None and fields[field] is not None:
            fields[field] = self.variables[fields[field]]
        if kind is ir.Target:
            fields["path"] = [step if isinstance(step, str) else (step[0], self._sites[step[1]]) for step in value.path]
        return f"{kind.__name__}{'!' if id(value) in self._marked else ''}{self.describe(list(fields.values()))}"
