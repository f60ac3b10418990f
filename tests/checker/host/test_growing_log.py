"""Tests reading a log that is still being written."""

import pytest

from quorate.data.errors import UsageError
from quorate.host.input import LogLines


def test_line_that_arrives_in_pieces_is_limited(tmp_path, monkeypatch):
    monkeypatch.setattr("quorate.host.input.MAX_INPUT_BYTES", 10)
    monkeypatch.setattr("quorate.host.input.POLL_SECONDS", 0)
    path, pieces = tmp_path / "log", ["", "ghijkl\n"]
    path.write_text("abcdef")

    def grow():
        with path.open("a") as file:
            file.write(pieces.pop())
        return not pieces

    with pytest.raises(UsageError, match="line 1"):
        list(LogLines(path, grow))


def test_character_that_arrives_in_pieces_is_decoded(tmp_path, monkeypatch):
    """Regression: each byte of such a character was read as a character of Windows-1252."""
    monkeypatch.setattr("quorate.host.input.POLL_SECONDS", 0)
    content = "Jörg\n".encode()
    path, pieces = tmp_path / "log", [b"", content[2:]]
    path.write_bytes(content[:2])

    def grow():
        with path.open("ab") as file:
            file.write(pieces.pop())
        return not pieces

    assert list(LogLines(path, grow)) == ["Jörg\n"]
