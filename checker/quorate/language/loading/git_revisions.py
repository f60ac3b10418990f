"""Loading of models from a git revision, as in `HEAD~1:models/raft.py` or `v1.0:raft.py:Raft`."""

from __future__ import annotations

import contextlib
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from quorate.data.errors import LoadError
from quorate.host.git import export_revision, repository_root
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import split_spec
from quorate.language.loading.importer import MODULE_PREFIX, QUORATE_PACKAGES, find_spec_after, loading_in

if TYPE_CHECKING:
    from quorate.language.model import Model


@contextlib.contextmanager
def open_model(spec: str, faults: FaultBudgets | None = None, *, repository: Path = Path()) -> Iterator[type[Model]]:
    """Yield the model that `spec` names: any `find_model` spec, `REVISION:FILE` or `REVISION:FILE:CLASS`.

    Its imports resolve in the same revision. `repository` is a folder within the git repository. Raises LoadError for a
    missing file or revision, or as `find_model` does.
    """
    target, name = split_spec(spec)
    revision, colon, path = target.partition(":")
    if not colon or not path.endswith(".py") or Path(target).exists():
        yield load_with_faults(spec, faults)
        return
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        root = repository_root(repository, revision)
        tree = Path(folder).resolve() / "tree"
        export_revision(revision, root, tree)
        copy = _find_copy(Path(path), root, tree)
        if copy is None:
            hint = f"`git ls-tree -r --name-only {revision}` lists its files"
            raise LoadError(f"{path} does not exist in git revision {revision}", hint=hint)
        try:
            with _redirect_imports(root, tree):
                model = _load_copy(f"{copy}:{name}" if name else str(copy), faults, root, tree)
        except LoadError as error:
            # Replace the temporary path, which no longer exists when the user reads the message.
            message, new_hint = error.message.replace(str(copy), target), (error.hint or "").replace(str(copy), target)
            raise LoadError(message, hint=new_hint or None, diagnostics=error.diagnostics) from None
        yield model


def _find_copy(path: Path, root: Path, tree: Path) -> Path | None:
    """Return the exported copy of a file, whose path may be relative to the working directory or to `root`."""
    for folder in (Path.cwd(), root):
        working = folder / path
        # Links within the repository must be followed as they were in the revision.
        inside = [working.relative_to(parent) for parent in working.parents if parent.resolve() == root]
        if working.resolve().is_relative_to(root):
            inside.append(working.resolve().relative_to(root))
        for relative in inside:
            copy = (tree / relative).resolve()
            # A committed link can lead back into the working tree.
            if copy.is_relative_to(tree) and copy.is_file():
                return copy
    return None


def _load_copy(spec: str, faults: FaultBudgets | None, root: Path, tree: Path) -> type[Model]:
    """Load an exported model, so that it also reads the revision's data files by relative paths."""
    cwd = Path.cwd().resolve()
    if cwd.is_relative_to(root):
        # If that fails, the model may need a file that git does not track.
        with contextlib.suppress(LoadError, FileNotFoundError), loading_in(tree / cwd.relative_to(root)):
            return load_with_faults(spec, faults)
    return load_with_faults(spec, faults)


@contextlib.contextmanager
def _redirect_imports(root: Path, tree: Path) -> Iterator[None]:
    """Import modules under `root` from their copies in `tree`, and restore `sys.modules` on exit."""
    saved = {name: module for name, module in sys.modules.items() if _is_user_module_in(root, module)}
    for name in saved:
        del sys.modules[name]
    # A model may extend the import path, which would lead later loads into `tree`.
    import_path = list(sys.path)
    finder = _RevisionFinder(root, tree)
    sys.meta_path.insert(0, finder)
    try:
        yield
    finally:
        sys.path[:] = import_path
        sys.meta_path.remove(finder)
        for name in [name for name, module in sys.modules.items() if _is_user_module_in(tree, module)]:
            # The model's own module is looked up by name later; that name derives from its file and cannot clash.
            if not name.startswith(MODULE_PREFIX):
                del sys.modules[name]
        sys.modules.update(saved)


def _is_user_module_in(folder: Path, module: ModuleType) -> bool:
    origin = getattr(module, "__file__", None)
    is_quorate = module.__name__.partition(".")[0] in QUORATE_PACKAGES
    return origin is not None and not is_quorate and Path(origin).resolve().is_relative_to(folder)


@dataclass(frozen=True)
class _RevisionFinder:
    """A meta path finder that redirects imports of modules under `root` to their copies in `tree`."""

    root: Path
    tree: Path

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return the spec of the module's copy, or None to defer to the other finders."""
        if name.partition(".")[0] in QUORATE_PACKAGES:
            return None
        spec = find_spec_after(self, name, path, target)
        if spec is None or spec.origin is None or not spec.has_location:
            return None
        origin = Path(spec.origin).resolve()
        if not origin.is_relative_to(self.root):
            return None
        copy = self.tree / origin.relative_to(self.root)
        if not copy.is_file():
            # The file is untracked, such as a package in a virtual environment inside the repository.
            return None
        search_path = None if spec.submodule_search_locations is None else [str(copy.parent)]
        return spec_from_file_location(name, copy, submodule_search_locations=search_path)
