"""The origin of a report: the date, the versions of the tools, and the commit of the project."""

from collections.abc import Iterable
from datetime import UTC, datetime
from importlib import metadata
from pathlib import Path

from quorate.data.errors import LoadError
from quorate.host import git
from quorate_reports.text.version import __version__


def describe_provenance(files: Iterable[Path] = ()) -> str:
    """Return a sentence for the report on the models or suites in `files`."""
    written = f"Written on {datetime.now(UTC):%Y-%m-%d at %H:%M} UTC by Quorate {__version__}{_z3_version()}"
    commits = dict.fromkeys(map(_describe_commit, files))
    return f"{written}, {' and '.join(commits)}." if commits else f"{written}."


def _z3_version() -> str:
    # Importing z3 would take longer than a small check.
    try:
        return f" with z3 {metadata.version('z3-solver')}"
    except metadata.PackageNotFoundError:
        return ""


def _describe_commit(file: Path) -> str:
    folder = file.parent
    try:
        commit = git.find_commit(folder, "HEAD")
        if commit is not None and not git.is_ignored(file):
            changes = " with uncommitted changes" if git.has_edited_sources(folder) else ""
            return f"at commit {git.abbreviate(folder, commit)}{changes}"
    except LoadError:
        pass
    return "from files without a git commit"
