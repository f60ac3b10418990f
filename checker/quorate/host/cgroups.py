"""CPU and memory limits of a container, read from Linux control groups (cgroup v1 and v2).

The limits of a process's cgroup and of all its ancestors apply. `/proc/self/cgroup` names the cgroup, and
`/proc/self/mountinfo` locates its files (man 7 cgroups). In a container the ancestors may be invisible.
"""

import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path("/")
_MEMBERSHIP = re.compile(r"\d+:(?P<controllers>[^:]*):(?P<path>.*)")
_CGROUP_MOUNT = re.compile(
    r"(?:[^ ]+ ){3}(?P<root>[^ ]+) (?P<point>[^ ]+) .* - (?P<type>cgroup2?) [^ ]* (?P<options>[^ ]*)"
)
"""A line of the mount table that describes a cgroup file system. The source, after the type, may be empty."""


@dataclass(frozen=True)
class CgroupMemoryFiles:
    """The files for the memory limit and usage, and the `memory.stat` key for the reclaimable page cache."""

    limit: str
    usage: str
    cache_key: str


CGROUP_V1 = CgroupMemoryFiles("memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file")
CGROUP_V2 = CgroupMemoryFiles("memory.max", "memory.current", "inactive_file")


def cpu_quota() -> float | None:
    """Return the number of CPUs, possibly fractional, that this process may use, or None if unlimited."""
    quotas = []
    for folder in _cgroup_dirs("cpu"):
        v2_limit = _read_numbers(folder / "cpu.max")
        match v2_limit or [*_read_numbers(folder / "cpu.cfs_quota_us"), *_read_numbers(folder / "cpu.cfs_period_us")]:
            case [quota, period] if quota > 0 and period > 0:
                quotas.append(quota / period)
    return min(quotas, default=None)


def free_memory() -> int | None:
    """Return the bytes that this process may still allocate, or None if unlimited."""
    headroom = []
    for folder in _cgroup_dirs("memory"):
        for files in (CGROUP_V1, CGROUP_V2):
            match [*_read_numbers(folder / files.limit), *_read_numbers(folder / files.usage)]:
                case [limit, usage]:
                    stats = (line.partition(" ") for line in _read_lines(folder / "memory.stat"))
                    cache = sum(int(value) for name, _, value in stats if name == files.cache_key and value.isdecimal())
                    headroom.append(max(0, limit - usage + cache))
    return min(headroom, default=None)


def _cgroup_dirs(controller: str) -> Iterator[Path]:
    """Yield the directories of this process's cgroup and its visible ancestors. Unexpected lines are ignored."""
    paths: dict[str, str] = {}
    for membership in filter(None, map(_MEMBERSHIP.match, _read_lines(ROOT / "proc/self/cgroup"))):
        paths |= dict.fromkeys(membership["controllers"].split(","), membership["path"])
    for entry in filter(None, map(_CGROUP_MOUNT.match, _read_lines(ROOT / "proc/self/mountinfo"))):
        # cgroup v2 has a single unnamed hierarchy for all controllers.
        name = controller if entry["type"] == "cgroup" and controller in entry["options"].split(",") else ""
        if (entry["type"] == "cgroup2" or name) and name in paths:
            mount = ROOT / _unescape(entry["point"]).lstrip("/")
            root = _unescape(entry["root"])
            relative = Path(paths[name]).relative_to(root) if Path(paths[name]).is_relative_to(root) else Path()
            folder = mount / relative
            yield from (folder, *(parent for parent in folder.parents if parent.is_relative_to(mount)))


def _unescape(path: str) -> str:
    """Decode the octal escapes with which the mount table writes white space and backslashes."""
    return re.sub(r"\\([0-7]{3})", lambda escape: chr(int(escape[1], 8)), path)


def _read_lines(file: Path) -> list[str]:
    # An unrelated mount point may have any bytes in its name.
    try:
        return os.fsdecode(file.read_bytes()).split("\n")
    except OSError, ValueError:
        return []


def _read_numbers(file: Path) -> list[int]:
    """Return the integers in a file, or [] if it is missing or means "unlimited" (`max` or a huge value)."""
    try:
        numbers = [int(word) for line in _read_lines(file) for word in line.split()]
    except ValueError:
        return []
    return numbers if all(number < 1 << 60 for number in numbers) else []
