"""Reproducibility of simulation failures. Regression: state leaked between runs, the report blamed a scheduling choice,
and the `reproduce:` command passed."""

import asyncio
import itertools
import shlex
from types import SimpleNamespace

import pytest

from quorate import Adapter, Int, Model, action, pause, schedules, step
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR, SEED_VAR, RunningTest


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
    """A proxy that intercepts every attribute access, like those of llvmlite and Flask."""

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
def test_state_leaked_between_runs_is_named(change, name, monkeypatch):
    async def test():
        await pause("the customer")
        step("add")
        assert change() == 1

    monkeypatch.setenv(SEED_VAR, "tonight")
    report = notes(test, runs=3)
    assert name in report
    assert "reproduce: QUORATE_SEED=tonight pytest" in report


@pytest.mark.slow
def test_set_with_nondeterministic_order_is_named():
    class Member:
        pass

    def test_with(runs):
        async def test():
            step("add")
            runs.append("another")
            first = Member()
            members = {first, Member()}
            # Mimic address-based ordering, but force consecutive runs to differ.
            while [*members].index(first) % 2 != len(runs) % 2:
                members.add(Member())
            await pause("a message")
            assert [*members].index(first) % 2

        return test

    assert "members, a set of Member" in notes(test_with([]))


def test_reproducible_failure_reports_schedule_despite_leaked_state():
    async def test():
        step("add")
        next(NUMBERS)
        began = asyncio.get_running_loop().time()
        await pause("the post")
        assert asyncio.get_running_loop().time() - began < 5

    report = notes(test)
    assert "the post takes 10 s longer" in report
    assert f"{REPLAY_VAR}=0:5 " in report


POOL = []


def test_replay_reproduces_failure_that_needs_earlier_run(monkeypatch):
    """Regression: only the first run connects, so a replay in a new process delayed the wrong pause and passed."""

    async def test():
        if not POOL:
            await pause("connecting")
            POOL.append("a connection")
        step("add")
        await pause("the query")
        began = asyncio.get_running_loop().time()
        await pause("its answer")
        assert asyncio.get_running_loop().time() - began < 5

    report = notes(test)
    schedule = report.partition(f"{REPLAY_VAR}=")[2].split()[0]
    POOL.clear()
    monkeypatch.setenv(REPLAY_VAR, schedule)
    assert "its answer takes 10 s longer" in notes(test)


@pytest.mark.slow
def test_seed_environment_variable_changes_schedules(monkeypatch):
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

    default = waits()
    assert waits() == default
    monkeypatch.setenv(SEED_VAR, "2026-12-24")
    seeded = waits()
    assert seeded != default
    assert waits() == seeded


@pytest.mark.parametrize(
    ("folder", "file"), [("", "tests/test_a.py"), ("tests", "test_a.py"), ("docs", "../tests/test_a.py")]
)
def test_replay_command_is_relative_to_invocation_directory(tmp_path, folder, file):
    """pytest node ids are relative to the project root, but its arguments are relative to the working directory."""
    node = SimpleNamespace(path=tmp_path / "tests" / "test_a.py", nodeid="tests/test_a.py::test_one[a b]")
    config = SimpleNamespace(invocation_params=SimpleNamespace(dir=tmp_path / folder))
    command = RunningTest(SimpleNamespace(node=node, config=config)).command
    assert shlex.split(command) == ["pytest", f"{file}::test_one[a b]"]


def test_seed_option_is_registered_with_pytest(request):
    """The option is looked up by name, so the plugin and the simulator must agree on it."""
    assert request.config.getoption("quorate_seed") is None
