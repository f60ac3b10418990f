"""`quorate mutate SUITE`. The expected status of each mutant follows by hand from these small models."""

import json
from pathlib import Path

import pytest

from quorate.analyses.mutation.checks import MutationCheck
from quorate.data.errors import Exit, InternalError
from quorate_reports.cli.app import run

# Each test fills in the body of `step`. A body with few mutants keeps the test short.
MODEL = """\
from quorate import Bool, Int, Model, Param, action, invariant, require


class Gate(Model):
    guarded = Param(True)
    armed = Param(False)
    top = Param(9)
    n = Int(0, 9, init=0)
    opened = Bool(init=False)
    seen = Bool(init=False)
    has_run = Bool(init=False)

    @action
    def step(self):
        {body}
        self.has_run: bool = True

    @invariant
    def closed(self):
        return not self.opened

    @invariant
    def safe(self):
        return not (self.opened and (self.armed or self.n == 9))

    @invariant
    def weak(self):
        return self.has_run or not self.opened


class Subclass(Gate):
    pass
"""
# Its two mutants each drop one operand. Annotated assignments are not mutated.
CONJUNCTION = "opens = self.guarded and self.armed\n        self.opened: bool = opens"
COUNTING = f"{CONJUNCTION}\n        self.n: int = min(self.n + int(opens), self.top)"
ONLY_GUARDED, ONLY_ARMED = "opens = self.guarded", "opens = self.armed"
FORK = """\
from quorate import Bool, Int, Model, action, invariant, require


class Fork(Model):
    n = Int(0, 99, init=0)
    has_failed = Bool(init=False)

    @action(to=Int(1, 99))
    def wander(self, to):
        require(not self.has_failed)
        self.n: int = to

    @action
    def fail(self):
        self.has_failed: bool = True

    @invariant
    def works(self):
        return not self.has_failed
"""
CLIMB = """\
from quorate import Bool, Int, Model, action, invariant, reachable


class Climb(Model):
    n = Int(0, 9, init=0)
    is_done = Bool(init=False)

    @action(to=Int(0, 9))
    def jump(self, to):
        self.n = to

    @action
    def start(self):
        self.n: int = int(True)

    @invariant
    def is_running(self):
        return not self.is_done

    @reachable
    def finishes(self):
        return self.is_done
"""
VIOLATED = 'verdict = "violated"'


def check(*lines, model="gate.py:Gate", guarded="true", armed="false"):
    parameters = f"parameters = {{ guarded = {guarded}, armed = {armed} }}"
    return "\n".join(["[[check]]", f'model = "{model}"', parameters, *lines, ""])


def write(suite, body=CONJUNCTION):
    Path("gate.py").write_text(MODEL.format(body=body))
    Path("quorate.toml").write_text(suite)


@pytest.fixture
def mutate(quorate):
    """A function that mutates the suite of the current folder, and returns the report and the mutants by new line."""

    def run_with(*words):
        result = quorate("mutate", *words, "--workers", "1", "--format", "json")
        assert result.code == Exit.HOLDS, result.err
        report = json.loads(result.out)
        mutants = {row["diff"].split("\n")[-1].strip("+ "): row for row in report["mutants"]}
        assert len(mutants) == len(report["mutants"])
        return report, mutants

    return run_with


def fates(mutants):
    return {line: row["fate"] for line, row in mutants.items()}


@pytest.mark.slow
def test_each_mutant_runs_once_and_is_credited_to_the_check_that_kills_it(mutate, quorate):
    write(check() + check(model="gate.py:Subclass", guarded="false", armed="true") + check('engine = "prove"'))
    report, mutants = mutate()
    first, second = report["checks"]
    assert {line: row["check"] for line, row in mutants.items()} == {
        ONLY_GUARDED: first["name"],
        ONLY_ARMED: second["name"],
    }
    assert (report["score"], first["killed"], second["killed"], len(report["not_run"])) == (1, 1, 1, 1)
    text = quorate("mutate", ".", "--at-most", "1", "--workers", "1").out
    assert "not run on mutants: 1 proof" in text
    assert text.endswith("reproduce: quorate mutate . --at-most 1\n")


@pytest.mark.slow
def test_equivalence_needs_every_search_and_a_kill_needs_a_selected_property(mutate):
    write(check('properties = ["safe"]', guarded="[false, true]"))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "survived", ONLY_ARMED: "equivalent"}


@pytest.mark.slow
def test_known_violation_that_disappears_neither_kills_nor_is_equivalent(mutate):
    """Both mutants equal the original in the passing check. Without `self.armed`, the gate no longer opens."""
    known = check(VIOLATED, guarded="false", armed="true")
    write(check(guarded="false") + known, CONJUNCTION.replace(" and ", " or "))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "survived", ONLY_ARMED: "equivalent"}


@pytest.mark.slow
def test_without_a_search_no_mutant_is_equivalent(mutate):
    write(check('engine = "simulate"', "walks = 3"))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "killed", ONLY_ARMED: "survived"}


@pytest.mark.slow
def test_change_outside_the_slice_of_a_reduced_search_is_not_equivalent(mutate):
    write(check('properties = ["closed"]', "reduce = true"), CONJUNCTION.replace("self.opened", "self.seen"))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "survived", ONLY_ARMED: "equivalent"}


@pytest.mark.slow
def test_deadlock_kills_only_in_a_check_that_asks_for_it(mutate):
    """Without `self.guarded`, `step` is enabled exactly once."""
    body = "require(self.guarded or not self.has_run)"
    write(check() + check("deadlock = true"), body)
    stuck = mutate()[1]["require(not self.has_run)"]
    assert (stuck["by"], "--deadlock" in stuck["check"]) == ("deadlock", True)


@pytest.mark.slow
def test_scenarios_kill(mutate):
    allow, forbid = check('allow = "step"', armed="true"), check('forbid = "step"')
    write(allow + forbid, "require(self.armed)")
    _, mutants = mutate()
    assert {line: row["check"].split()[0] for line, row in mutants.items()} == {
        "pass": "forbidden",
        "require(not (self.armed))": "allowed",
    }


@pytest.mark.slow
def test_change_in_the_configuration_of_a_scenario_is_not_equivalent(mutate):
    """Both mutants equal the original in the search. In the scenario, only `ONLY_GUARDED` opens the gate."""
    write(check(guarded="false") + check('allow = "step"'))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "survived", ONLY_ARMED: "equivalent"}


@pytest.mark.slow
def test_limit_makes_a_mutant_unknown_unless_another_check_kills_it(mutate):
    """Each mutant exceeds the limit of one search. Only the last check notices one of them."""
    limited = ("max_states = 3", 'properties = ["weak"]')
    write(check(*limited) + check(*limited, guarded="false", armed="true") + check(), COUNTING)
    assert fates(mutate()[1]) == {ONLY_GUARDED: "killed", ONLY_ARMED: "unknown"}


@pytest.mark.slow
def test_counterexample_that_the_original_allows_does_not_kill(mutate):
    """The one walk of the original misses its bug. With `wander` disabled, the same walk must take `fail`."""
    Path("fork.py").write_text(FORK)
    Path("quorate.toml").write_text('[[check]]\nmodel = "fork.py"\nengine = "simulate"\nwalks = 1\nmax_depth = 1\n')
    negated = mutate()[1]["require(self.has_failed)"]
    assert (negated["fate"], "original model also fails" in negated["by"]) == ("unknown", True)


@pytest.mark.slow
def test_state_that_the_original_did_not_reach_does_not_kill(mutate):
    """No version reaches `finishes`. Without `jump`, the search is small enough to show that."""
    Path("climb.py").write_text(CLIMB)
    head = '[[check]]\nmodel = "climb.py"\n'
    Path("quorate.toml").write_text(
        f'{head}properties = ["is_running"]\n{head}max_states = 4\nverdict = "inconclusive"'
    )
    skipped = mutate()[1]["pass"]
    assert (skipped["fate"], "finishes" in skipped["by"]) == ("unknown", True)


@pytest.mark.slow
def test_models_without_mutants_are_named(mutate, quorate):
    """`Subclass` has no code of its own, so the search of `Gate` covers it."""
    big = check('size = "big"', model="gate.py:Subclass") + '[[check]]\nmodel = "fork.py"\nsize = "big"\n'
    write(check() + big + '[[check]]\nmodel = "lock-server"\nengine = "simulate"\nwalks = 1\n')
    Path("fork.py").write_text(FORK)
    assert mutate()[0]["not_mutated"] == ["fork.py", "lock-server"]
    assert "not mutated: fork.py, lock-server\n" in quorate("mutate", "--at-most", "1", "--workers", "1").out


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.hidden_bug("the engines disagree")
def test_internal_error_does_not_kill(mutate, monkeypatch):
    """Regression: any error of Quorate in a mutant's check counted as a kill."""
    original = MutationCheck.run

    def fail_on_mutants(self, build, limits, interrupted):
        if "max_states" in limits:
            raise InternalError("the engines disagree")
        return original(self, build, limits, interrupted)

    monkeypatch.setattr(MutationCheck, "run", fail_on_mutants)
    monkeypatch.setattr("multiprocessing.get_start_method", lambda allow_none: "fork")
    write(check())
    assert set(fates(mutate("gate.py:Gate")[1]).values()) == {"unknown"}


@pytest.mark.slow
def test_subclass_in_another_package_sees_the_mutant(mutate):
    """The subclass imports a base that is already loaded, so its own record of sources lacks the base's file."""
    write(check(model="gate:Gate", guarded="false") + check(model="child.model:Child"))
    Path("base").mkdir()
    Path("child").mkdir()
    Path("gate.py").rename("base/gate.py")
    Path("child/model.py").write_text("from base.gate import Gate\n\n\nclass Child(Gate):\n    pass\n")
    Path("quorate.toml").write_text(Path("quorate.toml").read_text().replace("gate:Gate", "base.gate:Gate"))
    assert fates(mutate()[1]) == {ONLY_GUARDED: "killed", ONLY_ARMED: "equivalent"}


@pytest.mark.slow
def test_inherited_shipped_code_is_not_mutated(quorate):
    Path("mine.py").write_text(
        "from quorate_models.lock_server import LockServer\n\n\nclass Mine(LockServer):\n    pass\n"
    )
    Path("quorate.toml").write_text('[[check]]\nmodel = "mine.py"\n')
    result = quorate("mutate")
    assert (result.code, "no action that can be mutated" in result.err) == (Exit.VACUOUS, True)


@pytest.mark.slow
@pytest.mark.parametrize("suite", [check(armed="true"), check("distinct = 9"), check() + check(VIOLATED)])
def test_failing_suite_is_refused(quorate, suite):
    write(suite)
    result = quorate("mutate", "--workers", "1")
    assert (result.code, "does not pass unmutated" in result.err) == (Exit.USAGE, True)


@pytest.mark.parametrize("words", [["-p", "armed=true"], ["--faults", "crash=1"], ["--survivors", "known.toml"]])
def test_options_of_a_single_model_are_refused(quorate, words):
    write(check())
    Path("known.toml").write_text("[parameters]\narmed = true\n")
    result = quorate("mutate", "quorate.toml", *words)
    assert (result.code, "help: set `" in result.err) == (Exit.USAGE, True)


def test_shipped_name_means_the_model_and_no_argument_needs_a_suite(quorate):
    Path("gossip").mkdir()
    Path("gossip/quorate.toml").write_text("")
    assert "sweeps" in quorate("mutate", "gossip", "-p", "nodes=2..3").err
    assert "suite" in quorate("mutate", "./gossip", "-p", "nodes=2").err
    assert quorate("mutate").code == Exit.USAGE


def test_interruption_gives_no_score(quorate, capsys):
    write(check())
    assert run(["mutate", "--workers", "1"], interrupted=lambda: True) == Exit.INCONCLUSIVE
    assert capsys.readouterr().out == ""
