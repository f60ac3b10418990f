"""What a model declares, read off its text: it is not run, for a key that completes a word must not run anything."""

from __future__ import annotations

import ast
import importlib.util
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from quorate.language.loading.finder import file_meant, shipped_place, split_spec

PARAMETERS = {"Param", "Bound"}
PROPERTIES = {
    "invariant", "step_invariant", "reachable", "eventually", "always_eventually", "eventually_always", "leads_to",
    "recoverable", "always", "until", "implies", "not_", "and_", "or_", "refines",
}  # fmt: skip


@dataclass(frozen=True)
class Declared:
    """The names that a model declares, in source order, those of its bases first."""

    parameters: tuple[str, ...] = ()
    properties: tuple[str, ...] = ()


def declared(spec: str) -> Declared:
    """What the model declares that `spec` means. Nothing, if its text cannot be found or read."""
    file, name = _place(spec)
    text = _ModelText.of(file)
    if text is None:
        return Declared()
    found = text.find(name) if name else text.main()
    if found is None:
        return Declared()
    lineage = list(_lineage(*found))
    parameters = dict.fromkeys(name for _, node in reversed(lineage) for name in _assigned(node, PARAMETERS))
    made = (name for _, node in reversed(lineage) for name in _made(node))
    return Declared(tuple(parameters), tuple(dict.fromkeys((*made, *_listed(lineage)))))


def variants(spec: str) -> tuple[str, ...]:
    """The classes beside a model."""
    text = _ModelText.of(_place(spec)[0])
    return () if text is None else (*text.classes, *(name for name in text.imported if name[:1].isupper()))


def _place(spec: str) -> tuple[Path | None, str]:
    """The file that a model stands in, and the name of its class if that is known."""
    place, name = split_spec(spec)
    file = file_meant(place)
    if file is not None:
        return file, name
    module, shipped_name = shipped_place(place) or (place, "")
    return _file_of(module, Path()), name or shipped_name


def _file_of(module: str, folder: Path) -> Path | None:
    """The file of a module, one beside a file first. Nothing is imported."""
    first, *others = module.split(".")
    if not all(part.isidentifier() for part in (first, *others)):
        return None
    tops = [folder]
    try:
        found = importlib.util.find_spec(first)
        tops += [Path(top).parent for top in (found and found.submodule_search_locations) or ()]
    except (ImportError, ValueError):
        pass
    for path in (top.joinpath(first, *others) for top in tops):
        for file in (path.with_name(f"{path.name}.py"), path / "__init__.py"):
            if file.is_file():
                return file
    return None


@dataclass(frozen=True)
class _ModelText:
    """The syntax tree of a file."""

    file: Path
    tree: ast.Module

    @classmethod
    def of(cls, file: Path | None) -> _ModelText | None:
        """That of a file; None if Python cannot read it."""
        try:
            return None if file is None else cls(file, ast.parse(file.read_bytes()))
        except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
            return None

    @cached_property
    def classes(self) -> dict[str, ast.ClassDef]:
        """Its classes by name."""
        return {node.name: node for node in self.tree.body if isinstance(node, ast.ClassDef)}

    @cached_property
    def imported(self) -> dict[str, tuple[str, str]]:
        """What it imports by name: the module that this is from, and its name there."""
        froms = [node for node in self.tree.body if isinstance(node, ast.ImportFrom) and node.module]
        return {alias.asname or alias.name: (node.module or "", alias.name) for node in froms for alias in node.names}

    def find(self, name: str, depth: int = 9) -> tuple[_ModelText, ast.ClassDef] | None:
        """A class that has a name here, and the file where it is written."""
        if name in self.classes:
            return self, self.classes[name]
        module, there = self.imported.get(name, ("", ""))
        # what the language itself has is no model
        if not module or module.partition(".")[0] == "quorate" or not depth:
            return None
        text = _ModelText.of(_file_of(module, self.file.parent))
        return None if text is None else text.find(there, depth - 1)

    def names_in(self, value: ast.expr | None, depth: int = 9) -> Iterator[str]:
        """The names in a list: as it is written here, under a name of its own, or added up of several."""
        match value:
            case ast.List(elts=parts) | ast.Tuple(elts=parts):
                for part in parts:
                    if isinstance(part, ast.Starred):
                        yield from self.names_in(part.value, depth)
                    else:
                        yield _name(part)
            case ast.BinOp(left=left, right=right):
                yield from self.names_in(left, depth)
                yield from self.names_in(right, depth)
            case ast.Attribute(value=ast.Name(id=module), attr=name) if module in self.imported and depth:
                if text := _ModelText.of(_file_of(".".join(self.imported[module]), self.file.parent)):
                    yield from text.names_in(ast.Name(name), depth - 1)
            case ast.Name(id=name) if depth:
                assigned = [node for node in self.tree.body if isinstance(node, ast.Assign)]
                found = [node.value for node in assigned if [_name(target) for target in node.targets] == [name]]
                module, there = self.imported.get(name, ("", ""))
                if found:
                    yield from self.names_in(found[-1], depth - 1)
                elif text := _ModelText.of(_file_of(module, self.file.parent) if module else None):
                    yield from text.names_in(ast.Name(there), depth - 1)

    def main(self) -> tuple[_ModelText, ast.ClassDef] | None:
        """The last class that is a model, and not broken on purpose."""
        models = [node for node in self.classes.values() if node.bases and not _assigned(node, {"violates"})]
        return (self, models[-1]) if models else None


def _lineage(text: _ModelText, node: ast.ClassDef, depth: int = 9) -> Iterator[tuple[_ModelText, ast.ClassDef]]:
    """A class, then its bases, each with the file where it is written."""
    yield text, node
    for base in node.bases:
        found = text.find(base.id) if isinstance(base, ast.Name) else None
        if found is not None and depth:
            yield from _lineage(*found, depth - 1)


def _assigned(node: ast.ClassDef, functions: set[str]) -> list[str]:
    """The names in a class body that have the result of one of these functions."""
    return [
        target.id
        for one in node.body
        if isinstance(one, ast.Assign) and isinstance(one.value, ast.Call) and _name(one.value) in functions
        for target in one.targets
        if isinstance(target, ast.Name)
    ]


def _made(node: ast.ClassDef) -> Iterator[str]:
    """The properties that are written in a class body: as methods, or as results of functions."""
    yield from _assigned(node, PROPERTIES)
    for one in node.body:
        if isinstance(one, ast.FunctionDef) and PROPERTIES & {_name(decorator) for decorator in one.decorator_list}:
            yield one.name
        elif isinstance(one, ast.Assign) and isinstance(one.value, ast.Name) and _name(one.targets[0]) == one.value.id:
            # one from elsewhere, brought into the class under its name
            yield one.value.id


def _listed(lineage: list[tuple[_ModelText, ast.ClassDef]]) -> Iterator[str]:
    """Those in the list `properties`: the list of a class takes the place of that of its bases."""
    for text, node in lineage:
        for one in node.body:
            if isinstance(one, ast.Assign) and [_name(target) for target in one.targets] == ["properties"]:
                yield from text.names_in(one.value)
                return


def _name(node: ast.expr) -> str:
    """The name of what is called, or stands as a decorator."""
    node = node.func if isinstance(node, ast.Call) else node
    return node.attr if isinstance(node, ast.Attribute) else node.id if isinstance(node, ast.Name) else ""
