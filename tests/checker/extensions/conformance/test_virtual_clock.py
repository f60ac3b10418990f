"""Virtual time through every reference to a clock, and beside freezegun and time-machine."""

import _thread
import datetime
import importlib
import os
import pickle
import queue
import sqlite3
import subprocess
import sys
import time
import uuid
from contextlib import closing
from functools import partial
from unittest import mock

import pytest
import time_machine

from quorate import Adapter, Bool, Model, action, schedules, step
from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.virtual_time import VirtualFunction

HOUR = 3600
JUNE_2001 = 991_353_600


class Lamp(Model):
    on = Bool(init=False)

    @action()
    def switch(self):
        self.on = not self.on


class Lamps(Adapter):
    model = Lamp


class Moment(datetime.datetime):
    pass


def simulate(body, runs=2):
    @schedules(Lamps, runs=runs)
    def test():
        step("switch")
        body()

    test()


CLOCKS = ("time", "monotonic", "perf_counter", "process_time", "thread_time")
SECONDS = tuple(partial(getattr(time, name)) for name in CLOCKS)
NANOSECONDS = tuple(partial(getattr(time, f"{name}_ns")) for name in CLOCKS)
if hasattr(time, "clock_gettime"):
    SECONDS += tuple(partial(time.clock_gettime, clock) for clock in (time.CLOCK_REALTIME, time.CLOCK_MONOTONIC))
    NANOSECONDS += tuple(partial(time.clock_gettime_ns, clock) for clock in (time.CLOCK_REALTIME, time.CLOCK_MONOTONIC))
DATETIMES = (datetime.datetime.now, datetime.datetime.today, Moment.now, partial(datetime.datetime.now, datetime.UTC))
SLEEP, URANDOM = partial(time.sleep), partial(os.urandom)


def test_stored_references_read_virtual_time():
    def read():
        seconds = [clock() for clock in SECONDS] + [clock() / 1e9 for clock in NANOSECONDS]
        return [*seconds, *(now().timestamp() for now in DATETIMES), os.times().elapsed]

    def body():
        before = read()
        SLEEP(HOUR)
        assert set(before) == {0, 1_700_000_000}
        assert read() == pytest.approx([value + HOUR for value in before], abs=1e-3)
        assert time.ctime() == time.asctime() == datetime.datetime.fromtimestamp(time.time()).ctime()
        assert time.strftime("%Y") == str(time.gmtime().tm_year) == str(datetime.date.today().year) == "2023"
        random_bytes.add(URANDOM(16))

    random_bytes = set()
    simulate(body)
    assert len(random_bytes) == 1
    assert URANDOM(16) not in random_bytes


class Timer:
    attribute = time.monotonic
    static = staticmethod(time.monotonic)
    keyword = staticmethod(partial(lambda clock: clock(), clock=time.monotonic))

    def default(self, *, clock=time.monotonic):
        return clock()


def test_clocks_in_classes_and_keywords_are_patched_and_restored():
    def read():
        timer = Timer()
        return {timer.attribute(), timer.static(), Timer.static(), timer.keyword(), timer.default()}

    def body():
        time.sleep(5)
        assert read() == {5}

    for _ in range(200):
        read()
    simulate(body)
    assert Timer.attribute is Timer.static is Timer.default.__kwdefaults__["clock"] is SECONDS[1].func is time.monotonic
    assert isinstance(time.monotonic, type(len))


def test_wall_clock_is_virtual_even_in_a_tuple_or_list():
    holders, readings = ((time.time,), [time.time]), set()
    simulate(lambda: readings.update(holder[0]() for holder in holders))
    assert readings == {1_700_000_000}


@pytest.mark.slow
def test_module_imported_during_a_run_gets_the_real_clock_back(tmp_path, monkeypatch):
    (tmp_path / "late_timer.py").write_text("from time import monotonic\nclass Timer:\n    now = monotonic\n")
    monkeypatch.syspath_prepend(tmp_path)
    readings = set()

    def body():
        module = importlib.import_module("late_timer")
        time.sleep(5)
        readings.update([module.monotonic(), module.Timer().now()])

    simulate(body)
    module = sys.modules.pop("late_timer")
    assert readings == {5}
    assert module.monotonic is time.monotonic
    assert time.monotonic() <= module.Timer().now() <= time.monotonic()


def test_call_sites_that_the_interpreter_has_specialized_are_redirected():
    def nap(seconds, sleep=time.sleep, monotonic=time.monotonic):
        sleep(seconds)
        return monotonic()

    for _ in range(200):
        nap(0)
    results = []
    simulate(lambda: results.append(nap(5)))
    assert set(results) == {5}


def test_redirected_functions_keep_their_identity_and_raise_errors():
    def body():
        assert repr(time.sleep) == "<built-in function sleep>"
        assert pickle.loads(pickle.dumps(time.monotonic)) is time.monotonic
        with pytest.raises(TypeError):
            time.sleep("long")

    simulate(body)


def test_threads_outside_the_simulation_read_real_time():
    real_queues = requests, replies = queue.SimpleQueue(), queue.SimpleQueue()
    began = time.time(), time.monotonic()
    _thread.start_new_thread(lambda: (requests.get(), replies.put((time.time(), time.monotonic()))), ())
    readings = []

    def body():
        if not readings:
            real_queues[0].put(None)
            readings.extend(real_queues[1].get(timeout=30))

    simulate(body)
    assert readings == pytest.approx(began, abs=HOUR)
    assert readings[1] >= began[1]


def test_time_based_uuids_are_the_same_in_every_run():
    ids = set()
    simulate(lambda: ids.add((uuid.uuid1(), uuid.uuid1())))
    ((first, second),) = ids
    assert first != second


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("CURRENT_TIMESTAMP", "2023-11-14 23:13:20"),
        ("CURRENT_DATE || CURRENT_TIME", "2023-11-1423:13:20"),
        ("datetime('NOW', '+1 day')", "2023-11-15 23:13:20"),
        ("date()", "2023-11-14"),
        ("strftime('%s')", "1700003600"),
        ("julianday('2000-01-01 12:00')", 2451545.0),
        ("date(NULL)", None),
        ("created FROM jobs", "2023-11-14 22:13:20"),
    ],
)
def test_sqlite_reads_virtual_time(expression, expected):
    def body():
        with closing(sqlite3.connect(":memory:")) as database:
            database.execute("CREATE TABLE jobs (created DEFAULT CURRENT_TIMESTAMP)")
            database.execute("CREATE INDEX by_day ON jobs (date(created))")
            database.execute("INSERT INTO jobs DEFAULT VALUES")
            time.sleep(HOUR)
            assert database.execute(f"SELECT {expression}").fetchone() == (expected,)

    simulate(body, runs=1)


def test_only_built_in_functions_are_redirected():
    with mock.patch("time.sleep"), pytest.raises(UsageError, match=r"cannot simulate time\.sleep"):
        VirtualFunction(time, "sleep", print)


def test_mocked_clock_stays_in_place():
    readings = set()
    with mock.patch("time.time", return_value=7.0):
        simulate(lambda: readings.add((time.time(), datetime.datetime.now().year)))
        assert time.time() == 7.0
    assert readings == {(7.0, 2023)}


@pytest.fixture(params=["freezegun", "time_machine"])
def set_time(request):
    if request.param == "freezegun":
        return partial(pytest.importorskip("freezegun").freeze_time, "2001-06-01")
    return partial(time_machine.travel, JUNE_2001)


@pytest.mark.slow
@pytest.mark.parametrize("tick", [False, True])
def test_clock_mock_around_a_test_sets_the_start_time(set_time, tick):
    def body():
        time.sleep(HOUR)
        assert time.time() == SECONDS[0]() == datetime.datetime.now(datetime.UTC).timestamp() == JUNE_2001 + HOUR
        assert time.monotonic() == SECONDS[1]() == HOUR
        assert time.gmtime()[:4] == (2001, 6, 1, 1)
        assert time.gmtime(0).tm_year == 1970

    with set_time(tick=tick):
        simulate(body)
        assert JUNE_2001 <= time.time() < JUNE_2001 + HOUR
    assert datetime.date.today().year > 2023


@pytest.mark.slow
def test_changing_a_clock_mock_inside_a_test_is_refused_at_its_line(set_time):
    def start():
        with set_time():
            pass

    def move():
        mocked.move_to("2002-01-01")

    with pytest.raises(UsageError, match="to change the time") as caught:
        simulate(start)
    assert "start" in [entry.name for entry in caught.traceback]
    with set_time() as mocked, pytest.raises(UsageError, match="to change the time") as caught:
        simulate(move)
    assert "move" in [entry.name for entry in caught.traceback]
    assert datetime.date.today().year > 2023


def test_clock_mock_as_an_inner_decorator_is_refused_at_its_line(set_time):
    @set_time()
    def body():
        pass

    line = body.__wrapped__.__code__.co_firstlineno
    with pytest.raises(UsageError, match=f"the decorator of body, test_virtual_clock.py:{line}"):
        simulate(body)


@pytest.mark.slow
def test_only_simulation_tests_import_time_machine():
    code = "import sys, quorate_reports.cli.main; from quorate import Adapter, check, pause, step; print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    assert "quorate" in modules
    assert "time_machine" not in modules
