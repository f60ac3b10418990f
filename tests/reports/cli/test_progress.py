"""Progress output: one live line on a terminal, and periodic plain lines elsewhere."""

import io

import pytest

from quorate.data.search_statistics import Progress, ProofNotice
from quorate_reports.cli.progress import ERASE_LINE, LIVE_INTERVAL, PLAIN_INTERVAL, ProgressLine, StatusLine


class Terminal(io.StringIO):
    def isatty(self):
        return True


class Clock:
    now = 0.0

    def __call__(self):
        return self.now


@pytest.fixture
def snapshot():
    return Progress(12, 4_000_000, 1_000_000, 5_000, 2.0, 500_000.0, 10**9)


def test_terminal_progress_is_one_line_that_gets_erased(monkeypatch, snapshot):
    monkeypatch.setenv("TERM", "xterm")
    stream, clock = Terminal(), Clock()
    line = ProgressLine(stream, width=40, clock=clock)
    line(snapshot)
    line(snapshot)
    clock.now += LIVE_INTERVAL
    line(snapshot)
    line.clear()
    line.clear()
    shown = stream.getvalue()
    assert "\n" not in shown
    assert shown.endswith(ERASE_LINE)
    _, first, second, nothing = shown.split(ERASE_LINE)
    assert first == second
    assert 0 < len(first) < 40
    assert nothing == ""


@pytest.mark.parametrize("is_dumb_terminal", [True, False])
def test_pipe_or_dumb_terminal_gets_ever_rarer_plain_lines(monkeypatch, snapshot, is_dumb_terminal):
    monkeypatch.setenv("TERM", "dumb")
    stream, clock = (Terminal() if is_dumb_terminal else io.StringIO()), Clock()
    line = ProgressLine(stream, width=40, clock=clock)
    for _ in range(161):
        line(snapshot)
        clock.now += PLAIN_INTERVAL / 10
    line.clear()
    assert stream.getvalue().count("\n") == 5
    assert "\x1b" not in stream.getvalue()


def test_live_line_overwrites_only_on_terminal(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    for stream, shown in (
        (Terminal(), f"{ERASE_LINE}one{ERASE_LINE}two, whic{ERASE_LINE}"),
        (io.StringIO(), "one\ntwo, which is long\n"),
    ):
        line = StatusLine(stream, width=10)
        line.show("one")
        line.show("two, which is long")
        line.clear()
        assert stream.getvalue() == shown


def test_a_log_gets_each_stage_once_and_its_counters_ever_more_rarely():
    stream, clock = io.StringIO(), Clock()
    line = StatusLine(stream, width=80, clock=clock)
    for second in range(50):
        clock.now = second
        line.show(f"obligation {second} of 50: goal{second}")
    for text in ("proving p1", "proving p2", "proving p1", ProofNotice("false after 1"), ProofNotice("false after 2")):
        line.show(text)
    assert stream.getvalue().splitlines() == [
        *(f"obligation {second} of 50: goal{second}" for second in (0, 5, 10, 20, 40)),
        *("proving p1", "proving p2", "false after 1", "false after 2"),
    ]


def test_a_stage_without_progress_reports_stays_visible():
    stream, clock = io.StringIO(), Clock()
    poll = StatusLine(stream, width=80, clock=clock).with_heartbeat(lambda: clock.now >= 1_000)
    lines_at = []
    while not poll():
        if stream.getvalue().count("still running") > len(lines_at):
            lines_at.append(clock.now)
        clock.now += 1
    assert lines_at == [10, 25, 55, 115, 235, 475, 780]
