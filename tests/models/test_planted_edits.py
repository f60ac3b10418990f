"""`quorate test` tells harmful edits of a copied protocol from harmless ones.

Each unsafe edit breaks a rule that the protocol's paper shows to be necessary, and each harmless one is an equivalent
spelling or a stricter rule. The labels are model-labelled.
"""

import contextlib
import json
import shutil
from dataclasses import dataclass

import pytest
from git_projects import commit_project

from quorate.data.errors import Exit


@dataclass(frozen=True)
class Edit:
    name: str
    protocol: str
    file: str
    replacements: dict[str, str]
    answers: tuple[str, ...]
    exit_code: int | None = None


def unsafe(name, protocol, file, replacements, answers=("broken",)):
    return Edit(name, protocol, file, replacements, answers)


def harmless(name, protocol, file, replacements, *, same_behavior):
    return Edit(name, protocol, file, replacements, ("verified",), Exit.HOLDS if same_behavior else Exit.VACUOUS)


ELECTIONS = "raft/elections.py"
REPLICATION = "raft/replication.py"
KEEP_MATCH_INDEX = {"            self.match_index[i][j] = 0\n": ""}
AFTER_SUCCESS = "                self.next_index[i][j] = self.match_index[i][j] + 1\n"
MERGE = "self.known[i][k] = max(self.known[i][k], offered[k])"
OPEN_VOTES = "{n: self.voted[i][n] if self.log[i][n] is None else None for n in self.Instance}"

EDITS = [
    unsafe("a vote is cast twice", "raft", ELECTIONS, {" and self.voted_for[j] in (None, i)": ""}),
    unsafe(
        "matchIndex survives a term",
        "raft",
        REPLICATION,
        KEEP_MATCH_INDEX
        | {
            "        self.commit_index[i] = 0\n": "        self.commit_index[i] = 0\n"
            "        for j in self.Server:\n            self.match_index[i][j] = 0\n"
        },
    ),
    unsafe(
        "only the first entry of a batch is compared",
        "raft",
        REPLICATION,
        {"for k in range(len(m.entries))\n": "for k in range(min(1, len(m.entries)))\n"},
        answers=("broken", "undecided"),
    ),
    unsafe("a vote ignores promises", "paxos", "paxos.py", {"        require(m.bal >= self.promised[a])\n": ""}),
    unsafe("the oldest vote wins", "paxos", "paxos.py", {"p.vote.bal <= m.vote.bal": "p.vote.bal >= m.vote.bal"}),
    unsafe("a promise hides the vote", "paxos", "paxos.py", {"vote=self.voted[a]": "vote=None"}),
    unsafe(
        "two promises are always enough",
        "paxos",
        "paxos.py",
        {"require(len(quorum) == self.q1)": "require(len(quorum) == min(self.q1, 2))"},
    ),
    unsafe(
        "three promises are always enough",
        "paxos",
        "paxos.py",
        {"require(len(quorum) == self.q1)": "require(len(quorum) == min(self.q1, 3))"},
        answers=("broken", "undecided"),
    ),
    unsafe("older versions overwrite", "gossip", "gossip.py", {MERGE: "self.known[i][k] = offered[k]"}),
    unsafe("a copy runs ahead", "gossip", "gossip.py", {MERGE: MERGE.replace("offered[k]", "offered[i]")}),
    unsafe(
        "distant versions are ignored",
        "gossip",
        "gossip.py",
        {MERGE: f"if offered[k] <= self.known[i][k] + 2:\n                {MERGE}"},
    ),
    # The behavior stays, but the majority decides when the history variable `winner` is written.
    # The claim about `winner` covers every size, and z3 compares the two versions only at some.
    Edit(
        "a majority is respelled",
        "raft",
        ELECTIONS,
        {"return len(group) >= self.majority": "return 2 * len(group) > self.servers"},
        ("undecided",),
        Exit.INCONCLUSIVE,
    ),
    harmless(
        "the reply handler commits",
        "raft",
        REPLICATION,
        {
            AFTER_SUCCESS: AFTER_SUCCESS + "                n = self.match_index[i][j]\n"
            "                if n > self.commit_index[i] and self.replicated(i, n) and self.may_commit(i, n):\n"
            "                    self.commit_up_to(i, n)\n"
        },
        same_behavior=False,
    ),
    harmless(
        "a new leader resets matchIndex",
        "raft",
        REPLICATION,
        KEEP_MATCH_INDEX | {" if j != i else 1\n": " if j != i else 1\n            self.match_index[i][j] = 0\n"},
        same_behavior=False,
    ),
    harmless(
        "a comparison is reversed",
        "paxos",
        "paxos.py",
        {"require(m.bal > self.promised[a])": "require(not self.promised[a] >= m.bal)"},
        same_behavior=True,
    ),
    harmless(
        "a larger quorum may promise",
        "paxos",
        "paxos.py",
        {"require(len(quorum) == self.q1)": "require(len(quorum) >= self.q1)"},
        same_behavior=False,
    ),
    harmless(
        "a promise is raised by max",
        "paxos",
        "paxos.py",
        {"= m.bal\n        self.vote": "= max(self.promised[a], m.bal)\n        self.vote"},
        same_behavior=True,
    ),
    harmless(
        "a vote needs its promise",
        "paxos",
        "paxos.py",
        {"require(m.bal >= self.promised[a])": "require(m.bal == self.promised[a])"},
        same_behavior=False,
    ),
    harmless(
        "a merge is conditional",
        "gossip",
        "gossip.py",
        {MERGE: "if offered[k] > self.known[i][k]:\n                self.known[i][k] = offered[k]"},
        same_behavior=True,
    ),
    # The action differs only in unreachable states, which z3 cannot exclude, but the searches can.
    harmless(
        "a node skips its own entry",
        "gossip",
        "gossip.py",
        {MERGE: f"if k != i:\n                {MERGE}"},
        same_behavior=True,
    ),
    harmless(
        "an update is spelled out",
        "gossip",
        "gossip.py",
        {"self.known[i][i] += 1": "self.known[i][i] = 1 + self.known[i][i]"},
        same_behavior=True,
    ),
    # Paxos Made Simple, section 3. This departs from a design choice, on which the proof relies.
    Edit(
        "phase 1 omits the chosen instances",
        "multi-paxos",
        "multi_paxos.py",
        {"bal=b, votes=self.voted[i]": f"bal=b, votes={OPEN_VOTES}"},
        ("undecided",),
        Exit.INCONCLUSIVE,
    ),
    # This edit is safe only because no value is ever chosen.
    Edit(
        "no acceptor votes", "paxos", "paxos.py", {"m.bal >= self.promised[a]": "m.bal < 0"}, ("failed",), Exit.VACUOUS
    ),
    # No search reaches so many versions, so only the proof rejects this edit.
    Edit(
        "very distant versions are ignored",
        "gossip",
        "gossip.py",
        {MERGE: f"if offered[k] <= self.known[i][k] + 100:\n                {MERGE}"},
        ("undecided",),
        Exit.INCONCLUSIVE,
    ),
]
IN_CI = (
    "a merge is conditional",
    "distant versions are ignored",
    "very distant versions are ignored",
    "no acceptor votes",
)
"""An edit for each of the four answers."""
REUSED = (
    "a vote is cast twice",
    "the reply handler commits",
    "a comparison is reversed",
    "distant versions are ignored",
)
"""The edits that also run with the cached results of the unedited protocol."""


@pytest.fixture(scope="module")
def copy_of(quorate, tmp_path_factory):
    """A function that returns the folder of an unedited copy of a protocol, with its baseline."""
    root = tmp_path_factory.mktemp("copies")

    def create(protocol):
        folder = root / f"my_{protocol}"
        if not folder.exists():
            with contextlib.chdir(root):
                assert quorate("new", folder.name, "--like", protocol).code == Exit.HOLDS
            with contextlib.chdir(folder):
                commit_project()
        return folder

    return create


@pytest.fixture
def run_edited(copy_of, quorate, tmp_path, monkeypatch):
    """A function that runs the suite of an edited copy, checks its answer, and returns its JSON report."""

    def run(edit, *options):
        folder = tmp_path / "edited"
        shutil.copytree(
            copy_of(edit.protocol), folder, ignore=shutil.ignore_patterns("__pycache__"), dirs_exist_ok=True
        )
        text = (folder / edit.file).read_text()
        for old, new in edit.replacements.items():
            assert old in text
            text = text.replace(old, new, 1)
        (folder / edit.file).write_text(text)
        monkeypatch.chdir(folder)
        outcome = quorate("test", "--format", "json", "-q", "--workers", "1", *options)
        report = json.loads(outcome.out)
        assert report["answer"] in edit.answers, outcome.out
        assert edit.exit_code in (None, outcome.code)
        return report

    return run


@pytest.mark.slow
@pytest.mark.parametrize(
    "edit", [pytest.param(edit, marks=() if edit.name in IN_CI else pytest.mark.full, id=edit.name) for edit in EDITS]
)
def test_edit_gets_the_right_answer(edit, run_edited, monkeypatch):
    if edit.answers == ("undecided",):
        # The hunt would use all its time.
        monkeypatch.setattr("quorate.analyses.suite.hunt.HUNT_SECONDS", 5)
    assert run_edited(edit)["answer"] in edit.answers


@pytest.mark.full
@pytest.mark.parametrize("edit", [edit for edit in EDITS if edit.name in REUSED], ids=lambda edit: edit.name)
def test_a_warm_run_has_the_right_answer_and_the_results_of_a_fresh_one(edit, run_edited, copy_of, monkeypatch):
    # The cache has the results of the unedited protocol, and of the edits before this one.
    results = copy_of(edit.protocol).parent / "results"
    monkeypatch.setattr("quorate.host.result_folder.default_cache_dir", lambda: results)
    run_edited(harmless("no edit", edit.protocol, edit.file, {}, same_behavior=True))
    monkeypatch.setattr("quorate.codegen.units.MIN_SITES_TO_SPLIT", 0)
    warm = run_edited(edit)
    monkeypatch.setattr("quorate.codegen.units.MIN_SITES_TO_SPLIT", 1 << 30)
    fresh = run_edited(edit, "--fresh")
    assert (warm["answer"], warm["exit_code"]) == (fresh["answer"], fresh["exit_code"])
    for key in ("claims", "states", "digest", "trace"):
        assert [check[key] for check in warm["checks"]] == [check[key] for check in fresh["checks"]]
