"""Asyncio code that runs under controlled time and accidents, with its model as the judge."""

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
from quorate.analyses.conformance.adapter import NotAsTheModel
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.analyses.conformance.simulation.choice_sequence import Accidents
from quorate.analyses.conformance.simulation.clock import Clock
from quorate.analyses.conformance.simulation.failure_report import when
from quorate.analyses.conformance.simulation.pytest_context import REPLAY
from quorate.analyses.conformance.simulation.run import run
from quorate.analyses.conformance.simulation.threads.scheduler import NeverEnds
from quorate.data.errors import NothingCheckedError, ParameterError, UsageError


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
    """What the customer has paid. With keys it is paid once for each job."""

    def __init__(self, has_keys):
        self.has_keys, self.keys, self.total = has_keys, set(), 0

    def charge(self, key):
        if not self.has_keys or key not in self.keys:
            self.total += 1
        self.keys.add(key)


def queue_at_work(has_keys):
    """Workers as arq has them: a job that takes too long is given to another."""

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
            for one in workers:
                one.cancel()

    return test


def failure_of(scenario, *, adapter=Jobs, runs=100, kind=NotAsTheModel):
    with pytest.raises(kind) as caught:
        schedules(adapter, runs=runs)(scenario)()
    return caught.value


@pytest.mark.slow
def test_a_worker_that_charges_twice_is_caught_and_its_schedule_replayed(monkeypatch, tmp_path):
    told = str(failure_of(queue_at_work(has_keys=False)))
    assert "charges is 2, and 1 in the model" in told
    # one accident is enough, and none too many is told
    assert told.count(" s longer") == 1
    [picture] = tmp_path.glob("quorate-out/*.svg")
    [trace] = tmp_path.glob("quorate-out/*.trace.json")
    assert "nobody reported it" in picture.read_text()
    steps = json.loads(trace.read_text())["steps"]
    assert {step["action"] for step in steps if step.get("is_guess")} == {"time_out"}
    schedule = told.partition(f"{REPLAY}=")[2].split()[0]
    monkeypatch.setenv(REPLAY, schedule)
    again = str(failure_of(queue_at_work(has_keys=False)))
    assert again.splitlines()[:-3] == told.splitlines()[:-3]
    monkeypatch.setenv(REPLAY, "none")
    schedules(Jobs)(queue_at_work(has_keys=False))()


def test_a_worker_that_charges_once_passes():
    schedules(Jobs, runs=100)(queue_at_work(has_keys=True))()


RUNS = """
import asyncio, uuid
from quorate.analyses.conformance.simulation.choice_sequence import Accidents
from quorate.analyses.conformance.simulation.clock import Clock, controlled
from quorate.analyses.conformance.simulation.pause import pause
from quorate.analyses.conformance.simulation.run import run

async def program():
    async def one(number):
        await pause("something")
        print(number, uuid.uuid4(), asyncio.get_running_loop().time())
    tasks = {asyncio.create_task(one(number)) for number in range(20)}
    done, _ = await asyncio.wait(tasks)
    print([task.get_name() for task in done])

clock = Clock()
with controlled(clock):
    run(program, Accidents(seed="1"), clock, lambda: None)
"""


@pytest.mark.slow
def test_the_same_seed_gives_the_same_run_whatever_python_hashes():
    """Sets of tasks were in the order of their addresses."""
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


# -- what asyncio promises


async def fair_lock():
    """Those who wait for a lock get it in their order."""
    lock, order = asyncio.Lock(), []

    async def one(number):
        async with lock:
            order.append(number)
            await pause("the work")

    await asyncio.gather(*map(one, range(5)))
    assert order == list(range(5))


async def started_tasks():
    """After `sleep(0)` a task has begun."""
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
        # whatever is delayed, bytes arrive in their order
        assert [await reader.readline() for _ in range(2)] == [b"ONE\n", b"TWO\n"]
        writer.write_eof()
        assert await reader.read() == b""
        writer.close()
        await writer.wait_closed()
    with pytest.raises(ConnectionRefusedError):
        await asyncio.open_connection("127.0.0.1", port)


async def clients():
    """HTTP clients choose between addresses, connect a socket of their own, and look whether it is still open."""
    loop, heard = asyncio.get_running_loop(), asyncio.Event()

    async def answer(reader, writer):
        assert await reader.readline() == b"hello\n"
        heard.set()
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 8080):
        [(family, kind, _, _, address)] = await loop.getaddrinfo("shop", 8080)
        with socket.socket(family, kind) as chosen:
            await loop.sock_connect(chosen, address)
            transport, _ = await loop.create_connection(asyncio.Protocol, sock=chosen)
        below = transport.get_extra_info("socket")
        assert below.getpeername() == address
        assert select.select([below], [], [], 0) == ([], [], [])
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
    from datetime import date as a_date  # as functions do that avoid a circle
    from datetime import datetime as a_moment

    assert (a_date.today(), a_moment.now().date()) == (date.today(), date.today())
    assert pickle.loads(pickle.dumps(a_moment.now())) == a_moment.now()
    began = datetime.now()
    await asyncio.sleep(86_400)
    assert timedelta(days=1) <= datetime.now() - began < timedelta(days=2)
    assert abs(datetime.now(UTC).timestamp() - time.time()) < 1e-3
    assert datetime.today().date() == date.today()
    for moment in (datetime.now(), datetime(2020, 1, 2), datetime.fromisoformat("2020-01-02")):
        # they are real ones, and may go anywhere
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
def test_a_correct_program_is_never_blamed(program):
    async def test():
        step("take", w="w1")
        await program()

    schedules(Jobs, runs=100)(test)()


# -- what fails


def past_the_loop(_):
    """Code that connects by itself, and waits."""
    with socket.socket() as one:
        one.connect(("127.0.0.1", 1))


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("what", "use"),
    [
        ("subprocesses", lambda _: asyncio.create_subprocess_exec("true")),
        ("datagrams", lambda loop: loop.create_datagram_endpoint(asyncio.DatagramProtocol, ("127.0.0.1", 0))),
        ("SIGTERM", lambda _: signal.raise_signal(signal.SIGTERM)),
        ("sockets", lambda loop: loop.sock_recv(None, 1)),
        ("sockets", past_the_loop),
        ("subprocesses", lambda _: subprocess.run(["true"], check=True)),
    ],
)
def test_what_cannot_be_controlled_is_refused_by_name_even_if_the_code_catches_it(what, use):
    async def test():
        try:
            await use(asyncio.get_running_loop())
        except Exception:  # noqa: BLE001 - the code under test is careless
            step("take", w="w1")

    assert what in str(failure_of(test, kind=UsageError))


def test_a_run_that_waits_for_ever_names_the_place():
    """It named the test, which had called what waits."""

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


def test_a_run_that_goes_on_for_ever_fails(monkeypatch):
    monkeypatch.setattr("quorate.analyses.conformance.simulation.event_loop.MOST_CALLBACKS", 1_000)

    async def test():
        step("take", w="w1")
        while True:
            await asyncio.sleep(1)

    failure_of(test, kind=NeverEnds)


@pytest.mark.slow
def test_a_retry_without_an_end_is_told_with_the_one_accident_that_begins_it(monkeypatch):
    """Something was late in each turn of the loop: two hundred lines, and half a minute."""
    monkeypatch.setattr("quorate.analyses.conformance.simulation.event_loop.MOST_CALLBACKS", 5_000)

    async def test():
        step("take", w="w1")
        began = monotonic()
        await pause("the network")
        while monotonic() - began > 0.5:
            await pause("a query")

    told = failure_of(test, kind=NeverEnds).__notes__[-1]
    assert "It happens when the network takes 1 s longer" in told


@given(st.lists(st.sampled_from([f"{name} is late" for name in "abcdefghijklmnop"])))
def test_accidents_take_ten_lines_at_most(accidents):
    lines = when(accidents, "run 1").splitlines()
    assert len(lines) <= 11
    assert len(set(accidents)) > 10 or all(one in "".join(lines) for one in accidents)


@pytest.mark.slow
def test_a_task_that_refuses_to_end_holds_up_no_test(monkeypatch):
    monkeypatch.setattr("quorate.analyses.conformance.simulation.event_loop.MOST_CALLBACKS", 1_000)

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


def test_code_that_fails_by_itself_fails_the_test_with_its_steps():
    async def test():
        step("take", w="w1")
        began = monotonic()
        await pause("the post")
        assert monotonic() - began < 5

    notes = "".join(failure_of(test, kind=AssertionError).__notes__)
    assert "take(w1)" in notes
    assert "the post takes 10 s longer" in notes


@pytest.mark.parametrize("fails", [False, True])
def test_the_callbacks_of_a_run_are_counted(fails):
    """Those of a run that passed were not, so that a failure could be shrunk for hours."""

    async def program():
        for _ in range(100):
            await asyncio.sleep(0)
        assert not fails

    failure, callbacks = run(program, Accidents(), Clock(), lambda: None)
    assert (failure is not None, 100 <= callbacks < 110) == (fails, True)


@pytest.mark.parametrize("runs", [1, 5])
def test_code_that_reports_no_step_checks_nothing(runs):
    async def test():
        await asyncio.sleep(1)

    failure_of(test, runs=runs, kind=NothingCheckedError)


def test_a_step_that_is_forbidden_fails_whatever_the_code_catches():
    async def test():
        try:
            step("charge", w="w1")
            await asyncio.sleep(1)
        except BaseException:  # noqa: BLE001 - the code under test is careless
            return

    assert "charge is forbidden at step 1" in str(failure_of(test))


@pytest.mark.parametrize(("name", "arguments"), [("charged", {"w": "w1"}), ("charge", {"worker": "w1"})])
def test_a_step_in_words_that_the_model_does_not_have_is_refused(name, arguments):
    async def test():
        step(name, **arguments)

    failure_of(test, kind=ParameterError)


def test_somebody_whom_the_model_does_not_know_is_named():
    async def test():
        step("take", w="w9")

    assert "w9 is no Worker" in str(failure_of(test))


def test_nobody_hears_a_step_outside_of_a_test():
    step("no such step", {"x": 1}, w="w1")
    with during("nothing") as op:
        op.v = 1


@pytest.mark.parametrize("careful", [True, False])
def test_on_any_other_loop_the_model_judges_too(careful):
    async def test():
        step("take", w="w1")
        await asyncio.sleep(0)
        step("charge", w="w1" if careful else "w2")

    def run():
        with judged(Jobs):
            asyncio.run(test())

    # in a thread, which has no loop yet, whatever ran in this process before
    with ThreadPoolExecutor(1) as threads:
        if careful:
            threads.submit(run).result()
        else:
            with pytest.raises(NotAsTheModel, match="charge is forbidden"):
                threads.submit(run).result()
    with pytest.raises(NothingCheckedError), judged(Jobs):
        pass


def test_a_loop_of_its_own_can_ask_after_each_callback():
    def run(heard):
        step("take", w="w1")
        heard.check()
        step("charge", w="w2")
        with pytest.raises(NotAsTheModel):
            heard.check()

    with pytest.raises(NotAsTheModel), judged(Jobs) as heard:
        run(heard)


def test_what_is_logged_is_heard_in_the_words_of_the_adapter():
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
def test_after_a_power_cut_nothing_runs_any_more(factory):
    """Also where a program has tasks of its own kind, such as eager ones."""

    async def test():
        asyncio.get_running_loop().set_task_factory(factory)
        disk, machine = [], Machine("m1")

        async def program():
            try:
                for number in itertools.count():
                    # nobody else holds what it waits for
                    await asyncio.sleep(1)
                    disk.append(number)
            finally:
                disk.append("closed")

        step("take", w="w1")
        machine.start(program())
        await asyncio.sleep(2.5)
        machine.crash()
        await asyncio.sleep(10)
        # nor when Python clears it away
        gc.collect()
        assert disk == [0, 1]
        machine.start(program())
        await asyncio.sleep(1.5)
        assert disk == [0, 1, 0]

    schedules(Jobs, runs=1)(test)()


@pytest.mark.slow
def test_a_schedule_cuts_the_power_and_what_was_on_disk_stays():
    """The program charges before it notes that it has."""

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
        schedules(Free, runs=100, faults=faults)(shop(notes_first))()

    class Free(Adapter):
        model = JobQueue
        hidden = ("time_out",)

    run(notes_first=False, faults=[])
    run(notes_first=True, faults="crash")
    with pytest.raises(AssertionError) as caught:
        run(notes_first=False, faults=["crash"])
    assert "m1 loses its power during a breath" in "".join(caught.value.__notes__)


async def conversation(received):
    """Three messages to a server that counts them."""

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
def test_what_a_network_does_to_messages(fault, possible):
    def runs(faults):
        for number in range(40):
            received = []
            failure, _ = run(
                lambda received=received: conversation(received),
                Accidents(seed=str(number), longest=0),
                Clock(),
                lambda: None,
                faults,
            )
            assert failure is None
            yield received

    assert list(runs([])) == [[b"1\n", b"2\n", b"3\n"]] * 40
    assert any(possible(received) for received in runs([fault]))


def test_who_loses_its_power_is_gone_for_the_others_too():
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


def test_time_and_chance_are_given_back():
    """Random numbers went on as those of a run, which was seen only if no other test had run before."""
    random.seed("of the suite")
    functions, state = (time.time, time.sleep, monotonic, os.urandom, datetime, date), random.getstate()

    async def test():
        step("take", w="w1")
        assert (time.time, os.urandom) != (functions[0], functions[3])
        uuid.uuid4()

    schedules(Jobs, runs=2)(test)()
    assert (time.time, time.sleep, monotonic, os.urandom, datetime, date) == functions
    assert random.getstate() == state


def test_what_a_run_patches_is_as_before_in_the_next_and_after_the_test(monkeypatch):
    """Pytest undid it after the test, and put back the clock and the lock of the run."""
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
def test_what_a_test_loads_while_it_runs_has_the_clock_of_the_run(tmp_path, monkeypatch):
    """A scheduler was imported in the test, and waited for a day in the machine's own time. And FastAPI imports
    a module at its first endpoint, whose dates have a metaclass, which ended in a TypeError."""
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
def test_mistakes_are_refused_before_anything_runs(adapter, options):
    with pytest.raises(UsageError):
        schedules(adapter, **options)


# -- what takes effect between a call and its return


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


REGISTER = Rules(Register())


def is_linear(calls):
    """By trying all orders (Herlihy and Wing, 1990): calls are `(action, value, called, returned)`; what never returned
    has returned None, and may or may not have happened."""
    open_calls = [call for call in calls if call[3] is None]
    for count in range(len(open_calls) + 1):
        for some in itertools.combinations(open_calls, count):
            for order in itertools.permutations([*some, *(call for call in calls if call[3] is not None)]):
                late = any(
                    after[3] is not None and after[3] < before[2] for before, after in itertools.combinations(order, 2)
                )
                value, fits = 0, True
                for what, v, *_ in order:
                    fits = fits and (what == "write" or v == value)
                    value = v if what == "write" else value
                if fits and not late:
                    return True
    return False


@given(
    st.lists(st.tuples(st.sampled_from(["read", "write"]), st.integers(0, 2), st.booleans()), min_size=1, max_size=5),
    st.randoms(use_true_random=False),
)
def test_calls_are_judged_as_by_trying_all_their_orders(operations, chosen):
    moments = [number for number in range(len(operations)) for _ in range(2)]
    chosen.shuffle(moments)
    judge, numbers, calls = Judge(REGISTER), {}, {}
    for moment, number in enumerate(moments):
        what, v, returns = operations[number]
        known = {"v": v} if what == "write" else {}
        if number not in numbers:
            numbers[number] = moment
            judge.call(Event(moment, what, known))
            calls[number] = (what, v, moment, None)
        elif returns and judge.failure is None:
            judge.hear(Event(moment, what, {"v": v}), numbers[number])
            calls[number] = (what, v, calls[number][2], moment)
    assert (judge.failure is None) == is_linear(list(calls.values()))


class Price(Adapter):
    model = Register


def shop(has_cache):
    """A price in a database; a cache may keep an old one."""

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
def test_a_cache_that_keeps_an_old_price_is_caught():
    schedules(Price, runs=100)(shop(has_cache=False))()
    assert "read is forbidden" in str(failure_of(shop(has_cache=True), adapter=Price, runs=300))


def test_it_works_where_a_loop_is_running_already():
    """In a notebook, or beside a test that drives a browser; there it once never ended."""

    async def notebook():
        around = asyncio.get_running_loop()
        test_a_worker_that_charges_once_passes()
        return around is asyncio.get_running_loop()

    # in a thread, which has no loop yet, whatever ran in this process before
    with ThreadPoolExecutor(1) as threads:
        assert threads.submit(asyncio.run, notebook()).result()
