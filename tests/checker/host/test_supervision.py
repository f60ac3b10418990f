"""Messages, errors, exits and time limits of forked and spawned children."""

import pytest

from quorate.data.errors import InternalError, UsageError
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, receive_requests, report_ready

TIMEOUT = 600
pytestmark = [pytest.mark.slow_after_first, pytest.mark.parametrize("may_fork", [True, False])]


def test_messages_arrive_without_the_handshake_until_the_child_dies(may_fork):
    def echo(pipe):
        report_ready(pipe)
        for request in receive_requests(pipe):
            pipe.send(request)

    with SupervisedChild(echo, may_fork=may_fork) as child:
        child.wait_for_startup()
        assert child.receive() is NO_MESSAGE
        for message in (None, "ready"):
            child.send(message)
            assert child.receive(TIMEOUT) == message
        child.kill()
        with pytest.raises(ChildExitedError):
            child.receive(TIMEOUT)


@pytest.mark.parametrize(("raised", "reported"), [(UsageError, UsageError), (KeyError, InternalError)])
def test_startup_error_is_raised_even_after_a_request(raised, reported, may_fork):
    def fail(pipe):
        raise raised("broken")

    with SupervisedChild(fail, may_fork=may_fork) as child:
        child.wait_for_startup()
        child.send("request")
        with pytest.raises(reported, match="broken"):
            child.receive(TIMEOUT)


@pytest.mark.parametrize("cpu_time", [False, True])
def test_time_limit_applies_only_after_startup(cpu_time, may_fork):
    def start_on_request(pipe):
        for request in receive_requests(pipe):
            report_ready(pipe)
            pipe.send(request)

    with SupervisedChild(start_on_request, may_fork=may_fork) as child:
        child.set_time_limit(-1, cpu_time=cpu_time)
        assert not child.is_overdue()
        child.send("start")
        assert child.receive(TIMEOUT) == "start"
        assert child.is_overdue()
        child.set_time_limit(TIMEOUT, cpu_time=cpu_time)
        assert not child.is_overdue()
