"""An edit that was not compared is not verified, and one that was loses only the claims that it weakens."""

import signal
from pathlib import Path

import pytest
from git_projects import commit_project, edit_model, git, record_project

from quorate import run_suite
from quorate.analyses.suite.run import SuiteObserver
from quorate.data.errors import Exit, StoppedError

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from enum import Enum
from quorate import *


class Election(Model):
    class Role(Enum):
        FOLLOWER = 1
        LEADER = 2

    servers = Param(3, minimum=1)
    Server = Node(servers)
    voted = Map(Server, Bool(), init=False)
    votes = Map(Server, Set(Server), init=set())
    role = Map(Server, Role, init=Role.FOLLOWER)
    elected = Set(Server, init=set())

    @action(s=Server, candidate=Server)
    def vote(self, s, candidate):
        require(not self.voted[s])
        self.voted[s] = True
        self.votes[candidate].add(s)

    @action(s=Server)
    def lead(self, s):
        require(2 * len(self.votes[s]) > self.servers)
        self.role[s] = self.Role.LEADER
        self.elected.add(s)
        assert self.role[s] != self.Role.FOLLOWER, "leads"

    @invariant
    def one_leader(self):
        leaders = [s for s in self.Server if self.role[s] == self.Role.LEADER]
        return len(self.elected) <= 1 and all(s in self.elected for s in leaders)
"""
SEARCH = '[[check]]\nname = "three"\nmodel = "m.py"\n'
PROOF = '[[check]]\nmodel = "m.py"\nengine = "prove"\nparameters = { servers = "any" }\n'
TWO_VOTES = "2 * len(self.votes[s]) > self.servers", "len(self.votes[s]) >= 2"
SAME_ACTION = "require(not self.voted[s])", "require(self.voted[s] == False)"
SAME_PROPERTY = "len(self.elected) <= 1", "len(self.elected) - 1 < 1"
LEADS = "        self.role[s] = self.Role.LEADER\n"
RECORDS = "        self.elected.add(s)\n"
ASSERTS = '        assert self.role[s] != self.Role.FOLLOWER, "leads"\n'


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(**options):
    return run_suite(workers=1, **options)


def record(suite=SEARCH, *, in_git=True, model=MODEL):
    record_project(model, suite)
    if in_git:
        commit_project()


STAGES = [
    "review.SuiteBaselines.compare",
    "review.SuiteBaselines.with_examined_edits",
    "previous_version.PreviousVersions._find_revision",
    "previous_version.PreviousVersions._load",
    "edits.examiner.EditExaminer.examine",
    "edits.examiner._ClassExaminer._examine",
    "edits.changed_actions.compare_action",
    "outgrown_bounds.BoundAdviser.advise",
    "hunt.BugHunter.find_bugs",
    "hunt.BugHunter.find_bugs_in_edits",
    "hunt.BugHunter._hunt",
    "previous_version.PreviousVersions.is_violated_too",
    "review.SuiteBaselines.review",
    "stages.describe_changes",
    "stages.find_vacuous_invariants",
]


@pytest.mark.parametrize("is_interrupted", [False, True], ids=["fails", "interrupted"])
@pytest.mark.parametrize("stage", STAGES)
def test_a_harmful_edit_never_passes_if_a_stage_stops(quorate, monkeypatch, bug_log, stage, is_interrupted):
    record()
    edit_model(*TWO_VOTES)
    baseline = Path("quorate.lock").read_text()

    def stop(*_, **__):
        if is_interrupted:
            signal.raise_signal(signal.SIGINT)
            raise KeyboardInterrupt
        raise OSError("the disk is gone")

    monkeypatch.setattr(f"quorate.analyses.suite.{stage}", stop)
    assert quorate("test", "--workers", 1).code != Exit.HOLDS
    if is_interrupted:
        quorate("test", "--workers", 1, "--update")
        assert Path("quorate.lock").read_text() == baseline


def test_an_interrupt_after_the_checks_is_undecided():
    record()
    edit_model(*SAME_ACTION)
    finished = []

    class Observer(SuiteObserver):
        def on_checks_done(self):
            finished.append(True)

    result = run(observer=Observer(), interrupted=lambda: bool(finished))
    assert (result.answer, result.exit_code) == ("undecided", Exit.INCONCLUSIVE)
    finished.clear()
    with pytest.raises(StoppedError):
        run(observer=Observer(), interrupted=lambda: bool(finished), update=True)


def test_the_answer_quotes_the_reason_why_git_refuses(monkeypatch):
    record()
    monkeypatch.setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
    run().assert_verified()
    edit_model(*SAME_ACTION)
    result = run()
    assert (result.answer, result.exit_code) == ("undecided", Exit.INCONCLUSIVE)
    assert "dubious ownership" in result.uncompared[0].obstacle


def test_without_git_an_action_needs_a_lesser_update_than_a_property():
    record(in_git=False)
    edit_model(*SAME_ACTION)
    assert run().exit_code == Exit.INCONCLUSIVE
    assert not run(update="behavior").assert_verified().accepted_losses
    edit_model(*SAME_PROPERTY)
    refused = run(update="behavior")
    assert (refused.exit_code, refused.updates, refused.lost_claims) == (Exit.INCONCLUSIVE, (), ())
    assert run(update=True).assert_verified().accepted_losses
    run().assert_verified()


@pytest.mark.parametrize("in_git", [True, False])
def test_an_edit_that_is_equivalent_only_at_the_searched_size_is_broken(in_git):
    record(in_git=in_git)
    edit_model(*TWO_VOTES)
    result = run(update="behavior")
    assert (result.answer, result.outcomes[-1].counterexample.parameters["servers"]) == ("broken", 4)


@pytest.mark.parametrize("suite", [SEARCH + PROOF, PROOF], ids=["with a search", "alone"])
@pytest.mark.parametrize(("limit", "code"), [(3, Exit.VACUOUS), (6, Exit.VACUOUS), (50, Exit.INCONCLUSIVE)])
def test_a_guard_of_a_proof_is_compared_above_its_constants(suite, limit, code):
    record(suite)
    edit_model("not self.voted[s]", f"not self.voted[s] and sum(self.voted.values()) < {limit}")
    assert run().exit_code == code


def test_initial_states_are_not_compared_for_any_size():
    start = "    @init(s=Server)\n    def start(self, s):\n        self.voted[s] = True\n\n    @invariant"
    Path("quorate.toml").write_text(SEARCH + PROOF)
    Path("m.py").write_text(MODEL.replace("    @invariant", start))
    run(update=True).assert_verified()
    commit_project()
    edit_model("def start(self, s):\n", "def start(self, s):\n        require(self.servers < 6)\n")
    assert not run()


HARMLESS = {
    "enum member": ("        LEADER = 2\n", "        CANDIDATE = 3\n        LEADER = 2\n"),
    "swapped update": (LEADS + RECORDS, RECORDS + LEADS),
    "swapped assertion": (RECORDS + ASSERTS, ASSERTS + RECORDS),
    "equivalent property": SAME_PROPERTY,
}


@pytest.mark.parametrize("edit", HARMLESS.values(), ids=HARMLESS)
def test_a_harmless_edit_is_verified_before_and_after_its_update(edit):
    record(SEARCH + PROOF)
    edit_model(*edit)
    result = run()
    assert (result.answer, result.lost_claims, result.uncompared) == ("verified", (), ())
    # The digest of the states depends on how an enum is encoded.
    assert result or edit == HARMLESS["enum member"]
    run(update="behavior").assert_verified()
    run().assert_verified()
    git("commit", "-am", "Edit")
    assert not run(base="HEAD~", only="three").assert_verified().base.lost


def test_an_assertion_that_moves_before_its_update_needs_a_review():
    Path("quorate.toml").write_text(SEARCH)
    tautology = "        count = len(self.elected)\n" + RECORDS + "        assert len(self.elected) >= count\n"
    Path("m.py").write_text(MODEL.replace(RECORDS, tautology))
    run(update=True).assert_verified()
    commit_project()
    count, update, assertion = tautology.splitlines(keepends=True)
    edit_model(tautology, count + assertion + update)
    assert not run(update="behavior").updates


def test_code_that_iterates_over_an_enum_depends_on_all_its_members():
    Path("quorate.toml").write_text(SEARCH)
    Path("m.py").write_text(MODEL.replace("<= 1 and", "< len(self.Role) and"))
    run(update=True).assert_verified()
    commit_project()
    edit_model(*HARMLESS["enum member"])
    assert not run(update="behavior").updates


def test_a_renamed_parameter_does_not_excuse_a_bug():
    record()
    Path("m.py").write_text(MODEL.replace(*TWO_VOTES).replace("servers", "size"))
    assert run().answer == "broken"


def test_an_old_violation_at_a_larger_size_does_not_hide_a_new_one():
    few = "    @invariant\n    def few(self):\n        return self.servers < 4 or not any(self.voted.values())\n\n"
    record(model=MODEL.replace("    @invariant\n", few + "    @invariant\n"))
    edit_model(*TWO_VOTES)
    result = run()
    assert (result.answer, result.outcomes[-1].counterexample.property) == ("broken", "one_leader")


def test_a_proof_at_another_value_of_one_parameter_does_not_replace_the_hunt():
    model = MODEL.replace("    Server = ", "    rounds = Param(2)\n    Server = ")
    record(SEARCH + PROOF.replace('"any"', '"any", rounds = 1'), model=model)
    edit_model(TWO_VOTES[0], f"{TWO_VOTES[0]} or (self.rounds > 1 and {TWO_VOTES[1]})")
    assert run().answer == "broken"


@pytest.mark.parametrize("skip", ["if self.servers > 40:\n            return", "require(self.servers <= 40)"])
def test_an_assertion_that_moves_behind_a_jump_or_a_guard_needs_a_review(skip):
    record(SEARCH + PROOF, model=MODEL.replace(ASSERTS, f"{ASSERTS}        {skip}\n"))
    edit_model(f"{ASSERTS}        {skip}\n", f"        {skip}\n{ASSERTS}")
    assert not run(update="behavior").updates


@pytest.mark.parametrize(
    ("method", "is_leader"),
    [
        ("", "self.role[s].value > 1"),
        (
            "        def __gt__(self, other):\n            return self.value > other.value\n",
            "self.role[s] > self.Role.FOLLOWER",
        ),
    ],
    ids=["value", "operator"],
)
def test_a_property_depends_on_the_enum_values_that_it_can_read(method, is_leader):
    model = MODEL.replace("LEADER = 2\n", "LEADER = 2\n" + method)
    record(model=model.replace("if self.role[s] == self.Role.LEADER", f"if {is_leader}"))
    edit_model("LEADER = 2", "LEADER = -2")
    assert not run(update="behavior")


@pytest.mark.parametrize("threshold", ["self.cap", "2 * 3"])
def test_a_guard_of_a_proof_is_compared_above_a_parameter_or_a_product(threshold):
    record(SEARCH + PROOF, model=MODEL.replace("    Server = ", "    cap = Param(5)\n    Server = "))
    edit_model("not self.voted[s]", f"not self.voted[s] and self.servers <= {threshold}")
    assert run().exit_code == Exit.VACUOUS
