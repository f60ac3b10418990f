"""`quorate new FOLDER --like PROTOCOL`: the copy is self-contained, and `quorate test` sees edits to it."""

import json
import tomllib
from pathlib import Path

import pytest

from quorate.analyses.suite.config import read_suite
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model, installed_model_names
from quorate_reports.commands.new.protocol_copy import protocol_files


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize("name", installed_model_names())
def test_protocol_copy_is_self_contained(name, tmp_path):
    """Regression: a copy of Raft imported the installed files, so edits to the copy were ignored."""
    files = protocol_files(name)
    for path, text in files.items():
        assert "quorate_models" not in text
        assert "quorate_invariants" not in text
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text, encoding="utf-8")
    specs = {entry.spec for entry in read_suite(tmp_path / "quorate.toml").checks}
    assert specs
    for spec in specs:
        model = find_model(spec)
        assert model.expected is None
        assert not [base for base in model.__mro__ if base.__module__.startswith("quorate_models")]


def test_copy_of_raft_has_the_proof_with_its_lemmas_and_history():
    files = {str(path): text for path, text in protocol_files("raft").items()}
    suite = tomllib.loads(files["quorate.toml"])
    assert [check["parameters"]["servers"] for check in suite["check"] if check.get("engine") == "prove"] == ["any"]
    assert "progress" in suite["not_checked"]
    assert ["one_winner_per_term"] in [check.get("properties") for check in suite["check"]]
    assert {"raft/history.py", "invariants/raft_safety_lemmas.py"} <= files.keys()


@pytest.mark.slow
@pytest.mark.never_sampled
def test_suite_detects_bug_introduced_in_copy(quorate):
    assert quorate("new", "mine", "--like", "lock-server").code == Exit.HOLDS
    assert tomllib.loads(Path("mine/quorate.lock").read_text())["check"]
    assert quorate("test", "mine", "--workers", "1").code == Exit.HOLDS
    model = Path("mine/lock_server.py")
    model.write_text(model.read_text().replace("import mutual_exclusion", "import mutual_exclusion  # harmless"))
    assert quorate("test", "mine", "--workers", "1").code == Exit.HOLDS
    model.write_text(model.read_text().replace("require(self.free)", "pass"))
    result = quorate("test", "mine", "--workers", "1", "--format", "json")
    assert result.code == Exit.SAFETY
    assert "mutual_exclusion" in {check["property"] for check in json.loads(result.out)["checks"]}


@pytest.mark.parametrize(
    ("words", "hint"),
    [
        (["mine.py", "--like", "raft"], "quorate new mine --like raft"),
        (["mine", "--like", "rafft"], "raft"),
        (["taken", "--like", "gossip"], "another name"),
        (["taken/notes.txt", "--like", "gossip"], "another name"),
        (["taken/notes.txt/mine", "--like", "gossip"], "cannot write"),
    ],
)
def test_invalid_target_or_name_is_rejected_without_writing(words, hint, quorate):
    Path("taken").mkdir()
    Path("taken/notes.txt").write_text("mine")
    result = quorate("new", *words)
    assert result.code == Exit.USAGE
    assert hint in result.err
    assert [str(path) for path in Path().rglob("*.*")] == ["taken/notes.txt"]


def test_shipped_name_matching_local_file_prints_note(quorate):
    assert "shipped" not in quorate("check", "gossip", "--only-read").err
    Path("gossip.py").write_text("")
    assert "gossip.py" in quorate("check", "gossip", "--only-read").err
