"""A simulation test that is interrupted after a run has failed. Regression: only the timeout was reported."""

import re
import signal
import time
from threading import Event, Thread, get_ident
from types import SimpleNamespace

import pytest

from quorate import pause, schedules
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR, RunningTest


def late_reply(interrupt=lambda: None, after_runs=1):
    """Return a test that fails if a reply is delayed. It calls `interrupt` in the given run after the first failure."""
    runs = []

    async def test():
        if runs:
            runs.append(1)
            if len(runs) == 1 + after_runs:
                interrupt()
        start = time.monotonic()
        for _ in range(5):
            await pause("the reply")
        if time.monotonic() - start > 0.5:
            runs.extend([] if runs else [1])
            raise LookupError("too late")

    return schedules(test)


def press_ctrl_c():
    raise KeyboardInterrupt


@pytest.fixture
def time_out():
    """A function that triggers a timeout as pytest-timeout's signal method does."""
    previous = signal.signal(signal.SIGALRM, lambda *_: pytest.fail("Timeout"))
    yield lambda: signal.pthread_kill(get_ident(), signal.SIGALRM)
    signal.signal(signal.SIGALRM, previous)


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs POSIX signals")
@pytest.mark.slow_after_first
@pytest.mark.parametrize("after_runs", [1, 6, 9])
def test_failure_survives_a_timeout_and_can_be_replayed(time_out, monkeypatch, after_runs):
    with pytest.raises(LookupError) as raised:
        late_reply(time_out, after_runs)()
    (note,) = raised.value.__notes__
    assert "a timeout" in note
    monkeypatch.setenv(REPLAY_VAR, re.search(rf"{REPLAY_VAR}=(\S+)", note)[1])
    with pytest.raises(LookupError):
        late_reply()()


def test_ctrl_c_is_raised_with_the_failure_as_its_cause():
    with pytest.raises(KeyboardInterrupt) as raised:
        late_reply(press_ctrl_c)()
    assert REPLAY_VAR in raised.value.__cause__.__notes__[0]


def test_ctrl_c_fails_the_test_and_stops_pytest(request):
    session = SimpleNamespace(shouldstop=False)
    with pytest.raises(LookupError):
        late_reply(press_ctrl_c)(request=SimpleNamespace(session=session, node=request.node, config=request.config))
    assert session.shouldstop


def test_failure_is_printed_in_advance_if_a_timeout_would_kill_the_process(capsys):
    done = Event()
    timer = Thread(target=done.wait, name="pytest_timeout test_reply")
    timer.start()
    try:
        assert RunningTest().is_killed_on_timeout
        with pytest.raises(LookupError):
            late_reply()()
    finally:
        done.set()
        timer.join()
    assert re.search(rf"too late\nreproduce: {REPLAY_VAR}=", capsys.readouterr().err)
