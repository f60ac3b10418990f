"""Time limits on the explorer's worker process.

Regression: a blocked request used no CPU time, so it stalled all other requests and kept the server from exiting.
"""

import signal
import threading
from contextlib import closing

import pytest

from quorate.host import processes
from quorate_reports.commands.explore.limited_worker import LimitedWorker


def answer(question):
    """Echo `question`, or block forever if it is "wait"."""
    while question == "wait":
        signal.pause()
    return question


@pytest.fixture
def answers():
    made = LimitedWorker(answer, 0.3)
    yield made
    made.close()


@pytest.mark.slow
@pytest.mark.parametrize("tells", [True, False])
def test_blocked_request_times_out_and_next_one_succeeds(tells, answers, monkeypatch):
    if not tells:
        monkeypatch.setattr(processes, "cpu_time", lambda _: None)
    assert answers.call("wait") is None
    assert answers.call("another") == "another"


@pytest.mark.slow
def test_parent_enforces_cpu_limit_without_kernel_timer(monkeypatch):
    monkeypatch.setattr(processes, "set_cpu_alarm", lambda seconds: None)
    with closing(LimitedWorker(lambda count: sum(range(count)), 0.2)) as answers:
        assert answers.call(10**12) is None
        assert answers.call(4) == 6


def test_close_unblocks_pending_request(monkeypatch):
    request_started = threading.Event()
    answers = LimitedWorker(answer, 1e9)
    monkeypatch.setattr(processes, "cpu_time", lambda _: request_started.set() or 0)
    results = []
    thread = threading.Thread(target=lambda: results.append(answers.call("wait")))
    thread.start()
    request_started.wait()
    answers.close()
    thread.join()
    assert results == [None]
    assert answers.call("another") is None
