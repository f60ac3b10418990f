"""Tests for child processes and pools. No child may outlive its parent, as z3 once did after a check was killed."""

import ast
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.host.pool import WorkerDied, run_jobs
from quorate.host.processes import ProcessTree
from quorate.host.supervision import SupervisedChild

ROOT = Path(__file__).parents[3]
STARTING = {"Process", "ProcessPoolExecutor", "Pool", "fork", "forkpty"}
"""Names of callables that start a Python process. Only `quorate.host.processes` may call them."""

BEGIN = """
import z3
from quorate.host.processes import start_child

def compute(pipe):
    print("begun", flush=True)
    while True:
        pass

def solve(pipe):
    holes = range(14)
    pigeons = [[z3.Bool(f"{pigeon} in {hole}") for hole in holes] for pigeon in range(15)]
    solver = z3.SolverFor("QF_FD")
    solver.add(*map(z3.Or, pigeons), *(z3.PbLe([(here, 1) for here in hole], 1) for hole in zip(*pigeons)))
    print("begun", flush=True)
    solver.check()

def wait(pipe):
    print("begun", flush=True)
    pipe.recv()
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("tasks", "may_fork"),
    [
        (["compute"], True),
        (["solve"], True),
        (["wait"], True),
        (["wait", "solve", "compute"], True),
        (["solve"], False),
    ],
)
def test_children_exit_when_their_parent_is_killed(tasks, may_fork):
    started = f"[start_child(task, may_fork={may_fork}) for task in ({', '.join(tasks)},)]"
    script = f"{BEGIN}\nstarted = {started}\nstarted[0][0].join()"
    with subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE, text=True) as process:
        for _ in tasks:
            assert process.stdout.readline() == "begun\n"
        process.kill()
        # The children inherit stdout, so this returns only after all of them have exited.
        assert process.communicate(timeout=60) == ("", None)


@pytest.mark.skipif(sys.platform == "win32", reason="Ctrl-C is no signal there")
def test_a_spawned_process_ignores_ctrl_c_while_it_starts():
    with SupervisedChild(lambda pipe: pipe.send(pipe.recv()), may_fork=False) as child:
        os.kill(child.pid, signal.SIGINT)
        child.send("echo")
        assert child.receive(600) == "echo"


def test_a_process_tree_includes_descendants_outside_the_process_group():
    child = "import time; data = b'x' * 50_000_000; print('begun', flush=True); time.sleep(600)"
    parent = f"import subprocess, sys; subprocess.run([sys.executable, '-c', {child!r}], start_new_session=True)"
    with subprocess.Popen([sys.executable, "-c", parent], stdout=subprocess.PIPE, start_new_session=True) as process:
        tree = ProcessTree(process.pid)
        process.stdout.readline()
        memory = tree.resident_bytes()
        tree.kill()
        assert process.communicate(timeout=60) == (b"", None)
    assert memory > 50_000_000


def test_an_interrupted_pool_stops_the_running_job_and_starts_no_other():
    def work(job, interrupted, report):
        report("begun")
        while not interrupted():
            pass
        return "stopped"

    reports = []
    results = run_jobs(work, ["first", "second"], 1, lambda: bool(reports), lambda *told: reports.append(told))
    assert dict(results) == {"first": "stopped", "second": None}
    assert reports == [("first", "begun")]


def test_a_cancelled_job_stops_and_the_others_go_on():
    def work(job, interrupted, report):
        report("begun")
        while job == "endless" and not interrupted():
            pass
        return "stopped" if interrupted() else "done"

    begun = []
    jobs = ["endless", "unwanted", "last"]
    results = run_jobs(work, jobs, 1, bool, lambda job, _: begun.append(job), lambda job: begun and job != "last")
    assert dict(results) == {"endless": "stopped", "unwanted": None, "last": "done"}


def test_a_pool_replaces_a_worker_that_died():
    def work(job, *_):
        return os._exit(1) if job == "fatal" else "done"

    results = dict(run_jobs(work, ["fatal", "next"], 1, lambda: False, print))
    assert isinstance(results["fatal"], WorkerDied)
    assert results["next"] == "done"


@pytest.mark.slow
def test_prove_works_inside_a_multiprocessing_pool_worker():
    """Regression test: multiprocessing raised AssertionError because daemonic workers may not have children."""
    script = """
from multiprocessing import get_context
from quorate import prove
from quorate_models.two_phase_commit import TwoPhaseCommit
with get_context("fork").Pool(1) as pool:
    print(pool.apply(prove, [TwoPhaseCommit(resource_managers=2)]).exit_code)
"""
    process = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=300)
    assert process.stdout == "0\n", process.stderr


@pytest.mark.slow
def test_only_the_processes_module_starts_python_processes():
    file_names = set()
    for path in sorted([*ROOT.glob("checker/**/*.py"), *ROOT.glob("reports/**/*.py")]):
        text = path.read_text()
        if not any(name in text for name in STARTING):
            continue
        nodes = list(ast.walk(ast.parse(text)))
        # psutil.Process inspects a process and does not start one.
        functions = [n.func for n in nodes if isinstance(n, ast.Call) and ast.unparse(n.func) != "psutil.Process"]
        called = {getattr(function, "attr", getattr(function, "id", "")) for function in functions}
        # Ignore classes defined in the same file, such as one for a Markov process.
        local_classes = {n.name for n in nodes if isinstance(n, ast.ClassDef)}
        if called & STARTING - local_classes:
            file_names.add(path.name)
    assert file_names == {"processes.py"}
