"""The functions of one version of a model, each on its own: its source, its callees, and its part in the checks."""

import ast
import functools
import linecache
import textwrap
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.language.actions import require, within
from quorate.language.derived.unmonitored import without_idle_calls
from quorate.language.model import Model
from quorate.language.source.locations import find_declaration, is_generated_path
from quorate.language.source.parse_cache import parse_file
from quorate.language.source.writes import own_write, root_name, written_variable

FRESH_VALUES = (ast.List, ast.Set, ast.Dict, ast.ListComp, ast.SetComp, ast.DictComp)
FRESH_CALLS = ("list", "set", "dict", "sorted")


@dataclass(frozen=True, eq=False)
class ModelFunction:
    """A function as it is written. `fingerprint` covers the constants that it reads, but not its `callees`."""

    code: FunctionType
    tree: ast.FunctionDef
    fingerprint: Fingerprinted
    callees: tuple[FunctionType, ...]

    @property
    def key(self) -> tuple[str, str]:
        """The identity of the function in both versions."""
        path = self.code.__code__.co_filename
        return "" if is_generated_path(path) else Path(path).name, self.code.__qualname__

    @functools.cached_property
    def names(self) -> set[str]:
        """The names and attributes in the source."""
        return names_in(self.tree.body)

    @property
    def text(self) -> str:
        """The source as the user wrote it, if there is any."""
        code = self.code.__code__
        if is_generated_path(code.co_filename):
            return ""
        if self.code.__name__ == "<lambda>":
            return _text(code.co_filename, code.co_firstlineno, code.co_firstlineno)
        # A step of a process is a part of the function around it.
        nodes = (node for node in ast.walk(parse_file(code.co_filename).tree) if isinstance(node, ast.FunctionDef))
        around = [node for node in nodes if node.lineno <= self.tree.lineno <= (node.end_lineno or 0)]
        written = around[-1] if around else self.tree
        return _text(code.co_filename, written.lineno, written.end_lineno)


class FunctionSource(StepSource):
    """The source of a model without inlining, so that an edit can be attributed to a function."""

    is_stored = False

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self.function = functools.cache(self._describe_function)

    def _normalize(self, function: FunctionType) -> tuple[ast.FunctionDef, None]:
        tree = self.tree(function)
        assert tree is not None
        return without_idle_calls(self.model, tree), None

    def _describe_function(self, code: FunctionType) -> ModelFunction:
        tree, _ = self._normalize(code)
        return ModelFunction(code, tree, *self.own_fingerprint(code))

    def reachable(self, root: Any) -> list[ModelFunction]:
        """Return the functions that an action's body or a property may run."""
        return [self.function(code) for code in self.reachable_code(root) if isinstance(code, FunctionType)]

    def definitions(self, names: set[str], functions: Iterable[ModelFunction]) -> list[str]:
        """Return the source of the constants and parameters with these `names`, as the `functions` see them."""
        paths = dict.fromkeys(function.code.__code__.co_filename for function in functions)
        seen: set[ast.AST] = set()
        written = (path for path in paths if not is_generated_path(path))
        return [text for path in written for text in self._definitions(path, names, seen)]

    def _definitions(self, path: str, names: set[str], seen: set[ast.AST]) -> Iterator[str]:
        """Yield each assignment that defines one of the `names`, or a name in another such assignment."""
        statements = [(path, node) for node in parse_file(path).tree.body if _assigned_name(node) in names]
        for name in sorted(names.difference(self.variables)):
            if (found := find_declaration(type(self.model), name)) is not None and _assigned_name(found.node):
                statements.append((found.path, found.node))
        for file, node in statements:
            if node not in seen and not is_generated_path(file):
                seen.add(node)
                yield from self._definitions(file, names_in([node]), seen)
                yield _text(file, node.lineno, node.end_lineno)


class FunctionRoles:
    """The functions of a version's actions that are checks, and those that belong to a bound.

    A *check* asserts, mentions one of the `detectors`, passes values to a check that does nothing else, or only serves
    other checks.
    """

    def __init__(self, source: FunctionSource, detectors: Collection[str]) -> None:
        self.source = source
        self.detectors = set(detectors)
        kinds = (part for name in detectors for part in source.model._meta.variables[name].walk())
        self._detector_fields = {name for kind in kinds for name in getattr(kind, "fields", ())}
        bodies = [action.body for action in source.model._meta.actions]
        self.functions = list(dict.fromkeys(function for body in bodies for function in source.reachable(body)))
        self._active = self._with_callers(filter(self._takes_part_in_step, self.functions))

    def checks(self, may_assert: Callable[[ModelFunction], bool] = lambda function: True) -> set[ModelFunction]:
        """Return the checks. Only the assertions of the functions that `may_assert` count."""
        checks = {
            item for item in self.functions if self._touches_detector(item) or (may_assert(item) and _asserts(item))
        }
        # Calling a function that only checks is like asserting: the caller chooses what is compared.
        pending = [item for item in checks - self._active if not _returns_value(item)]
        for monitor in pending:  # the list grows
            callers = {item for item in self.functions if monitor.code in item.callees} - checks
            pending += callers - self._active
            checks |= callers
        helpers = {item for item in self.functions if item not in self._active and item not in checks}
        # A helper of the protocol is one that the protocol's own code, or a guard, can reach.
        pending = list(self._active - checks)
        pending += [helper for helper in helpers if any(helper.code.__name__ in _guard_names(item) for item in checks)]
        for function in pending:  # the list grows
            pending += [item for item in self._callees(function) if item in helpers and item not in pending]
        return checks | (self._with_helpers(checks) - set(pending))

    def bounds(self) -> set[ModelFunction]:
        """Return the functions that call `within`, and the helpers that compute values for them."""
        return self._with_helpers(item for item in self.functions if within in self._called(item))

    def has_assertion(self, body: Any) -> bool:
        return any(map(_asserts, self.source.reachable(body)))

    def uses_detector(self, body: Any) -> bool:
        return any(map(self._touches_detector, self.source.reachable(body)))

    def _callees(self, function: ModelFunction) -> list[ModelFunction]:
        return list(map(self.source.function, function.callees))

    def _with_helpers(self, functions: Iterable[ModelFunction]) -> set[ModelFunction]:
        found = list(functions)
        for function in found:  # the list grows
            found += [item for item in self._callees(function) if item not in self._active and item not in found]
        return set(found)

    def _with_callers(self, functions: Iterable[ModelFunction]) -> set[ModelFunction]:
        found = list(functions)
        for function in found:  # the list grows
            found += [item for item in self.functions if function.code in item.callees and item not in found]
        return set(found)

    def _called(self, function: ModelFunction) -> list[Any]:
        calls = (node.func for node in ast.walk(function.tree) if isinstance(node, ast.Call))
        return [callee for call in calls for callee in self.source.calls.callees(call, function.code)]

    def _writes(self, function: ModelFunction) -> Iterator[ast.AST]:
        """Yield the nodes that change an object which the function has not created."""
        nodes = list(ast.walk(function.tree))
        fresh = {_assigned_name(node) for node in nodes if _is_fresh(getattr(node, "value", None))}
        for node in nodes:
            write = own_write(node)
            if write is None or getattr(root_name(write.owner), "id", "") in fresh:
                continue
            # A method of the model may be named like one of a collection, as in `self.send(m)`.
            is_method_call = isinstance(node, ast.Call) and ast.unparse(write.owner) in ("self", "super()")
            if not (function.callees and (is_method_call or isinstance(node, ast.Expr))):
                yield node

    def _touches_detector(self, function: ModelFunction) -> bool:
        # A method of a dataclass, or a write through a local, names only a field.
        indirect = [node for node in self._writes(function) if written_variable(node) not in self.source.variables]
        return bool(function.names & self.detectors or names_in(indirect) & self._detector_fields)

    def _takes_part_in_step(self, function: ModelFunction) -> bool:
        """Return True if a function has a guard, or changes the protocol's state itself."""
        written = {written_variable(node) for node in self._writes(function)} - self.detectors
        if self._touches_detector(function):
            written &= set(self.source.variables)
        return bool(written) or not {require, within}.isdisjoint(self._called(function))


def _asserts(function: ModelFunction) -> bool:
    return has_assertion(function.tree)


def has_assertion(root: ast.AST) -> bool:
    return any(isinstance(node, ast.Assert | ast.Raise) for node in ast.walk(root))


def _returns_value(function: ModelFunction) -> bool:
    return any(isinstance(node, ast.Return) and node.value is not None for node in ast.walk(function.tree))


def _guard_names(function: ModelFunction) -> set[str]:
    calls = (node for node in ast.walk(function.tree) if isinstance(node, ast.Call))
    return names_in(call for call in calls if ast.unparse(call.func) in ("require", "within"))


def names_in(roots: Iterable[ast.AST]) -> set[str]:
    nodes = (node for root in roots for node in ast.walk(root) if isinstance(node, ast.Name | ast.Attribute))
    return {node.id if isinstance(node, ast.Name) else node.attr for node in nodes}


def _assigned_name(node: ast.AST) -> str | None:
    match node:
        case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
            return name
    return None


def _is_fresh(value: object) -> bool:
    return isinstance(value, FRESH_VALUES) or (isinstance(value, ast.Call) and ast.unparse(value.func) in FRESH_CALLS)


def _text(path: str, first: int, last: int | None) -> str:
    return textwrap.dedent("".join(linecache.getlines(path)[first - 1 : last])).rstrip()
