"""Threads under deterministic simulation. Regression: each thread ran to completion, so none interleaved."""

import asyncio
import os
import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from types import SimpleNamespace

import anyio
import anyio.from_thread
import pytest

from quorate import Adapter, Bool, Machine, Model, NotAsTheModel, action, pause, schedules, step
from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.threads.scheduler import NeverEnds

pytestmark = pytest.mark.never_sampled


class Light(Model):
    is_on = Bool(init=False)

    @action()
    def switch_on(self):
        self.is_on = True


class Lamp(Adapter):
    model = Light


def passes(program, *, runs=10):
    async def test():
        step("switch_on")
        await program()

    schedules(Lamp, runs=runs)(test)()


# -- same behavior as real threads


async def a_loop_goes_on_while_a_thread_works():
    beats = []

    async def beat():
        while True:
            await asyncio.sleep(1)
            beats.append(time.monotonic())

    beating = asyncio.create_task(beat())
    await asyncio.to_thread(time.sleep, 10.5)
    beating.cancel()
    assert len(beats) >= 10


async def a_timeout_ends_the_wait_for_a_thread():
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(asyncio.to_thread(time.sleep, 10), 5)


async def a_thread_wakes_the_loop():
    loop, answer = asyncio.get_running_loop(), asyncio.Event()
    threading.Thread(target=loop.call_soon_threadsafe, args=[answer.set]).start()
    await answer.wait()


async def a_thread_has_what_the_loop_puts_into_a_queue():
    inbox = queue.Queue()
    asyncio.get_running_loop().call_later(1, inbox.put, "hello")
    assert await asyncio.to_thread(inbox.get) == "hello"


async def a_thread_asks_the_loop():
    async def answer():
        return 42

    loop = asyncio.get_running_loop()
    assert await asyncio.to_thread(lambda: asyncio.run_coroutine_threadsafe(answer(), loop).result()) == 42
    assert await anyio.to_thread.run_sync(anyio.from_thread.run, answer) == 42


async def no_loop_runs_in_a_thread():
    def ask():
        with pytest.raises(RuntimeError):
            asyncio.get_running_loop()

    await asyncio.to_thread(ask)


async def all_that_is_made_of_locks():
    """Exercise the lock-based primitives, with timeouts that should never expire."""
    ready, barrier, done = threading.Event(), threading.Barrier(3), []
    condition, semaphore = threading.Condition(), threading.BoundedSemaphore(2)

    def work():
        assert ready.wait(1000)
        barrier.wait(1000)
        with semaphore:
            time.sleep(0.01)
        with condition:
            done.append(threading.current_thread())
            condition.notify_all()

    def supervise():
        workers = [threading.Thread(target=work) for _ in range(3)]
        for worker in workers:
            worker.start()
        ready.set()
        with condition:
            assert condition.wait_for(lambda: len(done) == 3, 1000)
        for worker in workers:
            worker.join(1000)
            assert not worker.is_alive()
        with ThreadPoolExecutor(2) as pool:
            assert list(pool.map(lambda number: number**2, range(5))) == [0, 1, 4, 9, 16]

    await asyncio.to_thread(supervise)


@pytest.mark.slow
@pytest.mark.parametrize(
    "program",
    [
        a_loop_goes_on_while_a_thread_works,
        a_timeout_ends_the_wait_for_a_thread,
        a_thread_wakes_the_loop,
        a_thread_has_what_the_loop_puts_into_a_queue,
        a_thread_asks_the_loop,
        no_loop_runs_in_a_thread,
        all_that_is_made_of_locks,
    ],
    ids=lambda one: one.__name__,
)
def test_simulated_threads_behave_like_real_threads(program):
    passes(program)


# -- failures


@pytest.mark.slow
def test_lost_update_between_threads_is_detected():
    async def two():
        coins = [2]

        def pay():
            left = coins[0] - 1
            time.sleep(0.01)
            coins[0] = left

        await asyncio.gather(asyncio.to_thread(pay), asyncio.to_thread(pay))
        assert coins == [0]

    with pytest.raises(AssertionError):
        passes(two)


@pytest.mark.slow
def test_deadlock_report_names_both_threads():
    async def both():
        lock_a, lock_b = threading.Lock(), threading.Lock()

        def work(first, second):
            with first:
                time.sleep(1)
                with second:
                    pass

        await asyncio.gather(asyncio.to_thread(work, lock_a, lock_b), asyncio.to_thread(work, lock_b, lock_a))

    with pytest.raises(NeverEnds) as caught:
        passes(both)
    assert str(caught.value).count("waits in work, test_threads.py:") == 2


@pytest.mark.slow
def test_leftover_threads_end_with_run():
    before = threading.active_count()

    async def leave():
        threading.Thread(target=queue.Queue().get).start()
        threading.Thread(target=time.sleep, args=[1e6]).start()
        await asyncio.sleep(1)

    passes(leave)
    assert threading.active_count() == before


# -- objects created before the test


@dataclass
class Lease:
    since: float = field(default_factory=time.time)
    day: datetime = field(default_factory=datetime.now)


class Cache:
    clock = time.monotonic

    def __init__(self, timer=time.monotonic, *, also=time.perf_counter):
        self.timer, self.also = timer, also

    def ages(self):
        return self.timer(), self.also(), self.clock()


BEFORE = Cache()
TABLE = {"now": time.time}


async def clocks_put_away_at_import():
    clocks = [
        *(lambda one=one: Cache().ages()[one] for one in range(3)),
        *(lambda one=one: BEFORE.ages()[one] for one in range(3)),
        lambda: Lease().since,
        lambda: Lease().day.timestamp(),
        lambda: TABLE["now"](),
        lambda: time.mktime(time.strptime(time.strftime("%Y-%m-%d %H:%M:%S"), "%Y-%m-%d %H:%M:%S")),
        lambda: time.mktime(time.localtime()),
        lambda: time.clock_gettime(time.CLOCK_MONOTONIC),
    ]
    began = [clock() for clock in clocks]
    await asyncio.sleep(86_400)
    assert {round(clock() - before) for clock, before in zip(clocks, began, strict=True)} <= {86_400, 86_399, 86_401}


LOCK, AGAIN, INBOX, POOL = threading.Lock(), threading.RLock(), queue.Queue(1), ThreadPoolExecutor(2)
OUTBOX, CHANGED = queue.SimpleQueue(), threading.Condition()


async def locks_made_at_import():
    def work(number):
        with LOCK, AGAIN, AGAIN:
            time.sleep(1)
        INBOX.put(number)
        with CHANGED:
            CHANGED.notify_all()

    def read():
        for _ in range(3):
            OUTBOX.put(INBOX.get())

    reading = asyncio.get_running_loop().run_in_executor(POOL, read)
    await asyncio.gather(*(asyncio.to_thread(work, number) for number in range(3)))
    await reading
    assert {await asyncio.to_thread(OUTBOX.get) for _ in range(3)} == {0, 1, 2}


@pytest.mark.slow
def test_preexisting_clocks_and_locks_are_patched_and_restored():
    def made():
        return (
            LOCK,
            CHANGED._lock,
            INBOX.mutex,
            POOL._work_queue,
            Cache.clock,
            Cache.__init__.__defaults__,
            BEFORE.timer,
        )

    before, worker_id = made(), POOL.submit(threading.get_ident).result()
    passes(clocks_put_away_at_import, runs=1)
    passes(locks_made_at_import)
    assert made() == before
    # The pool uses its original thread again.
    assert POOL.submit(threading.get_ident).result() == worker_id


# -- synchronous tests


class Account:
    """An account with a non-atomic payment that is guarded by the given lock."""

    def __init__(self, lock):
        self.coins, self._lock = 2, lock

    def pay(self):
        with self._lock:
            left = self.coins
            time.sleep(0.01)
            self.coins = left - 1


def shop(make_lock, work):
    def test():
        step("switch_on")
        account = Account(make_lock())
        work(account.pay, account.pay)
        assert account.coins == 0

    return test


def in_threads(*functions):
    threads = [threading.Thread(target=function) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def in_a_pool(*functions):
    with ThreadPoolExecutor() as pool:
        for one in [pool.submit(one) for one in functions]:
            one.result()


def in_an_event_loop(*functions):
    async def gather():
        await asyncio.gather(*(asyncio.to_thread(one) for one in functions))

    asyncio.run(gather())


@pytest.mark.slow
@pytest.mark.parametrize("work", [in_threads, in_a_pool, in_an_event_loop])
def test_synchronous_test_is_simulated(work):
    schedules(Lamp, runs=10)(shop(threading.Lock, work))()
    with pytest.raises(AssertionError):
        schedules(Lamp, runs=10)(shop(nullcontext, work))()


@pytest.mark.slow
def test_forbidden_step_takes_precedence_over_later_exception():
    def test():
        in_threads(lambda: step("switch_on"), lambda: step("switch_on", {"is_on": False}))
        raise ValueError

    with pytest.raises(NotAsTheModel):
        schedules(Lamp, runs=1)(test)()


def test_exception_in_thread_fails_test():
    def test():
        step("switch_on")
        in_threads(lambda: 1 / 0)

    with pytest.raises(ZeroDivisionError):
        schedules(Lamp, runs=1)(test)()


async def a_thread_has_an_event_loop_of_its_own():
    """Run a loop in a thread and submit coroutines to it, as clients with both sync and async APIs do."""
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever)
    thread.start()
    began = time.monotonic()
    future = asyncio.run_coroutine_threadsafe(asyncio.sleep(5, "hello"), loop)
    assert await asyncio.wrap_future(future) == "hello"
    assert time.monotonic() - began >= 5
    loop.call_soon_threadsafe(loop.stop)
    await asyncio.to_thread(thread.join)
    loop.close()


def test_thread_may_run_its_own_event_loop():
    passes(a_thread_has_an_event_loop_of_its_own)


@pytest.mark.slow
def test_threads_are_preempted_at_function_calls():
    """CPython can release the GIL at a function call, but not between two operators."""

    def shop(pay):
        def test():
            step("switch_on")
            account = SimpleNamespace(coins=2)
            in_threads(partial(pay, account), partial(pay, account))
            assert account.coins == 0

        return test

    def with_a_call(account):
        left = account.coins - 1
        repr(left)
        account.coins = left

    def without_one(account):
        account.coins = account.coins - 1

    schedules(Lamp, runs=100)(shop(without_one))()
    with pytest.raises(AssertionError) as caught:
        schedules(Lamp, runs=100)(shop(with_a_call))()
    assert "with_a_call, test_threads.py:" in "".join(caught.value.__notes__)


def test_pause_delays_synchronous_code():
    waited = set()

    def test():
        step("switch_on")
        began = time.monotonic()
        in_threads(lambda: pause("the payment"))
        waited.add(round(time.monotonic() - began, 2))

    schedules(Lamp, runs=30)(test)()
    assert len(waited) > 2
    # Outside a simulation, `pause` injects no delay and can still be run as a coroutine.
    pause("the payment")
    asyncio.run(pause("the payment"))


@pytest.mark.slow
def test_thread_blocked_on_real_io_ends_run(monkeypatch):
    """Regression: the scheduler cannot wake such a thread, and the whole process hung."""
    monkeypatch.setattr("quorate.extensions.conformance.simulation.threads.scheduler.WATCHDOG_INTERVAL", 0.2)
    reading, writing = os.pipe()

    async def wait():
        await asyncio.to_thread(os.read, reading, 1)

    with pytest.raises(UsageError):
        passes(wait)
    os.write(writing, b"!")


@pytest.mark.slow
def test_crashed_machine_starts_no_thread_work():
    written = []

    async def program():
        await asyncio.to_thread(written.append, "after the power cut")

    async def cut():
        machine = Machine("m1")
        machine.start(program())
        await asyncio.sleep(0)
        machine.crash()
        await asyncio.sleep(1000)
        assert not written

    # The first run injects no delays, so the crash happens first.
    passes(cut, runs=1)
