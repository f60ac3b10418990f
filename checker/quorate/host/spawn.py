"""Start a task in a new interpreter.

`multiprocessing` is not used for this because its children import the parent's `__main__`, which runs a script without
an `if __name__ == "__main__"` guard a second time.
"""

import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

_BOOTSTRAP = """\
import sys
from multiprocessing import connection
kind = getattr(connection, "PipeConnection", connection.Connection)
pipe, lifeline = (kind(int(handle)) for handle in sys.argv[1:])
try:
    sys.path[:], sys.argv[:], recursion_limit, task = pipe.recv()
except (EOFError, OSError):
    sys.exit(1)
sys.setrecursionlimit(recursion_limit)
from quorate.host.processes import run_spawned
run_spawned(task, pipe, lifeline)
"""


class SpawnedProcess:
    """A child interpreter that runs a serialized task, with the part of `multiprocessing.Process` that Quorate uses."""

    def __init__(self, task: bytes) -> None:
        """Start the child and send it the task. Raise OSError if the interpreter cannot be started."""
        self.pipe, child_pipe = multiprocessing.Pipe()
        # Nothing is sent through the lifeline: the child exits when the system closes the parent's end.
        self._lifeline, child_lifeline = multiprocessing.Pipe()
        with child_pipe, child_lifeline:
            self._process = _start_interpreter([child_pipe.fileno(), child_lifeline.fileno()])
        self.pid = self._process.pid
        # The caller detects a dead child when it reads from the pipe.
        with suppress(OSError):
            self.pipe.send((_child_sys_path(), sys.argv, sys.getrecursionlimit(), task))

    def kill(self) -> None:
        """Kill the process, unless it has exited."""
        self._process.kill()

    def join(self) -> None:
        """Wait until the process has exited."""
        self._process.wait()
        self._lifeline.close()


def _start_interpreter(handles: Sequence[int]) -> subprocess.Popen[bytes]:
    """Start Python with these handles inherited, and with Ctrl-C disabled from its first instruction."""
    flags = subprocess._args_from_interpreter_flags()  # type: ignore[attr-defined]
    # -P keeps the current folder, which may contain a `types.py`, off the import path.
    arguments = [*flags, "-P", "-c", _BOOTSTRAP, *map(str, handles)]
    options: dict[str, Any] = {"stdin": subprocess.DEVNULL}
    if sys.platform == "win32":
        for handle in handles:
            os.set_handle_inheritable(handle, True)
        options["startupinfo"] = subprocess.STARTUPINFO(lpAttributeList={"handle_list": list(handles)})
        # A virtual environment's python.exe is a launcher whose pid differs from the interpreter's.
        executable = getattr(sys, "_base_executable", sys.executable)
        if executable != sys.executable:
            options["env"] = os.environ | {"__PYVENV_LAUNCHER__": sys.executable}
        process = subprocess.Popen(
            [executable, *arguments], creationflags=subprocess.CREATE_NEW_PROCESS_GROUP, **options
        )
    else:
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
        try:
            process = subprocess.Popen([sys.executable, *arguments], pass_fds=handles, **options)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
    return process


def _child_sys_path() -> list[str]:
    """Return `sys.path` with the standard library first, so that user files cannot shadow the child's imports."""
    library = Path(os.__file__).parent
    standard = (library, library / "lib-dynload", Path(sys.base_exec_prefix) / "DLLs")
    return sorted(map(str, sys.path), key=lambda entry: Path(entry) not in standard)
