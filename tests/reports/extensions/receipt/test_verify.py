"""`quorate receipt --verify` notices an edit to any claim, and opens receipts of the previous format."""

import copy
import hashlib
import json
import shutil
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.extensions.receipt.file_digests import digest_files, matches_digest
from quorate_reports.extensions.receipt.compare import compare_receipts

pytestmark = pytest.mark.never_sampled

RELEASED = Path(__file__).parents[3] / "released/86bd0b6/project"
OLD = json.loads((RELEASED / "saved/receipt.json").read_text())
FINDING = {"topic": "design", "kind": "BrokenAt", "says": "exclusive fails with Client=3", "help": None}
TEST = {"test": "test_lock", "outcome": "passed", "runs": 5, "actions": ["take"], "never": [], "files": ["a.py"]}
NEW = OLD | {"format": 2, "digest_method": "sha256-lf", "not_said": ["node crashes"]}


@pytest.fixture
def lock(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Path(shutil.copy(RELEASED / "lock.py", "lock.py"))


def edits(value):
    """Yield copies of a JSON value in which one leaf is changed, or one entry is removed or added."""
    if isinstance(value, dict | list):
        yield value | {"certified": True} if isinstance(value, dict) else [*value, {}]
        for key in value if isinstance(value, dict) else range(len(value)):
            removed = copy.copy(value)
            del removed[key]
            yield removed
            for item in edits(value[key]):
                changed = copy.copy(value)
                changed[key] = item
                yield changed
    else:
        yield int(value) if isinstance(value, bool) else f"{value}!"


def test_every_edit_is_wrong():
    receipt = NEW | {"doubts": [FINDING], "code": [TEST]}
    assert compare_receipts(receipt, receipt).passes
    for key in receipt.keys() - {"files"}:
        for value in edits(receipt[key]):
            assert compare_receipts(receipt | {key: value}, receipt).wrong, (key, value)
    assert compare_receipts(receipt | {"files": {}}, receipt).wrong
    assert compare_receipts(receipt | {"certified": None}, receipt).wrong
    assert compare_receipts(receipt | {"design": OLD["design"] | {"states": 9}, "design.states": 3}, receipt).wrong


@pytest.mark.parametrize("removed", ["format", "digest_method"])
def test_receipt_that_lacks_one_key_of_format_2_is_wrong(removed):
    assert compare_receipts({key: value for key, value in NEW.items() if key != removed}, NEW).wrong


def test_no_edit_to_an_old_receipt_is_confirmed():
    """Regression: an understated score or a rewritten row was reported as outdated, with exit code 0."""
    assert compare_receipts(OLD, OLD).passes
    for key in OLD.keys() - {"files"}:
        for value in edits(OLD[key]):
            assert not compare_receipts(OLD | {key: value}, OLD).passes, (key, value)


def test_old_receipt_without_new_finding_is_outdated_and_fails():
    skipped = {"teeth": None, "design": OLD["design"] | {"proved_for_any": []}}
    result = compare_receipts(OLD, OLD | skipped | {"clean": False, "doubts": [FINDING], "exit_code": 10})
    assert not result.wrong
    assert not result.passes
    assert any(FINDING["says"] in claim for claim in result.outdated)


@pytest.mark.slow
def test_old_receipt_is_confirmed_despite_its_wording(quorate, lock):
    outcome = quorate("receipt", "--verify", RELEASED / "saved/receipt.json", "--format", "json")
    assert outcome.code == Exit.HOLDS
    assert json.loads(outcome.out)["outdated"] == []
    Path("edited.json").write_text(json.dumps(OLD | {"not_said": OLD["not_said"][1:]}))
    outcome = quorate("receipt", "--verify", "edited.json")
    assert outcome.code == Exit.VACUOUS
    assert "somebody crashes" in " ".join(outcome.out.split())


@pytest.mark.slow
def test_receipt_survives_change_of_line_endings(quorate, lock):
    assert quorate("receipt", lock).code == Exit.HOLDS
    lock.write_bytes(lock.read_bytes().replace(b"\n", b"\r\n"))
    outcome = quorate("receipt", "--verify")
    assert outcome.code == Exit.HOLDS
    assert "still valid" in outcome.out


@pytest.mark.parametrize("ending", [b"\n", b"\r\n", b"\r"])
def test_digest_ignores_line_endings(lock, ending):
    lock.write_bytes(b"a" + ending)
    assert digest_files([lock]) == {"lock.py": hashlib.sha256(b"a\n").hexdigest()}
    assert matches_digest(lock, hashlib.sha256(b"a\r\n").hexdigest())
    assert not matches_digest(lock, hashlib.sha256(b"a").hexdigest())


@pytest.mark.parametrize(
    "edit",
    [{"format": 4}, {"rows": [1]}, {"teeth": 1}]
    + [{"reproduce": text} for text in ("", "quorate receipt 'a", "quorate receipt -q", "echo a lock.py")],
)
def test_unreadable_receipt_is_usage_error(quorate, lock, edit):
    Path("edited.json").write_text(json.dumps(NEW | edit))
    assert quorate("receipt", "--verify", "edited.json").code == Exit.USAGE


@pytest.mark.slow
def test_markdown_escapes_names(quorate, lock):
    Path("__a`b__.py").write_text(lock.read_text().replace("release", "release_"))
    lines = quorate("receipt", "__a`b__.py", "--format", "markdown").out.splitlines()
    assert "`` __a`b__.py ``" in lines[0]
    assert "`` __a`b__.py ``" in lines[-1]
    assert any(r"release\_() without self.holds\[c\]" in line for line in lines)
