"""The functions that differ between two versions of a model, with their diffs."""

import ast
import difflib
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from operator import add, lshift, mul
from pathlib import Path
from typing import Any, TypeGuard

from quorate.analyses.suite.claims.edit_findings import FunctionEdit
from quorate.analyses.suite.edits.functions import FunctionSource, ModelFunction, has_assertion, names_in

GROWING_OPERATORS: dict[type, Callable[[int, int], int]] = {
    ast.Add: add,
    ast.Mult: mul,
    ast.Pow: pow,
    ast.LShift: lshift,
}
CONTEXT_LINES = 2
HEADER_LINES = 3
"""The names of both files, and the position of the first change."""


@dataclass(frozen=True)
class EditedFunction:
    """The two versions of a function. A side is empty if it lacks the function, and has several only for lambdas."""

    old: tuple[ModelFunction, ...]
    new: tuple[ModelFunction, ...]
    diff: tuple[str, ...]
    new_numbers: frozenset[int] = frozenset()
    """The integers that only the new version has, in its code or in a constant that it reads."""
    numbers: frozenset[int] = frozenset()
    """The integers of both versions."""
    new_parameters: frozenset[str] = frozenset()
    """The integer parameters that only the new version reads."""

    @property
    def versions(self) -> tuple[ModelFunction, ...]:
        return *self.old, *self.new

    @property
    def names(self) -> set[str]:
        return {name for function in self.versions for name in function.names}

    def as_finding(self, detectors: Mapping[str, str], checks: Collection[ModelFunction] = ()) -> FunctionEdit:
        """`detectors` maps the old name of each detector to its new one, and `checks` are those of both versions."""
        names = self.names
        mentioned = frozenset(old for old, new in detectors.items() if old in names or new in names)
        edited = mentioned & self._names_in_edited_statements()
        markers = {*detectors, *detectors.values(), *(function.code.__name__ for function in checks)}
        before, after = (_check_statements(version, markers) for version in (self.old, self.new))
        # A function without such statements only computes a value for a check, so all of it is a part of that check.
        has_same_checks = bool(before) and before == after
        return FunctionEdit(self.versions[0].code.__name__, self.diff, mentioned, edited, has_same_checks)

    def _names_in_edited_statements(self) -> set[str]:
        kept = {ast.dump(node) for function in self.new for node in function.tree.body}
        return names_in(node for function in self.old for node in function.tree.body if ast.dump(node) not in kept)


@dataclass(frozen=True)
class SourcePair:
    """The sources of two versions. `renamed` maps old names of variables to new ones."""

    old: FunctionSource
    new: FunctionSource
    renamed: Mapping[str, str]

    def edited_functions(self, old_root: Any, new_root: Any) -> list[EditedFunction]:
        """Return the functions of an action's body or of a property that were edited, added or dropped."""
        by_key: dict[object, tuple[list[ModelFunction], list[ModelFunction]]] = defaultdict(lambda: ([], []))
        reachable = self.old.reachable(old_root), self.new.reachable(new_root)
        for side, root in enumerate((old_root, new_root)):
            for function in reachable[side]:
                # An action may have been renamed.
                by_key["root" if function.code is root else function.key][side].append(function)
        pairs = [(old, new) for old, new in by_key.values() if not self._have_same_code(old, new)]
        return [self._describe(old, new, reachable) for old, new in pairs]

    def _have_same_code(self, old: list[ModelFunction], new: list[ModelFunction]) -> bool:
        def meanings(functions: list[ModelFunction], names: Mapping[str, str]) -> list[tuple[str, ...]]:
            prints = (function.fingerprint for function in functions)
            return [(item.digest, *(names.get(name, name) for name in item.variables)) for item in prints]

        return meanings(old, self.renamed) == meanings(new, {})

    def _describe(
        self, old: list[ModelFunction], new: list[ModelFunction], reachable: Sequence[list[ModelFunction]]
    ) -> EditedFunction:
        # A constant that only one version reads has not changed for that reason.
        names = {name for function in (*old, *new) for name in function.names}
        old_texts = [*self.old.definitions(names, reachable[0]), *(function.text for function in old)]
        new_texts = [*self.new.definitions(names, reachable[1]), *(function.text for function in new)]
        diff = _diff((new or old)[0], old_texts, new_texts)
        before, after = _numbers(self.old, old), _numbers(self.new, new)
        values = self.new.model._meta.parameter_values
        added = {name for function in new for name in function.names}.difference(*(function.names for function in old))
        parameters = frozenset(name for name in added if type(values.get(name)) is int)
        return EditedFunction(
            tuple(old), tuple(new), diff, frozenset(after - before), frozenset(after | before), parameters
        )


def _check_statements(functions: Sequence[ModelFunction], markers: set[str]) -> set[str]:
    """Return the top-level statements that assert, or that mention one of the `markers`."""
    statements = (node for function in functions for node in function.tree.body)
    return {ast.dump(node) for node in statements if has_assertion(node) or markers & names_in([node])}


def with_helpers_attached(edited: Sequence[EditedFunction]) -> list[EditedFunction]:
    """Treat a helper that was extracted from an edited function, or inlined into it, as a part of that function."""
    merged = {item: item for item in edited if item.old and item.new}
    pending = [item for item in edited if item not in merged]
    for owner, whole in merged.items():
        while helper := next((item for item in pending if _calls(whole, item)), None):
            pending.remove(helper)
            whole = replace(
                whole, old=whole.old + helper.old, new=whole.new + helper.new, diff=whole.diff + helper.diff
            )
        merged[owner] = whole
    return [*merged.values(), *pending]


def _calls(caller: EditedFunction, callee: EditedFunction) -> bool:
    return any(function.code in other.callees for function in callee.versions for other in caller.versions)


def _numbers(source: FunctionSource, functions: list[ModelFunction]) -> set[int]:
    """Return the constant integers of some functions, and of the constants that they read."""
    texts = source.definitions({name for function in functions for name in function.names}, functions)
    # The arguments of a declaration, such as `Int(0, 3)`, are no values of the code.
    constants = [tree for tree in map(ast.parse, texts) if not any(isinstance(n, ast.Call) for n in ast.walk(tree))]
    nodes = [node for tree in (*constants, *(function.tree for function in functions)) for node in ast.walk(tree)]
    # The 2 in a majority, `servers // 2 + 1`, singles out no size.
    halvings = {node.right for node in nodes if _is_halving(node)}
    return {value for node in nodes if node not in halvings and (value := _constant_value(node)) is not None}


def _constant_value(node: ast.AST) -> int | None:
    match node:
        case ast.Constant(int(value)):
            return value
        case ast.BinOp(left, operator, right) if type(operator) in GROWING_OPERATORS:
            first, second = _constant_value(left), _constant_value(right)
            return None if first is None or second is None else GROWING_OPERATORS[type(operator)](first, second)
    return None


def _is_halving(node: ast.AST) -> TypeGuard[ast.BinOp]:
    match node:
        case ast.BinOp(ast.Name() | ast.Attribute(), ast.FloorDiv(), ast.Constant(2)):
            return True
    return False


def _diff(function: ModelFunction, old_texts: list[str], new_texts: list[str]) -> tuple[str, ...]:
    """Return the heading of a function and the changed lines of its texts, or nothing if they are the same."""
    before = [line for text in old_texts if text not in new_texts for line in text.splitlines()]
    after = [line for text in new_texts if text not in old_texts for line in text.splitlines()]
    lines = list(difflib.unified_diff(before, after, n=CONTEXT_LINES, lineterm=""))[HEADER_LINES:]
    code = function.code.__code__
    name = function.code.__qualname__.rpartition("<locals>.")[2]
    heading = f"{name} ({Path(code.co_filename).name}:{code.co_firstlineno}):"
    marked = ("  …" if line.startswith("@@") else f"{line[0]} {line[1:]}".rstrip() for line in lines)
    return (heading, *marked) if lines else ()
