"""A violated design choice is a departure, which hides no bug and which only the suite file can waive."""

from pathlib import Path

import pytest

from quorate import run_suite
from quorate.data.errors import UsageError

MODEL = """
from quorate import *

class Counter(Model):
    n = Int(0, 9, init=0)

    @action
    def step(self):
        require(self.n < 4)
        self.n += 1

    @invariant
    def safe(self):
        return self.n <= 6

class Rules(Counter):
    def step(self):
        before = self.n
        super().step()
        assert self.n == before + 1, "one at a time"
        assert self.n > before, "grows"

    @invariant
    def tidy(self):
        return self.n <= 4

class Checked(Rules):
    def step(self):
        super().step()
        assert self.n != 5, "never five"
"""
CHOICES = 'design_choices = ["one at a time", "tidy"]\n'
CHECK = '[[check]]\nmodel = "m.py:Checked"\n'


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run(1, update=True).assert_verified()


def run(increment, header=CHOICES, **options):
    Path("m.py").write_text(MODEL.replace("+= 1", f"+= {increment}"))
    Path("quorate.toml").write_text(header + CHECK)
    return run_suite(workers=1, **options)


def test_a_run_that_only_departs_is_verified_with_exit_code_10(quorate):
    result = run(3)
    assert (result.answer, result.exit_code) == ("verified", 10)
    assert {loss.kind for loss in result.uncompared} == {"code changed"}
    assert [departure.rule for _, departure in result.departures] == ["one at a time", "tidy"]
    assert '? Departs from the rules "one at a time" and "tidy"' in str(result)
    for form in ("json", "junit", "markdown", "github"):
        output = quorate("test", "--format", form, "-q")
        assert (output.code, output.err, "one at a time" in output.out) == (10, "", True)


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize(("increment", "violated"), [(7, "safe"), (0, "grows"), (5, "never five")])
def test_a_departure_hides_no_other_violation(increment, violated):
    result = run(increment)
    assert (result.answer, result.outcomes[0].problems) == ("broken", (f"violated: {violated}",))


def test_a_departed_property_may_be_selected_and_called():
    Path("m.py").write_text(MODEL.replace("+= 1", "+= 3").replace("self.n <= 6", "self.tidy() or self.n == 6"))
    Path("quorate.toml").write_text(f'{CHOICES}{CHECK}properties = ["safe", "tidy"]')
    result = run_suite(workers=1)
    assert (result.answer, [item.name for item in result.outcomes[0].properties]) == ("verified", ["safe"])


def test_a_waiver_does_not_hide_an_error_in_its_assertion():
    Path("m.py").write_text(MODEL.replace("self.n == before + 1", "self.n // before == 1"))
    Path("quorate.toml").write_text(f'{CHOICES}waived = ["one at a time"]\n{CHECK}')
    assert run_suite(workers=1).answer == "broken"


def test_an_unmarked_rule_is_a_bug():
    assert run(2, "").answer == "broken"


def test_only_a_waiver_accepts_a_departure():
    baseline = Path("quorate.lock").read_text()
    assert run(2, update=True).exit_code == 10
    assert Path("quorate.lock").read_text() == baseline
    waiver = CHOICES + 'waived = ["one at a time"]\n'
    assert list(map(str, run(1, waiver).lost_claims)) == ["the assertion 'one at a time' in step is no longer checked"]
    run(2, waiver, update=True).assert_verified()
    assert "Waived: one at a time" in str(run(2, waiver).assert_verified())
    assert run(2).exit_code == 10


@pytest.mark.parametrize(
    ("header", "message"),
    [
        ('design_choices = ["tidi"]', "no model has the design choice"),
        ('waived = ["safe"]', "is not a design choice"),
        ('highlight = ["safe"]\ndesign_choices = ["safe"]', "cannot be a design choice"),
    ],
)
def test_invalid_marks_are_refused(header, message):
    with pytest.raises(UsageError, match=message):
        run(1, header + "\n")


@pytest.mark.slow
@pytest.mark.parametrize(
    "member",
    [
        "@process\n    def run(self):\n        yield 'look'\n        assert self.n < 2, 'few'",
        (
            "@staticmethod\n    def f(n):\n        assert n < 2, 'few'\n"
            "    @action\n    def g(self):\n        self.f(self.n)"
        ),
    ],
    ids=["process", "static method"],
)
@pytest.mark.parametrize("model", ["Counter", "Checked"])
def test_a_rule_can_be_waived_in_any_member(member, model):
    Path("m.py").write_text(MODEL.replace("@action", f"{member}\n    @action"))
    for waiver, departures in (("", 1), ('waived = ["few"]\n', 0)):
        Path("quorate.toml").write_text('design_choices = ["few"]\n' + waiver + CHECK.replace("Checked", model))
        result = run_suite(workers=1)
        assert (result.answer, len(result.departures)) == ("verified", departures)
