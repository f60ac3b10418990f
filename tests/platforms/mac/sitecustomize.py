"""A simulated Mac: with this folder on PYTHONPATH, a Linux Python and its children lose what macOS does not have.

It finds code that depends on Linux. It cannot show Apple's processors, its rules for executable memory, or its kernel.
"""

import errno
import mmap
import multiprocessing
import os
import resource
import sys

LINUX_ONLY = {
    os: "sched_getaffinity sched_setaffinity memfd_create pidfd_open pipe2 posix_fadvise posix_fallocate fdatasync",
    mmap: "MADV_HUGEPAGE MADV_NOHUGEPAGE MADV_DONTFORK MADV_DOFORK MAP_NORESERVE MAP_POPULATE",
    resource: "prlimit",
}
MAX_OPEN_FILES = 256


def is_called_from(package):
    frame = sys._getframe()
    while frame is not None and frame.f_globals.get("__name__", "").partition(".")[0] != package:
        frame = frame.f_back
    return frame is not None


def refuse_linux(event, arguments):
    if event == "os.fork":
        raise RuntimeError("fork without exec is unsafe on macOS")
    if event in ("open", "os.listdir", "os.scandir"):
        path = str(arguments[0])
        # on a Mac psutil has other sources for the same facts
        if f"{path}/".startswith(("/proc/", "/sys/")) and not is_called_from("psutil"):
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)


class Platform(str):
    """`sys.platform`: "darwin" for Quorate, and "linux" for the libraries, which talk to the real kernel."""

    __hash__ = str.__hash__

    def __eq__(self, other):
        return other == platform_for(sys._getframe(1))

    def __ne__(self, other):
        return other != platform_for(sys._getframe(1))


def platform_for(frame):
    return "darwin" if frame.f_globals.get("__name__", "").startswith("quorate") else "linux"


def usage_in_bytes(who, getrusage=resource.getrusage):
    fields = list(getrusage(who))
    fields[2] *= 1024  # ru_maxrss
    return resource.struct_rusage(fields)


for module, names in LINUX_ONLY.items():
    for name in names.split():
        vars(module).pop(name, None)
os.process_cpu_count = os.cpu_count
resource.getrusage = usage_in_bytes
resource.setrlimit(resource.RLIMIT_NOFILE, (MAX_OPEN_FILES, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
multiprocessing.set_start_method("spawn")
sys.platform = Platform(sys.platform)
sys.addaudithook(refuse_linux)
