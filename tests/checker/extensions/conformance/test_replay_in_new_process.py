"""The printed replay command reproduces each kind of failure in a new process, where caches are cold."""

import json
import re
import subprocess
import sys

import pytest

SCENARIOS = """
import functools, time
from threading import Lock, Thread
from quorate import Adapter, Bool, Model, action, pause, require, schedules, step

class Order(Model):
    is_paid = Bool(init=False)

    @action()
    def pay(self):
        require(not self.is_paid)
        self.is_paid = True

class Shop(Adapter):
    model = Order

def together(*functions):
    threads = [Thread(target=function) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()

def add(counts):
    counts["n"] = counts.get("n", 0) + 1

@functools.cache
def warm_up():
    for _ in range(3):
        add({})

@schedules
def assertion():
    counts = {}
    together(*[lambda: (warm_up(), add(counts))] * 2)
    assert counts == {"n": 2}

@schedules
def exception_in_thread():
    sizes = {"a": 1, "b": 2}
    together(lambda: [key for key in sizes], lambda: sizes.update(c=3))

@schedules(Shop)
def forbidden_step():
    paid = []
    together(*[lambda: paid or (step("pay"), paid.append(1))] * 2)

@schedules
def deadlock():
    def nest(outer, inner):
        with outer, inner:
            pass

    locks = Lock(), Lock()
    together(lambda: nest(*locks), lambda: nest(*reversed(locks)))

@schedules
def endless_loop():
    def wait():
        while counts["n"] < 2:
            pass

    counts = {}
    together(lambda: add(counts), lambda: add(counts))
    wait()

@schedules
async def delay():
    await pause("the query")
    assert time.monotonic() < 5
"""
DRIVER = """
import json, os, sys
import scenarios
from quorate.extensions.conformance.simulation.threads import busy_loops

busy_loops.MAX_LONE_SPINS = 20
busy_loops.MAX_STUCK_SECONDS = 0.05
reports = {}
for name, schedule in json.loads(sys.argv[1]).items():
    if schedule:
        os.environ["QUORATE_SCHEDULE"] = schedule
    try:
        getattr(scenarios, name)()
    except Exception as error:
        reports[name] = "\\n".join([type(error).__name__, str(error), *getattr(error, "__notes__", [])])
print(json.dumps(reports))
"""
FAILURES = {
    "assertion": "AssertionError",
    "exception_in_thread": "RuntimeError",
    "forbidden_step": "NotAsTheModel",
    "deadlock": "NeverEnds",
    "endless_loop": "NeverEnds",
    "delay": "AssertionError",
}


def run_in(folder, schedules):
    folder.mkdir()
    (folder / "scenarios.py").write_text(SCENARIOS)
    command = [sys.executable, "-c", DRIVER, json.dumps(schedules)]
    return json.loads(subprocess.run(command, cwd=folder, capture_output=True, check=True, timeout=120).stdout)


def without_origin(report):
    return re.sub(r"\((run \d+ of|from QUORATE).*|Threads were preempted.*", "", report)


@pytest.mark.slow
def test_each_kind_of_failure_replays_in_another_process_and_folder(tmp_path):
    reports = run_in(tmp_path / "search", dict.fromkeys(FAILURES))
    assert {name: report.partition("\n")[0] for name, report in reports.items()} == FAILURES
    schedules = {name: re.search(r"QUORATE_SCHEDULE='?([^\s'\";]+)", report)[1] for name, report in reports.items()}
    assert [name for name, schedule in schedules.items() if "@" not in schedule] == ["delay"]
    replays = run_in(tmp_path / "replay", schedules)
    assert list(map(without_origin, replays.values())) == list(map(without_origin, reports.values()))
