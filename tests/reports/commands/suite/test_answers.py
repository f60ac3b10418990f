"""The three answers of `quorate test`, with its summary, its description of changes and its HTML report."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from quorate.analyses.suite.config import read_suite
from quorate.analyses.suite.runner import run_check
from quorate.data.errors import Exit

MODEL = '''\
from quorate import Bool, Map, Model, Node, Param, action, invariant, require


class Room(Model):
    guests = Param(2, minimum=1, maximum=64)
    Guest = Node(guests)
    inside = Map(Guest, Bool(), init=False)

    @action(g=Guest)
    def enter(self, g):
        require(self.is_free())
        self.inside[g] = True

    @action(g=Guest)
    def leave(self, g):
        require(self.inside[g])
        self.inside[g] = False

    def is_free(self):
        return not any(self.inside[g] for g in self.Guest)

    @invariant
    def alone(self):
        return all(g == h or not (self.inside[g] and self.inside[h]) for g in self.Guest for h in self.Guest)


class Pushing(Room):
    """A guest enters an <occupied> room."""

    def is_free(self):
        return True
'''
SEARCH = '[[check]]\nmodel = "room.py:Room"\nparameters = { guests = "2..4" }\n'
PROOF = '[[check]]\nmodel = "room.py:Room"\nengine = "prove"\nparameters = { guests = "any" }\n'
VARIANT = '[[check]]\nmodel = "room.py:Pushing"\nverdict = "violated"\n'
NOTES = """\
highlight = ["alone"]
titles = { alone = "Mutual exclusion" }
assumptions = ["no crashes"]
not_checked = ["fire drills"]
"""
GUARD = "require(self.is_free())"
UNSAFE_IN_LARGE_ROOMS = "require(self.is_free() or self.guests > 40)"


@pytest.fixture
def run_suite(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("room.py").write_text(MODEL)
    Path("quorate.toml").write_text(SEARCH)
    return lambda *words: quorate("test", "--workers", "1", *words)


def edit(old, new):
    text = Path("room.py").read_text()
    assert text.count(old) == 1
    Path("room.py").write_text(text.replace(old, new))


def columns(text):
    return [re.split(r" {3,}", line) for line in text.splitlines()]


def commit(folder="."):
    environment = os.environ | {"GIT_CONFIG_GLOBAL": os.devnull}
    identity = ["-c", "user.name=Reader", "-c", "user.email=reader@example.org"]
    for words in (["init", "-q"], ["add", "."], [*identity, "commit", "-q", "-m", "Add the model"]):
        subprocess.run(["git", *words], check=True, env=environment, cwd=folder)


@pytest.mark.slow
def test_verified_run_prints_only_the_summary_and_saves_a_page(run_suite):
    Path("quorate.toml").write_text(NOTES + SEARCH + PROOF + VARIANT)
    result = run_suite()
    assert result.code == Exit.HOLDS
    assert result.out.startswith("✓ Verified")
    assert result.out.splitlines()[3:9] == [
        "Room: Mutual exclusion",
        "  proved    for any size",
        "  searched  4 guests",
        "  assumes   no crashes",
        "  unchecked progress, fire drills",
        "1 of 1 broken variant caught",
    ]
    assert "guests=3" not in result.out + result.err
    page = Path(result.out.splitlines()[-1].removeprefix("report: ")).read_text()
    assert "A guest enters an &lt;occupied&gt; room." in page
    assert page.count("<svg") == 1
    assert "guests=3" in page
    assert not re.search(r'(src|href)="(?!#|data:)', page)
    verbose = run_suite("-v").out
    assert ["Mutual exclusion", "proved for any size; searched on 2 to 4 guests", "no crashes"] in columns(verbose)
    assert "Not checked: progress, fire drills\n1 of 1 broken variant caught\n" in verbose


@pytest.mark.slow
@pytest.mark.never_sampled
def test_bug_beyond_the_searches_is_undecided_and_cannot_be_accepted(run_suite):
    """Regression: an edit that only the proof rejects got the same advice as a harmless one: to accept it."""
    run_suite("--update")
    baseline = Path("quorate.lock").read_text()
    Path("quorate.toml").write_text(SEARCH + PROOF + SEARCH.replace('"2..4"', "5"))
    edit(GUARD, UNSAFE_IN_LARGE_ROOMS)
    edit("require(self.inside[g])", "require(self.inside[g] and self.guests > 2)")
    result = run_suite()
    assert result.code == Exit.INCONCLUSIVE
    assert "? Undecided" in result.out
    assert "--update" not in result.out + result.err
    # The proof at the default size succeeds, and must not pass for one at any size.
    assert ["Room alone", "proved only on 2 guests; holds on 2 to 5 guests"] in columns(result.out)
    Path("quorate.toml").write_text(SEARCH + PROOF)
    assert run_suite("--update").code == Exit.INCONCLUSIVE
    assert Path("quorate.lock").read_text() == baseline


@pytest.mark.parametrize("searched", ["Room", "Pushing"])
def test_violation_in_a_model_or_its_subclass_is_broken_and_skips_the_proof(run_suite, searched):
    Path("quorate.toml").write_text(PROOF + SEARCH.replace('"2..4"', "2").replace("Room", searched))
    edit(GUARD, "pass")
    report = json.loads(run_suite("--format", "json").out)
    assert (report["answer"], report["exit_code"]) == ("broken", Exit.SAFETY)
    assert [item["verdict"] for item in report["checks"]] == ["not run", "violated"]


@pytest.mark.slow
def test_github_report_tells_expected_violations_from_real_ones(run_suite, monkeypatch):
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    Path("quorate.toml").write_text(SEARCH.replace('"2..4"', "2") + VARIANT)
    edit(GUARD, "pass")
    result = run_suite("--format", "github")
    error, notice = [line for line in result.out.splitlines() if line.startswith(("::error", "::notice"))]
    line = 1 + MODEL.splitlines().index("    def alone(self):")
    assert error.startswith(f"::error file=room.py,line={line},")
    assert "Pushing" in notice
    assert "--update" not in result.out
    assert re.findall(r"^\*\*(\w+ violation): `(\S+?)[ `]", Path("summary.md").read_text(), re.MULTILINE) == [
        ("Unexpected violation", "room.py:Room"),
        ("Expected violation", "room.py:Pushing"),
    ]


@pytest.mark.slow
def test_changed_behavior_shows_an_execution_of_each_version(run_suite, quorate, monkeypatch):
    run_suite("--update")
    # Instead of leaving the room empty, a guest hands it to another guest.
    edit("@action(g=Guest)\n    def leave(self, g):", "@action(g=Guest, h=Guest)\n    def leave(self, g, h):")
    edit("self.inside[g] = False", "require(g != h)\n        self.inside[g] = False\n        self.inside[h] = True")
    edited = Path("room.py").read_text()
    without_git = run_suite()
    assert without_git.code == Exit.VACUOUS
    assert "the number of steps changed for leave" in without_git.out
    assert "more steps" not in without_git.out
    assert "action leave: 3 more steps" in run_suite("-v").out

    Path("room.py").write_text(MODEL)
    commit()
    Path("room.py").write_text(edited)
    suite = Path.cwd()
    monkeypatch.chdir(suite.parent)
    result = run_suite(suite, "--out", suite / "out")
    assert result.code == Exit.VACUOUS
    assert re.search(r"changed since commit \w+: leave\n", result.out)
    gained, lost = result.out.split("Only the new version allows")[1].split("Only the old version allows")
    assert "2  leave(g=g1, h=g2)" in gained
    assert "the same 1 step\n   2  leave(g1)" in lost
    assert "? Behavior changed" in lost
    assert "--update" in lost


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("require(self.inside[g])", "require(self.inside[g])\n        require(self.guests > 0)"),
        (GUARD, "within(not self.inside[g])\n        require(self.is_free())"),
    ],
    ids=["coverage", "pruned steps"],
)
def test_edit_that_changes_no_state_or_step_is_no_change_of_behavior(run_suite, old, new):
    """Regression: a rewritten condition changed the coverage, which counted as a change of behavior."""
    Path("quorate.toml").write_text(SEARCH.replace('"2..4"', "3"))
    edit("require\n", "require, within\n")
    # This bound prunes steps before and after the edit, so the verdict stays the same.
    edit("    @invariant", "    @action\n    def wait(self):\n        within(self.guests < 3)\n\n    @invariant")
    run_suite("--update")
    baseline = Path("quorate.lock").read_text()
    edit(old, new)
    # Without git, only the counts can show a change.
    assert "? Undecided" in run_suite().out
    assert run_suite("--update").code == Exit.HOLDS
    assert Path("quorate.lock").read_text() != baseline


CHAIN = """\
from quorate import Bool, Model, action, invariant, require


class Chain(Model):
    a = Bool(init=False)
    b = Bool(init=False)
    c = Bool(init=False)

    @action
    def first(self):
        self.a = True

    @action
    def second(self):
        require(self.a)
        self.b = True

    @action
    def third(self):
        require(self.b)
        self.c = True

    @invariant
    def in_order(self):
        return self.a or not self.c
"""


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(("verdict", "code"), [("proved", Exit.HOLDS), ("inconclusive", Exit.INCONCLUSIVE)])
def test_proof_has_the_verdict_of_its_command(run_suite, quorate, verdict, code):
    """Regression: `quorate prove` inferred the missing lemma, but the suite did not."""
    Path("chain.py").write_text(CHAIN)
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "chain.py"\nengine = "prove"\nverdict = "{verdict}"\n')
    assert run_suite().code == Exit.HOLDS
    (entry,) = read_suite(Path("quorate.toml")).checks
    assert quorate(*entry.command.split()[1:], "--workers", "1").code == code


@pytest.mark.slow
def test_proof_requires_only_the_defaults_of_omitted_parameters(run_suite, quorate):
    """Such a check passed in 1.0.0, although `quorate prove` finds the violation at another size."""
    Path("quorate.toml").write_text('[[check]]\nmodel = "room.py:Room"\nengine = "prove"\n')
    edit(GUARD, "require(self.is_free() or self.guests > 2)")
    (entry,) = read_suite(Path("quorate.toml")).checks
    outcome = run_check(entry)
    assert outcome.is_as_expected
    assert "alone fails after 2 steps with guests=3" in outcome.warning
    assert outcome.check.name == entry.name
    assert outcome.check.command == "quorate prove room.py:Room -p guests=2"


@pytest.mark.slow
def test_summary_of_a_liveness_proof(run_suite):
    Path("quorate.toml").write_text(PROOF + 'properties = ["is_used"]')
    edit("@action(g=Guest)\n    def enter", '@action(g=Guest, fair="strong")\n    def enter')
    edit("action, invariant", "action, eventually, invariant")
    edit(
        "    @invariant", "    @eventually\n    def is_used(self):\n        return not self.is_free()\n\n    @invariant"
    )
    result = run_suite()
    assert "Room: is_used\n  proved  for any size\n  assumes strong fairness\n" in result.out
    assert "unchecked" not in result.out
    result = run_suite("-v")
    assert ["Room is_used", "proved for any size", "strong fairness"] in columns(result.out)
    assert "Not checked" not in result.out


@pytest.mark.parametrize(
    "line", ['titles = "Room"', 'titles = { alone = "Room" }', "assumptions = [1]", 'not_checked = [""]']
)
def test_invalid_note_is_rejected(run_suite, line):
    Path("quorate.toml").write_text(f"{line}\n{SEARCH}")
    result = run_suite()
    assert result.code == Exit.USAGE
    assert "help: " in result.err


@pytest.mark.slow
def test_a_hunt_turns_a_lost_proof_into_a_counterexample_and_a_check(quorate, tmp_path, monkeypatch):
    """Nine guests are beyond the suite's searches, and beyond the small instances that a failed proof searches."""
    monkeypatch.chdir(tmp_path)
    Path("room.py").write_text(MODEL.replace(GUARD, "require(self.is_free() or self.guests > 8)"))
    suite = SEARCH.replace("2..4", "7..8") + PROOF
    Path("quorate.toml").write_text(suite)
    outcome = quorate("test", "-q", "--workers", "1")
    assert outcome.code == Exit.SAFETY
    assert "Broken" in outcome.out
    added = re.search(r"\[\[check\]\].*?(?=#)", outcome.out, re.DOTALL)[0]
    assert "guests = 9" in added
    Path("quorate.toml").write_text(added)
    assert quorate("test", "-q", "--workers", "1").code == Exit.SAFETY


@pytest.mark.slow
def test_a_hunt_follows_a_lost_liveness_proof(run_suite):
    """Ten guests are beyond the small instances that a failed proof searches."""
    liveness = "    @eventually\n    def is_used(self):\n        return not self.is_free()\n\n    @invariant"
    edit("    @invariant", liveness)
    edit("action, invariant", "action, eventually, invariant")
    edit("@action(g=Guest)\n    def enter", '@action(g=Guest, fair="weak")\n    def enter')
    edit(GUARD, "require(self.is_free() and self.guests < 10)")
    Path("quorate.toml").write_text(f'{PROOF}properties = ["is_used"]\n')
    outcome = run_suite("-q")
    assert outcome.code == Exit.LIVENESS
    added = re.search(r"\[\[check\]\].*?(?=#)", outcome.out, re.DOTALL)[0]
    assert "guests = 10" in added
    Path("quorate.toml").write_text(added)
    assert run_suite("-q").code == Exit.LIVENESS


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("statement", "keys", "code"),
    [
        ("assert self.is_free()", "", Exit.ASSERTION),
        ("require(1 // (1 if self.is_free() else 0) == 1)", "", Exit.MODEL_FAULT),
        ("assert self.is_free()", 'engine = "simulate"\nwalks = 100', Exit.ASSERTION),
        ("pass", 'forbid = "enter, enter"', Exit.SAFETY),
    ],
)
def test_every_kind_of_safety_violation_skips_the_proof(run_suite, statement, keys, code):
    Path("quorate.toml").write_text(PROOF + SEARCH.replace('"2..4"', "2") + keys)
    edit(GUARD, statement)
    report = json.loads(run_suite("--format", "json").out)
    assert (report["exit_code"], report["checks"][0]["verdict"]) == (code, "not run")


def test_trace_of_a_check_with_a_long_name_is_saved(run_suite):
    name = "guests" * 50
    Path("room.py").write_text(MODEL.replace("guests", name).replace(GUARD, "pass"))
    Path("quorate.toml").write_text(SEARCH.replace('guests = "2..4"', f"{name} = 2"))
    assert run_suite().code == Exit.SAFETY
    assert len(list(Path("quorate-out").glob("*/alone.trace.json"))) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("step", "answer"),
    [
        ("quorate.analyses.hunt.hunt.hunt", "Undecided"),
        ("quorate.analyses.prove.diagnosis.diagnose.diagnose", "Undecided"),
        ("quorate.analyses.suite.previous_version.load_old_model", "Behavior changed"),
        ("quorate.analyses.vacuity.validity.check_validity", "Behavior changed"),
        ("quorate_reports.diagrams.sequence.svg.sequence_to_svg", "Broken"),
        ("quorate_reports.cli.save_trace.write_user_file", "Broken"),
        ("quorate_reports.commands.suite.html.render_page", "Broken"),
        ("quorate_reports.commands.suite.github.sequence_to_mermaid", "Broken"),
    ],
)
@pytest.mark.hidden_bug("RuntimeError: planted")
def test_error_in_an_optional_step_is_reported_with_the_answer(step, answer, run_suite, monkeypatch):
    def fail(*arguments, **options):
        raise RuntimeError("planted")

    guard, code = {
        "Undecided": (UNSAFE_IN_LARGE_ROOMS, Exit.INCONCLUSIVE),
        "Behavior changed": ("require(self.is_free() or self.inside[g])", Exit.VACUOUS),
        "Broken": ("pass", Exit.SAFETY),
    }[answer]
    Path("quorate.toml").write_text(PROOF if answer == "Undecided" else SEARCH.replace('"2..4"', "2"))
    if answer == "Behavior changed":
        run_suite("--update")
        commit()
    edit(GUARD, guard)
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    monkeypatch.setattr(step, fail)
    result = run_suite("--format", "github", "--max-time", "20")
    assert result.code == code
    assert f" {answer}: " in result.out
    assert "planted" in result.out + result.err
    assert answer in Path("summary.md").read_text()
