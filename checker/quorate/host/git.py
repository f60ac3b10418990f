"""Read-only access to the history of a git repository."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path

from quorate.data.errors import LoadError

MAX_DATA_FILE_BYTES = 1_000_000
HOOK_VARIABLES = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX")
"""Git sets these for a hook. They are valid only in the folder in which the hook starts."""


def repository_root(folder: Path, revision: str) -> Path:
    """Return the top of the working tree. Raises LoadError, which names the wanted `revision`."""
    return Path(os.fsdecode(_git(folder, "rev-parse", "--show-toplevel", revision=revision)).strip()).resolve()


def find_commit(folder: Path, revision: str) -> str | None:
    """Return the short hash of a revision, or None if the repository does not have it."""
    return _ask(folder, "rev-parse", "--verify", "--short", "--end-of-options", f"{revision}^{{commit}}") or None


def last_changed_revision(path: Path) -> str | None:
    """Return the short hash of the last commit that changed a file, or None if git does not track it."""
    return _ask(path.parent, "log", "-1", "--format=%h", "--", path.name) or None


def is_cut_off(folder: Path, commit: str) -> bool:
    """Return True if a shallow clone lacks the history before a commit."""
    return _ask(folder, "rev-parse", "--is-shallow-repository") == "true" and not find_commit(folder, f"{commit}^")


def matches_working_tree(folder: Path, commit: str) -> bool:
    return _ask(folder, "diff", "--quiet", commit, "--") is not None


def read_committed_file(path: Path, commit: str) -> bytes | None:
    """Return the content of a file in a commit, or None if the commit lacks it."""
    try:
        return _git(path.parent, "cat-file", "blob", f"{commit}:./{path.name}")
    except LoadError:
        return None


def export_revision(revision: str, root: Path, tree: Path) -> None:
    """Write the files of a revision to `tree`, apart from large data. The repository's index stays untouched."""
    env = {"GIT_INDEX_FILE": str(tree.parent / "index"), "GIT_LFS_SKIP_SMUDGE": "1"}
    _git(root, "read-tree", revision, revision=revision, env=env)
    names = []
    for entry in filter(None, _git(root, "ls-tree", "-r", "-z", "--long", revision, revision=revision).split(b"\0")):
        details, _, name = entry.partition(b"\t")
        _, kind, _, size = details.split()
        if kind == b"blob" and (name.endswith(b".py") or int(size) <= MAX_DATA_FILE_BYTES):
            names.append(name + b"\0")
    _git(
        root, "checkout-index", "-z", "--stdin", f"--prefix={tree}/", revision=revision, env=env, stdin=b"".join(names)
    )


def _ask(folder: Path, *arguments: str) -> str | None:
    try:
        return _git(folder, *arguments).decode().strip()
    except LoadError:
        return None


def _git(
    folder: Path, *arguments: str, revision: str = "HEAD", env: Mapping[str, str] | None = None, stdin: bytes = b""
) -> bytes:
    """Run git and return its standard output. Raises LoadError if it fails."""
    variables = dict(os.environ)
    if any((parent / ".git").exists() for parent in (folder, *folder.resolve().parents)):
        variables = {name: value for name, value in variables.items() if name not in HOOK_VARIABLES}
    command = ["git", "-C", str(folder), *arguments]
    try:
        process = subprocess.run(
            command, capture_output=True, check=False, input=stdin, env={**variables, **(env or {})}
        )
    except OSError as error:
        raise LoadError(f"cannot run git: {error.strerror}", hint="install git, or pass a file instead") from None
    if process.returncode != 0:
        reason = process.stderr.decode(errors="replace").strip().splitlines()
        hint = reason[-1] if reason else "`git log` shows the revisions"
        raise LoadError(f"cannot read git revision {revision}", hint=hint)
    return process.stdout
