"""A simulation test leaves the process as it found it, and pools of `multiprocessing` work or are refused."""

import _thread
import asyncio
import contextlib
import gc
import multiprocessing
import multiprocessing.dummy
import os
import queue
import signal
import sys
import threading
import time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from multiprocessing.pool import Pool, ThreadPool

import pytest
import time_machine

from quorate import Adapter, Bool, Model, action, schedules, step
from quorate.data.errors import UsageError


class Lamp(Model):
    on = Bool(init=False)

    @action()
    def switch(self):
        self.on = not self.on


class Lamps(Adapter):
    model = Lamp


def simulate(body, runs=3):
    @schedules(Lamps, runs=runs)
    def test():
        step("switch")
        body()

    test()


def process_state():
    """Describe the patchable state by `id`, because the simulation would patch stored references too."""
    owners = (time, os, signal, threading, queue, asyncio, asyncio.events, Pool, ThreadPool, time_machine.travel)
    return {
        "functions": [{name: id(value) for name, value in vars(owner).items() if callable(value)} for owner in owners],
        "clocks": (id(time.sleep.__self__), id(time.monotonic.__self__), time_machine.escape_hatch.is_travelling()),
        "zone": (os.environ.get("TZ"), time.tzname),
        "loop": (id(asyncio.get_event_loop()), id(asyncio.events._event_loop_policy)),
        "signals": [id(signal.getsignal(number)) for number in (signal.SIGINT, signal.SIGTERM)],
        "threads": set(threading.enumerate()),
        "hooks": (sys.getprofile(), sys.gettrace(), sys.get_asyncgen_hooks()),
    }


@pytest.fixture
def outer_loop(monkeypatch):
    monkeypatch.setattr(asyncio.events, "_event_loop_policy", None)
    with contextlib.closing(asyncio.new_event_loop()) as loop:
        asyncio.set_event_loop(loop)
        yield loop


@pytest.mark.slow
@pytest.mark.parametrize("error", [None, ValueError, KeyboardInterrupt, pytest.skip.Exception])
@pytest.mark.parametrize("in_coroutine", [False, True])
def test_nothing_leaks_into_later_tests(outer_loop, error, in_coroutine):
    async def end():
        if error is not None:
            raise error

    def body():
        signal.signal(signal.SIGTERM, lambda *_: None)
        threading.Thread(target=threading.Event().wait).start()
        ThreadPool(1).apply_async(time.sleep, [1000])
        asyncio.run(end() if in_coroutine else asyncio.sleep(1))
        if error is not None:
            raise error

    before = process_state()
    with contextlib.nullcontext() if error is None else pytest.raises(error):
        simulate(body)
    assert process_state() == before


@pytest.mark.slow
@pytest.mark.parametrize("is_swallowed", [False, True])
def test_ctrl_c_while_another_thread_runs_ends_all_threads(outer_loop, is_swallowed):
    def interrupt():
        time.sleep(1)
        _thread.interrupt_main()
        time.sleep(1000)

    def body():
        threading.Thread(target=threading.Event().wait).start()
        with contextlib.suppress(*[KeyboardInterrupt] * is_swallowed), ThreadPoolExecutor(1) as pool:
            pool.submit(interrupt)
            time.sleep(10)

    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        before = process_state()
        with pytest.raises(KeyboardInterrupt):
            simulate(body)
        assert process_state() == before
    finally:
        signal.signal(signal.SIGINT, previous)


@pytest.mark.filterwarnings("ignore:'asyncio.*[Pp]olicy' is deprecated")
def test_run_has_its_own_policy_and_current_loop(outer_loop):
    def body():
        with pytest.raises(RuntimeError, match="no current event loop"):
            asyncio.get_event_loop()
        asyncio.set_event_loop(asyncio.new_event_loop())
        asyncio.get_event_loop().run_until_complete(asyncio.sleep(1000))
        assert time.monotonic() >= 1000
        asyncio.set_event_loop_policy(asyncio.DefaultEventLoopPolicy())

    policy = asyncio.get_event_loop_policy()
    simulate(body)
    assert asyncio.get_event_loop_policy() is policy
    assert asyncio.get_event_loop() is outer_loop


@pytest.mark.slow
@pytest.mark.parametrize("new_pool", [ThreadPool, multiprocessing.dummy.Pool])
def test_thread_pool_runs_in_virtual_time(new_pool):
    def body():
        with new_pool(2) as pool:
            assert pool.map(abs, [-1, -2]) == list(pool.imap(abs, [-1, -2])) == [1, 2]
            with pytest.raises(multiprocessing.TimeoutError):
                pool.apply_async(time.sleep, [1000]).get(10)
            pool.close()
            pool.join()
        assert 1000 <= time.monotonic() < 1100

    simulate(body, runs=10)


@pytest.mark.slow
def test_race_between_thread_pool_workers_is_found():
    def body():
        def deposit(_):
            balance = account["balance"]
            time.sleep(1)
            account["balance"] = balance + 1

        account = {"balance": 0}
        with ThreadPool(2) as pool:
            pool.map(deposit, range(2))
        assert account["balance"] == 2, "lost update"

    with pytest.raises(AssertionError, match="lost update"):
        simulate(body)


@pytest.mark.slow
def test_abandoned_thread_pool_is_not_finalized_later():
    simulate(lambda: ThreadPool(1).apply_async(time.sleep, [1000]))
    gc.collect()
    finalizers = multiprocessing.util._finalizer_registry.values()
    assert not [finalizer for finalizer in finalizers if finalizer._callback == ThreadPool._terminate_pool]


def test_thread_pool_from_before_the_test_is_refused_and_stays_usable():
    with ThreadPool(1) as pool:
        with pytest.raises(UsageError, match="ThreadPool that was created before the run"):
            simulate(lambda: pool.map(abs, [-1]))
        assert pool.map(abs, [-1]) == [1]
    pool.join()


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no interval timers")
@pytest.mark.parametrize("start", [lambda: signal.alarm(1000), lambda: signal.setitimer(signal.ITIMER_REAL, 1000)])
def test_real_timers_are_refused(start):
    with pytest.raises(UsageError, match=r"cannot use signal\.(alarm|setitimer)"):
        simulate(start)


def submit_to_executor():
    with ProcessPoolExecutor(1) as executor:
        executor.submit(abs, -1).result()


def start_process():
    multiprocessing.Process(target=abs, args=[-1]).start()


def create_process_pool():
    multiprocessing.Pool(1)


@pytest.mark.slow
@pytest.mark.parametrize("body", [submit_to_executor, start_process, create_process_pool])
def test_processes_are_refused_at_the_calling_line(body):
    with pytest.raises(UsageError, match="cannot use subprocesses") as caught:
        simulate(body)
    assert body.__name__ in [entry.name for entry in caught.traceback]
