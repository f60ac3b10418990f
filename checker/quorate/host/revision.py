"""The files of one git commit. Only their names are listed; each content is read on demand, and once.

A file is identified by the absolute path that it would have in the working tree.
"""

import difflib
import functools
import itertools
import os
import re
from collections.abc import Iterator
from pathlib import Path

from quorate.data.errors import LoadError
from quorate.host import git

FOLDER = "040000"
LINK = "120000"
SUBMODULE = "160000"
MAX_LINKS = 40
MAX_RENAME_CANDIDATES = 20
MIN_SIMILARITY = 0.5
"""The share of its lines that a renamed file must keep, as in git."""
LFS_POINTER = b"version https://git-lfs.github.com/spec/"


class GitRevision:
    """A commit of the repository at `root`, including its submodules. Methods raise LoadError if git fails.

    `commit` is the full hash, because git prefers a branch or a tag that has the name of a short one.
    """

    def __init__(self, root: Path, commit: str) -> None:
        self.root = root
        self.commit = commit
        self._contents: dict[Path, bytes] = {}
        self._submodules: dict[Path, GitRevision] = {}
        self._entry = functools.cache(self._find_entry)

    @classmethod
    def named(cls, revision: str, folder: Path) -> GitRevision:
        """Return a revision of the repository that contains `folder`."""
        root = git.repository_root(folder)
        commit = git.find_commit(root, revision)
        if commit is None:
            raise LoadError(f"the revision {revision} is missing from the git history; check its name, or fetch it")
        return cls(root, commit)

    @functools.cached_property
    def label(self) -> str:
        """The hash for messages and suggested commands."""
        return git.abbreviate(self.root, self.commit)

    @functools.cached_property
    def project_root(self) -> Path:
        """The folder whose code belongs to the project. That of a submodule is its superproject."""
        return git.superproject_root(self.root) or self.root

    def locate(self, path: Path) -> Path | None:
        """Return a path with its links resolved as in this commit, or None if the commit has nothing there."""
        current = Path()
        pending = list(path.absolute().parts)
        links = 0
        while pending and links < MAX_LINKS:
            current = Path(os.path.normpath(current / pending.pop(0)))
            if self.root not in current.parents:
                current = current.resolve()
            elif (entry := self._entry(current)) is None:
                return None
            elif entry[0] == LINK:
                pending[:0] = Path(os.fsdecode(self.read(current))).parts
                current = current.parent
                links += 1
        return current if not pending and current.is_relative_to(self.root) else None

    def is_folder(self, located: Path) -> bool:
        entry = None if located == self.root else self._entry(located)
        return entry is None or entry[0] in (FOLDER, SUBMODULE)

    def names_in(self, folder: Path) -> list[str]:
        owner = self._owner(folder)
        prefix = "" if folder == owner.root else f"{folder.relative_to(owner.root).as_posix()}/"
        return re.findall(f"\t{re.escape(prefix)}([^/\0]+)\0", owner._listing)

    def read(self, located: Path) -> bytes:
        if located not in self._contents:
            entry = self._entry(located)
            assert entry is not None
            self._contents[located] = git.run_git(self._owner(located.parent).root, "cat-file", "blob", entry[1])
        if self._contents[located].startswith(LFS_POINTER):
            raise LoadError(f"{located.name} is stored in Git LFS, from which Quorate cannot read old versions")
        return self._contents[located]

    def files_ending_in(self, suffix: str) -> Iterator[Path]:
        """Yield the files whose path ends with these components, also in the submodules that are checked out."""
        for match in re.finditer(f"{re.escape(suffix)}\0", self._listing):
            if self._listing[match.start() - 1] in "/\t":
                start = self._listing.rindex("\t", 0, match.start()) + 1
                yield self.root / self._listing[start : match.end() - 1]
        for submodule in self._available_submodules:
            yield from submodule.files_ending_in(suffix)

    def former_path(self, path: Path) -> Path | None:
        """Return the place of a working file in this commit, following a rename, or None if the file is new."""
        if located := self.locate(path) or self.locate(path.resolve()):
            return located
        path = path.resolve()
        if not path.is_relative_to(self.root) or not path.is_file():
            return None
        # Git's own detection ignores untracked files, and downloads every deleted file into a partial clone.
        owner = self._owner(path.parent)
        options = ("-z", "--name-only", "--no-renames", "--diff-filter=D")
        names = git.run_git(owner.root, "diff-index", *options, owner.commit, "--", f"*{path.suffix}").split(b"\0")
        deleted = [owner.root / os.fsdecode(name) for name in names if name]
        deleted.sort(key=lambda old: -_shared_ending(old, path))
        lines = path.read_bytes().splitlines()

        def similarity(old: Path) -> float:
            return difflib.SequenceMatcher(None, self.read(old).splitlines(), lines).quick_ratio()

        # The path counts first, because an edit can make a file more similar to one of its siblings.
        for _, candidates in itertools.groupby(deleted, lambda old: _shared_ending(old, path)):
            best = max(itertools.islice(candidates, MAX_RENAME_CANDIDATES), key=similarity)
            if similarity(best) >= MIN_SIMILARITY:
                return best
        return None

    def is_unchanged(self, path: Path) -> bool:
        """Return True if a working file has the content that it has in this commit, apart from line endings."""
        located = self.locate(path)
        if located is None or self.is_folder(located) or not path.is_file():
            return False
        return self.read(located).splitlines() == path.read_bytes().splitlines()

    @functools.cached_property
    def _listing(self) -> str:
        """All entries as one text. A few searches in it are faster than parsing a large repository."""
        return "\0" + os.fsdecode(git.run_git(self.root, "ls-tree", "-r", "-t", "-z", self.commit))

    @functools.cached_property
    def _available_submodules(self) -> list[GitRevision]:
        entries = re.findall(f"\0{SUBMODULE} commit (\\w+)\t([^\0]+)", self._listing)
        present = [(self.root / name, commit) for commit, name in entries if (self.root / name / ".git").exists()]
        return [self._owner(folder) for folder, commit in present if git.find_commit(folder, commit)]

    def _find_entry(self, path: Path) -> tuple[str, str] | None:
        """Return the mode and the object name of a path without links."""
        owner = self._owner(path.parent)
        end = owner._listing.find(f"\t{path.relative_to(owner.root).as_posix()}\0")
        if end < 0:
            return None
        mode, _, name = owner._listing[owner._listing.rindex("\0", 0, end) + 1 : end].split()
        return mode, name

    def _owner(self, folder: Path) -> GitRevision:
        """Return the revision that lists the content of a folder: this one, or that of a submodule."""
        if folder == self.root:
            return self
        entry = self._entry(folder)
        if entry is None or entry[0] != SUBMODULE:
            return self._owner(folder.parent)
        if folder not in self._submodules:
            if not (folder / ".git").exists() or git.find_commit(folder, entry[1]) is None:
                raise LoadError(f"the submodule {folder.name} lacks the commit {entry[1][:7]}; fetch it there")
            self._submodules[folder] = GitRevision(folder, entry[1])
        return self._submodules[folder]


def _shared_ending(first: Path, second: Path) -> int:
    """Count the last components that two paths have in common."""
    return sum(itertools.takewhile(bool, map(str.__eq__, reversed(first.parts), reversed(second.parts))))
