"""The source fingerprints of search directories of formats 2 and 3.

Such a directory is compared using the method that wrote it, and is then upgraded to the current fingerprints.
"""

from __future__ import annotations

import ast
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


class Format3Fingerprints(Fingerprinter):
    """Fingerprints that also cover the names in a function's decorators and annotations."""

    def _nodes(self, source: SourceFunction) -> Iterable[ast.AST]:
        return source.nodes


class Format3WithoutMilestones(Format3Fingerprints):
    """The format 3 fingerprints that a model had before it got its `@milestone` decorators."""

    def _nodes(self, source: SourceFunction) -> Iterable[ast.AST]:
        milestones = filter(_is_milestone, source.tree.decorator_list)
        omitted = {node for decorator in milestones for node in ast.walk(decorator)}
        return [node for node in source.nodes if node not in omitted]


class Format2Fingerprints(Format3WithoutMilestones):
    """Fingerprints of only integers, enums, types, tables and functions, without default arguments.

    The release that wrote them had no `@milestone`.
    """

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


def _is_milestone(decorator: ast.expr) -> bool:
    match decorator:
        case ast.Call(func=ast.Name(id="milestone") | ast.Attribute(attr="milestone")):
            return True
    return False


OLD_FINGERPRINTS: dict[int, tuple[type[Fingerprinter], ...]] = {
    2: (Format2Fingerprints,),
    3: (Format3Fingerprints, Format3WithoutMilestones),
}
"""The methods by format. A directory resumes if any of them gives the stored key."""
