"""Whether a failure is the same when its schedule runs again. What one run left behind was found by the next, and the
report blamed an accident; the line with `again:` passed."""

import asyncio
import itertools
import shlex
from types import SimpleNamespace

import pytest

from quorate import Adapter, Int, Model, action, pause, schedules, step
from quorate.analyses.conformance.simulation.pytest_context import REPLAY, SEED, RunningTest


class Counter(Model):
    n = Int(0, 9, init=0)

    @action()
    def add(self):
        self.n += 1


class Counted(Adapter):
    model = Counter


def notes(test, **options):
    with pytest.raises(AssertionError) as caught:
        schedules(Counted, **options)(test)()
    return "".join(caught.value.__notes__)


CACHE = {}
NUMBERS = itertools.count()


class Service:
    orders = []


class Proxy:
    """As llvmlite, Flask and others have them: it has whatever it is asked for."""

    def __getattribute__(self, name):
        raise RuntimeError("working outside of a request")


PROXY = Proxy()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "name"),
    [
        (lambda: CACHE.update(orders=CACHE.get("orders", 0) + 1) or CACHE["orders"], "CACHE in test_repeats.py"),
        (lambda: Service.orders.append(1) or len(Service.orders), "Service.orders in test_repeats.py"),
    ],
)
def test_what_an_earlier_run_left_is_named(change, name, monkeypatch):
    async def test():
        await pause("the customer")
        step("add")
        assert change() == 1

    monkeypatch.setenv(SEED, "tonight")
    told = notes(test, runs=3)
    assert name in told
    assert "again: QUORATE_SEED=tonight pytest" in told


@pytest.mark.slow
def test_a_set_that_is_gone_through_in_another_order_each_time_is_named():
    class Member:
        pass

    def test_with(runs):
        async def test():
            step("add")
            runs.append("another")
            first = Member()
            members = {first, Member()}
            # as addresses have it, but no two runs alike
            while [*members].index(first) % 2 != len(runs) % 2:
                members.add(Member())
            await pause("a message")
            assert [*members].index(first) % 2

        return test

    assert "members, a set of Member" in notes(test_with([]))


def test_what_always_fails_is_told_with_its_schedule_whatever_else_changes():
    async def test():
        step("add")
        next(NUMBERS)
        began = asyncio.get_running_loop().time()
        await pause("the post")
        assert asyncio.get_running_loop().time() - began < 5

    told = notes(test)
    assert "the post takes 10 s longer" in told
    assert f"{REPLAY}=0:5 " in told


POOL = []


def test_a_schedule_may_need_an_earlier_run(monkeypatch):
    """Only the first run connects, and a pool keeps the connection. In a process of its own the schedule made the
    connecting late, and passed."""

    async def test():
        if not POOL:
            await pause("connecting")
            POOL.append("a connection")
        step("add")
        await pause("the query")
        began = asyncio.get_running_loop().time()
        await pause("its answer")
        assert asyncio.get_running_loop().time() - began < 5

    told = notes(test)
    schedule = told.partition(f"{REPLAY}=")[2].split()[0]
    POOL.clear()
    monkeypatch.setenv(REPLAY, schedule)
    assert "its answer takes 10 s longer" in notes(test)


@pytest.mark.slow
def test_a_seed_from_outside_gives_other_schedules(monkeypatch):
    def waits():
        seen = []

        async def test():
            step("add")
            began = asyncio.get_running_loop().time()
            for _ in range(10):
                await pause("something")
            seen.append(asyncio.get_running_loop().time() - began)

        schedules(Counted, runs=20)(test)()
        return seen

    own = waits()
    assert waits() == own
    monkeypatch.setenv(SEED, "2026-12-24")
    tonight = waits()
    assert tonight != own
    assert waits() == tonight


@pytest.mark.parametrize(
    ("folder", "file"), [("", "tests/test_a.py"), ("tests", "test_a.py"), ("docs", "../tests/test_a.py")]
)
def test_a_test_is_run_again_from_the_folder_that_it_was_run_in(tmp_path, folder, file):
    """pytest names a test from the root of the project, and takes names from where one is."""
    node = SimpleNamespace(path=tmp_path / "tests" / "test_a.py", nodeid="tests/test_a.py::test_one[a b]")
    config = SimpleNamespace(invocation_params=SimpleNamespace(dir=tmp_path / folder))
    command = RunningTest(SimpleNamespace(node=node, config=config)).command
    assert shlex.split(command) == ["pytest", f"{file}::test_one[a b]"]


def test_the_option_for_a_seed_is_pytests(request):
    """It is given by name, and both have to know the same one."""
    assert request.config.getoption("quorate_seed") is None
