"""Static extraction of a model's parameter and property names, because Tab completion must not run user code."""

import ast
import importlib.util
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from quorate.language.loading.finder import installed_model_location, resolve_model_file, split_spec

PARAM_TYPES = {"Param", "Bound"}
PROPERTY_KINDS = {
    "invariant", "step_invariant", "reachable", "eventually", "always_eventually", "eventually_always", "leads_to",
    "recoverable", "always", "until", "implies", "not_", "and_", "or_", "refines", "linearizable",
}  # fmt: skip


@dataclass(frozen=True)
class DeclaredNames:
    """The parameter and property names that a model declares, in source order, inherited ones first."""

    parameters: tuple[str, ...] = ()
    properties: tuple[str, ...] = ()


def read_declared_names(spec: str) -> DeclaredNames:
    """Return the names that the model `spec` declares; the result is empty if its source cannot be found or parsed."""
    file, name = _locate_model(spec)
    module = _ModuleAst.parse(file)
    if module is None:
        return DeclaredNames()
    model = module.find_class(name) if name else module.main_model()
    if model is None:
        return DeclaredNames()
    ancestry = list(_walk_ancestry(*model))
    parameters = dict.fromkeys(name for _, node in reversed(ancestry) for name in _attrs_set_by_call(node, PARAM_TYPES))
    properties = (name for owner, node in reversed(ancestry) for name in _properties_in_class_body(owner, node))
    return DeclaredNames(tuple(parameters), tuple(dict.fromkeys((*properties, *_listed_properties(*model)))))


def read_class_names(spec: str) -> tuple[str, ...]:
    """Return the names of the classes that a model's file defines or imports."""
    module = _ModuleAst.parse(_locate_model(spec)[0])
    return () if module is None else (*module.classes, *(name for name in module.imports if name[:1].isupper()))


def _locate_model(spec: str) -> tuple[Path | None, str]:
    """Return the source file of a model, and its class name ("" if unknown)."""
    location, name = split_spec(spec)
    file = resolve_model_file(location)
    if file is not None:
        return file, name
    module, shipped_name = installed_model_location(location) or (location, "")
    return _find_module_file(module, Path()), name or shipped_name


def _find_module_file(module: str, folder: Path) -> Path | None:
    """Find a module's source file without importing it, looking in `folder` before the installed packages."""
    first, *rest = module.split(".")
    if not all(part.isidentifier() for part in (first, *rest)):
        return None
    roots = [folder]
    try:
        spec = importlib.util.find_spec(first)
        roots += [Path(root).parent for root in (spec and spec.submodule_search_locations) or ()]
    except ImportError, ValueError:
        pass
    for path in (root.joinpath(first, *rest) for root in roots):
        for file in (path.with_name(f"{path.name}.py"), path / "__init__.py"):
            if file.is_file():
                return file
    return None


@dataclass(frozen=True)
class _ModuleAst:
    file: Path
    tree: ast.Module

    @classmethod
    def parse(cls, file: Path | None) -> _ModuleAst | None:
        """Parse a file, or return None if it is missing, unreadable or invalid."""
        try:
            return None if file is None else cls(file, ast.parse(file.read_bytes()))
        except OSError, SyntaxError, ValueError, RecursionError, MemoryError:
            return None

    @cached_property
    def classes(self) -> dict[str, ast.ClassDef]:
        return {node.name: node for node in self.tree.body if isinstance(node, ast.ClassDef)}

    @cached_property
    def imports(self) -> dict[str, tuple[str, str]]:
        """The source module and original name of each name that a `from` import binds."""
        nodes = [node for node in self.tree.body if isinstance(node, ast.ImportFrom) and node.module]
        return {alias.asname or alias.name: (node.module or "", alias.name) for node in nodes for alias in node.names}

    def find_class(self, name: str, depth: int = 9) -> tuple[_ModuleAst, ast.ClassDef] | None:
        """Resolve a class name through at most `depth` imports, and return the defining module and the class."""
        if name in self.classes:
            return self, self.classes[name]
        module, original = self.imports.get(name, ("", ""))
        # Classes from `quorate` itself are not models.
        if not module or module.partition(".")[0] == "quorate" or not depth:
            return None
        parsed = _ModuleAst.parse(_find_module_file(module, self.file.parent))
        return None if parsed is None else parsed.find_class(original, depth - 1)

    def names_in_list(self, value: ast.expr | None, depth: int = 9) -> Iterator[str]:
        """Yield the names in a list expression, following variables, imports, unpacking and concatenation."""
        match value:
            case ast.List(elts=parts) | ast.Tuple(elts=parts):
                for part in parts:
                    if isinstance(part, ast.Starred):
                        yield from self.names_in_list(part.value, depth)
                    else:
                        yield _bare_name(part)
            case ast.BinOp(left=left, right=right):
                yield from self.names_in_list(left, depth)
                yield from self.names_in_list(right, depth)
            case ast.Attribute(value=ast.Name(id=module), attr=name) if module in self.imports and depth:
                if parsed := _ModuleAst.parse(_find_module_file(".".join(self.imports[module]), self.file.parent)):
                    yield from parsed.names_in_list(ast.Name(name), depth - 1)
            case ast.Name(id=name) if depth:
                assigns = [node for node in self.tree.body if isinstance(node, ast.Assign)]
                values = [node.value for node in assigns if [_bare_name(target) for target in node.targets] == [name]]
                module, original = self.imports.get(name, ("", ""))
                if values:
                    yield from self.names_in_list(values[-1], depth - 1)
                elif parsed := _ModuleAst.parse(_find_module_file(module, self.file.parent) if module else None):
                    yield from parsed.names_in_list(ast.Name(original), depth - 1)

    def main_model(self) -> tuple[_ModuleAst, ast.ClassDef] | None:
        """Return the module's last subclass that is not a deliberately buggy variant of a model."""
        models = [node for node in self.classes.values() if node.bases and not _attrs_set_by_call(node, {"violates"})]
        return (self, models[-1]) if models else None


def _walk_ancestry(module: _ModuleAst, node: ast.ClassDef, depth: int = 9) -> Iterator[tuple[_ModuleAst, ast.ClassDef]]:
    """Yield a class and then its bases, each with its defining module."""
    yield module, node
    for base in node.bases:
        parent = module.find_class(base.id) if isinstance(base, ast.Name) else None
        if parent is not None and depth:
            yield from _walk_ancestry(*parent, depth - 1)


def _attrs_set_by_call(node: ast.ClassDef, functions: set[str]) -> list[str]:
    """Return the class attributes that are assigned the result of a call to one of `functions`."""
    return [
        target.id
        for stmt in node.body
        if isinstance(stmt, ast.Assign) and isinstance(stmt.value, ast.Call) and _bare_name(stmt.value) in functions
        for target in stmt.targets
        if isinstance(target, ast.Name)
    ]


def _properties_in_class_body(module: _ModuleAst, node: ast.ClassDef) -> Iterator[str]:
    """Yield the names of the properties in a class body, whether decorated methods or assignments."""
    yield from _attrs_set_by_call(node, PROPERTY_KINDS)
    for stmt in node.body:
        if isinstance(stmt, ast.FunctionDef) and PROPERTY_KINDS & {_bare_name(deco) for deco in stmt.decorator_list}:
            yield stmt.name
        elif (
            isinstance(stmt, ast.Assign)
            and isinstance(stmt.value, ast.Name)
            and _bare_name(stmt.targets[0]) == stmt.value.id
            and stmt.value.id not in module.classes
        ):
            # `name = name` adopts a property that is defined outside the class, unless it names an enum or other class.
            yield stmt.value.id


def _listed_properties(module: _ModuleAst, node: ast.ClassDef, depth: int = 9) -> Iterator[str]:
    """Yield the names in a class's `properties` list or, if it has none, in the lists of all its bases."""
    for stmt in node.body:
        if isinstance(stmt, ast.Assign) and [_bare_name(target) for target in stmt.targets] == ["properties"]:
            yield from module.names_in_list(stmt.value)
            return
    for base in node.bases:
        parent = module.find_class(base.id) if isinstance(base, ast.Name) else None
        if parent is not None and depth:
            yield from _listed_properties(*parent, depth - 1)


def _bare_name(node: ast.expr) -> str:
    """Return the unqualified name of a variable, attribute or callee, or "" for any other expression."""
    node = node.func if isinstance(node, ast.Call) else node
    return node.attr if isinstance(node, ast.Attribute) else node.id if isinstance(node, ast.Name) else ""
