"""Python files as modules: each file is loaded once, whoever asks for it, and from the text that it has now.

A model, a mapping and the lemmas of a proof are often asked for one by one, and import each other. Were one file loaded
twice, its enums would be two, and `m.color == Color.WHITE` false for ever. So a file is known by its place on the disk,
whatever name it is imported by; Python's own cache of bytecode, which takes a file for unchanged by the second in which
it was written, is left aside.
"""

from __future__ import annotations

import ast
import contextlib
import importlib
import linecache
import os
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from importlib.machinery import ModuleSpec, NamespaceLoader, SourceFileLoader
from importlib.util import decode_source, resolve_name, spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate.data.errors import QuorateError
from quorate.host.digest import digest
from quorate.host.input import content_of, is_piped
from quorate.language.source.parse_cache import compiled, parse

PREFIX = "_quorate_"
"""How the names of modules begin that are known by their place: two files of one name never stand for each other."""
OWN = ("quorate", "quorate_reports")
"""The packages that run: they are never loaded again."""
RECORD = "__quorate_texts__"
"""Where a module keeps the texts that it was made of."""
MOMENT = 1_000_000_000
"""How long ago a file has to be written, in nanoseconds, to be taken for unchanged without reading it."""
INSTALLED = ("site-packages", "dist-packages")


@dataclass(frozen=True)
class LoadedText:
    """The text of a file that stands at a place, and what the file system said of the file before it was read."""

    place: Path
    text: bytes
    stamp: tuple[int, ...] | None

    def is_that_of(self, shown: str) -> bool:
        """True if a file still has this text."""
        return (self.stamp is not None and self.stamp == _stamp(shown)) or content_of(Path(shown)) == self.text


def _stamp(shown: str) -> tuple[int, ...] | None:
    """What changes with a file, unless it was written a moment ago: then it may change again within the same tick."""
    try:
        found = Path(shown).stat()
    except OSError:
        return None
    lately = time.time_ns() - found.st_ctime_ns < MOMENT
    return None if lately else (found.st_ino, found.st_size, found.st_mtime_ns, found.st_ctime_ns)


@dataclass
class LoadedTexts:
    """The files that were loaded together, by the names that messages have for them."""

    found: dict[str, LoadedText] = field(default_factory=dict)

    def are_current(self) -> bool:
        """True if each file still has its text, and its name still means it from the current folder."""
        try:
            return all(_means(shown, one.place) and one.is_that_of(shown) for shown, one in self.found.items())
        except QuorateError:
            return False


def load_file(path: Path) -> ModuleType:
    """The module that a file is, run as `python file.py` would run it: its folder comes first for its imports.

    Raises OSError if it cannot be read, and whatever it raises.
    """
    place = _place(path)
    with Imports(str(place.parent)) as imports:
        imports.import_enclosing_packages(place)
        return imports.module(place, str(path))


def _place(path: Path) -> Path:
    """Where a file stands. What comes through a pipe stands in the current folder."""
    return Path.cwd() / path.name if is_piped(path) else path.resolve()


def _package(folder: Path) -> tuple[str, str]:
    """The package that a folder is, and the folder that its outermost one stands in; "" if it is none."""
    names: list[str] = []
    while (folder / "__init__.py").is_file() and folder.name.isidentifier():
        names.insert(0, folder.name)
        folder = folder.parent
    return ".".join(names), str(folder)


def _top_level_imports(tree: ast.Module, package: str) -> Iterator[str]:
    """Yield the absolute names of the modules that a module of `package` imports unconditionally."""
    for statement in tree.body:
        if isinstance(statement, ast.Import):
            yield from (alias.name for alias in statement.names)
        elif isinstance(statement, ast.ImportFrom):
            # Python reports a relative import that leaves the package when it executes the statement
            with contextlib.suppress(ImportError):
                yield resolve_name("." * statement.level + (statement.module or ""), package)


def loaded_files() -> dict[Path, bytes]:
    """The files of the user's own that models were loaded from, with the text that each had."""
    records = [
        vars(module)[RECORD] for module in list(sys.modules.values()) if RECORD in getattr(module, "__dict__", {})
    ]
    return {one.place: one.text for texts in records for one in texts.found.values()}


class Imports:
    """Has Python import files as they are now, each as one module.

    A folder may be looked in `first`. The plain names of what stands there are forgotten at the end, so that files of
    one name in two folders do not clash; but "" is the current folder, whose modules keep their names, as for
    `python -m`.
    """

    def __init__(self, first: str | None = None) -> None:
        self.first, self.folder, self.texts = first, Path(first) if first else None, LoadedTexts()
        self.package, self.root = ("", "") if self.folder is None else _package(self.folder)
        self.names: list[str] = []
        self.aside: dict[str, ModuleType] = {}

    def __enter__(self) -> Imports:
        _forget_changed()
        if self.folder is not None:
            self._set_aside(self.folder)
        if self.first is not None:
            sys.path.insert(0, self.first)
        sys.meta_path.insert(0, self)
        importlib.invalidate_caches()
        return self

    def __exit__(self, *_: object) -> None:
        sys.meta_path.remove(self)
        if self.first in sys.path:
            sys.path.remove(self.first)
        for name in self.names:
            sys.modules.pop(name, None)
        sys.modules.update(self.aside)

    def _set_aside(self, folder: Path) -> None:
        """Take modules out of the way that have the name of a file in the folder, and are another one."""
        files = {entry.name.removesuffix(".py") for entry in folder.iterdir()}
        names = {*files, self.package.partition(".")[0]} - {*OWN, "__main__"}
        for name, module in list(sys.modules.items()):
            if _is_namespace(module) and any(Path(one, name, "__init__.py").is_file() for one in (folder, self.root)):
                self.aside[name] = sys.modules.pop(name)
            elif name.partition(".")[0] in names and _is_users(getattr(module, "__file__", None)):
                texts = vars(module).get(RECORD)
                if texts is None or not Path(module.__file__ or "").resolve().is_relative_to(folder):
                    self.aside[name] = sys.modules.pop(name)

    def _make_way(self, tree: ast.Module, folder: Path) -> None:
        """Take modules of Python's own out of the way that a text means to import from a file beside it: `queue` is
        `queue.py`, whether or not somebody here has used Python's."""
        imported = {alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names}
        imported |= {str(node.module) for node in ast.walk(tree) if isinstance(node, ast.ImportFrom) and not node.level}
        for name in {one.partition(".")[0] for one in imported} - {*OWN, "__main__"}:
            known = sys.modules.get(name)
            if known is not None and RECORD not in vars(known) and (folder / f"{name}.py").is_file():
                for key in [key for key in sys.modules if key.partition(".")[0] == name]:
                    self.aside[key] = sys.modules.pop(key)

    # -- Python's protocol for importing

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """The answer of the other finders, but for a file of the user's own a loader that reads its text."""
        if path is None and name == self.package.partition(".")[0]:
            # a file in a package may import it by its name
            path = [self.root]
        found = found_after(self, name, path, target)
        is_sibling = False
        if self.package and path is None and (found is None or found.origin is None):
            # as under `python -m package.module`, the modules next to the package can be imported too, and they take
            # precedence over a folder without `__init__.py` elsewhere on the path
            sibling = found_after(self, name, [self.root], target)
            is_sibling = sibling is not None and (found is None or sibling.origin is not None)
            found = sibling if is_sibling else found
        if found is None or name.partition(".")[0] in OWN:
            return found
        beside = is_sibling or self._is_beside(name, found)
        if found.loader is None and beside:
            # a folder without __init__.py
            self.names.append(name)
        if type(found.loader) is not SourceFileLoader:
            return found
        place = Path(str(found.origin)).resolve()
        read = _read_for(place)
        if read == place and not _is_users(found.origin):
            return found
        if beside or _loaded(place) is not None:
            found.loader = _ByPlace(name, place, self)
            return found
        loader = _FromText(name, str(found.origin if read == place else read), place, self.texts)
        return spec_from_file_location(
            name, loader.path, loader=loader, submodule_search_locations=found.submodule_search_locations
        )

    def _is_beside(self, name: str, found: ModuleSpec) -> bool:
        """True if a module stands in the folder that is looked in first, or in a package there."""
        parent, _, last = name.rpartition(".")
        if parent:
            return parent in self.names or parent.startswith(PREFIX)
        places = [found.origin] if found.has_location else list(found.submodule_search_locations or ())
        near = (self.folder, self.folder / last) if self.folder is not None else ()
        return any(place in near or place.parent in near for place in (Path(str(one)).resolve() for one in places))

    def import_enclosing_packages(self, place: Path) -> None:
        """Import the enclosing packages that the file's own imports would run, before the file itself.

        An `__init__.py` often re-exports names from the file, and would otherwise see it half executed. A package that
        the file does not import is not run.
        """
        known = _loaded(place)
        if not self.package or (known is not None and vars(known)[RECORD].are_current()):
            return
        enclosing = self.package.split(".")[: -1 if place.name == "__init__.py" else None]
        read = _read_for(place)
        for name in _top_level_imports(parse(content_of(read), str(read)), self.package):
            for depth in range(1, len(enclosing) + 1):
                if name.split(".")[:depth] == enclosing[:depth]:
                    importlib.import_module(".".join(enclosing[:depth]))

    # -- modules by their place

    def module(self, place: Path, shown: str) -> ModuleType:
        """The module of a file, loaded if it is not, or has changed."""
        module = self.begun(place, shown)
        self.run(module, place)
        return module

    def begun(self, place: Path, shown: str) -> ModuleType:
        """The module of a file, which may still have to `run`."""
        known = _loaded(place)
        if known is not None:
            texts = vars(known)[RECORD]
            if texts is self.texts or texts.are_current():
                self.texts.found |= texts.found
                return known
        module = ModuleType(_name_of(place))
        module.__file__ = shown
        package = self.package if place.parent == self.folder else ""
        name = f"{package}.{module.__name__}" if package else module.__name__
        module.__spec__ = ModuleSpec(name, SourceFileLoader(name, shown), origin=shown)
        module.__package__ = package or None
        return module

    def run(self, module: ModuleType, place: Path) -> None:
        """Run the text of a module, unless that was done, or is being done."""
        if RECORD in vars(module):
            return
        read = _read_for(place)
        shown = str(module.__file__) if read == place else str(read)
        stamp = _stamp(shown)
        text = content_of(Path(shown))
        module.__file__ = shown
        linecache.cache.pop(shown, None)
        with contextlib.suppress(SyntaxError, UnicodeDecodeError):
            # what came through a pipe cannot be read again
            linecache.cache[shown] = len(text), None, decode_source(text).splitlines(keepends=True), shown
        self.texts.found[shown] = LoadedText(place, text, stamp)
        setattr(module, RECORD, self.texts)
        before = sys.modules.get(module.__name__)
        sys.modules[module.__name__] = module
        try:
            tree = parse(text, shown)
            self._make_way(tree, place.parent)
            exec(compiled(tree, shown), vars(module))
        except BaseException:
            del sys.modules[module.__name__]
            if before is not None:
                sys.modules[module.__name__] = before
            raise


class _ByPlace(SourceFileLoader):
    """Gives an import the one module of a file."""

    def __init__(self, name: str, place: Path, imports: Imports) -> None:
        super().__init__(name, str(place))
        self.place, self.imports = place, imports

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        """Python's protocol for importing."""
        self.imports.names.append(spec.name)
        here = Path.cwd()
        shown = self.place.relative_to(here) if self.place.is_relative_to(here) else self.place
        return self.imports.begun(self.place, str(shown))

    def exec_module(self, module: ModuleType) -> None:
        """Python's protocol for importing."""
        self.imports.run(module, self.place)


class _FromText(SourceFileLoader):
    """Loads a module under its own name, from its text."""

    def __init__(self, name: str, path: str, place: Path, texts: LoadedTexts) -> None:
        super().__init__(name, path)
        self.place, self.texts = place, texts

    def get_code(self, fullname: str) -> Any:
        """Python's protocol for importing: no bytecode is read or written."""
        path = self.get_filename(fullname)
        stamp = _stamp(path)
        text = self.get_data(path)
        linecache.cache.pop(path, None)
        self.texts.found[path] = LoadedText(self.place, text, stamp)
        return compiled(text, path)

    def exec_module(self, module: ModuleType) -> None:
        """Python's protocol for importing."""
        setattr(module, RECORD, self.texts)
        super().exec_module(module)


@dataclass(frozen=True)
class ReplacedFile:
    """Has a copy read in place of a file, while this stands in `sys.meta_path`; itself it finds nothing."""

    place: Path
    copy: Path

    def find_spec(self, name: str, path: object = None, target: object = None) -> None:
        """Python's protocol for importing."""


def _read_for(place: Path) -> Path:
    """The file whose text is that of a module at a place."""
    return next((one.copy for one in sys.meta_path if isinstance(one, ReplacedFile) and one.place == place), place)


def _means(shown: str, place: Path) -> bool:
    """True if a name means the file that is read for a place, from the current folder."""
    read = _read_for(place)
    # most names are whole paths, and to follow links takes longer than to read a file
    return shown == str(read) or _place(Path(shown)) == read


def found_after(finder: Any, name: str, path: Sequence[str] | None, target: ModuleType | None) -> ModuleSpec | None:
    """The answer of the finders behind one in `sys.meta_path`."""
    others = sys.meta_path[sys.meta_path.index(finder) + 1 :]
    return next((spec for one in others if (spec := one.find_spec(name, path, target)) is not None), None)


def _name_of(place: Path) -> str:
    """The name of a module that is known by its place."""
    return f"{PREFIX}{place.stem}_{digest(os.fsencode(place))[:12]}"


def _loaded(place: Path) -> ModuleType | None:
    """The module that was made of a file, if there is one."""
    known = sys.modules.get(_name_of(place))
    if known is not None:
        return known
    for name, module in list(sys.modules.items()):
        if not name.startswith(PREFIX):
            texts = getattr(module, "__dict__", {}).get(RECORD)
            known = None if texts is None else texts.found.get(str(module.__file__))
            if known is not None and known.place == place:
                return module
    return None


def _forget_changed() -> None:
    """Have modules imported anew that were loaded here under their own names, and whose text has changed."""
    # those that are known by their place are looked at when one asks for them
    named = [(name, module) for name, module in list(sys.modules.items()) if not name.startswith(PREFIX)]
    texts = {name: vars(module)[RECORD] for name, module in named if RECORD in getattr(module, "__dict__", {})}
    # modules that were loaded together share theirs
    current = {key: one.are_current() for key, one in {id(one): one for one in texts.values()}.items()}
    for name, one in texts.items():
        if not current[id(one)]:
            module, (parent, _, child) = sys.modules.pop(name), name.rpartition(".")
            package = sys.modules.get(parent)
            if package is not None and vars(package).get(child) is module:
                # where `from package import child` looks first
                delattr(package, child)


def _is_namespace(module: ModuleType) -> bool:
    """Return True for a namespace package: a folder without `__init__.py`."""
    return isinstance(getattr(module, "__dict__", {}).get("__loader__"), NamespaceLoader)


def _is_users(file: str | None) -> bool:
    """True if a file is one that somebody works on, and neither Python's own nor installed."""
    if file is None or not file.endswith(".py"):
        return False
    path = Path(file)
    return not path.is_relative_to(Path(os.__file__).parent) and not set(INSTALLED) & set(path.parts)
