"""Killing a check once left its z3 process running for minutes: no process of ours outlives the one that started it."""

import ast
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
STARTING = {"Process", "ProcessPoolExecutor", "Pool", "fork", "forkpty"}
"""What starts a Python process. Only `quorate.host.processes` may call it."""

BEGIN = """
import z3
from quorate.host.processes import start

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
def test_a_process_ends_with_the_one_that_started_it(tasks, may_fork):
    started = f"[start(task, may_fork={may_fork}) for task in ({', '.join(tasks)},)]"
    begin = f"{BEGIN}\nstarted = {started}\nstarted[0][0].join()"
    with subprocess.Popen([sys.executable, "-c", begin], stdout=subprocess.PIPE, text=True) as process:
        for _ in tasks:
            assert process.stdout.readline() == "begun\n"
        process.kill()
        # they share the pipe, so this ends when the last of them has ended
        assert process.communicate(timeout=60) == ("", None)


def test_a_worker_of_a_pool_may_prove():
    """Python refused its children, and a check in a pool ended with an AssertionError."""
    asked = """
from multiprocessing import get_context
from quorate import prove
from quorate_models.two_phase_commit import TwoPhaseCommit
with get_context("fork").Pool(1) as pool:
    print(pool.apply(prove, [TwoPhaseCommit(resource_managers=2)]).exit_code)
"""
    done = subprocess.run([sys.executable, "-c", asked], capture_output=True, text=True, timeout=300)
    assert done.stdout == "0\n", done.stderr


def test_every_process_is_started_so():
    places = set()
    for path in sorted([*ROOT.glob("checker/**/*.py"), *ROOT.glob("reports/**/*.py")]):
        text = path.read_text()
        if not any(name in text for name in STARTING):
            continue
        nodes = list(ast.walk(ast.parse(text)))
        # psutil.Process only describes a process
        functions = [n.func for n in nodes if isinstance(n, ast.Call) and ast.unparse(n.func) != "psutil.Process"]
        called = {getattr(function, "attr", getattr(function, "id", "")) for function in functions}
        # a Markov process starts nothing
        own = {n.name for n in nodes if isinstance(n, ast.ClassDef)}
        if called & STARTING - own:
            places.add(path.name)
    assert places == {"processes.py"}
