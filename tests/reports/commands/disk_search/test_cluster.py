"""A search on the workers of a Dask cluster, which are processes of their own, finds what a search alone finds."""

import json
import os
import signal
import warnings
from concurrent.futures import ProcessPoolExecutor

import pytest

from quorate import check
from quorate.analyses.disk_search import explore as stored
from quorate.analyses.disk_search import results
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate_reports.commands.disk_search import dask_cluster as cluster_option

MODEL = find_model("two-phase-commit")(resource_managers=5)


@pytest.fixture(autouse=True)
def small_tasks(monkeypatch):
    """Many tasks, although the model is small. How large the blocks are is told to the workers."""
    monkeypatch.setattr(stored, "BLOCK", 256)
    monkeypatch.setattr(results, "LEAST_BLOCKS", 1)


@pytest.fixture(scope="module")
def cluster():
    """A scheduler and two workers on this machine."""
    distributed = pytest.importorskip("distributed")
    with (
        warnings.catch_warnings(action="ignore"),
        distributed.LocalCluster(2, threads_per_worker=1, host="127.0.0.1", dashboard_address=None) as made,
    ):
        yield made


def counts(result):
    """What must not depend on who did the work."""
    return result.states, result.levels, result.actions, result.coverage, result.digest


@pytest.mark.slow
def test_a_worker_that_is_killed_changes_nothing(cluster, tmp_path):
    import dask
    from distributed import Client

    # if the worker had a result, Dask tries to reach it for half a minute
    with dask.config.set({"distributed.comm.timeouts.connect": "10s"}), Client(cluster) as client:
        executor = client.get_executor(pure=False)
        killed = []

        def submit(*call):
            future = executor.submit(*call)
            if len(killed) == 0 and b"level-9-" in call[1]:
                killed.append(next(iter(client.run(os.getpid).values())))
                os.kill(killed[0], signal.SIGKILL)
            return future

        executor_with_accident = type("Accident", (), {"submit": staticmethod(submit)})()
        result = check(MODEL, store=tmp_path, executor=executor_with_accident, with_digest=True, symmetry=False)
    assert killed
    assert counts(result) == counts(check(MODEL, with_digest=True))


@pytest.mark.slow
def test_the_command_takes_the_address_of_a_scheduler(cluster, quorate, tmp_path):
    words = [
        "check",
        "two-phase-commit",
        "-p",
        "resource_managers=5",
        "--store",
        tmp_path / "levels",
        "--format",
        "json",
    ]
    outcome = quorate(*words, "--cluster", cluster.scheduler_address)
    assert outcome.code == Exit.HOLDS, outcome.err
    assert json.loads(outcome.out)["states"]["distinct"] == 8_832


def test_nobody_answers(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster_option, "PATIENCE", 0.1)
    outcome = quorate("check", "two-phase-commit", "--store", tmp_path / "levels", "--cluster", "tcp://127.0.0.1:1")
    assert outcome.code == Exit.USAGE


@pytest.mark.full
def test_a_search_that_loses_its_workers_can_be_resumed(tmp_path):
    """The workers of this executor end when they get a task of the ninth level."""
    with ProcessPoolExecutor(2) as executor:

        def submit(*call):
            return executor.submit(os._exit, 1) if b"level-9-" in call[1] else executor.submit(*call)

        executor_with_accident = type("Accident", (), {"submit": staticmethod(submit)})()
        result = check(MODEL, store=tmp_path, executor=executor_with_accident, symmetry=False)
    assert result.exit_code is Exit.INCONCLUSIVE
    assert len(result.levels) == 9
    assert check(MODEL, store=tmp_path, resume=True, symmetry=False).states == check(MODEL).states
