"""The syntax of a model's functions and the definitions of its members, from which fingerprints are computed.

Like `meaning.py`, this module is frozen, because baselines store digests of its results.
"""

import ast
import functools
import sys
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.analyses.suite.definitions.syntax import CanonicalSyntax
from quorate.host.interrupt import abort_if_overdue
from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.code_analysis.members import method_function
from quorate.language.declarations import Declaration, Record
from quorate.language.model import Model, user_classes
from quorate.language.refinement import Refinement
from quorate.language.source.parse_cache import parse_file


@dataclass(frozen=True)
class CodeSlice:
    """Some `statements` of a function."""

    function: FunctionType
    statements: tuple[ast.stmt, ...]


class SourceAnalysis(ABC):
    """The source of a model instance, with each function analyzed once."""

    is_stored = True
    """True if baselines have these fingerprints."""
    covers_whole_enums = True
    """True for old baselines, in which a mention of an enum covers the names of all its members, but no values."""
    covers_compared_values = False
    """False for old baselines, which omit a dataclass's text, and all that `constants` finds."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.classes = user_classes(type(model))
        self.folder = Path(getattr(sys.modules.get(type(model).__module__), "__file__", "")).absolute().parent
        declared = model._declarations(Declaration)
        self.variables = [name for name, declaration in declared.items() if declaration.is_variable]
        self.calls = CallGraph(type(model), is_conservative=True)
        self.type_names = set(declared)
        self.field_names = {
            name for record in declared.values() if isinstance(record, Record) for name in record.fields
        }
        self._syntax: dict[FunctionType | CodeSlice, CanonicalSyntax] = {}
        self.tree = functools.cache(self._find_tree)

    def definition(self, function: FunctionType) -> ast.FunctionDef | None:
        """Return the `def` statement of a function, or None if it has none."""
        return function_tree(function)

    def _find_tree(self, function: FunctionType) -> ast.FunctionDef | None:
        return _lambda_tree(function) if (tree := self.definition(function)) is None else tree

    def syntax(self, code: FunctionType | CodeSlice) -> CanonicalSyntax:
        if code not in self._syntax:
            abort_if_overdue()
            self._syntax[code] = self._read_syntax(code)
        return self._syntax[code]

    @abstractmethod
    def _read_syntax(self, code: FunctionType | CodeSlice) -> CanonicalSyntax: ...

    @abstractmethod
    def refinement_parts(self, prop: Refinement) -> list[Any]:
        """Return the values that identify the abstract model of a refinement."""

    def hidden_code(self, value: Any) -> list[Any]:
        """Return the code that an object runs although no attribute in the source names it."""
        return []

    def monitor_parts(self, variable: str) -> list[Any]:
        """Return the code and values that belong to every fingerprint which reads a variable."""
        return []

    def member(self, name: str, *, may_be_method: bool = True, is_inherited: bool = False) -> list[Any]:
        """Return the model's definition of an attribute, or all those that `super()` may reach if it `is_inherited`."""
        definitions = [vars(cls)[name] for cls in self.classes if name in vars(cls)]
        if is_inherited:
            return definitions
        if not definitions or method_function(definitions[0]) is None:
            return definitions[:1]
        # In `promise.vote`, the field has nothing to do with a method `vote`.
        is_field = name in self.field_names and not may_be_method and not isinstance(definitions[0], property)
        return [] if is_field else definitions[:1]


def _lambda_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Return a definition that returns all the lambdas that start on a lambda's line, or None for other functions."""
    if function.__code__.co_name != "<lambda>":
        return None
    code = function.__code__
    nodes = ast.walk(parse_file(code.co_filename).tree)
    lambdas = [
        ast.unparse(node) for node in nodes if isinstance(node, ast.Lambda) and node.lineno == code.co_firstlineno
    ]
    [definition] = ast.parse(f"def lambdas(): return [{', '.join(lambdas)}]").body
    assert isinstance(definition, ast.FunctionDef)
    return definition
