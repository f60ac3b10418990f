"""Tests for reading user input in common encodings, compressed or not, from a file or a pipe.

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
ENCODINGS = ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"]
PACKERS = {"plain": bytes, "gzip": gzip.compress, "bz2": bz2.compress, "xz": lzma.compress}


@pytest.mark.parametrize("packer", PACKERS)
@pytest.mark.parametrize("encoding", ENCODINGS)
def test_all_encodings_and_compressions_yield_the_same_text(tmp_path, encoding, packer):
    path = tmp_path / "text"
    path.write_bytes(PACKERS[packer](TEXT.encode(encoding)))
    lines = LogLines(path)
    assert list(lines) == LINES
    assert lines.fallback_line is None
    assert read_input_text(path) == "".join(LINES)


def test_cp1252_lines_are_decoded_and_the_guess_is_recorded(tmp_path):
    path = tmp_path / "run.log"
    path.write_bytes("first\nGröße € 2\nGröße 3\n".encode("cp1252") + "Größe 4\n".encode())
    lines = LogLines(path)
    # Several programs may write to one log, each in a different encoding.
    assert list(lines) == ["first\n", "Größe € 2\n", "Größe 3\n", "Größe 4\n"]
    assert lines.fallback_line == 2
    with pytest.raises(UsageError, match=r"line 2 has the byte 0xf6"):
        read_input_text(path)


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
    with pytest.raises(UsageError, match="not text"):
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
