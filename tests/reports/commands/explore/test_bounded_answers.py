"""An answer that waits for something uses no processor time, and once kept all others waiting, and the server alive."""

import signal
import threading
from contextlib import closing

import pytest

from quorate.host import processes
from quorate_reports.commands.explore.limited_worker import BoundedAnswers


def answer(question):
    """The question again, if it is not to wait for ever."""
    while question == "wait":
        signal.pause()
    return question


@pytest.fixture
def answers():
    made = BoundedAnswers(answer, 0.3)
    yield made
    made.close()


@pytest.mark.slow
@pytest.mark.parametrize("tells", [True, False])
def test_what_waits_is_given_up_and_the_next_one_answered(tells, answers, monkeypatch):
    if not tells:
        monkeypatch.setattr(processes, "cpu_time", lambda _: None)
    assert answers.ask("wait") is None
    assert answers.ask("another") == "another"


@pytest.mark.slow
def test_the_parent_enforces_the_cpu_limit_where_the_kernel_has_no_timer(monkeypatch):
    monkeypatch.setattr(processes, "set_cpu_alarm", lambda seconds: None)
    with closing(BoundedAnswers(lambda count: sum(range(count)), 0.2)) as answers:
        assert answers.ask(10**12) is None
        assert answers.ask(4) == 6


def test_who_asks_is_let_go_when_it_is_closed(monkeypatch):
    is_asked = threading.Event()
    answers = BoundedAnswers(answer, 1e9)
    monkeypatch.setattr(processes, "cpu_time", lambda _: is_asked.set() or 0)
    got = []
    thread = threading.Thread(target=lambda: got.append(answers.ask("wait")))
    thread.start()
    is_asked.wait()
    answers.close()
    thread.join()
    assert got == [None]
    assert answers.ask("another") is None
