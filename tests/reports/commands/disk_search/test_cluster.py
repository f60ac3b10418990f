"""A search on the worker processes of a Dask cluster gives the same results as a local search."""

import json
import os
import signal
import warnings
from concurrent.futures import BrokenExecutor, Executor, ProcessPoolExecutor

import pytest

from quorate import check
from quorate.analyses.disk_search import explore as stored
from quorate.analyses.disk_search import results, task_runner
from quorate.data.errors import Exit
from quorate.data.reasons.inconclusive import NoWorkersLeft
from quorate.language.loading.finder import find_model
from quorate_reports.commands.disk_search import dask_cluster as cluster_option

MODEL = find_model("two-phase-commit")(resource_managers=5)


@pytest.fixture(autouse=True)
def small_tasks(monkeypatch):
    """Split even a small model into many tasks. The block size is passed on to the workers."""
    monkeypatch.setattr(stored, "BLOCK_STATES", 256)
    monkeypatch.setattr(results, "MIN_TASK_BLOCKS", 1)


@pytest.fixture(scope="module")
def cluster():
    """A local Dask scheduler with two workers."""
    distributed = pytest.importorskip("distributed")
    with (
        warnings.catch_warnings(action="ignore"),
        distributed.LocalCluster(2, threads_per_worker=1, host="127.0.0.1", dashboard_address=None) as made,
    ):
        yield made


def counts(result):
    """Return the parts of a result that must not depend on how the work was distributed."""
    return result.states, result.levels, result.actions, result.coverage, result.digest


@pytest.mark.slow
@pytest.mark.never_sampled
def test_killed_worker_does_not_change_result(cluster, tmp_path):
    import dask
    from distributed import Client

    # If the killed worker held a result, Dask would try to reach it for 30 seconds by default.
    with dask.config.set({"distributed.comm.timeouts.connect": "10s"}), Client(cluster) as client:
        executor = client.get_executor(pure=False)
        killed = []

        def submit(*call):
            future = executor.submit(*call)
            if len(killed) == 0 and b"level-9-" in call[1]:
                killed.append(next(iter(client.run(os.getpid).values())))
                os.kill(killed[0], signal.SIGKILL)
            return future

        faulty_executor = type("Accident", (), {"submit": staticmethod(submit)})()
        result = check(MODEL, store=tmp_path, executor=faulty_executor, with_digest=True, symmetry=False)
    assert killed
    assert counts(result) == counts(check(MODEL, with_digest=True))


@pytest.mark.slow
def test_cluster_option_connects_to_scheduler(cluster, quorate, tmp_path):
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


@pytest.mark.slow
def test_unreachable_scheduler_is_usage_error(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster_option, "CONNECT_TIMEOUT", 0.1)
    outcome = quorate("check", "two-phase-commit", "--store", tmp_path / "levels", "--cluster", "tcp://127.0.0.1:1")
    assert outcome.code == Exit.USAGE


@pytest.mark.full
def test_search_resumes_after_losing_all_workers(tmp_path):
    """The workers exit when they receive a task for level 9."""
    with ProcessPoolExecutor(2) as executor:

        def submit(*call):
            return executor.submit(os._exit, 1) if b"level-9-" in call[1] else executor.submit(*call)

        faulty_executor = type("Accident", (), {"submit": staticmethod(submit)})()
        result = check(MODEL, store=tmp_path, executor=faulty_executor, symmetry=False)
    assert result.exit_code is Exit.INCONCLUSIVE
    assert len(result.levels) == 9
    assert check(MODEL, store=tmp_path, resume=True, symmetry=False).states == check(MODEL).states


@pytest.mark.slow
def test_search_stops_when_a_cluster_has_no_worker_left(tmp_path, monkeypatch):
    """Regression: Dask keeps tasks pending until a worker joins, so the search waited forever."""
    distributed = pytest.importorskip("distributed")
    monkeypatch.setattr(task_runner, "WORKER_COUNT_SECONDS", 0)
    monkeypatch.setattr(task_runner, "REPLACEMENT_SECONDS", 0)
    with (
        warnings.catch_warnings(action="ignore"),
        distributed.LocalCluster(n_workers=0, host="127.0.0.1", dashboard_address=None) as empty,
        distributed.Client(empty) as client,
    ):
        result = check(MODEL, store=tmp_path, executor=client.get_executor(pure=False), symmetry=False)
    assert result.verdict.why == NoWorkersLeft()
    assert check(MODEL, store=tmp_path, resume=True, symmetry=False).states.distinct == 8_832


class BrokenPool(Executor):
    def submit(self, *call):
        raise BrokenExecutor


def test_trace_is_reconstructed_locally_without_workers():
    runner = task_runner.TaskRunner(BrokenPool(), lambda: None)
    calls = [({"b": 2, "c": 3}.get, key) for key in "abc"]
    assert runner.find_first(calls) == 2
    with pytest.raises(task_runner.WorkersLost):
        runner.run_all(calls)
