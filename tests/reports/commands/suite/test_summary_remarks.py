"""The remarks of a suite's summary: known violations, and invariants that cannot fail in any configuration."""

import json
import tomllib
from pathlib import Path

import pytest

from quorate.analyses.vacuity import decide
from quorate.data.errors import Exit
from quorate_reports.cli.app import run

# `at_most_one` cannot fail with one guest. `nobody` is false as soon as a guest enters.
MODEL = """\
from quorate import Bool, Map, Model, Node, Param, action, invariant, reachable, require, violates


def is_exclusive(m):
    return sum(m.inside[g] for g in m.Guest) <= 1


class Room(Model):
    guests = Param(1, minimum=1, maximum=8)
    Guest = Node(guests)
    inside = Map(Guest, Bool(), init=False)

    @action(g=Guest)
    def enter(self, g):
        require(self.is_free())
        self.inside[g] = True

    def is_free(self):
        return not any(self.inside[g] for g in self.Guest)

    @invariant
    def at_most_one(self):
        return all(g == h or not (self.inside[g] and self.inside[h]) for g in self.Guest for h in self.Guest)

    @invariant
    def nobody(self):
        return not any(self.inside[g] for g in self.Guest)

    @reachable
    def somebody(self):
        return any(self.inside[g] for g in self.Guest)


class Pushing(Room):
    def is_free(self):
        return True


class Declared(Pushing):
    expected = violates("at_most_one", found_at={"guests": 2})


class Hall(Room):
    pass


class Lax(Room):
    @invariant
    def at_most_one(self):
        return True


class Listed(Room):
    properties = [invariant(is_exclusive)]


class Mixin:
    pass


class Mixed(Listed, Mixin):
    properties = [*Listed.properties]


@invariant
def is_exclusive(m):
    return True


class Unlisted(Room):
    properties = [is_exclusive]
"""
PIGEONS = """\
from quorate import Int, Map, Model, action, invariant


class Pigeons(Model):
    hole = Map(Int(0, 3), Int(0, 2), init=0)

    @action(p=Int(0, 3), h=Int(0, 2))
    def move(self, p, h):
        self.hole[p] = h

    @invariant
    def no_room(self):
        return any(p != q and self.hole[p] == self.hole[q] for p in range(4) for q in range(4))
"""
SIZED_MODELS = """\
from quorate import Bool, Int, Map, Model, Node, Param, Seq, action, invariant, require


class Queue(Model):
    size = Param(1, minimum=1, maximum=5)
    items = Seq(Int(0, size), size, init=())

    @action
    def push(self):
        require(len(self.items) < self.size)
        self.items.append(0)

    @invariant
    def is_sorted(self):
        return list(self.items) == sorted(self.items)


class Flag(Model):
    size = Param(1, minimum=1, maximum=5)
    Owner = Node(size)
    has = Map(Owner, Bool(), init=False)

    @action(o=Owner)
    def take(self, o):
        require(not any(self.has[p] for p in self.Owner))
        self.has[o] = True

    @invariant
    def is_unique(self):
        return all(o == p or not (self.has[o] and self.has[p]) for o in self.Owner for p in self.Owner)
"""


def check(model, guests, *lines, prop="at_most_one"):
    head = ["[[check]]", f'model = "room.py:{model}"', f"parameters = {{ guests = {guests} }}"]
    # Without a property that can fail, the whole check would be vacuous.
    properties = [prop] if VIOLATED in lines else [prop, "somebody"]
    return "\n".join([*head, f"properties = {json.dumps(properties)}", *lines, ""])


VIOLATED = 'verdict = "violated"'
SMALL = check("Room", 1)
KNOWN = check("Room", 1, VIOLATED, prop="nobody")
VARIANT = check("Pushing", 2, VIOLATED)


@pytest.fixture
def run_suite(quorate):
    Path("room.py").write_text(MODEL)

    def run_with(suite, *words):
        Path("quorate.toml").write_text(suite)
        return quorate("test", "--workers", "1", *words)

    return run_with


def test_summary_separates_known_violations_variants_and_vacuous_invariants(run_suite):
    """The variant's counterexample with two guests says nothing about the correct model with one."""
    result = run_suite(SMALL + KNOWN + VARIANT, "-v")
    assert result.code == Exit.HOLDS
    assert "Cannot fail in any configuration: at_most_one (add a check with guests=2)\n" in result.out
    assert "Known violation: nobody\n" in result.out
    assert "1 of 1 broken variant caught\n" in result.out
    known, variants = Path("quorate-out/test-report.html").read_text().split("<h2>Broken variants</h2>")
    assert "--only nobody" in known.partition("<h2>Known violations</h2>")[2]
    assert "--only nobody" not in variants


@pytest.mark.slow
def test_github_reports_name_known_violations(run_suite, monkeypatch):
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    result = run_suite(SMALL + KNOWN, "--format", "github")
    summary = Path("summary.md").read_text()
    assert "title=1 known violation" in result.out
    assert "* Known violation: nobody\n" in summary
    assert "* Cannot fail in any configuration" in summary
    assert "variant" not in result.out + summary


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suite", "words", "is_known"),
    [
        (KNOWN, [], False),
        (SMALL + KNOWN, ["--only", "*nobody"], True),
        (SMALL.replace("room.py", "./room.py") + KNOWN, [], True),
        (check("Declared", 1) + check("Declared", 2, VIOLATED), [], False),
    ],
    ids=["no passing check", "passing check not selected", "other spelling", "declared variant"],
)
def test_known_violation_needs_a_correct_model(run_suite, suite, words, is_known):
    report = json.loads(run_suite(suite, "--format", "json", *words).out)
    assert (report["exit_code"], report["checks"][-1]["known_violation"]) == (Exit.HOLDS, is_known)


@pytest.mark.slow
def test_copy_keeps_known_violations(quorate):
    assert quorate("new", "mine", "--like", "consistency").code == Exit.HOLDS
    checks = tomllib.loads(Path("mine/quorate.toml").read_text())["check"]
    violated = [table for table in checks if "verdict" in table]
    assert violated
    assert all(table["verdict"] == "violated" and "property" in table and "steps" not in table for table in violated)
    assert 'verdict = "violated"' in Path("mine/quorate.lock").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suite", "models"),
    [
        (SMALL + check("Room", 2), []),
        ('highlight = ["at_most_one"]\n' + SMALL, ["room.py:Room"]),
        (SMALL + check("Hall", 2), []),
        (check("Room", 2) + check("Lax", 2), ["room.py:Lax"]),
        (SMALL + check("Room", 2, 'size = "big"'), []),
        (SMALL + check("Room", 2, 'engine = "simulate"', "walks = 5"), []),
        (SMALL + check("Room", '"any"', 'engine = "prove"'), []),
        (SMALL + check("Room", 2, VIOLATED, prop="nobody"), ["room.py:Room"]),
        (check("Listed", 2, prop="is_exclusive") + check("Mixed", 1, prop="is_exclusive"), []),
        (check("Listed", 2, prop="is_exclusive") + check("Unlisted", 2, prop="is_exclusive"), ["room.py:Unlisted"]),
    ],
    ids=[
        *("larger", "highlighted", "inherited", "overridden", "big", "simulation", "proof", "not selected"),
        *("list inherited with a mixin", "same name in another list"),
    ],
)
def test_invariant_is_reported_only_if_vacuous_in_every_configuration(run_suite, suite, models):
    report = json.loads(run_suite(suite, "--format", "json").out)
    assert (report["exit_code"], report["answer"]) == (Exit.HOLDS, "verified")
    assert [item["model"] for item in report["cannot_fail"]] == models


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(("model", "models"), [("Queue", ["queue_model.py:Queue"]), ("Flag", [])])
def test_proof_exempts_an_invariant_only_if_it_generalizes(run_suite, model, models):
    """Both invariants are vacuous at the default size. The prover cannot generalize over `sorted`."""
    Path("queue_model.py").write_text(SIZED_MODELS)
    suite = f'[[check]]\nmodel = "queue_model.py:{model}"\nengine = "prove"\n'
    report = json.loads(run_suite(suite, "--format", "json").out)
    assert [item["model"] for item in report["checks"] if item["verdict"] == "vacuous"] == models
    assert report["answer"] == ("failed" if models else "verified")


@pytest.mark.slow
@pytest.mark.parametrize(("solver_steps", "reported"), [(decide.Z3_RESOURCE_LIMIT, ["no_room"]), (1, [])])
def test_vacuous_invariant_is_reported_only_if_z3_decides_it(solver_steps, reported, run_suite, monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(decide, "Z3_RESOURCE_LIMIT", solver_steps)
    Path("pigeons.py").write_text(PIGEONS)
    report = json.loads(run_suite('[[check]]\nmodel = "pigeons.py"', "--format", "json").out)
    assert report["answer"] == ("failed" if reported else "verified")
    assert [item["property"] for item in report["cannot_fail"]] == reported


@pytest.mark.slow
def test_partial_run_makes_no_claim(run_suite, capsys):
    assert json.loads(run_suite(SMALL, "--format", "json", "--only", "*").out)["cannot_fail"] is None
    run(["test", "--workers", "1", "--format", "json"], interrupted=lambda: True)
    assert json.loads(capsys.readouterr().out)["cannot_fail"] is None
