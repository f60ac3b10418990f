"""The fingerprints of baseline version 5, which are computed only to compare with such a baseline. Do not change them.

They cover a slice of each function, and miss the edits that the slice omits.
"""

import ast
import copy
import functools
from collections.abc import Callable, Collection, Iterator
from types import FunctionType
from typing import Any

from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.definitions.catalog import assertion_name, bound_name
from quorate.analyses.suite.definitions.source_analysis import CodeSlice
from quorate.analyses.suite.definitions.syntax import CanonicalSyntax
from quorate.analyses.suite.definitions.version_7 import ReleasedSource
from quorate.compiler.source import COMPREHENSIONS, assigned_names
from quorate.language.actions import within
from quorate.language.declarations import Bool
from quorate.language.history.effects import history_variables
from quorate.language.model import Model
from quorate.language.source.writes import own_write, root_name, written_variable

BLOCKS = ("body", "orelse", "cases")


class Version5Source(ReleasedSource):
    """The source of a model, as Quorate 1.2.0 fingerprinted it."""

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self.callees = functools.cache(self._find_callees)
        self._changes_state = functools.cache(self._may_change_state)
        self._written = functools.cache(self._find_written)
        # The copies that `shared` makes take the properties that have been computed.
        _ = self.monitors

    def _read_syntax(self, code: FunctionType | CodeSlice) -> CanonicalSyntax:
        function = code.function if isinstance(code, CodeSlice) else code
        tree = self.tree(function)
        assert tree is not None
        if isinstance(code, CodeSlice):
            tree = slice_function(tree, code.statements)
        return CanonicalSyntax(function, tree, self.variables, self.field_names)

    def assertions(self) -> list[Fingerprinted]:
        return [
            self.fingerprint(assertion_name(function, statement), CodeSlice(function, (statement,)))
            for function, statement in self.find_statements(lambda _, node: isinstance(node, ast.Assert))
        ]

    def bounds(self, is_selected: Callable[[ast.stmt], bool]) -> list[Fingerprinted]:
        def is_bound(function: FunctionType, statement: ast.stmt) -> bool:
            return within in self.callees(function, statement) and is_selected(statement)

        return [
            self.fingerprint(bound_name(function, statement), (function.__name__, CodeSlice(function, (statement,))))
            for function, statement in self.find_statements(is_bound)
        ]

    def monitor_parts(self, variable: str) -> list[Any]:
        return [self.member(variable)[0].init, self.updates_of(variable)] if variable in self.monitors else []

    @functools.cached_property
    def step_statements(self) -> list[tuple[FunctionType, ast.stmt]]:
        """The statements of the actions and of their helpers."""
        reachable = self.reachable_code([action.body for action in self.model._meta.actions])
        trees = [(code, self.tree(code)) for code in reachable if isinstance(code, FunctionType)]
        return [(code, node) for code, tree in trees if tree for node in ast.walk(tree) if isinstance(node, ast.stmt)]

    @functools.cached_property
    def monitors(self) -> set[str]:
        """The variables whose updates belong to the properties: history, and flags that no step reads.

        A search does not notice if such an update is weakened.
        """
        trees = [node for _, node in self.step_statements if isinstance(node, ast.FunctionDef)]
        attributes = [node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Attribute)]
        read = {node.attr for node in attributes if isinstance(node.ctx, ast.Load)}
        flags = {name for name in self.variables if isinstance(self.member(name)[0], Bool) and name not in read}
        return flags | history_variables(type(self.model))

    def updates_of(self, variable: str) -> list[CodeSlice]:
        """Return the statements that write a variable, ordered by the names of their functions."""
        writes: dict[FunctionType, list[ast.stmt]] = {}
        for function, statement in self.find_statements(lambda _, node: variable in self._written(node)):
            writes.setdefault(function, []).append(statement)
        return [CodeSlice(function, tuple(writes[function])) for function in sorted(writes, key=lambda f: f.__name__)]

    def find_statements(self, matches: Callable[[FunctionType, ast.stmt], bool]) -> list[tuple[FunctionType, ast.stmt]]:
        """Return the simple statements of the steps that match, and the calls of helpers that only wrap them.

        A helper such as `check(condition)` gets its meaning from its callers. One that changes the state does not.
        """
        simple = [
            (function, node)
            for function, node in self.step_statements
            if not hasattr(node, "body") and not isinstance(node, ast.Match)
        ]
        selected = [pair for pair in simple if matches(*pair)]
        for helper, _ in selected:  # the list grows
            if not self._changes_state(helper):
                selected += [pair for pair in simple if helper in self.callees(*pair) and pair not in selected]
        return selected

    def _find_callees(self, function: FunctionType, statement: ast.stmt) -> list[FunctionType]:
        """Return the functions that a statement may call for their effect."""
        match statement:
            case ast.Expr(ast.Call(callee)):
                return self.calls.callees(callee, function)
        return []

    def _may_change_state(self, function: FunctionType) -> bool:
        trees = filter(None, map(self.tree, self.calls.reachable([function])))
        return any(self._written(tree) - self.monitors for tree in trees)

    def _find_written(self, root: ast.AST) -> set[str]:
        return set(self.variables).intersection(map(written_variable, ast.walk(root)))


def slice_function(tree: ast.FunctionDef, targets: Collection[ast.stmt]) -> ast.FunctionDef:
    """Keep only the `targets`, the branches, loops and jumps that lead to them, and the locals that all these read."""
    statements = [node for node in ast.walk(tree) if isinstance(node, ast.stmt) and node is not tree]
    last_line = max(target.lineno for target in targets)
    jumps = [node for node in statements if isinstance(node, ast.Return | ast.Break | ast.Continue)]
    kept = {*targets, *(jump for jump in jumps if jump.lineno < last_line)}
    while True:
        sliced: ast.FunctionDef = _prune(tree, kept)
        read = {name for statement in sliced.body for name in _free_names(statement)}
        needed = {statement for statement in statements if read.intersection(_written_locals(statement))}
        if needed <= kept:
            return sliced
        kept |= needed


def _free_names(node: ast.AST) -> set[str]:
    """Return the names in a node, without those that its comprehensions bind."""
    if isinstance(node, ast.Name):
        return {node.id}
    names = {name for child in ast.iter_child_nodes(node) for name in _free_names(child)}
    if isinstance(node, COMPREHENSIONS):
        bound = {name for loop in node.generators for name in _free_names(loop.target)}
        return (names - bound) | _free_names(node.generators[0].iter)
    return names


def _prune(node: Any, kept: Collection[ast.AST]) -> Any:
    """Copy the parts of a statement that contain a statement of `kept`. Return None if there are none."""
    if not any(part in kept for part in ast.walk(node)) and not isinstance(node, ast.match_case):
        return None
    pruned = copy.copy(node)
    for name in BLOCKS:
        if hasattr(node, name):
            setattr(pruned, name, list(filter(None, (_prune(child, kept) for child in getattr(node, name)))))
    return pruned


def _written_locals(statement: ast.stmt) -> Iterator[str]:
    """Yield the locals that a statement assigns or modifies, not counting its nested statements."""
    parts = [child for child in ast.iter_child_nodes(statement) if isinstance(child, ast.expr)]
    nodes = [node for part in parts for node in ast.walk(part)]
    inner = {name for node in nodes if isinstance(node, ast.comprehension) for name in ast.walk(node.target)}
    yield from assigned_names(node for node in nodes if node not in inner)
    for write in filter(None, map(own_write, nodes)):
        if (root := root_name(write.owner)) is not None and root.id != "self":
            yield root.id
