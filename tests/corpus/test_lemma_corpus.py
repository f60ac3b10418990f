"""Correct lemmas give a proof for any number of nodes, and no proof once the protocol has a bug."""

import json
import re
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.cli.app import run

pytestmark = pytest.mark.full

MODELS = Path(__file__).parent / "lemmas"
PRINTED_EDITS = {
    "a05_raft_election": {"CLUSTER_SIZE = 3": "CLUSTER_SIZE = Param(3)", "MAX_TERM = 2": "MAX_TERM = Bound(2)"},
    "a08_lwt_paxos": {"MAX_BALLOT = 3": "MAX_BALLOT = Bound(3)"},
    "c06_raft_election_safety": {"= 3, 2, 1": "= Param(3), Bound(2), 1"},
    "c07_hermes": {"MAX_VERSION = 2": "MAX_VERSION = Bound(2)"},
}
OWN_BUG = {"fixed=True": "fixed=False"}
BUGS = {
    "a05_raft_election": OWN_BUG,
    "a08_lwt_paxos": OWN_BUG,
    "b06_pull_raft": {"len(Q) * 2 >": "len(Q) * 4 >"},
    "c05_bracha": OWN_BUG,
    "c06_raft_election_safety": {" and s.votedFor in (None, m.src)": ""},
    "c06_raft_log_matching": {"s.log[index - 1:] = [term]": "s.log[index - 1:] = [term if index > 1 else 0]"},
    "c07_hermes": OWN_BUG,
    "default_factory": {"self.stored.add(r)": "pass"},
}
"""The edits that violate the proved property. Some models' own bugs violate only another one."""


@pytest.fixture
def prove(tmp_path, monkeypatch, capsys):
    def run_edited(name, edits):
        source = (MODELS / f"{name}.py").read_text(encoding="utf-8")
        source = re.sub(r"from quorate import (?=\w)", "from quorate import Bound, ", source, count=1)
        for old, new in (PRINTED_EDITS.get(name, {}) | edits).items():
            assert old in source
            source = source.replace(old, new)
        (tmp_path / f"{name}.py").write_text(source, encoding="utf-8")
        monkeypatch.chdir(tmp_path)
        arguments = source.splitlines()[0].removeprefix("# Command: quorate ").split()
        code = run([*arguments, "--format", "json"])
        return code, json.loads(capsys.readouterr().out)

    return run_edited


@pytest.mark.parametrize("name", BUGS)
def test_the_lemmas_give_a_proof_for_any_size(name, prove):
    code, report = prove(name, {})
    assert code == Exit.HOLDS
    assert report["unbounded"]
    assert not report["tried"]
    assert not [limit for limit in report["limits"] if limit["kind"] == "nodes"]


@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_is_refuted(name, prove):
    code, _ = prove(name, BUGS[name])
    assert code == Exit.SAFETY
