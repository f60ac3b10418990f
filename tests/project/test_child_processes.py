"""Only `host/` starts children and reads their pipes. Other code uses `SupervisedChild`."""

import re

# Unlike a pipe's `recv`, a socket's takes a size.
PIPE_ACCESS = re.compile(r"\.recv\(\)|\.recv_bytes|\bstart_child\(")


def test_only_host_reads_from_pipes(repository):
    folders = {
        path.parent.relative_to(repository).as_posix()
        for root in ("checker", "reports")
        for path in (repository / root).rglob("*.py")
        if PIPE_ACCESS.search(path.read_text("utf-8"))
    }
    assert folders == {"checker/quorate/host"}
