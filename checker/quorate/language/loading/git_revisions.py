"""Loading of models from a git revision, as in `HEAD~1:models/raft.py` or `v1.0:raft.py:Raft`."""

from __future__ import annotations

import contextlib
import os
import subprocess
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
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import split_spec
from quorate.language.loading.importer import MODULE_PREFIX, QUORATE_PACKAGES, find_spec_after

if TYPE_CHECKING:
    from quorate.language.model import Model

LINK_MODE = b"120000"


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
        toplevel = _git("-C", str(repository), "rev-parse", "--show-toplevel", revision=revision)
        root = Path(toplevel.decode().strip()).resolve()
        tree = Path(folder).resolve() / "tree"
        _export_revision(revision, root, tree)
        copy = _find_copy(Path(path), root, tree)
        if copy is None:
            hint = f"`git ls-tree -r --name-only {revision}` lists its files"
            raise LoadError(f"{path} does not exist in git revision {revision}", hint=hint)
        try:
            with _redirect_imports(root, tree):
                model = load_with_faults(f"{copy}:{name}" if name else str(copy), faults)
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


def last_changed_revision(path: Path) -> str | None:
    """Return the short hash of the last commit that changed a file, or None if git does not track it."""
    try:
        chdir = ("-C", str(path.parent))
        return _git(*chdir, "log", "-1", "--format=%h", "--", path.name, revision="HEAD").decode().strip() or None
    except LoadError:
        return None


def _export_revision(revision: str, root: Path, tree: Path) -> None:
    """Write the Python files and links of a revision to `tree`, leaving the repository and its index untouched."""
    index = {"GIT_INDEX_FILE": str(tree.parent / "index")}
    chdir = ("-C", str(root))
    _git(*chdir, "read-tree", revision, revision=revision, env=index)
    entries = _git(*chdir, "ls-files", "-z", "--stage", revision=revision, env=index).split(b"\0")
    wanted = (entry for entry in entries if entry.endswith(b".py") or entry.startswith(LINK_MODE))
    names = b"".join(entry.partition(b"\t")[2] + b"\0" for entry in wanted)
    _git(*chdir, "checkout-index", "-z", "--stdin", f"--prefix={tree}/", revision=revision, env=index, stdin=names)


def _git(*arguments: str, revision: str, env: dict[str, str] | None = None, stdin: bytes = b"") -> bytes:
    """Run git and return its standard output. Raises LoadError if it fails."""
    try:
        process = subprocess.run(
            ["git", *arguments], capture_output=True, check=False, input=stdin, env=os.environ | (env or {})
        )
    except OSError as error:
        raise LoadError(f"cannot run git: {error.strerror}", hint="install git, or pass a file instead") from None
    if process.returncode != 0:
        reason = process.stderr.decode(errors="replace").strip().splitlines()
        hint = reason[-1] if reason else "`git log` shows the revisions"
        raise LoadError(f"cannot read git revision {revision}", hint=hint)
    return process.stdout


@contextlib.contextmanager
def _redirect_imports(root: Path, tree: Path) -> Iterator[None]:
    """Import modules under `root` from their copies in `tree`, and restore `sys.modules` on exit."""
    saved = {name: module for name, module in sys.modules.items() if _is_user_module_in(root, module)}
    for name in saved:
        del sys.modules[name]
    finder = _RevisionFinder(root, tree)
    sys.meta_path.insert(0, finder)
    try:
        yield
    finally:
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
