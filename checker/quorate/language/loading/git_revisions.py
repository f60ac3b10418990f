"""Loading of models from a git revision, as in `HEAD~1:models/raft.py` or `v1.0:raft.py:Raft`."""

import contextlib
import os
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from quorate.data.errors import LoadError
from quorate.host import git
from quorate.host.file_access import unwatched
from quorate.host.lazy_checkout import LazyCheckout, lazy_checkout
from quorate.host.revision import GitRevision
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import resolve_model_file, split_spec
from quorate.language.loading.importer import MODULE_PREFIX, QUORATE_PACKAGES, find_spec_after, is_user_file, loading_in
from quorate.language.source.parse_cache import SOURCES_KEY

if TYPE_CHECKING:
    from quorate.language.model import Model

PROJECT_FILES = ("pyproject.toml", "setup.py", "setup.cfg")
SOURCE_FOLDERS = ("src", "lib", "python")


def open_model(spec: str, faults: FaultBudgets | None = None) -> type[Model]:
    """Return the model that `spec` names: any `find_model` spec, `REVISION:FILE` or `REVISION:FILE:CLASS`.

    Raises LoadError for a missing file or revision, or as `find_model` does.
    """
    target, name = split_spec(spec)
    revision, colon, path = target.partition(":")
    if not colon or not path.endswith(".py") or Path(target).exists():
        return load_with_faults(spec, faults)
    return load_old_model(GitRevision.named(revision, Path()), f"{path}:{name}" if name else path, faults)


def load_old_model(revision: GitRevision, spec: str, faults: FaultBudgets | None) -> type[Model]:
    """Load a model with the modules and data files of a revision. Raises LoadError."""
    target, name = split_spec(spec)
    file = resolve_model_file(target)
    former = None if file is None else revision.former_path(file) or revision.locate(revision.root / file)
    if file is not None and former is None:
        hint = f"`git ls-tree -r --name-only {revision.label}` lists its files"
        raise LoadError(f"{target} does not exist in git revision {revision.label}", hint=hint)
    folder = _former_directory(revision, file, former)
    with lazy_checkout(revision) as checkout:
        target = target if former is None else str(checkout.copy_of(former))
        if folder.is_relative_to(revision.root):
            folder = checkout.copy_of(folder)
            folder.mkdir(parents=True, exist_ok=True)
        try:
            with _redirect_imports(checkout), loading_in(folder):
                return load_with_faults(f"{target}:{name}" if name else target, faults)
        except LoadError as error:
            # The temporary path no longer exists when the user reads the message.
            labels = f"{checkout.tree}{os.sep}", f"{revision.label}:"
            advice = error.hint and error.hint.replace(*labels)
            raise LoadError(error.message.replace(*labels), hint=advice, diagnostics=error.diagnostics) from None


def is_project_model(revision: GitRevision, model: type) -> bool:
    """Return True if the repository has the source of a model, which may have been loaded from an installed copy."""
    origin = _origin(sys.modules.get(model.__module__))
    return origin is not None and bool(_old_sources(revision, model.__module__, origin))


def _former_directory(revision: GitRevision, file: Path | None, former: Path | None) -> Path:
    """Return the working directory, or its old place if it has moved together with the model."""
    cwd = Path.cwd().resolve()
    if file is None or former is None or revision.locate(cwd) or cwd not in file.resolve().parents:
        return cwd
    depth = file.resolve().parents.index(cwd)
    return former.parents[min(depth, former.parents.index(revision.root))]


@contextlib.contextmanager
def _redirect_imports(checkout: LazyCheckout) -> Iterator[None]:
    """Import the project's modules from a checkout, and restore the import system on exit."""
    revision = checkout.revision
    import_path = list(sys.path)
    with unwatched():
        saved = _project_modules(revision)
        located = [revision.locate(Path(entry)) for entry in import_path]
    for name in saved:
        del sys.modules[name]
    # The working folders stay last, for the modules that git ignores.
    sys.path[:] = [str(checkout.copy_of(old)) if old else entry for old, entry in zip(located, sys.path, strict=True)]
    sys.path += [str(old) for old in located if old]
    finder = _RevisionFinder(checkout)
    sys.meta_path.insert(0, finder)
    before = set(sys.modules)
    try:
        yield
    finally:
        loaded = {name for name in sys.modules.keys() - before if _belongs_to(checkout, sys.modules[name])}
        sys.path[:] = import_path
        sys.meta_path.remove(finder)
        for name in loaded:
            if _is_copy(checkout, sys.modules[name]) and SOURCES_KEY in vars(sys.modules[name]):
                vars(sys.modules[name])[SOURCES_KEY].is_detached = True
            # The model's own module is looked up by name later. That name derives from its file and cannot clash.
            if not name.startswith(MODULE_PREFIX) or not _is_copy(checkout, sys.modules[name]):
                del sys.modules[name]
        sys.modules.update(saved)


def _origin(module: ModuleType | None) -> Path | None:
    file = getattr(module, "__dict__", {}).get("__file__")
    return Path(file).resolve() if isinstance(file, str) else None


def _is_copy(checkout: LazyCheckout, module: ModuleType) -> bool:
    origin = _origin(module)
    return origin is not None and origin.is_relative_to(checkout.tree)


def _belongs_to(checkout: LazyCheckout, module: ModuleType) -> bool:
    """Return True for a module that may refer to old code: a user's module, or a namespace package."""
    attributes = getattr(module, "__dict__", {})
    return SOURCES_KEY in attributes or any(str(checkout.tree) in entry for entry in attributes.get("__path__", ()))


def _project_modules(revision: GitRevision) -> dict[str, ModuleType]:
    """Return the loaded modules of every top-level package that has code of the project."""
    packages = set()
    for name, module in list(sys.modules.items()):
        parent, _, _ = name.rpartition(".")
        package = name.partition(".")[0]
        # A regular package decides for its submodules.
        if package in (*QUORATE_PACKAGES, "__main__") or _origin(sys.modules.get(parent)) is not None:
            continue
        origin = _origin(module)
        if origin is not None and (_is_working_file(revision, origin) or _old_sources(revision, name, origin)):
            packages.add(package)
    return {name: module for name, module in sys.modules.items() if name.partition(".")[0] in packages}


def _is_working_file(revision: GitRevision, origin: Path) -> bool:
    return origin.is_relative_to(revision.project_root) and is_user_file(str(origin))


def _old_sources(revision: GitRevision, name: str, origin: Path) -> list[Path]:
    """Return the files of a revision that may be the old version of the module at `origin`."""
    if _is_working_file(revision, origin) and (former := revision.former_path(origin)):
        return [former]
    if origin.suffix != ".py" or name.startswith(MODULE_PREFIX) or name.partition(".")[0] in sys.stdlib_module_names:
        return []
    # The module may be an installed copy of the project's source.
    stem = name.replace(".", "/")
    sources = []
    for suffix in (f"{stem}.py", f"{stem}/__init__.py"):
        for file in revision.files_ending_in(suffix):
            folder = file.parents[suffix.count("/")]
            # A script can share its name with a library by chance, but hardly a package.
            is_likely = "/" in suffix or (file.is_file() and file.read_bytes() == origin.read_bytes())
            if not revision.locate(folder / "__init__.py") and (is_likely or _is_import_root(revision, folder)):
                sources.append(file)
    return sources


def _is_import_root(revision: GitRevision, folder: Path) -> bool:
    is_project = folder == revision.root or any(revision.locate(folder / name) for name in PROJECT_FILES)
    return is_project or folder.name in SOURCE_FOLDERS


@dataclass(frozen=True)
class _RevisionFinder:
    """A meta path finder that imports the project's modules from a checkout, or refuses them."""

    checkout: LazyCheckout

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name.partition(".")[0] in QUORATE_PACKAGES:
            return None
        with unwatched():
            self._provide(name.rpartition(".")[2], list(sys.path if path is None else path))
            spec = find_spec_after(self, name, path, target)
            if spec is None or spec.origin is None or not spec.has_location:
                return spec
            origin = Path(spec.origin).resolve()
            return spec if origin.is_relative_to(self.checkout.tree) else self._old_spec(name, origin) or spec

    def _provide(self, name: str, folders: Sequence[str]) -> None:
        """Create the files from which a module could be imported."""
        for entry in folders:
            folder = Path(entry).resolve()
            if folder.is_relative_to(self.checkout.tree):
                for candidate in (f"{name}.py", f"{name}/__init__.py"):
                    self.checkout.provide(folder / candidate)
                self.checkout.provide(folder / name, with_content=False)
                # Python caches the listing of each folder.
                sys.path_importer_cache.pop(entry or str(folder), None)

    def _old_spec(self, name: str, origin: Path) -> ModuleSpec | None:
        revision = self.checkout.revision
        sources = _old_sources(revision, name, origin)
        if len(sources) > 1:
            raise LoadError(f"several files of commit {revision.label} could be the source of the installed {name}")
        if sources:
            copy = self.checkout.copy_of(sources[0])
            self.checkout.provide(copy)
            return spec_from_file_location(name, copy)
        if _is_working_file(revision, origin) and not git.is_ignored(origin):
            raise ModuleNotFoundError(f"commit {revision.label} has no module {name}", name=name)
        return None
