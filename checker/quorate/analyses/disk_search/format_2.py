"""The source fingerprints of search directories of format 2, which covered fewer kinds of values. Such a directory is
compared using the method that wrote it, and is then upgraded to the current fingerprints."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from types import FunctionType
from typing import Any

from quorate.compiler.fingerprint import DependencyClosure, Fingerprinter
from quorate.compiler.source import SourceFunction
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.property_templates import property_template, step_property_template
from quorate.language.types import Type

_FORMER_NAMES = ((property_template, "promise"), (step_property_template, "promise_of_steps"))
"""The decorators of the shipped property templates, with the names that their format-2 fingerprints contain."""


class Format2Fingerprints(Fingerprinter):
    """Legacy source fingerprints: only integers, enums, types, tables and functions, without default arguments."""

    def argument_types(self, action: Action) -> list[Type]:
        return list(action.arguments.values())

    def _classes(self) -> Iterable[type]:
        # Format 2 omitted the mixins that follow `Model`.
        bases = type(self.model).__mro__
        return bases[: bases.index(Model)]

    def _resolve_names(self, source: SourceFunction) -> Iterator[tuple[str, Any]]:
        for name, value in super()._resolve_names(source):
            yield next((former for decorator, former in _FORMER_NAMES if value is decorator), name), value

    def _default_values(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        return iter(())

    def _describe_remaining_data(self, value: Any, closure: DependencyClosure) -> str:
        return ""

    def _describe_enums(self) -> list[str]:
        return []
