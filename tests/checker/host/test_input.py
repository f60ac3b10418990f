"""Tests for reading user input as UTF-8, compressed or not, from a file or a pipe.

Lines after a byte order mark were once skipped, so a log with a double charge passed the conformance check.
"""

import bz2
import gzip
import io
import lzma
import os
import sys
import threading
from pathlib import Path

import pytest

from quorate.data.errors import UsageError
from quorate.host.input import MAX_INPUT_BYTES, LogLines, read_input_bytes, read_input_text

TEXT = 'Größe 1\r\n{"a": "✗"}\n\nlast'
LINES = ["Größe 1\n", '{"a": "✗"}\n', "\n", "last"]
ENCODINGS = ["utf-8", "utf-8-sig"]
PACKERS = {"plain": bytes, "gzip": gzip.compress, "bz2": bz2.compress, "xz": lzma.compress}


@pytest.mark.parametrize("packer", PACKERS)
@pytest.mark.parametrize("encoding", ENCODINGS)
def test_all_encodings_and_compressions_yield_the_same_text(tmp_path, encoding, packer):
    path = tmp_path / "text"
    path.write_bytes(PACKERS[packer](TEXT.encode(encoding)))
    assert list(LogLines(path)) == LINES
    assert read_input_text(path) == "".join(LINES)


@pytest.mark.parametrize("read", [read_input_text, lambda path: list(LogLines(path))], ids=["file", "log"])
@pytest.mark.parametrize(
    ("content", "place"),
    [
        ("first\nGröße\n".encode("cp1252"), "line 2 has the byte 0xf6"),
        ("Größe\n".encode("utf-8-sig") + "€\n".encode("cp1252"), "line 2 has the byte 0x80"),
        (b"line\n" * 9_999 + b"\x81", "line 10000 has the byte 0x81"),
        ("first\n".encode("utf-16"), "line 1 has the byte 0xff"),
        ("first\n".encode("utf-16-le"), "line 1 has the byte 0x00"),
        ("first\n".encode("utf-16-be"), "line 1 has the byte 0x00"),
        ("first\n".encode("utf-32"), "line 1 has the byte 0xff"),
    ],
    ids=["cp1252", "mixed", "late", "utf-16", "utf-16-le", "utf-16-be", "utf-32"],
)
def test_other_encodings_are_refused_at_their_first_invalid_byte(tmp_path, read, content, place):
    path = tmp_path / "text"
    path.write_bytes(content)
    with pytest.raises(UsageError, match=f"is not UTF-8 text: {place}") as error:
        read(path)
    assert "Windows-1252" in error.value.hint
    assert "UTF-16" in error.value.hint


def test_byte_order_marks_and_nul_bytes_between_lines_are_dropped(tmp_path):
    """Concatenating logs puts a BOM in the middle of a file, and a power failure can leave a block of NUL bytes."""
    path = tmp_path / "run.log"
    path.write_bytes(b"\xef\xbb\xbfone\n\xef\xbb\xbftwo\n" + bytes(512) + b"three\n")
    assert list(LogLines(path)) == ["one\n", "two\n", "three\n"]


@pytest.mark.parametrize("read", [read_input_text, lambda path: list(LogLines(path))])
def test_truncated_oversized_or_missing_input_is_a_usage_error(tmp_path, read):
    for name, content in {
        "cut.gz": gzip.compress(os.urandom(999))[:500],
        "cut.xz": lzma.compress(os.urandom(999))[:500],
        "long": b"x" * (MAX_INPUT_BYTES + 1),
        "bomb.gz": gzip.compress(bytes([65]) * (MAX_INPUT_BYTES + 1)),
    }.items():
        (tmp_path / name).write_bytes(content)
        with pytest.raises(UsageError, match=name):
            read(tmp_path / name)
    for path in (tmp_path, tmp_path / "missing"):
        with pytest.raises(UsageError, match=path.name):
            read(path)


def test_binary_file_is_rejected_as_a_log(tmp_path):
    path = tmp_path / "run.png"
    path.write_bytes(b"\x89PNG\r\n\x1a\n\0\0\0\rIH\0DR")
    with pytest.raises(UsageError, match="not UTF-8 text"):
        list(LogLines(path))


def test_pipe_and_stdin_contents_are_cached_for_repeated_reads(tmp_path, monkeypatch):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    writer = threading.Thread(target=pipe.write_bytes, args=(b"piped",))
    writer.start()
    assert [read_input_bytes(pipe), read_input_bytes(pipe)] == [b"piped"] * 2
    writer.join()
    for text in (b"one", b"two"):
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text)))
        assert [read_input_bytes(Path("-")), read_input_bytes(Path("-"))] == [text] * 2
