"""A temporary checkout of a git revision, in which a file appears when Python code asks for it."""

import contextlib
import os
import shutil
import signal
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

from quorate.data.errors import LoadError
from quorate.host import git
from quorate.host.file_access import AccessKind, unwatched, watching_files
from quorate.host.revision import GitRevision


class LazyCheckout:
    """The copy of a `revision` in the folder `tree`. A file that was only listed is empty until it is accessed."""

    def __init__(self, revision: GitRevision, tree: Path) -> None:
        self.revision = revision
        self.tree = tree
        self._written: set[Path] = set()

    def copy_of(self, working: Path) -> Path:
        return self.tree / working.relative_to(self.revision.root)

    def original_of(self, copy: Path) -> Path:
        return self.revision.root / copy.relative_to(self.tree)

    def provide(self, copy: Path, *, with_content: bool = True) -> Path | None:
        """Create a file or folder of the checkout. Return its place in the revision, or None if it has none."""
        located = self.revision.locate(self.original_of(copy))
        if located is None or copy in self._written:
            return located
        copy.parent.mkdir(parents=True, exist_ok=True)
        if self.revision.is_folder(located):
            copy.mkdir(exist_ok=True)
        elif with_content:
            copy.write_bytes(self.revision.read(located))
            self._written.add(copy)
        else:
            copy.touch()
        return located

    def on_access(self, kind: AccessKind, path: Path) -> None:
        path = Path(os.path.normpath(path))
        if not path.is_relative_to(self.tree):
            if kind == "read":
                self._refuse_new_data(path)
            return
        located = self.provide(path)
        if located is not None and kind == "list":
            for name in self.revision.names_in(located):
                self.provide(path / name, with_content=False)
        elif located is None and not path.exists() and _is_ignored_file(self.original_of(path)):
            # Git has no old version of a generated or local file.
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.original_of(path), path)

    def _refuse_new_data(self, path: Path) -> None:
        if path.is_relative_to(Path(__file__).parents[1]):
            # Quorate itself may be in the repository.
            return
        is_own = path.is_relative_to(self.revision.root) and path.is_file() and "site-packages" not in path.parts
        if is_own and path.suffix != ".pyc" and not self.revision.is_unchanged(path) and not git.is_ignored(path):
            hint = "open it relative to the model, as in Path(__file__).with_name(...)"
            raise LoadError(f"the old version opens the working copy of {path.name}, which has changed", hint=hint)


def _is_ignored_file(path: Path) -> bool:
    return path.is_file() and git.is_ignored(path)


@contextlib.contextmanager
def lazy_checkout(revision: GitRevision) -> Iterator[LazyCheckout]:
    """Yield an empty checkout, and delete it when the block ends, or if the process is terminated."""
    tree = Path(tempfile.gettempdir(), f"quorate-{os.urandom(8).hex()}").resolve()

    def remove() -> None:
        with unwatched():
            shutil.rmtree(tree, ignore_errors=True)

    def terminate(*_: object) -> None:
        remove()
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.raise_signal(signal.SIGTERM)

    with contextlib.ExitStack() as stack:
        if threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
            stack.callback(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, terminate))
        # The folder is created only now, so that no signal can come between its creation and the handler.
        tree.mkdir(mode=0o700)
        stack.callback(remove)
        # The name matters if the repository's top folder is a package.
        checkout = LazyCheckout(revision, tree / (revision.root.name or "tree"))
        checkout.tree.mkdir()
        stack.enter_context(watching_files(checkout.on_access, with_stat=True))
        yield checkout
