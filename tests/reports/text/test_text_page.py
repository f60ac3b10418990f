"""`TextPage`: line wrapping, color and the underlying stream."""

import io

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from rich.console import Console
from rich.text import Text

from quorate_reports.text.console import BAD, COLOR_ESCAPES, DIM, GOOD, FailSafeStream, TextPage
from quorate_reports.text.styled import StyledText, wrap_words


def test_wrapper_can_close_after_underlying_stream():
    """Regression: Python 3.13 reports errors during finalization, so every command ended with one."""
    written = io.BytesIO()
    underlying = io.TextIOWrapper(written, "utf-8")
    stream = FailSafeStream(underlying)
    stream.write("text")
    stream.flush()
    assert written.getvalue() == b"text"
    underlying.close()
    stream.close()
    assert stream.closed


@pytest.mark.slow
@settings(max_examples=300)
@given(
    words=st.lists(st.text("ab c\t質é", max_size=9).map(lambda word: word + " "), max_size=9),
    width=st.integers(2, 30),
)
def test_wrapping_matches_rich(words, width):
    """Quorate wraps lines without rich, which makes rich an independent oracle."""
    text = "".join(words).replace("\t", "")
    expected = [str(line).rstrip() for line in Text(text).wrap(Console(), width)]
    # Where a split word fills its last line, rich moves the space after it to the next line. The next test covers that.
    assume(all(line[:1].strip() for line in expected[1:]))
    assert [line.plain for line in StyledText.of(text).wrap(width)] == expected


@pytest.mark.parametrize(
    ("words", "hang", "lines"),
    [
        (["aaaaaaaaaaaa ", "b "], 0, ["aaaaaa", "aaaaaa", "b"]),
        (["aaaaaaaaaaaa "], 0, ["aaaaaa", "aaaaaa"]),
        (["a ", "b: 1, ", "c: 2"], 0, ["a", "b: 1,", "c: 2"]),
        (["aaa ", "bbb ", "cccccc"], 2, ["aaa", "  bbb", "  cccc", "  cc"]),
        (["aaa ", "質質質"], 2, ["aaa", "  質質", "  質"]),
    ],
)
def test_a_word_is_split_only_if_it_is_wider_than_an_indented_line(words, hang, lines):
    assert [line.plain for line in wrap_words(map(StyledText.of, words), 6, hang=hang)] == lines


def test_styles_are_written_as_ansi_escapes():
    page = TextPage(io.StringIO(), 40, COLOR_ESCAPES)
    page.line("all ", ("hold", GOOD), ("\tx", DIM))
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
def test_environment_variables_control_color(monkeypatch, environment, bold, red):
    for name in ("NO_COLOR", "FORCE_COLOR", "TERM"):
        monkeypatch.delenv(name, raising=False)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    terminal = io.StringIO()
    terminal.isatty = lambda: True
    TextPage.for_stream(terminal).line(("no", BAD))
    output = terminal.getvalue()
    assert ("\x1b[1" in output, "31m" in output) == (bold, red)
