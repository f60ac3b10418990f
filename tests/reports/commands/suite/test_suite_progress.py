"""Suite progress: a live table on a terminal, and one line per check otherwise."""

import io

import pytest
from rich.console import Console

from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.scheduler import run_checks
from quorate.data.errors import Exit
from quorate.data.search_statistics import Progress
from quorate_reports.commands.suite.progress import MAX_PASSED_ROWS, SuiteProgressTable
from quorate_reports.text.console import TextPage


def page_on(stream, *, is_terminal):
    stream.isatty = lambda: is_terminal
    return TextPage(stream, 90)


def ended(name, *, is_good=True):
    return CheckOutcome(SearchCheck(name), "holds", Exit.HOLDS, 1.0, problems=() if is_good else ("not so",))


def rows(table):
    page = io.StringIO()
    Console(file=page, width=90, color_system=None, emoji=False).print(table.table())
    heading, _, *found = (line.split() for line in page.getvalue().splitlines())
    return " ".join(heading), found


@pytest.fixture
def clock():
    times = {"now": 10.0}

    def read():
        return times["now"]

    read.times = times
    return read


def test_table_lists_running_and_finished_checks(clock):
    table = SuiteProgressTable(page_on(io.StringIO(), is_terminal=False), 20, clock=clock)
    table.on_progress("first -p n=3", None)
    clock.times["now"] += 2
    table.on_progress("first -p n=3", Progress(7, 100_000, 31_456, 500, 0.3, 310_000.0, 10**6))
    table.on_progress("second", None)
    for number in range(MAX_PASSED_ROWS + 1):
        table.on_finished(ended(f"good{number}"))
    table.on_finished(ended("third", is_good=False))
    heading, body = rows(table)
    assert heading.startswith("6 of 20 checks, 1 not as expected")
    # Failed checks stay visible; only the most recent passing checks are shown.
    assert [row[0] for row in body] == ["✗", *["✓"] * MAX_PASSED_ROWS, "·", "·"]
    assert body[-2] == ["·", "2.00", "s", "31,456", "310.0", "k/s", "7", "running", "first", "-p", "n=3"]
    assert "good0" not in {row[-1] for row in body}
    table.on_finished(ended("second"))
    assert [row[-1] for row in rows(table)[1] if row[0] == "·"] == ["n=3"]


def test_terminal_shows_table_and_is_restored(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    stream = io.StringIO()
    table = SuiteProgressTable(page_on(stream, is_terminal=True), 2)
    table.on_progress("first", None)
    table.on_finished(ended("first"))
    table.clear()
    output = stream.getvalue()
    assert "1 of 2 checks" in output
    hidden, visible, erase = "\x1b[?25l", "\x1b[?25h", "\x1b[2K"
    assert output.rindex(visible) > output.rindex(hidden)
    assert output.endswith(erase)


def test_non_terminal_gets_one_line_per_finished_check():
    stream = io.StringIO()
    table = SuiteProgressTable(page_on(stream, is_terminal=False), 2)
    for name, is_good in (("first", True), ("second", False)):
        table.on_progress(name, None)
        table.on_finished(ended(name, is_good=is_good))
    table.clear()
    first, second = stream.getvalue().splitlines()
    assert (first[:11], first.endswith("✓ first (holds, 1.00 s)")) == ("1 of 2 chec", True)
    assert "1 not as expected: ✗ second" in second


def test_a_log_repeats_the_running_checks_ever_more_rarely(clock):
    stream = io.StringIO()
    table = SuiteProgressTable(page_on(stream, is_terminal=False), 2, verbose=False, clock=clock)
    lines_at = []
    for second in range(1, 150):
        clock.times["now"] += 1
        table.on_progress("proof", f"obligation {second} of 500" if second < 100 else "inferring lemmas")
        if table.is_due:
            table.write_activity()
        if stream.getvalue().count("\n") > len(lines_at):
            lines_at.append(second)
    assert lines_at == [11, 22, 44, 88, 100]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("workers", [1, 2])
def test_check_start_is_reported_before_its_outcome(workers):
    events, names = [], ["lock-server", "lock-server -p clients=2"]
    entries = [SearchCheck("lock-server"), SearchCheck("lock-server", parameters={"clients": "2"})]
    for outcome in run_checks(entries, workers, lambda: False, lambda name, progress: events.append((name, progress))):
        assert (outcome.check.name, None) in events
    assert {name for name, progress in events if progress is None} == set(names)
