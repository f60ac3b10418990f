"""What a container may use of its machine: limits of control groups, in both versions that Linux has.

A process belongs to a group, whose limits and those of all groups above it hold. `/proc/self/cgroup` says which group
that is, `/proc/self/mountinfo` where its files lie (man 7 cgroups). In a container the groups above may not be visible.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path("/")


@dataclass(frozen=True)
class Names:
    """The files of a version that tell the limit on memory, how much is taken, and what of it is a cache of files that
    the system gives up when it needs the room."""

    limit: str
    taken: str
    cache: str


FIRST = Names("memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file")
SECOND = Names("memory.max", "memory.current", "inactive_file")


def processors() -> float | None:
    """The processors that this process may keep busy, or parts of one; None if there is no limit."""
    found = []
    for folder in _groups("cpu"):
        second = _numbers(folder / "cpu.max")
        match second or [*_numbers(folder / "cpu.cfs_quota_us"), *_numbers(folder / "cpu.cfs_period_us")]:
            case [quota, period] if quota > 0 and period > 0:
                found.append(quota / period)
    return min(found, default=None)


def free_memory() -> int | None:
    """The bytes that this process may still take; None if there is no limit."""
    found = []
    for folder in _groups("memory"):
        for names in (FIRST, SECOND):
            match [*_numbers(folder / names.limit), *_numbers(folder / names.taken)]:
                case [limit, taken]:
                    parts = (line.split() for line in _lines(folder / "memory.stat"))
                    cache = sum(int(value) for name, value in parts if name == names.cache)
                    found.append(max(0, limit - taken + cache))
    return min(found, default=None)


def _groups(controller: str) -> Iterator[Path]:
    """The folders of the group that this process belongs to, and of those above it, as far as they can be seen."""
    own: dict[str, str] = {}
    for line in _lines(ROOT / "proc/self/cgroup"):
        _, controllers, path = line.split(":", 2)
        own |= dict.fromkeys(controllers.split(","), path)
    for line in _lines(ROOT / "proc/self/mountinfo"):
        before, _, after = line.partition(" - ")
        _, _, _, root, place, *_ = before.split()
        kind, _, options = after.split()[:3]
        # the second version has all controllers in one tree, and no name for it
        name = controller if kind == "cgroup" and controller in options.split(",") else ""
        if (kind == "cgroup2" or name) and name in own:
            top = ROOT / place.lstrip("/")
            below = Path(own[name]).relative_to(root) if Path(own[name]).is_relative_to(root) else Path()
            folder = top / below
            yield from (folder, *(parent for parent in folder.parents if parent.is_relative_to(top)))


def _lines(file: Path) -> list[str]:
    try:
        return file.read_text(encoding="utf-8").splitlines()
    except (OSError, ValueError):
        return []


def _numbers(file: Path) -> list[int]:
    """The numbers in a file. Where there is no limit it has the word `max`, or more than any machine has."""
    try:
        found = [int(word) for line in _lines(file) for word in line.split()]
    except ValueError:
        return []
    return found if all(number < 1 << 60 for number in found) else []
