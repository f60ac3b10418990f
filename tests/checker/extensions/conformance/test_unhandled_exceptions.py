"""Exceptions that are never retrieved. Regression: they were dropped, so tests passed with dead workers."""

import asyncio
import unittest
import warnings

import pytest

from quorate import Adapter, Int, Model, action, schedules, step


class Counter(Model):
    n = Int(0, 9, init=0)

    @action()
    def add(self):
        self.n += 1


class Counted(Adapter):
    model = Counter


def outcome(program):
    """Run the program under simulation and return the exception that it raises, or None."""

    async def test():
        step("add")
        await program()

    try:
        schedules(Counted, runs=2)(test)()
    except BaseException as error:  # noqa: BLE001 - pytest's outcomes derive from BaseException
        return error
    return None


async def fail():
    raise KeyError("the cause")


async def a_worker_that_dies():
    asyncio.create_task(fail())  # noqa: RUF006 - the task is dropped on purpose
    await asyncio.sleep(1)


async def a_worker_that_dies_and_is_remembered():
    task = asyncio.create_task(fail())
    await asyncio.sleep(1)
    assert task.done()


async def a_callback_that_fails():
    asyncio.get_running_loop().call_soon({}.pop, "the cause")
    await asyncio.sleep(1)


async def a_server_that_fails():
    async def answer(reader, writer):
        await reader.read(1)
        await fail()

    async with await asyncio.start_server(answer, port=80):
        _, writer = await asyncio.open_connection("localhost", 80)
        writer.write(b"?")
        await asyncio.sleep(1)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "program",
    [a_worker_that_dies, a_worker_that_dies_and_is_remembered, a_callback_that_fails, a_server_that_fails],
    ids=lambda one: one.__name__,
)
def test_exception_that_asyncio_only_logs_fails_test(program):
    assert isinstance(outcome(program), KeyError)


def test_unhandled_exception_is_attached_to_resulting_deadlock():
    async def program():
        answer = asyncio.get_running_loop().create_future()
        asyncio.get_running_loop().call_later(1, {}.pop, "the cause")
        await answer

    failure = outcome(program)
    assert type(failure).__name__ == "NeverEnds"
    assert "KeyError: 'the cause'" in "".join(failure.__notes__)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("rule", "kind"), [("default", RuntimeWarning), ("error", RuntimeWarning), ("ignore", None)])
def test_missing_await_fails_test_unless_warning_is_ignored(rule, kind):
    async def program():
        asyncio.sleep(1)

    with warnings.catch_warnings():
        warnings.simplefilter(rule)
        failure = outcome(program)
    assert type(failure) is (kind or type(None))


async def awaited_later():
    task = asyncio.create_task(fail())
    await asyncio.sleep(1)
    with pytest.raises(KeyError):
        await task


async def looked_at():
    task = asyncio.create_task(fail())
    await asyncio.wait([task])
    assert task.exception()


async def one_of_several():
    with pytest.raises(KeyError):
        await asyncio.gather(fail(), fail())


async def cancelled():
    asyncio.create_task(asyncio.sleep(10)).cancel()
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(fail(), 0)


async def a_handler_of_its_own():
    heard = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: heard.append(context["exception"]))
    await a_callback_that_fails()
    assert len(heard) == 1


async def a_client_that_leaves():
    async def answer(_, writer):
        await asyncio.sleep(1)
        raise ConnectionResetError

    async with await asyncio.start_server(answer, port=80):
        _, writer = await asyncio.open_connection("localhost", 80)
        writer.close()
        await asyncio.sleep(10)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "program",
    [awaited_later, looked_at, one_of_several, cancelled, a_handler_of_its_own, a_client_that_leaves],
    ids=lambda one: one.__name__,
)
def test_handled_exception_does_not_fail_test(program):
    assert outcome(program) is None


@pytest.mark.slow
@pytest.mark.parametrize("says", [lambda: pytest.skip("not here"), lambda: pytest.xfail("known")])
def test_pytest_skip_and_xfail_propagate(says):
    async def program():
        says()

    assert outcome(program).__class__ in (pytest.skip.Exception, pytest.xfail.Exception)


def test_pytest_fail_gets_replay_command():
    async def program():
        await asyncio.sleep(1)
        pytest.fail("too late")

    assert "reproduce:" in "".join(outcome(program).__notes__)


def test_unittest_skip_gets_no_failure_report():
    async def program():
        raise unittest.SkipTest("not here")

    assert not hasattr(outcome(program), "__notes__")
