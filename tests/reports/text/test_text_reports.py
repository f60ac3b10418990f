"""Text reports compared with golden files at 40, 80 and 120 columns, with and without color."""

import io
import re
from dataclasses import replace

import pytest

from quorate.data.reasons.advice import SuggestedCommand
from quorate.data.verdict import Violated
from quorate_reports.commands.check.notes import untaken_actions_note
from quorate_reports.commands.check.sweep import write_sweep
from quorate_reports.text.console import COLOR_ESCAPES, MONOCHROME_ESCAPES, TextPage
from quorate_reports.text.details import write_details
from quorate_reports.text.result import check_to_text
from quorate_reports.text.trace import trace_to_text, write_trace_report

WIDTHS = [40, 80, 120]


@pytest.mark.parametrize("width", WIDTHS)
@pytest.mark.parametrize("name", ["trace", "fault_trace", "long_trace", "cti_trace", "lasso"])
def test_trace_matches_golden(request, golden, name, width):
    golden(f"{name}-{width}.txt", trace_to_text(request.getfixturevalue(name), width=width))


@pytest.mark.parametrize("width", WIDTHS)
@pytest.mark.parametrize("name", ["holding", "bounded", "violated", "beside"])
def test_check_report_matches_golden(request, golden, name, width):
    result = request.getfixturevalue(name)
    notes = [note for note in [untaken_actions_note(result)] if note]
    text = check_to_text(
        result, notes=notes, next_steps=[SuggestedCommand("raise bound", "quorate check model -p n=9")], width=width
    )
    golden(f"{name}-{width}.txt", text)


@pytest.mark.parametrize("width", WIDTHS)
@pytest.mark.parametrize("name", ["holding", "bounded", "violated", "beside", "stopped"])
def test_details_match_golden(request, golden, name, width):
    page = TextPage.in_memory(width)
    write_details(page, request.getfixturevalue(name), reproduce="quorate check model")
    golden(f"details-{name}-{width}.txt", page.text())


@pytest.mark.parametrize("width", WIDTHS)
def test_sweep_table_matches_golden(golden, holding, bounded, violated, stopped, beside, width):
    page = TextPage.in_memory(width)
    rows = [
        (["2", "push"], holding),
        (["3", "push"], bounded),
        (["4", "pull"], violated),
        (["5", "pull"], stopped),
        (["6", "pull"], beside),
        (["7", "pull"], "not run"),
    ]
    write_sweep(page, ["servers", "mode"], rows)
    golden(f"sweep-{width}.txt", page.text())


@pytest.mark.parametrize("width", WIDTHS)
def test_stopped_search_matches_golden(golden, stopped, width):
    golden(f"stopped-{width}.txt", check_to_text(stopped, width=width))


@pytest.mark.slow_after_first
@pytest.mark.parametrize("variables", [1, 200])
@pytest.mark.parametrize("steps", [3, 2000])
def test_report_length_is_bounded(violated, variables, steps):
    first, second, *_ = violated.verdict.trace.steps
    extra = {f"variable_{number}": [number] * 40 for number in range(variables)}
    start, step = (replace(base, state={**base.state, **extra}) for base in (first, second))
    trace = replace(
        violated.verdict.trace,
        steps=(start, *([step, start] * (steps // 2))),
        doc="Long. " * 50,
        reasons=("x " * 9999,),
    )
    text = check_to_text(replace(violated, verdict=Violated(trace), properties=()))
    assert len(text) <= 8000
    assert text.startswith("✗ election_safety fails after")
    last = [line for line in text.splitlines() if line.strip().startswith(f"{len(trace) - 1}  ")]
    assert len(last) == 1
    assert ("steps omitted; see quorate show --as list" in text) == (steps > 100)


@pytest.mark.parametrize("width", [40, 60, 80, 120, 200])
def test_report_lines_fit_page_width(violated, bounded, holding, stopped, beside, width):
    lines = [
        line
        for result in (violated, bounded, holding, stopped, beside)
        for line in check_to_text(result, width=width).splitlines()
    ]
    assert len(lines) > 40
    assert max(map(len, lines)) <= width
    assert not any(line.endswith(" ") for line in lines)


@pytest.mark.slow
@pytest.mark.parametrize("width", [40, 80, 120])
@pytest.mark.parametrize("spec", [None, "two-phase-commit", "paxos", "raft-tla", "gossip", "paxos:EarliestVote"])
def test_examples_listing_fits_page_width(quorate, monkeypatch, width, spec):
    monkeypatch.setenv("COLUMNS", str(width))
    lines = quorate("examples", *([spec] if spec else [])).out.splitlines()
    assert len(lines) > 5
    # TLA+ formulas in docstrings are not wrapped.
    assert [line for line in lines if len(line) > width and not line.startswith("      ")] == []


def test_narrow_table_keeps_all_cells():
    header = ["action", "enabled", "", "verdict"]
    rows = [["prepare_it_all", "1,234", ("x", "dim"), "holds and holds and holds"], ["vote", "", "", "violated"]]
    wide, narrow = TextPage.in_memory(80), TextPage.in_memory(40)
    for page in (wide, narrow):
        page.table(header, rows, indent=2)
    cells = {"action", "enabled", "verdict", "prepare_it_all", "1,234", "x", "holds", "vote", "violated"}
    assert cells <= {*wide.text().split()}
    assert cells <= {*re.findall(r"[\w,]*\w", narrow.text())}
    assert narrow.text().splitlines()[-1].strip() == "verdict: violated"


def coloured(trace, width=100, escapes=COLOR_ESCAPES):
    page = TextPage(io.StringIO(), width, escapes)
    write_trace_report(page, trace)
    return page.text()


@pytest.mark.parametrize("width", [80, 120])
@pytest.mark.parametrize("name", ["trace", "fault_trace"])
def test_styled_trace_matches_golden_with_and_without_color(request, golden, name, width):
    trace = request.getfixturevalue(name)
    golden(f"{name}-{width}-colour.txt", coloured(trace, width))
    golden(f"{name}-{width}-no-colour.txt", coloured(trace, width, escapes=MONOCHROME_ESCAPES))


def test_monochrome_styles_omit_color_codes(trace):
    red = "\x1b[1;31m"
    assert red in coloured(trace)
    assert red not in coloured(trace, escapes=MONOCHROME_ESCAPES)
    assert "31m" not in coloured(trace, escapes=MONOCHROME_ESCAPES)


def test_a_pipe_gets_no_escapes(quorate, models):
    outcome = quorate("check", f"{models}:Unsafe")
    assert outcome.code == 12
    assert "\x1b" not in outcome.out + outcome.err


def test_the_last_line_of_the_details_reproduces_the_check(quorate, models):
    out = quorate("check", f"{models}:Counter", "-p", "limit=2", "--max-states", "100", "--deadlock", "-v").out
    expected = f"quorate check {models}:Counter -p limit=2 --deadlock --max-states 100"
    assert out.rstrip("\n").rpartition("\n")[2].endswith(expected)
