"""A scan of a file that failed to load, for all names and keywords that Quorate does not have.

Python stops at the first one. The scan reads the syntax tree instead, so that one run reports them together. It skips
whatever it cannot be sure of, such as a name that the file rebinds; Python's own error is then still reported.
"""

import ast
import builtins
import importlib.util
import inspect
import sys
from collections.abc import Iterable, Iterator
from typing import Any

from quorate.data.errors import Diagnostic, Span, UsageError
from quorate.language.hints.declaration_hints import hint_for_foreign_name, hint_for_missing_export
from quorate.language.hints.keyword_hints import CalleeKeywords
from quorate.language.loading.unbounded_types import TYPED_CALLS, UnboundedTypeScan
from quorate.language.source.locations import node_span
from quorate.language.source.parse_cache import parse_file

PACKAGE = "quorate"
Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda


def with_unknown_names(failure: Diagnostic) -> tuple[Diagnostic, ...]:
    """Return the error that stopped a file from loading and those that a scan of the file finds, in source order."""
    if failure.span is None:
        return (failure,)
    try:
        tree = parse_file(failure.span.path).tree
    except SyntaxError:
        return (failure,)
    # The file may catch the errors of a `try` body on purpose, for example to support several versions of Quorate.
    attempts = [statement for node in ast.walk(tree) if isinstance(node, ast.Try) for statement in node.body]
    guarded = [node_span(statement, failure.span.path) for statement in attempts]
    scan = _FileScan(tree, failure.span.path)
    unbounded = scan.unbounded_types()
    candidates = dict.fromkeys([*scan.errors(), *(error for group in unbounded.values() for error in group)])
    errors = [error for error in candidates if not any(_contains(span, error.span) for span in guarded)]
    # An error of the scan inside the failed expression or import is the cause of the failure, and explains it better.
    is_explained = any(_contains(failure.span, error.span) for error in errors)
    if failure.code in ("Q003", "Q004", "Q005"):
        is_explained |= any(_contains(span, failure.span) and {*group} & {*errors} for span, group in unbounded.items())
    if not is_explained:
        errors.append(failure)
    return tuple(sorted(errors, key=lambda error: (error.span.line, error.span.column) if error.span else (0, 0)))


def _contains(outer: Span, inner: Span | None) -> bool:
    if inner is None:
        return False
    starts_inside = (outer.line, outer.column) <= (inner.line, inner.column)
    return starts_inside and (inner.end_line, inner.end_column) <= (outer.end_line, outer.end_column)


class _FileScan:
    """The names through which one file refers to Quorate, and the errors in their uses."""

    def __init__(self, tree: ast.Module, path: str) -> None:
        self.path = path
        self.tree = tree
        # The code that runs while the file loads: everything except the bodies of functions.
        self.load_time_nodes = list(_walk_outside_functions(tree))
        self.rebound = _bound_names(self.load_time_nodes)
        self.package_aliases: set[str] = set()
        # The exported name behind each name that the file imports from Quorate.
        self.imported: dict[str, str] = {}
        self.has_other_star_import = False
        for node in self.load_time_nodes:
            self._record_import(node)

    def _record_import(self, node: ast.AST) -> None:
        for alias in node.names if isinstance(node, ast.Import | ast.ImportFrom) else ():
            local_name = alias.asname or alias.name.partition(".")[0]
            if isinstance(node, ast.Import) and PACKAGE in (alias.name, local_name):
                self.package_aliases.add(local_name)
            elif _imports_from_quorate(node) and alias.name == "*":
                self.imported |= {name: name for name in sys.modules[PACKAGE].__all__}
            elif _imports_from_quorate(node):
                self.imported[local_name] = alias.name
            elif alias.name == "*":
                self.has_other_star_import = True
            else:
                self.rebound.add(local_name)

    def errors(self) -> Iterator[Diagnostic]:
        yield from self._unknown_imports()
        yield from self._unknown_attributes(self.load_time_nodes, self.rebound)
        for function in self.load_time_nodes:
            if isinstance(function, Function):
                nodes = list(ast.walk(function))
                yield from self._unknown_attributes(nodes, self.rebound | _bound_names(nodes))
        # Another `import *` may bind any name.
        if not self.has_other_star_import:
            yield from self._undefined_guesses()
            yield from self._unknown_keywords()

    def unbounded_types(self) -> dict[Span, list[Diagnostic]]:
        """Return the errors for the unbounded types of each outermost declaration or decorator, by its span."""
        calls = [node for node in self.load_time_nodes if isinstance(node, ast.Call)]
        typed = [call for call in calls if getattr(self._callee(call.func), "__name__", None) in TYPED_CALLS]
        nested = {part for call in typed for part in ast.walk(call) if part is not call}
        scan = UnboundedTypeScan(self.tree, self.path, self.load_time_nodes, {*self.imported, *self.rebound})
        return {node_span(call, self.path): list(scan.errors(call)) for call in typed if call not in nested}

    # -- names

    def _unknown_imports(self) -> Iterator[Diagnostic]:
        for node in ast.walk(self.tree):
            if isinstance(node, ast.ImportFrom) and _imports_from_quorate(node):
                unknown = [alias for alias in node.names if alias.name != "*" and not _exists(alias.name)]
                yield from (self._missing_export(alias.name, alias) for alias in unknown)

    def _unknown_attributes(self, nodes: Iterable[ast.AST], shadowed: set[str]) -> Iterator[Diagnostic]:
        for node in nodes:
            match node:
                case ast.Attribute(ast.Name(owner), name, ast.Load()) if owner in self.package_aliases - shadowed:
                    if not _exists(name):
                        yield self._missing_export(name, node)

    def _missing_export(self, name: str, node: ast.alias | ast.expr) -> Diagnostic:
        message = f"quorate does not export {name}"
        return Diagnostic("Q002", message, node_span(node, self.path), hint_for_missing_export(name))

    def _undefined_guesses(self) -> Iterator[Diagnostic]:
        """Yield the first use of each undefined name from another tool, which `import *` does not reveal."""
        seen = {*self.rebound, *self.imported, *self.package_aliases, *vars(builtins)}
        for node in self.load_time_nodes:
            if isinstance(node, ast.Name) and node.id not in seen:
                seen.add(node.id)
                if (hint := hint_for_foreign_name(node.id)) is not None:
                    yield Diagnostic("Q002", f"{node.id} is not defined", node_span(node, self.path), hint)

    # -- keywords

    def _unknown_keywords(self) -> Iterator[Diagnostic]:
        methods = [node for node in self.load_time_nodes if isinstance(node, ast.FunctionDef)]
        decorated = {decorator: method for method in methods for decorator in method.decorator_list}
        method_names = {method.name for method in methods}
        for call in self.load_time_nodes:
            if not isinstance(call, ast.Call) or not call.keywords or (callee := self._callee(call.func)) is None:
                continue
            keywords = CalleeKeywords(callee)
            values = {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg is not None}
            unknown = keywords.undeclared(values)
            if keywords.collector is not None:
                settings = [name for name in unknown if _is_no_type(values[name], method_names)]
                unknown = [name for name in settings if _is_guessed_setting(keywords, name, decorated.get(call))]
            if unknown:
                error = keywords.error(unknown)
                yield Diagnostic(error.code, str(error), node_span(call, self.path), error.hint)

    def _callee(self, node: ast.expr) -> Any:
        """Return the class or function of Quorate that an expression names, or None."""
        match node:
            case ast.Name(name) if name in self.imported and name not in self.rebound:
                export = _export(self.imported[name])
            case ast.Attribute(ast.Name(owner), name) if owner in self.package_aliases - self.rebound:
                export = _export(name)
            case _:
                return None
        function = export.__init__ if isinstance(export, type) else export  # type: ignore[misc]
        return export if inspect.isfunction(function) else None


def _is_no_type(value: ast.expr, function_names: set[str]) -> bool:
    """Return True for a literal or a function, neither of which can be the type of an argument or field."""
    return isinstance(value, ast.Constant | ast.Lambda) or (isinstance(value, ast.Name) and value.id in function_names)


def _is_guessed_setting(callee: CalleeKeywords, keyword: str, method: ast.FunctionDef | None) -> bool:
    """Return True if a keyword that a `**` parameter collects was meant as a setting, and not as a name to declare."""
    if method is not None:
        return keyword not in _bound_names(ast.walk(method.args))
    return callee.collector == "each" or callee.advice(keyword) is not None


def _export(name: str) -> Any:
    """Return what the user's `quorate.name` evaluates to, or None."""
    try:
        return getattr(sys.modules[PACKAGE], name, None)
    except UsageError:
        # The name belongs to an extension that is not installed.
        return None


def _exists(name: str) -> bool:
    """Return True if `from quorate import name` finds a public name or a submodule."""
    if name in dir(sys.modules[PACKAGE]) or _export(name) is not None:
        return True
    return importlib.util.find_spec(f"{PACKAGE}.{name}") is not None


def _imports_from_quorate(node: ast.AST) -> bool:
    return isinstance(node, ast.ImportFrom) and node.module == PACKAGE and not node.level


def _walk_outside_functions(tree: ast.Module) -> Iterator[ast.AST]:
    """Yield the nodes of a module in preorder, without the parameters and the body of any function."""
    stack: list[ast.AST] = [tree]
    while stack:
        node = stack.pop()
        yield node
        children = list(ast.iter_child_nodes(node))
        if isinstance(node, Function):
            children = [] if isinstance(node, ast.Lambda) else list(node.decorator_list)
        stack += reversed(children)


def _bound_names(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the names that the nodes bind, other than by an import."""
    names = set()
    for node in nodes:
        match node:
            case ast.Name(name, ast.Store()) | ast.arg(name):
                names.add(name)
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                names.add(name)
            case ast.ExceptHandler(name=str(name)) | ast.MatchAs(name=str(name)):
                names.add(name)
    return names
