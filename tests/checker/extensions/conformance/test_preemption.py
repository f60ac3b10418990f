"""Where threads are preempted, and what must not influence that."""

import gc
import importlib
import sys
import sysconfig
import weakref
from functools import partial
from threading import Lock, Thread
from types import SimpleNamespace

import pytest

from quorate import pause, schedules
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.conformance.simulation.preemption_pool import PreemptionPool
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR
from quorate.extensions.conformance.simulation.switch_points import SwitchPoint

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


def together(*functions):
    threads = [Thread(target=function) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def report(test, **options):
    with pytest.raises(AssertionError) as caught:
        schedules(**options)(test)()
    return "".join(caught.value.__notes__)


def counting(increment):
    def test():
        box = SimpleNamespace(n=0, lock=Lock())
        together(partial(increment, box), partial(increment, box))
        assert box.n == 2

    return test


def read(box):
    return box.n


class Snapshot:
    def __init__(self, box):
        self.n = box.n


def after_c_call(box):
    box.n = getattr(box, "n", 0) + 1


def after_class_call(box):
    box.n = Snapshot(box).n + 1


def after_raising_call(box):
    try:
        {}.pop(box.n)
    except LookupError as error:
        box.n = error.args[0] + 1


def in_loop(box):
    n = box.n
    for _ in (1, 2):
        pass
    box.n = n + 1


def after_python_call(box):
    box.n = read(box) + 1


def after_skipped_call(box):
    box.n = box.n + (1 if box else len(box))


def under_lock(box):
    with box.lock:
        after_c_call(box)


@pytest.mark.parametrize("increment", [after_c_call, after_class_call, after_raising_call, in_loop])
def test_lost_update_is_found_where_cpython_can_switch(increment):
    assert f"{increment.__name__}, test_preemption.py:" in report(counting(increment))


@pytest.mark.parametrize("increment", [after_python_call, after_skipped_call, under_lock])
def test_no_switch_where_cpython_keeps_the_gil(increment):
    schedules(runs=60)(counting(increment))()


def test_standard_library_container_is_preempted_for_its_caller():
    def test():
        cache, results = weakref.WeakValueDictionary(), []
        together(*[lambda: results.append(cache.setdefault("key", set()))] * 2)
        assert results[0] is results[1]

    assert "weakref.py:" in report(test)


def installed_increment():
    namespace = {"__name__": "counters.core"}
    source = "def increment(box):\n    box.n = abs(box.n) + 1"
    exec(compile(source, f"{sysconfig.get_path('purelib')}/counters/core.py", "exec"), namespace)
    return namespace["increment"]


def test_installed_package_is_preempted_and_can_be_named():
    test = counting(installed_increment())
    assert "t1@core.py:2." in report(test)
    assert "Threads were preempted in: counters.core\n" in report(test, preempt=["counters"])


def test_named_package_must_run_and_be_preemptible():
    with pytest.raises(NothingCheckedError, match="'countres'"):
        schedules(runs=2, preempt="countres")(counting(installed_increment()))()
    with pytest.raises(UsageError, match="threading"):
        schedules(preempt=["threading"])


def test_hot_loop_does_not_drown_a_rare_location():
    pool = PreemptionPool()
    for occurrence in range(1, 2_000):
        pool.add(SwitchPoint("a.py:1.1", "", "a"), 1, occurrence)
    pool.add(SwitchPoint("a.py:2.1", "", "a"), 1, 1)
    alone = [
        drawn[0] for drawn, has_delays in map(pool.draw, map(str, range(320))) if len(drawn) == 1 and not has_delays
    ]
    # The documented bound is 1 / (32 s n) per run.
    assert sum(preemption.location == "a.py:2.1" for preemption in alone) >= 320 / (32 * 2)


def test_every_site_gets_a_run_of_its_own():
    pool, locations = PreemptionPool(), {f"a.py:{line}.1" for line in range(100)}
    for location in sorted(locations):
        pool.add(SwitchPoint(location, "", "a"), 1, 1)
    draws = map(pool.draw, map(str, range(300)))
    assert {drawn[0].location for drawn, has_delays in draws if len(drawn) == 1 and not has_delays} == locations


def test_finalizers_imports_and_the_collector_stay_out_of_runs(tmp_path, monkeypatch):
    (tmp_path / "late_module.py").write_text("def touch(box):\n    len(box)\ntouch([])")
    monkeypatch.syspath_prepend(tmp_path)
    box, collecting = SimpleNamespace(n=0), set()

    class Resource:
        def __del__(self):
            after_c_call(box)

    def work():
        Resource()
        importlib.import_module("late_module")
        collecting.add(gc.isenabled())

    def test():
        box.n = 0
        sys.modules.pop("late_module", None)
        together(work, work)
        assert box.n == 2

    with pytest.raises(NothingCheckedError):
        schedules(runs=2, preempt="late_module")(test)()
    schedules(runs=60)(test)()
    assert collecting == {False}
    assert gc.isenabled()


def test_existing_trace_function_keeps_receiving_lines():
    lines, outer = set(), sys.gettrace()

    def trace(frame, event, _):
        if frame.f_code is read.__code__:
            lines.add((event, frame.f_lineno - read.__code__.co_firstlineno))
            return trace
        return None

    def test():
        counting(after_c_call)()
        read(SimpleNamespace(n=0))

    sys.settrace(trace)
    try:
        assert "is preempted" in report(test)
        assert sys.gettrace() is trace
    finally:
        sys.settrace(outer)
    assert ("line", 1) in lines


def test_warning_if_threads_cannot_be_preempted(request):
    for tool in (3, 4):
        sys.monitoring.use_tool_id(tool, "another tool")
        request.addfinalizer(partial(sys.monitoring.free_tool_id, tool))
    with pytest.warns(RuntimeWarning, match="could not preempt"):
        schedules(runs=2)(lambda: together(lambda: None))()


def test_schedules_of_earlier_releases(monkeypatch):
    """Positions 0 and 1 held the preemptions, 2 is the start of the thread, and 3 is the pause."""

    def test():
        thread = Thread(target=pause, args=["the query"])
        thread.start()
        thread.join(5)
        assert not thread.is_alive()

    monkeypatch.setenv(REPLAY_VAR, "3:5")
    assert "the query takes 10 s longer" in report(test)
    monkeypatch.setenv(REPLAY_VAR, "1:2")
    with pytest.raises(UsageError, match="earlier release"):
        schedules(test)()


def test_replay_that_misses_its_preemption_does_not_pass(monkeypatch):
    monkeypatch.setenv(REPLAY_VAR, "t1@moved.py:9.1x1")
    with pytest.raises(NothingCheckedError, match="never reached"):
        schedules(counting(after_c_call))()
