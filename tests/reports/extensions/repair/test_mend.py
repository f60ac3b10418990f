"""`quorate mend`: the proposed repairs, and how `--apply` edits the file."""

import json
from html import escape
from pathlib import Path

import pytest

from quorate import mend
from quorate.data.errors import Exit
from quorate.extensions.repair.results import Mend, MendResult
from quorate.language.loading.finder import find_model
from quorate_reports.extensions.repair.text import LOSSY_WARNING, repair_notes

TILL = '''\
"""Two clerks sell one café ticket."""

from quorate import Bool, Int, Map, Model, Node, action, invariant, require


class Till(Model):
    Clerk = Node(2)
    left = Int(-2, 1, init=1)  # how many
    sees = Map(Clerk, Bool(), init=False)

    @action(c=Clerk)
    def look(self, c):
        require(self.left > 0   and not self.sees[c])  # spaces stay
        self.sees[c] = True

    @action(c=Clerk)
    def sell(self, c):
        require(self.sees[c])

        self.left -= 1  # sold
        self.sees[c] = False

    @invariant
    def enough(self):
        return self.left >= 0
'''
ONCE = """\
from quorate import Bool, Int, Map, Model, Node, action, invariant, require


class Till(Model):
    Clerk = Node(1)
    paid = Int(0, 2, init=0)
    done = Map(Clerk, Bool(), init=False)

    @action(c=Clerk)
    def charge(self, c):
        require(not self.done[c])
        self.done[c] = True
        self.paid += 1

    @invariant
    def once(self):
        return self.paid <= 1
"""


@pytest.fixture
def till(tmp_path, monkeypatch):
    """The path of the `Till` model, in the working directory."""
    monkeypatch.chdir(tmp_path)
    path = Path("till.py")
    path.write_text(TILL)
    return path


@pytest.mark.slow
def test_repairs_are_listed_and_each_applied_repair_passes(till, quorate):
    shown = quorate("mend", "till.py")
    assert shown.code == Exit.HOLDS
    report = json.loads(quorate("mend", "till.py", "--format", "json").out)
    assert report["broken"] == "enough"
    texts = [place["text"] for change in report["changes"] for place in change["places"]]
    assert any("left > 0" in text or "left != 0" in text for text in texts), texts
    assert till.read_text() == TILL
    for number in range(1, len(texts) + 1):
        till.write_text(TILL)
        assert quorate("mend", "till.py", "--apply", number).code == Exit.HOLDS
        assert quorate("check", "till.py").code == Exit.HOLDS, texts[number - 1]


@pytest.mark.slow
@pytest.mark.parametrize(("encoding", "newline"), [("utf-8-sig", "\r\n"), ("latin-1", "\n")])
def test_apply_preserves_encoding_newlines_and_other_lines(till, quorate, encoding, newline):
    # Windows editors write a BOM and CRLF. A diff that touched every line could not be reviewed.
    cookie = "# -*- coding: latin-1 -*-\n" if encoding == "latin-1" else ""
    before = (cookie + TILL).replace("\n", newline).encode(encoding)
    till.write_bytes(before)
    assert quorate("mend", "till.py", "--apply", 1).code == Exit.HOLDS
    old, new = before.splitlines(keepends=True), till.read_bytes().splitlines(keepends=True)
    removed, added = [line for line in old if line not in new], [line for line in new if line not in old]
    assert len(removed) <= 1
    assert 1 <= len(added) <= 2
    assert all(line.endswith(newline.encode()) for line in new)
    assert quorate("check", "till.py").code == Exit.HOLDS


def test_correct_model_is_usage_error(till, quorate):
    till.write_text(TILL.replace("left >= 0", "left >= -2"))
    assert quorate("mend", "till.py").code == Exit.USAGE


@pytest.mark.slow
def test_unknown_repair_number_is_rejected(till, quorate):
    assert quorate("mend", "till.py", "--apply", 99).code == Exit.USAGE
    assert till.read_text() == TILL


@pytest.mark.slow
def test_html_report_and_notebook_show_diffs(till, quorate):
    assert quorate("mend", "till.py", "--report", "mend.html").code == Exit.HOLDS
    result = mend(find_model("till.py"))
    for shown in (Path("mend.html").read_text(), result._repr_html_()):
        for change in result.changes:
            assert all(escape(line) in shown for line in change.files[0].diff().splitlines())


@pytest.mark.slow
def test_repair_accounts_for_injected_faults(till, quorate):
    # The model charges twice only if a crash erases `done`.
    till.write_text(ONCE)
    assert quorate("mend", "till.py").code == Exit.USAGE
    report = json.loads(quorate("mend", "till.py", "--faults", "crash=1", "--format", "json").out)
    assert "durable=True" in report["changes"][0]["places"][0]["text"]
    assert quorate("mend", "till.py", "--faults", "crash=1", "--apply", 1).code == Exit.HOLDS
    assert quorate("check", "till.py", "--faults", "crash=1").code == Exit.HOLDS


@pytest.mark.parametrize("loss", [{"lost": (("write", "write"),)}, {"never": (("count", "2"),)}])
def test_report_warns_only_if_the_best_repair_loses_behavior(loss):
    whole, lossy = Mend((), (), 1), Mend((), (), 1, **loss)
    assert repair_notes(MendResult("Store", {}, "fresh", (lossy, whole), 2)) == [LOSSY_WARNING]
    assert repair_notes(MendResult("Store", {}, "fresh", (whole, lossy), 2)) == []


@pytest.mark.slow
def test_the_first_repair_of_an_expiring_lock_is_a_fencing_token(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    quorate("new", "lock.py", "--like", "lock")
    assert "1  in write, line 29: require(self.mine[c] >= self.written)" in quorate("mend", "lock.py").out
