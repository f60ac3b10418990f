"""A check in which no selected property can fail is vacuous, through every interface.

Release 1.6.0 exited with 0, and did not even look for such invariants with `-q` or in Python. Each expected verdict
follows from the text of its model.
"""

import json
from pathlib import Path

import pytest

from quorate import check, prove
from quorate.analyses.vacuity import validity
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from quorate import *


class Decide(Model):
    replicas = Param(2, minimum=1)
    Replica = Node(replicas)
    Vote = Message(dst=Replica)
    network = Network(Vote, loss=False)
    decided = Set(Replica, init=set())

    @action(r=Replica, fair="weak")
    def propose(self, r):
        self.network.send(self.Vote(dst=r))

    @receive(Vote, fair="weak")
    def decide(self, m):
        require(not self.decided)
        self.decided.add(m.dst)

    @invariant
    def with_itself(self):
        return all(a == a for a in self.decided)

    @step_invariant
    def same_step(old, new):
        return old.decided <= old.decided | new.decided

    @eventually
    def at_start(self):
        return not self.decided

    @invariant
    def unique(self):
        return all(a == b for a in self.decided for b in self.decided)
"""
VACUOUS = ["with_itself", "same_step", "at_start"]


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("decide.py").write_text(MODEL)


def only(*names):
    return [word for name in names for word in ("--only", name)]


@pytest.mark.parametrize(
    "options",
    [
        [],
        ["-q"],
        ["--no-z3"],
        ["--reduce"],
        ["--store", "levels"],
        ["--along", "propose, ..."],
        ["-p", "replicas=2..3"],
        *(["--format", name] for name in ("json", "junit", "github")),
        *(["--strategy", name] for name in ("exact", "cover", "auto")),
    ],
    ids=" ".join,
)
@pytest.mark.parametrize(("other", "code"), [("same_step", Exit.VACUOUS), ("unique", Exit.HOLDS)])
def test_the_options_do_not_change_the_verdict(quorate, options, other, code):
    assert quorate("check", "decide.py", *only("with_itself", other), *options).code == code


@pytest.mark.parametrize("options", [["-q"], ["--strategy", "cover"], ["--along", "propose, ..."]], ids=" ".join)
def test_a_goal_that_holds_initially_checks_nothing(quorate, options):
    outcome = quorate("check", "decide.py", *only("at_start"), *options)
    assert outcome.code == Exit.VACUOUS
    assert "leads_to" in outcome.out


@pytest.mark.parametrize("name", VACUOUS)
@pytest.mark.parametrize("parameters", [{}, {"replicas": 2}], ids=["any size", "one size"])
@pytest.mark.parametrize("function", [check, prove])
def test_python_gives_the_same_verdict(function, parameters, name):
    model = find_model("decide.py")(**parameters)
    assert function(model, properties=[name]).exit_code == Exit.VACUOUS
    assert function(model, properties=[name, "unique"] if name != "at_start" else ["unique"])


def test_a_proof_for_any_size_is_not_vacuous_because_one_size_is(quorate):
    Path("decide.py").write_text(MODEL.replace("Param(2,", "Param(1,"))
    for command in (["check"], ["prove", "-p", "replicas=1"]):
        outcome = quorate(*command, "decide.py", *only("unique"), "-q")
        assert outcome.code == Exit.VACUOUS
        assert "replicas=2" in outcome.out
    assert quorate("prove", "decide.py", *only("unique")).code == Exit.HOLDS


def test_an_action_in_cpython_does_not_hide_a_vacuous_invariant():
    Path("decide.py").write_text(MODEL.replace("require(not self.decided)", "require(str(len(self.decided)) == '0')"))
    result = check(find_model("decide.py"), properties=["with_itself"])
    assert result.is_interpreted
    assert result.exit_code == Exit.VACUOUS


def test_deadlock_is_a_property_that_can_fail():
    assert check(find_model("decide.py"), properties=["with_itself"], deadlock=True)


def test_an_invariant_that_fails_in_a_single_state_can_fail():
    """Random states do not find that state."""
    source = MODEL.replace("    decided =", "    n = Int(0, 1_000_000, init=0)\n    decided =")
    Path("decide.py").write_text(source.replace("all(a == a for a in self.decided)", "self.n != 654_321"))
    assert check(find_model("decide.py"), properties=["with_itself"])


def test_an_ordinary_check_starts_no_solver(monkeypatch):
    monkeypatch.delattr(validity, "check_validity")
    assert check(find_model("decide.py"), properties=["with_itself", "unique"])


@pytest.mark.parametrize("engine", ["", 'engine = "prove"', 'engine = "simulate"\nwalks = 5'])
def test_a_vacuous_check_fails_its_suite(quorate, engine):
    for name, code in (("with_itself", Exit.VACUOUS), ("unique", Exit.HOLDS)):
        Path("quorate.toml").write_text(f'[[check]]\nmodel = "decide.py"\nproperties = ["{name}"]\n{engine}\n')
        assert quorate("test", "--workers", 1).code == code


@pytest.mark.parametrize("engine", ["", 'engine = "prove"'])
def test_a_suite_prints_warnings_even_if_it_reuses_results(quorate, engine, tmp_path_factory, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "decide.py"\nproperties = ["unique"]\n{engine}\n')
    assert "Q907" not in quorate("test", "--workers", 1).out
    Path("decide.py").write_text(MODEL + "\n    def nobody_decides(self):\n        return len(self.decided) == 0\n")
    assert "Q907" in quorate("test", "--workers", 1).out
    [outcome] = json.loads(quorate("test", "--workers", 1, "--format", "json").out)["checks"]
    assert outcome["reused"]
    assert "Q907" in outcome["warning"]
