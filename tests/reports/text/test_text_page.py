"""A page of text: how it wraps and is coloured, and the stream behind it."""

import io

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from rich.console import Console
from rich.text import Text

from quorate_reports.text.console import BAD, COLOURS, GOOD, QUIET, PatientStream, TextPage
from quorate_reports.text.styled import StyledText


def test_a_page_may_go_after_the_stream_behind_it():
    """From Python 3.13 on an error in what is collected is reported, and each command ended with one."""
    written = io.BytesIO()
    behind = io.TextIOWrapper(written, "utf-8")
    stream = PatientStream(behind)
    stream.write("text")
    stream.flush()
    assert written.getvalue() == b"text"
    behind.close()
    stream.close()
    assert stream.closed


@pytest.mark.slow
@settings(max_examples=300)
@given(
    words=st.lists(st.text("ab c\t質é", max_size=9).map(lambda word: word + " "), max_size=9),
    width=st.integers(2, 30),
)
def test_text_wraps_as_rich_has_it(words, width):
    """Rich stands in nothing of ours that wraps a line."""
    text = "".join(words).replace("\t", "")
    expected = [str(line).rstrip() for line in Text(text).wrap(Console(), width)]
    assert [line.stripped().plain for line in StyledText.of(text).wrapped(width)] == expected


def test_a_terminal_is_told_of_each_style():
    page = TextPage(io.StringIO(), 40, COLOURS)
    page.line("all ", ("hold", GOOD), ("\tx", QUIET))
    assert page.text() == "all \x1b[1;32mhold\x1b[0m\x1b[2m        x\x1b[0m\n"


@pytest.mark.parametrize(
    ("environment", "bold", "red"),
    [
        ({"TERM": "xterm"}, True, True),
        ({"TERM": "dumb"}, False, False),
        ({"TERM": "xterm", "NO_COLOR": "1"}, True, False),
        ({"TERM": "xterm", "FORCE_COLOR": ""}, False, False),
    ],
)
def test_what_the_environment_says_of_colours(monkeypatch, environment, bold, red):
    for name in ("NO_COLOR", "FORCE_COLOR", "TERM"):
        monkeypatch.delenv(name, raising=False)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    terminal = io.StringIO()
    terminal.isatty = lambda: True
    TextPage.on(terminal).line(("no", BAD))
    shown = terminal.getvalue()
    assert ("\x1b[1" in shown, "31m" in shown) == (bold, red)
