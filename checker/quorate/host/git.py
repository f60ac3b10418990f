"""Read-only access to the history of a git repository, by plumbing commands, which ignore the user's settings."""

import os
import subprocess
from pathlib import Path

from quorate.data.errors import LoadError

HOOK_VARIABLES = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX")
"""Git sets these for a hook. They are valid only in the folder in which the hook starts."""


def repository_root(folder: Path) -> Path:
    """Return the top of the working tree."""
    return Path(_text(folder, "rev-parse", "--show-toplevel")).resolve()


def superproject_root(root: Path) -> Path | None:
    """Return the top of the repository that has this one as a submodule, or None."""
    name = _text(root, "rev-parse", "--show-superproject-working-tree")
    return Path(name).resolve() if name else None


def find_commit(folder: Path, revision: str) -> str | None:
    """Return the full hash of a revision, or None if the repository does not have it."""
    options = ("--quiet", "--verify", "--end-of-options")
    return _text(folder, "rev-parse", *options, f"{revision}^{{commit}}") or None


def abbreviate(folder: Path, commit: str) -> str:
    """Return a commit's hash for display. It is short, unless git would read that as a branch or a tag elsewhere."""
    short = _text(folder, "rev-parse", "--short=7", commit)
    return short if find_commit(folder, short) == commit else commit


def last_change(root: Path, name: str, until: str = "HEAD") -> str | None:
    """Return the last commit that changed a file, or None if none did."""
    return _text(root, "rev-list", "-1", until, "--", f":(literal){name}") or None


def is_cut_off(folder: Path, commit: str) -> bool:
    """Return True if a shallow clone lacks the history before a commit."""
    return _text(folder, "rev-parse", "--is-shallow-repository") == "true" and not find_commit(folder, f"{commit}^")


def has_edited_sources(folder: Path) -> bool:
    """Return True if a Python file or a suite in the repository is new, or differs from the last commit."""
    options = ("--no-optional-locks", "status", "--porcelain", "--untracked-files=all")
    return bool(_text(folder, *options, "--", ":/*.py", ":/*.toml", ":(top,exclude)*quorate-out/*"))


def is_ignored(path: Path) -> bool:
    return bool(_text(path.parent, "check-ignore", "--", path.name))


def run_git(folder: Path, *arguments: str) -> bytes:
    """Run git and return its standard output. Raises LoadError, with git's own reason, if it fails."""
    variables = dict(os.environ)
    if any((parent / ".git").exists() for parent in (folder, *folder.resolve().parents)):
        variables = {name: value for name, value in variables.items() if name not in HOOK_VARIABLES}
    command = ["git", "-C", str(folder), *arguments]
    try:
        process = subprocess.run(command, capture_output=True, check=False, input=b"", env=variables)
    except OSError as error:
        problem = "git is not installed" if isinstance(error, FileNotFoundError) else f"git: {error.strerror}"
        raise LoadError(problem, hint="install git, or pass a file instead") from None
    # These commands answer "no" with the code 1.
    is_negative = process.returncode == 1 and arguments[0] in ("rev-parse", "check-ignore")
    if process.returncode != 0 and not is_negative:
        reason = " ".join(process.stderr.decode(errors="replace").split()).removeprefix("fatal: ")
        raise LoadError(f"git: {reason or f'exit code {process.returncode}'}")
    return process.stdout


def _text(folder: Path, *arguments: str) -> str:
    return os.fsdecode(run_git(folder, *arguments)).strip()
