"""Tests for reading container CPU and memory limits; a check once assumed it had the whole machine and was killed. The
files follow cgroups(7) and the kernel's `admin-guide/cgroup-v2.rst` and `cgroup-v1/memory.rst`."""

import pytest

from quorate.host import cgroups
from quorate.host.processes import default_workers
from quorate.search.limits import default_memory_limit

GIGABYTE = 1 << 30
NO_LIMIT = 9223372036854771712
V2 = "31 24 0:27 {root} /sys/fs/cgroup rw,nosuid shared:5 - cgroup2 cgroup2 rw,nsdelegate"
V1_MEMORY = "36 32 0:33 {root} /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory"
V1_CPU = "33 32 0:30 {root} /sys/fs/cgroup/cpu,cpuacct rw,relatime - cgroup cgroup rw,cpu,cpuacct"
SECOND = {"memory.max": 2 * GIGABYTE, "memory.current": GIGABYTE, "memory.stat": "anon 5\ninactive_file 1024"}

MACHINES = {
    # name: (/proc/self/cgroup, /proc/self/mountinfo, cgroup files, expected CPUs, expected free bytes)
    "docker, version 2": (
        ["0::/"],
        [V2.format(root="/")],
        {"": SECOND | {"cpu.max": "150000 100000"}},
        1.5,
        GIGABYTE + 1024,
    ),
    "a service of systemd, whose slice has less": (
        ["0::/work.slice/check.service"],
        [V2.format(root="/")],
        {
            "work.slice": {"memory.max": GIGABYTE, "memory.current": 1024, "cpu.max": "50000 100000"},
            "work.slice/check.service": SECOND | {"cpu.max": "max 100000"},
        },
        0.5,
        GIGABYTE - 1024,
    ),
    "docker, version 1": (
        ["4:memory:/docker/4f", "2:cpu,cpuacct:/docker/4f", "0::/docker/4f"],
        [V1_MEMORY.format(root="/docker/4f"), V1_CPU.format(root="/docker/4f")],
        {
            "memory": {
                "memory.limit_in_bytes": GIGABYTE,
                "memory.usage_in_bytes": GIGABYTE // 2,
                "memory.stat": "total_cache 9\ntotal_inactive_file 512",
            },
            "cpu,cpuacct": {"cpu.cfs_quota_us": 200000, "cpu.cfs_period_us": 100000},
        },
        2.0,
        GIGABYTE // 2 + 512,
    ),
    "version 1 without limits": (
        ["4:memory:/", "2:cpu,cpuacct:/", "1:name=systemd:/"],
        [V1_MEMORY.format(root="/"), V1_CPU.format(root="/")],
        {
            "memory": {"memory.limit_in_bytes": NO_LIMIT, "memory.usage_in_bytes": 1024},
            "cpu,cpuacct": {"cpu.cfs_quota_us": -1, "cpu.cfs_period_us": 100000},
        },
        None,
        None,
    ),
    "version 2 without limits": (
        ["0::/user.slice"],
        [V2.format(root="/")],
        {"user.slice": {"memory.max": "max", "memory.current": 1024, "cpu.max": "max 100000"}},
        None,
        None,
    ),
    "odd lines beside the cgroup's": (
        ["", "unexpected", "0::/"],
        [
            "40 24 0:41 / /scratch rw,relatime - tmpfs  rw",
            "41 24 0:42 / /caf\udce9\x0c\u2028x rw - tmpfs tmpfs rw",
            "42 24",
            "",
            "31 24 0:27 / /sys/fs/cgroup/my\\040groups rw - cgroup2  rw",
        ],
        {"my groups": SECOND | {"memory.stat": "one\nthree words here\ninactive_file 8", "cpu.max": "150000 100000"}},
        1.5,
        GIGABYTE + 8,
    ),
    "another system": ([], [], {}, None, None),
}


@pytest.fixture(params=MACHINES)
def machine(request, tmp_path, monkeypatch):
    """Create a fake /proc and /sys tree, and return the expected CPU count and free memory."""
    groups, mounts, folders, *expected = MACHINES[request.param]
    (tmp_path / "proc/self").mkdir(parents=True)
    if groups:
        (tmp_path / "proc/self/cgroup").write_text("\n".join(groups) + "\n")
        (tmp_path / "proc/self/mountinfo").write_text("\n".join(mounts) + "\n", "utf-8", "surrogateescape")
    for name, files in folders.items():
        folder = tmp_path / "sys/fs/cgroup" / name
        folder.mkdir(parents=True, exist_ok=True)
        for file, content in files.items():
            (folder / file).write_text(f"{content}\n")
    monkeypatch.setattr(cgroups, "ROOT", tmp_path)
    return expected


def test_cpu_and_memory_limits_are_read_from_cgroups(machine):
    assert [cgroups.cpu_quota(), cgroups.free_memory()] == machine


def test_default_workers_and_memory_respect_cgroup_limits(machine):
    processors, memory = machine
    assert processors is None or default_workers() <= max(1, processors + 0.5)
    assert memory is None or default_memory_limit() <= memory * 0.9
