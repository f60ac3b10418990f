"""Loops that never block. Regression: they hung the test, and pytest-timeout could not end it."""

import asyncio
import io
import signal
import time
from contextlib import suppress
from threading import Event, Thread, Timer, get_ident

import pytest

from quorate import NeverEnds, schedules
from quorate.extensions.conformance.simulation import watchdog
from quorate.extensions.conformance.simulation.threads import busy_loops
from quorate.extensions.conformance.simulation.threads.preemption import PreemptionInjector

pytestmark = pytest.mark.slow
needs_signals = pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs POSIX signals")


@pytest.fixture
def low_limits(monkeypatch):
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.05)
    monkeypatch.setattr(busy_loops, "MAX_LONE_SPINS", 100)
    monkeypatch.setattr(busy_loops, "MAX_STUCK_SECONDS", 0.05)
    monkeypatch.setattr(busy_loops, "MAX_COMPUTING_SECONDS", 0.2)
    monkeypatch.setattr(busy_loops, "SAMPLE", 1_000)


def waits_for_event():
    ready = Event()
    Timer(30, ready.set).start()
    while not ready.is_set():
        pass


def yields_while_waiting():
    ready = Event()
    Timer(30, ready.set).start()
    while not ready.is_set():
        time.sleep(0)


def waits_for_closure_variable():
    is_ready = False

    def wait():
        while not is_ready:
            pass

    threads = [Thread(target=wait), Thread(target=wait)]
    for thread in threads:
        thread.start()
    time.sleep(1)
    is_ready = True
    for thread in threads:
        thread.join()


def take_turns():
    turn = [0]

    def play(player):
        for _ in range(20):
            while turn[0] % 2 != player:
                pass
            turn[0] += 1

    thread = Thread(target=play, args=[1])
    thread.start()
    play(0)
    thread.join(1)
    assert not thread.is_alive()


def computes_within_a_timeout():
    def compute():
        stream, stack = io.BytesIO(bytes(1_500)), [0] * 1_500
        while stream.read(1):
            pass
        while stack:
            stack.pop()

    thread = Thread(target=compute)
    thread.start()
    thread.join(1)
    assert not thread.is_alive()


@pytest.mark.parametrize(
    "test", [waits_for_event, yields_while_waiting, waits_for_closure_variable, take_turns, computes_within_a_timeout]
)
def test_loop_that_ends_passes(test):
    schedules(runs=3)(test)()


@needs_signals
@pytest.mark.usefixtures("low_limits")
def test_polling_the_clock_without_threads_passes():
    def test():
        deadline = time.monotonic() + 1
        while time.monotonic() < deadline:
            pass

    schedules(runs=3)(test)()


class Counter:
    __slots__ = ("value",)


def count_in_slot():
    counter = Counter()
    counter.value = 0
    while counter.value < 30_000:
        counter.value += 1


def count_to_five():
    n = 0
    while n < 5:
        n += 1


def repeat_short_loop():
    for _ in range(8_000):
        count_to_five()


def count_far():
    n = 0
    while n < 60_000:
        n += 1


@pytest.mark.parametrize("compute", [count_in_slot, repeat_short_loop, count_far])
def test_computation_is_neither_endless_nor_late(compute):
    def test():
        thread = Thread(target=compute)
        thread.start()
        thread.join(0.5)
        assert not thread.is_alive()

    schedules(runs=1)(test)()


@needs_signals
def test_computation_without_threads_takes_no_virtual_time(monkeypatch):
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.02)

    def compute():
        total = 0
        for n in range(3_000_000):
            total += n

    def test():
        start = time.monotonic()
        compute()
        assert time.monotonic() == start

    schedules(runs=1)(test)()


def spin():
    while True:
        pass


def count():
    n = 0
    while True:
        n += 1


@pytest.mark.usefixtures("low_limits")
@pytest.mark.parametrize("loop", [spin, count])
def test_endless_loop_in_thread_is_reported(loop):
    def test():
        thread = Thread(target=loop)
        thread.start()
        thread.join()

    with pytest.raises(NeverEnds, match=rf"loops in {loop.__name__}, test_busy_loops.py:\d+"):
        schedules(test)()


@needs_signals
@pytest.mark.usefixtures("low_limits")
def test_endless_loop_in_background_task_is_reported():
    async def background():
        spin()

    async def test():
        task = asyncio.create_task(background())
        await asyncio.wait([task])

    with pytest.raises(NeverEnds, match="loops in spin"):
        schedules(test)()


@needs_signals
@pytest.mark.usefixtures("low_limits")
def test_endless_loop_that_swallows_exceptions_is_reported():
    async def test():
        while True:
            with suppress(Exception):
                spin()

    with pytest.raises(NeverEnds, match="loops in spin"):
        schedules(test)()


@needs_signals
def test_watchdog_starts_no_second_tracer_while_one_is_starting(monkeypatch):
    started, trace = [], PreemptionInjector.trace_this_thread

    def trace_slowly(tracer):
        started.append(tracer)
        for _ in range(2 if len(started) == 1 else 0):
            signal.pthread_kill(get_ident(), signal.SIGVTALRM)
        trace(tracer)

    def test():
        for _ in range(2):
            signal.pthread_kill(get_ident(), signal.SIGVTALRM)

    monkeypatch.setattr(PreemptionInjector, "trace_this_thread", trace_slowly)
    schedules(runs=1)(test)()
    assert len(started) == 1


@needs_signals
def test_timeout_ends_the_test_even_if_it_is_swallowed():
    runs = []

    def on_alarm(*_):
        pytest.fail("Timeout")

    def test():
        runs.append(1)
        with suppress(BaseException):
            signal.pthread_kill(get_ident(), signal.SIGALRM)

    previous = signal.signal(signal.SIGALRM, on_alarm)
    try:
        with pytest.raises(pytest.fail.Exception, match="Timeout"):
            schedules(test)()
        assert signal.getsignal(signal.SIGALRM) is on_alarm
    finally:
        signal.signal(signal.SIGALRM, previous)
    assert runs == [1]
