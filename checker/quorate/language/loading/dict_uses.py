"""Hints that rewrite the uses of a dict, for a `Map` in which None stands for a missing key.

A Map has every key. Changing only the declaration would silently change `len`, `in` and each loop over the dict.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from quorate.data.errors import Diagnostic
from quorate.language.size_hints import unparse_with
from quorate.language.source.locations import node_span
from quorate.language.source.writes import MUTATING_METHODS

KEY_READERS = ("len", "bool", "require", "within", "list", "tuple", "set", "frozenset", "sorted", "min", "max", "sum")


def is_empty_dict(node: ast.expr) -> bool:
    return ast.unparse(node) in ("{}", "dict()", "field(default_factory=dict)", "field(default_factory=lambda: {})")


class DictUses:
    """The uses of the dict that is `depth` subscripts below the attribute `name`. They are recognized by that name."""

    def __init__(self, tree: ast.Module, name: str, depth: int, key_type: str, value_type: str) -> None:
        self.tree = tree
        self.name = name
        self.depth = depth
        self.parents = {child: node for node in ast.walk(tree) for child in ast.iter_child_nodes(node)}
        # If None is also a value, each value goes into a tuple, which tells it from a missing key.
        self.is_wrapped = value_type.endswith("| None") or value_type.startswith(("None |", "Optional[", "Option("))
        self.value_type = f"tuple[{value_type}] | None" if self.is_wrapped else f"{value_type} | None"
        # A class body can iterate over a type only by its name.
        keys = re.sub(r"^Int\((.*)\)$", r"range(\1 + 1)", key_type).removeprefix("Literal")
        self.initial = f"dict.fromkeys({keys})"

    def errors(self, path: str) -> Iterator[Diagnostic]:
        message = f"this use of {self.name} must change too, because None will stand for a missing key"
        for node, source in self._edits(self.tree):
            caveat = (
                ", which is a copy: make any change in the Map itself"
                if self._is_dict(node) and source[0] == "{"
                else ""
            )
            if source != ast.unparse(node):
                yield Diagnostic("Q003", message, node_span(node, path), f"write {source}{caveat}")

    def _edits(self, node: ast.AST) -> Iterator[tuple[ast.expr | ast.stmt, str]]:
        """Yield each outermost use in a node, with its replacement."""
        if isinstance(node, ast.expr | ast.stmt) and (source := self._write(node) or self._read(node)):
            yield node, source
        else:
            for child in ast.iter_child_nodes(node):
                yield from self._edits(child)

    def _source(self, node: ast.expr) -> str:
        return unparse_with(node, {use: ast.Name(source) for use, source in self._edits(node)})

    def _is_dict(self, node: ast.AST) -> bool:
        for _ in range(self.depth):
            node = node.value if isinstance(node, ast.Subscript) else ast.Pass()
        return isinstance(node, ast.Attribute) and node.attr == self.name

    def _entry(self, mapping: ast.expr, key: ast.expr) -> str:
        return f"{ast.unparse(mapping)}[{self._source(key)}]"

    def _value(self, mapping: ast.expr, key: ast.expr, *default: ast.expr) -> str:
        entry = self._entry(mapping, key)
        value = f"{entry}[0]" if self.is_wrapped else entry
        return f"({self._source(default[0])} if {entry} is None else {value})" if default else value

    def _write(self, node: ast.AST) -> str | None:
        match node:
            case ast.Assign([ast.Subscript(mapping, key)], value) if self.is_wrapped and self._is_dict(mapping):
                return f"{self._entry(mapping, key)} = ({self._source(value)},)"
            case ast.Delete([ast.Subscript(mapping, key)]) if self._is_dict(mapping):
                return f"{self._entry(mapping, key)} = None"
            case ast.Expr(ast.Call(ast.Attribute(mapping, "pop"), [key, *_])) if self._is_dict(mapping):
                return f"{self._entry(mapping, key)} = None"
            case ast.Assign([target], ast.Call(ast.Attribute(mapping, "pop"), [key, *rest])) if self._is_dict(mapping):
                return f"{ast.unparse(target)}, {self._entry(mapping, key)} = {self._value(mapping, key, *rest)}, None"
            case ast.Expr(ast.Call(ast.Attribute(mapping, "clear"))) if self._is_dict(mapping):
                return f"{ast.unparse(mapping)} = {self._whole(mapping, ast.Dict([], []))}"
            case ast.Assign([mapping], value) if self._is_dict(mapping):
                return f"{ast.unparse(mapping)} = {self._whole(mapping, value)}"
            case ast.Call(ast.Attribute(mapping, method)) if method in MUTATING_METHODS and self._is_dict(mapping):
                # A copy would swallow the change. The compiler has hints for these methods.
                return ast.unparse(node)
        return None

    def _whole(self, mapping: ast.expr, value: ast.expr) -> str:
        """Return the Map for a dict that is stored as a whole."""
        if is_empty_dict(value):
            return f"dict.fromkeys({ast.unparse(mapping)})"
        entries = f"({self._source(value)})"
        entry = f"({entries}[each],)" if self.is_wrapped else f"{entries}[each]"
        return f"{{each: {entry} if each in {entries} else None for each in {ast.unparse(mapping)}}}"

    def _read(self, node: ast.AST) -> str | None:
        match node:
            case ast.Compare(key, [ast.In() | ast.NotIn() as test], [mapping]) if self._is_dict(mapping):
                return f"{self._entry(mapping, key)} is {'not None' if isinstance(test, ast.In) else 'None'}"
            case ast.Call(ast.Name("len"), [mapping]) if self._is_dict(mapping):
                return f"sum(v is not None for v in {ast.unparse(mapping)}.values())"
            case ast.Call(ast.Attribute(mapping, "get"), [key, *default]) if self._is_dict(mapping):
                return self._value(mapping, key, *(default or [ast.Constant(None)] * self.is_wrapped))
            case ast.Subscript(mapping, key) if self._is_dict(mapping):
                return self._value(mapping, key)
            case ast.Call(ast.Attribute(mapping, "keys" | "values" | "items" as view)) if self._is_dict(mapping):
                return f"[{self._view(mapping, view)}]"
            case ast.Attribute(ctx=ast.Load()) | ast.Subscript(ctx=ast.Load()) if self._is_dict(node):
                # Unlike a list, a dict with missing keys does not compile.
                return f"[{self._view(node, 'keys')}]" if self._needs_only_keys(node) else f"{{{self._view(node, '')}}}"
        return None

    def _view(self, mapping: ast.expr, view: str) -> str:
        value = "v[0]" if self.is_wrapped else "v"
        element = {"keys": "k", "values": value, "items": f"(k, {value})"}.get(view, f"k: {value}")
        return f"{element} for k, v in {ast.unparse(mapping)}.items() if v is not None"

    def _needs_only_keys(self, node: ast.expr, follows_calls: bool = True) -> bool:
        """Return True if the list of a dict's keys can stand for the dict at `node`."""
        match parent := self.parents[node]:
            case ast.For() | ast.comprehension() | ast.If() | ast.While() | ast.UnaryOp() | ast.Assert():
                return True
            case ast.IfExp(operand) | ast.Compare(_, [ast.In() | ast.NotIn()], [operand]):
                return node is operand
            case ast.BoolOp():
                return self._needs_only_keys(parent, follows_calls=False)
            case ast.Call(ast.Name(callee)) if callee in KEY_READERS:
                return True
            case ast.Call(ast.Name(callee) | ast.Attribute(_, callee), arguments, []) if (
                follows_calls and node in arguments
            ):
                helpers = [part for part in self.parents if isinstance(part, ast.FunctionDef) and part.name == callee]
                if len(helpers) == 1 and len(arguments) <= len(helpers[0].args.args) and not helpers[0].args.defaults:
                    # Counting from the end skips `self`.
                    parameter = helpers[0].args.args[arguments.index(node) - len(arguments)].arg
                    uses = (
                        part for part in ast.walk(helpers[0]) if isinstance(part, ast.Name) and part.id == parameter
                    )
                    return all(self._needs_only_keys(use, follows_calls=False) for use in uses)
        return False
