"""The offset that selects a sixth of the sampled cases. As a script, it prints the offset for `.ci/run`."""

import os
import subprocess
import sys
import zlib
from pathlib import Path

VARIABLE = "QUORATE_TEST_OFFSET"
INTERVAL = 6
ALL = "all"
NONE = "none"
CHOICES = [*map(str, range(INTERVAL)), ALL, NONE]
SOURCE_FOLDERS = ("checker", "invariants", "models", "reports", "tests")
ROOT = Path(__file__).resolve().parents[2]


def choose_offset(root: Path = ROOT) -> str:
    """Return the offset that the environment sets, or else that of the commit. Raise ValueError for an invalid one."""
    requested = os.environ.get(VARIABLE)
    if not requested:
        # A shallow clone has no commit count, so the offset comes from the hash.
        commit = _commit_hash(root)
        return str((_source_checksum(root) if commit is None else commit) % INTERVAL)
    if requested not in CHOICES:
        raise ValueError(f"{VARIABLE} is {requested!r}, but must be one of: {', '.join(CHOICES)}")
    return requested


def selected_groups(offset: str) -> list[int]:
    """Return the groups of sampled cases that are in the second tier at an offset."""
    return [group for group in range(INTERVAL) if offset in (ALL, str(group))]


def _commit_hash(root: Path) -> int | None:
    # Without `--git-dir`, an unpacked archive would get the commit of an enclosing repository.
    command = ["git", f"--git-dir={root / '.git'}", "rev-parse", "--verify", "HEAD"]
    try:
        return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout, 16)
    except OSError, subprocess.CalledProcessError:
        return None


def _source_checksum(root: Path) -> int:
    checksum = 0
    for folder in SOURCE_FOLDERS:
        for path in sorted((root / folder).rglob("*.py")):
            checksum = zlib.crc32(path.read_bytes(), checksum)
    return checksum


if __name__ == "__main__":
    try:
        sys.stdout.write(f"{choose_offset()}\n")
    except ValueError as error:
        sys.exit(f"error: {error}")
