"""Run the main commands as a user does, and compare their answers with those that every system must give.

    python tests/platforms/smoke.py [STEP...]      all steps, or the named ones
    python tests/platforms/smoke.py --mac          on Linux, as a simulated Mac and without the long `suites` step
    .ci/wine                                       on Windows Python under Wine

The counts of two-phase commit are TLC's. The other expected values are Quorate's answers on Linux: this test checks
that systems agree, and other tests check that the answers are right.
"""

import argparse
import asyncio
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.request
from contextlib import chdir, contextmanager, suppress
from pathlib import Path
from xml.etree import ElementTree

import psutil

HERE = Path(__file__).absolute().parent
QUORATE = [sys.executable, "-m", "quorate"]
COUNTER = str(Path("my models", "counter.py"))
HOLDS, USAGE, SAFETY, INCONCLUSIVE = 0, 2, 12, 20
TIMEOUT = 600
STEPS = {}


def step(function):
    STEPS[function.__name__] = function
    return function


def same(actual, expected):
    assert actual == expected, f"expected {expected!r}, got {actual!r}"


def run(command, code, encoding="utf-8", **options):
    """Return the output of a command, which must have this exit code and encoding."""
    done = subprocess.run(command, input=b"", capture_output=True, timeout=TIMEOUT, check=False, **options)
    output = (done.stdout + done.stderr).decode(errors="replace")
    assert done.returncode == code, f"{command} exited with {done.returncode}, not {code}:\n{output}"
    return done.stdout.decode(encoding)


def quorate(*words, code=HOLDS):
    return run([*QUORATE, *words], code)


def report(*words, code=HOLDS):
    return json.loads(quorate(*words, "--format", "json", code=code))


def family(process):
    """Return a process and its children. In a virtual environment on Windows, Python is the child of a launcher."""
    parent = psutil.Process(process.pid)
    return [parent, *parent.children()]


@contextmanager
def running(*words):
    """Start a command, and kill it on leaving the context."""
    with subprocess.Popen([*QUORATE, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            members = family(process) if process.poll() is None else []
            for member in members:
                with suppress(psutil.NoSuchProcess):
                    member.kill()
            psutil.wait_procs(members[1:], timeout=5)


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


@step
def check():
    quorate("new", "jobs.py")
    result = report("check", "jobs.py", code=SAFETY)
    same((result["trace"]["property"], result["levels"]), ("charged_once", [1, 2, 3, 1, 3, 1]))
    same(result["files"][0], "quorate-out/jobs/charged_once.trace.json")
    # Large enough to grow the index and to commit memory several times.
    result = report("check", "two-phase-commit", "-p", "resource_managers=7", "--no-symmetry", "--no-z3")
    same(result["states"]["distinct"], 296_448)
    result = report("check", "two-phase-commit", "--strategy", "exact", "--max-memory", "1M", code=INCONCLUSIVE)
    same(result["verdict"], "inconclusive")
    limit = run([sys.executable, "-c", "from quorate.search.limits import *; print(default_memory_limit())"], 0)
    assert 0 < int(limit) < psutil.virtual_memory().total


@step
def cover():
    search = ["check", "raft-paper", "-p", "max_log=1", "-p", "restarts=false", "--no-z3"]
    result = report(*search, "--strategy", "cover")
    same((result["verdict"], result["covering"]["stored"]), ("holds within bounds", 446))
    # The exact search does not finish, so the other engines get their turns.
    same(report(*search)["strategy"], "cover")


@step
def text():
    result = report("check", COUNTER, code=SAFETY)
    same(result["coverage"][0]["place"]["path"], "my models/counter.py")
    trace = Path(result["files"][0]).read_bytes()
    same(json.loads(trace)["source"]["place"], "my models/counter.py")
    assert b"\r" not in trace
    # Windows uses this encoding for redirected output.
    drawing = run([*QUORATE, "show", "--format", "svg"], HOLDS, env=os.environ | {"PYTHONIOENCODING": "cp1252"})
    assert "erhöhen" in "".join(ElementTree.fromstring(drawing).itertext())
    shown = quorate("show")
    assert "erhöhen" in shown
    assert "\r" not in shown


@step
def store():
    search = ["check", "two-phase-commit", "-p", "resource_managers=6", "--no-z3", "--store", "stopped"]
    quorate(*search, "--max-depth", "6", code=INCONCLUSIVE)
    result = report(*search, "--resume")
    same(result["states"]["distinct"], 50_816)
    assert 10**7 < result["memory_bytes"] < 4 * 10**9, result["memory_bytes"]

    search = [
        "check",
        "two-phase-commit",
        "-p",
        "resource_managers=12",
        "--no-z3",
        "--no-symmetry",
        "--store",
        "killed",
    ]
    with running(*search) as process:
        wait_until(lambda: Path("killed/levels.json").exists() or process.poll() is not None)
        # A suspended search keeps its lock and uses no CPU time.
        for member in family(process):
            member.suspend()
        quorate(*search, "--resume", "--max-depth", "1", code=USAGE)
    quorate(*search, "--resume", "--max-depth", "3", code=INCONCLUSIVE)


@step
def prove():
    result = report("prove", "lock-server")
    same((result["verdict"], result["unbounded"]), ("proved", ["clients"]))
    same(report("prove", COUNTER, "--engine", "bmc", code=SAFETY)["verdict"], "violated")


@step
def mend():
    quorate("new", "jobs.py")
    [change] = report("mend", "jobs.py")["changes"][0]["places"]
    same(change["text"], "require(self.job != Job.DONE)")
    quorate("mend", "jobs.py", "--apply", "1")
    same(report("check", "jobs.py")["states"]["distinct"], 10)


@step
def mutate():
    result = report("mutate", "two-phase-commit", "--at-most", "6")
    same((result["killed"], result["survived"], result["unknown"]), (4, 2, 0))


@step
def schedules():
    pytest = f'"{sys.executable}" -m pytest -q --tb=line -p no:hypothesispytest '
    output = run(f"{pytest}races.py", 1, "latin-1", shell=True)
    same(re.findall(r"FAILED races.py::(\w+)", output), ["test_threads_unguarded", "test_tasks_unguarded"])
    assert "2 failed, 3 passed" in output, output
    assert "is preempted for 0.1 s (run " in output, output
    # The printed command replays one schedule. In cmd.exe its exit code comes from unsetting the variable.
    again = re.search(r"reproduce: (.*QUORATE_SCHEDULE.*)", output)[1].strip().replace("pytest ", pytest)
    output = subprocess.run(again, input=b"", capture_output=True, shell=True, check=False).stdout.decode(
        errors="replace"
    )
    assert "is preempted" in output, output
    assert "of 300" not in output, output


# This step can fail under Wine if Quorate gets the lowest process ID: psutil then reports no parent, so Quorate
# quotes the command for PowerShell instead of cmd.
@step
def paste():
    """A printed command, with a space and a percent sign in an argument, works in the shell that started Quorate."""
    Path("my models").rename("my 100%")
    model = str(Path("my 100%", "counter.py"))
    first = json.loads(run(f'"{sys.executable}" -m quorate check "{model}" --format json', SAFETY, shell=True))
    again = json.loads(run(f'"{sys.executable}" -m {first["reproduce"]} --format json', SAFETY, shell=True))
    same(again["reproduce"], first["reproduce"])


@step
def explore():
    with running("explore", COUNTER, "--port", "0") as process:
        address = process.stdout.readline().split()[-1].decode()
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(address, timeout=TIMEOUT) as page:
            assert "erhöhen" in page.read().decode()


@step
def mcp():
    from mcp import Client, StdioServerParameters

    async def call():
        server = StdioServerParameters(command=QUORATE[0], args=[*QUORATE[1:], "mcp"], env=dict(os.environ))
        async with asyncio.timeout(TIMEOUT), Client(server) as client:
            return await client.call_tool("check", {"model": "my models/counter.py"})

    answer = asyncio.run(call()).structured_content
    same(answer["exit_code"], SAFETY)
    assert "erhöhen" in "".join(answer["says"])


@step
def baseline():
    """Check that the baseline written on Linux passes here, and that this system writes identical bytes."""
    stored = Path("quorate.lock").read_bytes()
    quorate("test")
    Path("quorate.lock").unlink()
    quorate("test", "--update")
    same(Path("quorate.lock").read_bytes(), stored)


@step
def suites():
    quorate("test", "gossip")


def passes(name, scratch):
    began = time.monotonic()
    try:
        # the default copy function needs CopyFile2, which Wine 8 lacks
        with chdir(shutil.copytree(HERE / "project", scratch / name, copy_function=shutil.copyfile)):
            STEPS[name]()
    except Exception:  # noqa: BLE001 - reported, and the other steps still run
        sys.stdout.write(f"FAILED {name}\n{traceback.format_exc()}")
        return False
    sys.stdout.write(f"passed {name} ({time.monotonic() - began:.0f} s)\n")
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="*", metavar="STEP", help=", ".join(STEPS))
    parser.add_argument("--mac", action="store_true", help="simulate a Mac on Linux")
    options = parser.parse_args()
    if unknown := set(options.steps) - STEPS.keys():
        parser.error(f"no such step: {', '.join(sorted(unknown))}")
    names = options.steps or [name for name in STEPS if not (options.mac and name == "suites")]
    if options.mac:
        os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [str(HERE / "mac"), os.environ.get("PYTHONPATH")]))
    sys.stdout.reconfigure(encoding="utf-8", line_buffering=True)
    with tempfile.TemporaryDirectory(prefix="quorate-smoke-", ignore_cleanup_errors=True) as scratch:
        failed = [name for name in names if not passes(name, Path(scratch))]
    system = "a simulated Mac" if options.mac else sys.platform
    sys.stdout.write(f"{len(names) - len(failed)} of {len(names)} smoke test steps passed on {system}\n")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
