"""Input files are read identically regardless of a byte order mark, line endings and compression.

Regression: suites and traces with a byte order mark were rejected.
"""

import gzip
import io
import os
import re
from functools import partial
from pathlib import Path
from unicodedata import normalize

import pytest

from quorate.analyses.suite.baseline.lock_file import CheckRecord, format_baseline, read_baseline
from quorate.analyses.suite.config import read_suite
from quorate.analyses.suite.outcome import BaselineCounts
from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.trace_file import trace_to_json
from quorate_reports.commands.mutation.survivors import read_survivors
from quorate_reports.formats.itf import trace_to_itf_json

SAVED = {
    "utf-8": str.encode,
    "with a mark": lambda text: text.encode("utf-8-sig"),
    "windows": lambda text: text.replace("\n", "\r\n").encode(),
    "packed": lambda text: gzip.compress(text.encode()),
}
FACTS = BaselineCounts(
    "holds", None, None, 3, 2, 1, 0, 0, "ab", (1, 1), {"öffne": (1, 2)}, {"zu": "holds"}, {"x > 0": "never false"}
)


@pytest.fixture(params=["suite", "baseline", "survivors", "trace", "itf"])
def place(request, trace):
    """The contents of one kind of input file, and the function that reads it."""
    suite = '# für Größe\n[[check]]\nmodel = "größe.py"\nparameters = { "höhe" = 3 }\n'
    survivors = '[[survivor]]\nmethod = "öffne"\nwas = """\nx\ny"""\nnow = ""\nwhy = "gleichgültig"\n'
    return {
        "suite": (suite, lambda path: read_suite(path).checks),
        "baseline": (format_baseline({"größe.py": CheckRecord(FACTS)}), read_baseline),
        "survivors": (survivors, read_survivors),
        "trace": (trace_to_json(trace), read_trace),
        "itf": (trace_to_itf_json(trace), read_trace),
    }[request.param]


def test_file_is_read_identically_in_every_encoding(tmp_path, place):
    text, read = place
    results = []
    for save in SAVED.values():
        path = tmp_path / "file"
        path.write_bytes(save(text))
        results.append(read(path))
    assert results[0]
    assert all(result == results[0] for result in results)


def test_trace_integers_may_have_decimal_point(tmp_path, trace):
    """Lua and R write integers as `1.0`."""
    text = trace_to_json(trace)
    pointed = re.sub(r"([ \[])([0-9]+)(,?\n)", r"\1\2.0\3", text)
    assert pointed.count(".0") > 5
    (tmp_path / "t.json").write_text(pointed)
    assert read_trace(tmp_path / "t.json") == trace


def test_unknown_encoding_is_rejected_with_line_number(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("quorate.toml").write_bytes('# one\nmodel = "größe.py"\n'.encode("latin-1"))
    result = quorate("test")
    assert result.code == Exit.USAGE
    assert "line 2 has the byte 0xf6" in result.err


@pytest.mark.parametrize("line", ["model = “raft”", 'model\u00a0= "raft"', "parameters = { höhe = 3 }"])
def test_hint_names_non_ascii_characters_in_toml(quorate, tmp_path, monkeypatch, line):
    monkeypatch.chdir(tmp_path)
    Path("quorate.toml").write_text(f"[[check]]\n{line}\n")
    result = quorate("test")
    assert result.code == Exit.USAGE
    assert line.split()[-1] in result.err.partition("help: ")[2]


TOWER = """\
from quorate import Adapter, Int, Model, Param, action, invariant, require


class Türme(Model):
    höhe = Param(2, minimum=1, maximum=4)
    n = Int(0, 9, init=0)

    @action()
    def wächst(self):
        require(self.n < self.höhe)
        self.n += 1

    @invariant
    def größe(self):
        return self.n < 3


class Log(Adapter):
    model = Türme
    hidden = (Türme.wächst,)
"""


def test_decomposed_unicode_names_are_normalized(quorate, tmp_path, monkeypatch):
    """macOS may produce decomposed characters (NFD), whereas Python composes them in identifiers."""
    monkeypatch.chdir(tmp_path)
    Path("türme.py").write_text(TOWER)
    decompose = partial(normalize, "NFD")
    words = [
        "check",
        "türme.py:Türme",
        "-p",
        "höhe=3",
        "--only",
        "größe",
        "--along",
        "wächst, wächst, wächst",
        "--no-z3",
    ]
    assert list(map(decompose, words)) != words
    assert quorate(*map(decompose, words)).code == quorate(*words).code == Exit.SAFETY
    Path("quorate.toml").write_text(
        decompose('[[check]]\nmodel = "türme.py"\nparameters = { "höhe" = 2 }\nproperties = ["größe"]\n')
    )
    assert quorate("test", "--workers", "1").code == 0
    Path("run.log").write_text(decompose('{"action": "wächst", "state": {"n": 1}}\n'))
    assert quorate("check-log", decompose("türme.py"), "run.log").code == 0


@pytest.mark.slow
@pytest.mark.parametrize("is_named", [False, True])
def test_inputs_can_be_read_from_stdin_or_pipe(quorate, tmp_path, monkeypatch, is_named):
    """Covers `quorate check - < jobs.py` and `quorate check <(git show HEAD:jobs.py)`."""
    monkeypatch.chdir(tmp_path)
    Path("tower.py").write_text(TOWER)
    assert quorate("check", "tower.py", "-p", "höhe=3").code == Exit.SAFETY
    trace = next(Path("quorate-out").rglob("*.json")).read_text()
    for words, text, code in [
        (("check", "{}", "-p", "höhe=3"), TOWER, Exit.SAFETY),
        (("show", "{}", "--format", "json"), trace, 0),
        (("check-log", "tower.py", "{}"), '{"action": "wächst"}\n', 0),
        (("test", "{}", "--workers", "1"), '[[check]]\nmodel = "tower.py"\n', 0),
    ]:
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(text.encode())))
        reader, writer = os.pipe()
        os.write(writer, text.encode())
        os.close(writer)
        name = f"/dev/fd/{reader}" if is_named else "-"
        assert quorate(*(word.format(name) for word in words)).code == code, words
        os.close(reader)
