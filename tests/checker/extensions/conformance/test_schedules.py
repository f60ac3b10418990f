"""Deterministic simulation of asyncio code with virtual time and injected faults, monitored against a model."""

import asyncio
import gc
import itertools
import json
import os
import pickle
import random
import select
import signal
import socket
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, date, datetime, timedelta
from threading import Lock
from time import monotonic
from types import SimpleNamespace

import anyio
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate import (
    Adapter,
    Bool,
    Int,
    Machine,
    Model,
    Node,
    Param,
    Set,
    Var,
    action,
    during,
    judged,
    pause,
    require,
    schedules,
    step,
)
from quorate.data.errors import NothingCheckedError, ParameterError, UsageError
from quorate.extensions.conformance.adapter import NotAsTheModel
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.failure_report import describe_trigger
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR
from quorate.extensions.conformance.simulation.run import run
from quorate.extensions.conformance.simulation.threads.scheduler import NeverEnds


class JobQueue(Model):
    """A job may be taken twice, and its customer pays once."""

    Worker = Node(2)
    waiting = Bool(init=True)
    busy = Set(Worker, init=set())
    charges = Int(0, 1, init=0)

    @action(w=Worker)
    def take(self, w):
        require(self.waiting)
        self.waiting = False
        self.busy.add(w)

    @action()
    def time_out(self):
        require(not self.waiting)
        self.waiting = True

    @action(w=Worker)
    def charge(self, w):
        require(w in self.busy)
        self.busy.discard(w)
        self.charges = 1


class Jobs(Adapter):
    model = JobQueue
    hidden = ("time_out",)


class Payments:
    """A customer's payments. With idempotency keys, each job is charged once."""

    def __init__(self, has_keys):
        self.has_keys, self.keys, self.total = has_keys, set(), 0

    def charge(self, key):
        if not self.has_keys or key not in self.keys:
            self.total += 1
        self.keys.add(key)


def queue_at_work(has_keys):
    """Return a test with arq-style workers: a job that times out is given to another worker."""

    async def test():
        jobs, payments, is_done = asyncio.Queue(), Payments(has_keys), asyncio.Event()

        async def worker(name):
            while True:
                job = await jobs.get()
                step("take", w=name)
                await pause("the payment")
                payments.charge(job)
                step("charge", {"charges": payments.total}, w=name)
                is_done.set()

        async with asyncio.TaskGroup() as group:
            workers = [group.create_task(worker(name)) for name in ("w1", "w2")]
            while not is_done.is_set():
                jobs.put_nowait("job 1")
                try:
                    await asyncio.wait_for(is_done.wait(), 5)
                except TimeoutError:
                    continue
            await asyncio.sleep(200)
            for task in workers:
                task.cancel()

    return test


def failure_of(scenario, *, adapter=Jobs, runs=100, kind=NotAsTheModel):
    with pytest.raises(kind) as caught:
        schedules(adapter, runs=runs)(scenario)()
    return caught.value


@pytest.mark.slow
def test_double_charge_is_detected_and_replayed(monkeypatch, tmp_path):
    report = str(failure_of(queue_at_work(has_keys=False)))
    assert "charges is 2, but 1 in the model" in report
    # The schedule is shrunk to the single delay that is needed.
    assert report.count(" s longer") == 1
    [picture] = tmp_path.glob("quorate-out/*.svg")
    [trace] = tmp_path.glob("quorate-out/*.trace.json")
    assert "inferred, not reported" in picture.read_text()
    steps = json.loads(trace.read_text())["steps"]
    assert {step["action"] for step in steps if step.get("is_guess")} == {"time_out"}
    schedule = report.partition(f"{REPLAY_VAR}=")[2].split()[0]
    monkeypatch.setenv(REPLAY_VAR, schedule)
    replayed = str(failure_of(queue_at_work(has_keys=False)))
    assert replayed.splitlines()[:-3] == report.splitlines()[:-3]
    monkeypatch.setenv(REPLAY_VAR, "none")
    schedules(Jobs)(queue_at_work(has_keys=False))()


def test_idempotent_worker_passes():
    schedules(Jobs, runs=100)(queue_at_work(has_keys=True))()


RUNS = """
import asyncio, uuid
from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.virtual_time import use_virtual_time
from quorate.extensions.conformance.simulation.pause import pause
from quorate.extensions.conformance.simulation.run import run

async def program():
    async def one(number):
        await pause("something")
        print(number, uuid.uuid4(), asyncio.get_running_loop().time())
    tasks = {asyncio.create_task(one(number)) for number in range(20)}
    done, _ = await asyncio.wait(tasks)
    print([task.get_name() for task in done])

clock = VirtualClock()
with use_virtual_time(clock):
    run(program, ChoiceSequence(seed="1"), clock, lambda: None)
"""


@pytest.mark.slow
def test_same_seed_gives_same_run_for_any_hash_seed():
    """Regression: sets of tasks were iterated in address order."""
    runs = {
        subprocess.run(
            [sys.executable, "-c", f"filler = [object()] * {seed}_000\n{RUNS}"],
            env={**os.environ, "PYTHONHASHSEED": str(seed)},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for seed in (1, 2, 3)
    }
    assert len(runs) == 1
    assert "task 20" in runs.pop()


# -- asyncio's guarantees


async def fair_lock():
    """Check that waiters acquire a lock in FIFO order."""
    lock, order = asyncio.Lock(), []

    async def one(number):
        async with lock:
            order.append(number)
            await pause("the work")

    await asyncio.gather(*map(one, range(5)))
    assert order == list(range(5))


async def started_tasks():
    """Check that a new task has started after `sleep(0)`."""
    begun = []

    async def one():
        begun.append(True)
        await pause("the work")

    task = asyncio.create_task(one())
    await asyncio.sleep(0)
    assert begun
    await task


async def long_waits():
    began = monotonic(), time.time(), time.perf_counter()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(3600), asyncio.TaskGroup() as group:
            group.create_task(asyncio.sleep(10**6))
    for before, now in zip(began, (monotonic(), time.time(), time.perf_counter()), strict=True):
        assert 3600 <= now - before < 3601


async def synchronisation():
    queue, condition, semaphore = asyncio.Queue(1), asyncio.Condition(), asyncio.Semaphore(1)

    async def produce():
        for number in range(3):
            async with semaphore:
                await queue.put(number)
        async with condition:
            condition.notify_all()

    async def wait():
        async with condition:
            await condition.wait()

    waiting = asyncio.create_task(wait())
    await asyncio.sleep(0)
    task = asyncio.create_task(produce())
    assert [await asyncio.shield(queue.get()) for _ in range(3)] == [0, 1, 2]
    await asyncio.gather(task, waiting)


async def threads():
    began = monotonic()
    await asyncio.to_thread(time.sleep, 100)
    assert monotonic() - began >= 100
    with pytest.raises(ZeroDivisionError):
        await asyncio.to_thread(lambda: 1 / 0)


async def streams():
    async def answer(reader, writer):
        while line := await reader.readline():
            writer.write(line.upper())
            await writer.drain()
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        port = server.sockets[0].getsockname()[1]
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.writelines([b"one\n", b"two\n"])
        # Bytes arrive in order despite delays.
        assert [await reader.readline() for _ in range(2)] == [b"ONE\n", b"TWO\n"]
        writer.write_eof()
        assert await reader.read() == b""
        writer.close()
        await writer.wait_closed()
    with pytest.raises(ConnectionRefusedError):
        await asyncio.open_connection("127.0.0.1", port)


async def clients():
    """Act like an HTTP client: resolve an address, connect a raw socket, and poll whether it is still open."""
    loop, heard = asyncio.get_running_loop(), asyncio.Event()

    async def answer(reader, writer):
        assert await reader.readline() == b"hello\n"
        heard.set()
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 8080):
        [(family, kind, _, _, address)] = await loop.getaddrinfo("shop", 8080)
        with socket.socket(family, kind) as sock:
            await loop.sock_connect(sock, address)
            transport, _ = await loop.create_connection(asyncio.Protocol, sock=sock)
        raw_socket = transport.get_extra_info("socket")
        assert raw_socket.getpeername() == address
        assert select.select([raw_socket], [], [], 0) == ([], [], [])
        transport.write(b"hello\n")
        await heard.wait()
        transport.close()


async def threads_of_anyio():
    began = monotonic()
    assert await anyio.to_thread.run_sync(time.sleep, 100) is None
    assert monotonic() - began >= 100


async def generators():
    async def numbers():
        for number in itertools.count():
            await asyncio.sleep(1)
            yield number

    async for number in numbers():
        if number == 3:
            break


async def dates():
    from datetime import date as a_date  # a local import, as used to break import cycles
    from datetime import datetime as a_moment

    assert (a_date.today(), a_moment.now().date()) == (date.today(), date.today())
    assert pickle.loads(pickle.dumps(a_moment.now())) == a_moment.now()
    began = datetime.now()
    await asyncio.sleep(86_400)
    assert timedelta(days=1) <= datetime.now() - began < timedelta(days=2)
    assert abs(datetime.now(UTC).timestamp() - time.time()) < 1e-3
    assert datetime.today().date() == date.today()
    for moment in (datetime.now(), datetime(2020, 1, 2), datetime.fromisoformat("2020-01-02")):
        # These are real datetime objects, usable anywhere.
        assert isinstance(moment, datetime)
        assert isinstance(moment, date)
        assert pickle.loads(pickle.dumps(moment)) == moment
        assert moment - timedelta(days=1) < moment


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "program",
    [
        fair_lock,
        started_tasks,
        long_waits,
        synchronisation,
        threads,
        streams,
        clients,
        threads_of_anyio,
        generators,
        dates,
    ],
    ids=lambda one: one.__name__,
)
def test_correct_program_passes_every_schedule(program):
    async def test():
        step("take", w="w1")
        await program()

    schedules(Jobs, runs=100)(test)()


# -- failures


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("what", "use"),
    [
        ("subprocesses", lambda _: asyncio.create_subprocess_exec("true")),
        ("SIGTERM", lambda _: signal.raise_signal(signal.SIGTERM)),
        ("sockets", lambda loop: loop.sock_recv(None, 1)),
        ("subprocesses", lambda _: subprocess.run(["true"], check=True)),
    ],
)
def test_unsupported_io_is_rejected_even_if_caught(what, use):
    async def test():
        try:
            await use(asyncio.get_running_loop())
        except Exception:  # noqa: BLE001 - simulates code that swallows errors
            step("take", w="w1")

    assert what in str(failure_of(test, kind=UsageError))


def test_deadlock_report_names_waiting_function():
    """Regression: the report named the test instead of the function that was waiting."""

    async def pages():
        await asyncio.Event().wait()
        yield 1

    async def read():
        async for _ in pages():
            pass

    async def test():
        step("take", w="w1")
        async with asyncio.timeout(None):
            await read()

    assert "waits in read, test_schedules.py:" in str(failure_of(test, kind=NeverEnds))


def test_nonterminating_run_fails(monkeypatch):
    monkeypatch.setattr("quorate.extensions.conformance.simulation.event_loop.MAX_CALLBACKS", 1_000)

    async def test():
        step("take", w="w1")
        while True:
            await asyncio.sleep(1)

    failure_of(test, kind=NeverEnds)


@pytest.mark.slow
def test_endless_retry_is_shrunk_to_triggering_delay(monkeypatch):
    """Regression: the report listed a delay per iteration, which took 200 lines."""
    monkeypatch.setattr("quorate.extensions.conformance.simulation.event_loop.MAX_CALLBACKS", 5_000)

    async def test():
        step("take", w="w1")
        began = monotonic()
        await pause("the network")
        while monotonic() - began > 0.5:
            await pause("a query")

    report = failure_of(test, kind=NeverEnds).__notes__[-1]
    assert "It happens when the network takes 1 s longer" in report


@given(st.lists(st.sampled_from([f"{name} is late" for name in "abcdefghijklmnop"])))
def test_report_lists_at_most_ten_scheduling_choices(accidents):
    lines = describe_trigger(accidents, "run 1").splitlines()
    assert len(lines) <= 11
    assert len(set(accidents)) > 10 or all(choice in "".join(lines) for choice in accidents)


@pytest.mark.slow
def test_task_that_ignores_cancellation_does_not_hang_test(monkeypatch):
    monkeypatch.setattr("quorate.extensions.conformance.simulation.event_loop.MAX_CALLBACKS", 1_000)

    async def stubborn():
        while True:
            try:
                await asyncio.sleep(0)
            except asyncio.CancelledError:
                continue

    async def test():
        step("take", w="w1")
        tasks.append(asyncio.create_task(stubborn()))
        await asyncio.sleep(0)

    tasks = []
    schedules(Jobs, runs=1)(test)()
    assert not tasks[0].done()


def test_assertion_failure_reports_steps_and_delays():
    async def test():
        step("take", w="w1")
        began = monotonic()
        await pause("the post")
        assert monotonic() - began < 5

    notes = "".join(failure_of(test, kind=AssertionError).__notes__)
    assert "take(w1)" in notes
    assert "the post takes 10 s longer" in notes


@pytest.mark.parametrize("fails", [False, True])
def test_callbacks_are_counted_in_passing_and_failing_runs(fails):
    """Regression: callbacks of passing runs were not counted, so shrinking could take hours."""

    async def program():
        for _ in range(100):
            await asyncio.sleep(0)
        assert not fails

    failure, callbacks = run(program, ChoiceSequence(), VirtualClock(), lambda: None)
    assert (failure is not None, 100 <= callbacks < 110) == (fails, True)


@pytest.mark.parametrize("runs", [1, 5])
def test_run_without_steps_raises_nothing_checked(runs):
    async def test():
        await asyncio.sleep(1)

    failure_of(test, runs=runs, kind=NothingCheckedError)


def test_forbidden_step_fails_even_if_caught():
    async def test():
        try:
            step("charge", w="w1")
            await asyncio.sleep(1)
        except BaseException:  # noqa: BLE001 - simulates code that swallows errors
            return

    assert "charge is forbidden at step 1" in str(failure_of(test))


@pytest.mark.parametrize(("name", "arguments"), [("charged", {"w": "w1"}), ("charge", {"worker": "w1"})])
def test_unknown_action_or_argument_is_rejected(name, arguments):
    async def test():
        step(name, **arguments)

    failure_of(test, kind=ParameterError)


def test_unknown_node_is_named_in_error():
    async def test():
        step("take", w="w9")

    assert "w9 is not a value of Worker" in str(failure_of(test))


def test_step_is_a_no_op_outside_tests():
    step("no such step", {"x": 1}, w="w1")
    with during("nothing") as op:
        op.v = 1


@pytest.mark.parametrize("careful", [True, False])
def test_judged_monitors_real_event_loop(careful):
    async def test():
        step("take", w="w1")
        await asyncio.sleep(0)
        step("charge", w="w1" if careful else "w2")

    def run():
        with judged(Jobs):
            asyncio.run(test())

    # Use a new thread, which has no event loop left over from earlier tests.
    with ThreadPoolExecutor(1) as threads:
        if careful:
            threads.submit(run).result()
        else:
            with pytest.raises(NotAsTheModel, match="charge is forbidden"):
                threads.submit(run).result()
    with pytest.raises(NothingCheckedError), judged(Jobs):
        pass


def test_monitor_can_be_polled_inside_block():
    def run(heard):
        step("take", w="w1")
        heard.check()
        step("charge", w="w2")
        with pytest.raises(NotAsTheModel):
            heard.check()

    with pytest.raises(NotAsTheModel), judged(Jobs) as monitor:
        run(monitor)


def test_log_records_become_steps_through_adapter():
    import logging

    class Logged(Jobs):
        logger = "shop.worker"

        def observe(self, line):
            kind, _, worker = line.partition(" ")
            return {"action": kind, "arguments": {"w": worker}} if kind != "hello" else None

    async def test():
        logger = logging.getLogger("shop.worker")
        logger.info("hello w1")
        logger.info("take %s", "w1")
        logger.info("charge %s", "w2")

    assert "charge is forbidden at step" in str(failure_of(test, adapter=Logged))


@pytest.mark.slow
@pytest.mark.parametrize("factory", [None, lambda loop, program, **more: asyncio.Task(program, loop=loop, **more)])
def test_crash_stops_all_tasks_of_machine(factory):
    """This also holds with a custom task factory, such as one for eager tasks."""

    async def test():
        asyncio.get_running_loop().set_task_factory(factory)
        disk, machine = [], Machine("m1")

        async def program():
            try:
                for number in itertools.count():
                    # Nothing else references the awaited future.
                    await asyncio.sleep(1)
                    disk.append(number)
            finally:
                disk.append("closed")

        step("take", w="w1")
        machine.start(program())
        await asyncio.sleep(2.5)
        machine.crash()
        await asyncio.sleep(10)
        # Garbage collection must not run the `finally` block either.
        gc.collect()
        assert disk == [0, 1]
        machine.start(program())
        await asyncio.sleep(1.5)
        assert disk == [0, 1, 0]

    schedules(Jobs, runs=1)(test)()


@pytest.mark.slow
def test_injected_crash_restarts_program_with_disk_intact():
    """The buggy variant charges before it records the charge on disk."""

    def shop(notes_first):
        async def test():
            disk, charges = set(), []

            async def program():
                step("take", w="w1")
                if "order 7" not in disk:
                    if notes_first:
                        disk.add("order 7")
                    await pause("the payment")
                    charges.append("order 7")
                    await pause("a breath")
                    disk.add("order 7")

            machine = Machine("m1")
            await machine.start(program)
            assert len(charges) < 2

        return test

    def run(notes_first, faults):
        schedules(Jobs, runs=100, faults=faults)(shop(notes_first))()

    run(notes_first=False, faults=[])
    run(notes_first=True, faults="crash")
    with pytest.raises(AssertionError) as caught:
        run(notes_first=False, faults=["crash"])
    assert "m1 crashes during a breath" in "".join(caught.value.__notes__)


async def conversation(received):
    """Send three messages to a server that appends them to `received`."""

    async def answer(reader, writer):
        try:
            while line := await reader.readline():
                received.append(line)
        except ConnectionResetError:
            received.append("reset")
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        _, writer = await asyncio.open_connection("127.0.0.1", server.sockets[0].getsockname()[1])
        for line in (b"1\n", b"2\n", b"3\n"):
            writer.write(line)
            await asyncio.sleep(0.01)
        await asyncio.sleep(1000)
        writer.close()


@pytest.mark.parametrize(
    ("fault", "possible"),
    [
        ("loss", lambda got: got in ([b"1\n"], [b"1\n", b"3\n"])),
        ("duplication", lambda got: len(got) > 3 and set(got) == {b"1\n", b"2\n", b"3\n"}),
        ("reordering", lambda got: got != sorted(got) and len(got) == 3),
        ("disconnection", lambda got: got[-1:] == ["reset"]),
    ],
)
def test_network_faults_affect_messages(fault, possible):
    def runs(faults):
        for number in range(40):
            received = []
            failure, _ = run(
                lambda received=received: conversation(received),
                ChoiceSequence(seed=str(number), max_delay=0),
                VirtualClock(),
                lambda: None,
                faults,
            )
            assert failure is None
            yield received

    assert list(runs([])) == [[b"1\n", b"2\n", b"3\n"]] * 40
    assert any(possible(received) for received in runs([fault]))


def test_crash_resets_connections_and_closes_ports():
    async def test():
        heard = []

        async def answer(reader, writer):
            writer.write(await reader.readline())
            writer.close()

        async def serve():
            server = await asyncio.start_server(answer, "127.0.0.1", 5000)
            await server.serve_forever()

        step("take", w="w1")
        machine = Machine("m1")
        machine.start(serve())
        await asyncio.sleep(1)
        reader, writer = await asyncio.open_connection("127.0.0.1", 5000)
        machine.crash()
        writer.write(b"anybody there?\n")
        with pytest.raises(ConnectionRefusedError):
            await asyncio.open_connection("127.0.0.1", 5000)
        with pytest.raises(ConnectionResetError):
            heard.append(await reader.readline())
        assert not heard
        machine.start(serve())
        await asyncio.sleep(1)
        reader, writer = await asyncio.open_connection("127.0.0.1", 5000)
        writer.write(b"anybody there?\n")
        assert await reader.readline() == b"anybody there?\n"

    schedules(Jobs, runs=5)(test)()


def test_clocks_and_randomness_are_restored_after_test():
    """Regression: the random state of a run leaked, which showed only if no other test had run earlier."""
    random.seed("of the suite")
    functions, state = (time.time, time.sleep, monotonic, os.urandom, datetime, date), random.getstate()

    async def test():
        step("take", w="w1")
        assert time.time() < began - 1000
        uuid.uuid4()

    began = time.time()
    schedules(Jobs, runs=2)(test)()
    assert time.time() > began - 1000
    assert (time.time, time.sleep, monotonic, os.urandom, datetime, date) == functions
    assert random.getstate() == state


def test_monkeypatches_are_undone_after_each_run(monkeypatch):
    """Regression: pytest undid the patches after the test, which reinstalled the simulated clock and lock."""
    service = SimpleNamespace(lock=Lock(), clock=time.time)
    before = dict(vars(service))

    async def test(patch):
        step("take", w="w1")
        assert service.clock() == time.time() != 42
        patch.setattr(time, "time", lambda: 42)
        patch.setattr(service, "clock", time.time)
        patch.setattr(service, "lock", None)

    schedules(Jobs, runs=3)(test)(patch=monkeypatch)
    monkeypatch.undo()
    assert vars(service) == before
    assert time.time is service.clock


@pytest.mark.slow
def test_module_imported_during_run_uses_virtual_clock(tmp_path, monkeypatch):
    """Regression: a scheduler imported during the test waited a day of real time, and a module that FastAPI imports
    lazily raised TypeError because its date classes have a metaclass."""
    text = """from datetime import date, datetime
from enum import Enum
from time import time
clocks = [lambda call=time: call()]
class Holiday(date, Enum):
    EASTER = 2024, 3, 31
class Moment(datetime, metaclass=type("Own", (type,), {})): pass
"""
    (tmp_path / "loaded_late.py").write_text(text)
    monkeypatch.syspath_prepend(tmp_path)

    async def test():
        import loaded_late

        step("take", w="w1")
        now = datetime.now()
        assert loaded_late.date.today() == now.date()
        assert loaded_late.datetime.now() - now < timedelta(seconds=1)
        assert loaded_late.clocks[0]() - now.timestamp() < 1
        assert loaded_late.Holiday.EASTER.year == loaded_late.Moment(2024, 3, 31).year == 2024

    schedules(Jobs, runs=2)(test)()


@pytest.mark.parametrize(
    ("adapter", "options"),
    [(Jobs(), {}), (Jobs, {"runs": 0}), (JobQueue, {}), (Adapter, {}), (Jobs, {"faults": ["los"]})],
)
def test_invalid_arguments_are_rejected_before_running(adapter, options):
    with pytest.raises(UsageError):
        schedules(adapter, **options)


# -- linearizability


class Register(Model):
    """A value that is read and written."""

    most = Param(2)
    Value = Int(0, most)
    value = Var(Value, init=0)

    @action(v=Value)
    def write(self, v):
        self.value = v

    @action(v=Value)
    def read(self, v):
        require(self.value == v)


REGISTER = MonitorAutomaton(Register())


def is_linear(calls):
    """Decide linearizability (Herlihy and Wing, 1990) by trying all orders. A call is `(action, value, called,
    returned)`. Pending calls have `returned=None` and may or may not take effect."""
    open_calls = [call for call in calls if call[3] is None]
    for count in range(len(open_calls) + 1):
        for completed in itertools.combinations(open_calls, count):
            for order in itertools.permutations([*completed, *(call for call in calls if call[3] is not None)]):
                late = any(
                    after[3] is not None and after[3] < before[2] for before, after in itertools.combinations(order, 2)
                )
                value, fits = 0, True
                for name, v, *_ in order:
                    fits = fits and (name == "write" or v == value)
                    value = v if name == "write" else value
                if fits and not late:
                    return True
    return False


@given(
    st.lists(st.tuples(st.sampled_from(["read", "write"]), st.integers(0, 2), st.booleans()), min_size=1, max_size=5),
    st.randoms(use_true_random=False),
)
def test_linearizability_agrees_with_brute_force(operations, chosen):
    moments = [number for number in range(len(operations)) for _ in range(2)]
    chosen.shuffle(moments)
    monitor, call_times, calls = RuntimeMonitor(REGISTER), {}, {}
    for moment, number in enumerate(moments):
        name, v, returns = operations[number]
        arguments = {"v": v} if name == "write" else {}
        if number not in call_times:
            call_times[number] = moment
            monitor.begin_call(Event(moment, name, arguments))
            calls[number] = (name, v, moment, None)
        elif returns and monitor.failure is None:
            monitor.observe(Event(moment, name, {"v": v}), call_times[number])
            calls[number] = (name, v, calls[number][2], moment)
    assert (monitor.failure is None) == is_linear(list(calls.values()))


class Price(Adapter):
    model = Register


def shop(has_cache):
    """Return a test that reads and writes a price, optionally through a cache that can become stale."""

    async def test():
        database, cache = {"price": 0}, {}

        async def read():
            with during("read") as op:
                op.v = cache.get("price")
                if op.v is None:
                    op.v = database["price"]
                    await pause("the answer of the database")
                    if has_cache:
                        cache["price"] = op.v

        async def write(v):
            with during("write", v=v):
                await pause("the write")
                database["price"] = v
                cache.clear()

        async def customer():
            for _ in range(3):
                await read()
                await pause("a thought")

        await asyncio.gather(customer(), customer(), write(1))

    return test


@pytest.mark.slow
def test_stale_cache_read_is_detected():
    schedules(Price, runs=100)(shop(has_cache=False))()
    assert "read is forbidden" in str(failure_of(shop(has_cache=True), adapter=Price, runs=300))


def test_simulation_works_inside_running_event_loop():
    """Regression: it hung when a loop was already running, as in a notebook or a browser test."""

    async def notebook():
        outer_loop = asyncio.get_running_loop()
        test_idempotent_worker_passes()
        return outer_loop is asyncio.get_running_loop()

    # Use a new thread, which has no event loop left over from earlier tests.
    with ThreadPoolExecutor(1) as threads:
        assert threads.submit(asyncio.run, notebook()).result()
