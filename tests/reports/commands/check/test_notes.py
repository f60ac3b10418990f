"""When a deliberately broken variant passes a check, a note gives the parameters at which it fails."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit

VARIANTS = '''\
from counters import Counter
from quorate import Param, invariant, violates


class Tight(Counter):
    """Its invariant is too strict from a limit of 4 on."""

    expected = violates("tight", found_at={"limit": 4}, hidden_at={"limit": 3})

    @invariant
    def tight(m):
        return m.x < 4


class Innocent(Tight):
    """Is said to be broken, and is not."""

    expected = violates("tight", found_at={"limit": 3}, hidden_at={"limit": 2})


class Offset(Tight):
    """Is broken at what `found_at` leaves out, the defaults, and not everywhere else."""

    first = Param(3)
    expected = violates("tight", found_at={"limit": 4}, hidden_at={"first": 5})

    @invariant
    def tight(m):
        return m.x < 4 or m.first > 3
'''


@pytest.fixture
def variants(models):
    Path("variants.py").write_text(VARIANTS)
    return "variants.py"


def notes(outcome):
    return [line.strip() for line in outcome.out.splitlines() if "deliberate bug" in line or "is expected to" in line]


@pytest.mark.slow
@pytest.mark.parametrize("switch", [[], ["--quiet"]])
def test_passing_variant_notes_failing_parameters(quorate, variants, switch):
    outcome = quorate("check", f"{variants}:Tight", "-p", "limit=3", *switch)
    assert outcome.code == Exit.HOLDS
    assert notes(outcome) == ["Tight has a deliberate bug: it violates tight with limit=4"]


def test_parameters_missing_from_found_at_take_defaults(quorate, variants):
    """Regression: if such a parameter hid the bug, the note said that the bug was absent at `found_at`."""
    outcome = quorate("check", f"{variants}:Offset", "-p", "limit=4", "-p", "first=5")
    assert notes(outcome) == ["Offset has a deliberate bug: it violates tight with limit=4"]


def test_note_is_included_in_json(quorate, variants):
    data = json.loads(quorate("check", f"{variants}:Tight", "-p", "limit=3", "--format", "json").out)
    assert data["notes"] == ["Tight has a deliberate bug: it violates tight with limit=4"]


def test_variant_passing_at_found_at_is_flagged(quorate, variants):
    [note] = notes(quorate("check", f"{variants}:Innocent"))
    assert note.startswith("Innocent is expected to violate tight")


@pytest.mark.parametrize(
    "arguments", [["Tight", "-p", "limit=4"], ["Tight", "--only", "full"], ["Tight", "--max-states", "2"]]
)
def test_no_note_if_violation_is_found_or_not_fully_checked(quorate, variants, arguments):
    name, *options = arguments
    assert notes(quorate("check", f"{variants}:{name}", *options)) == []


def test_correct_model_has_no_note(quorate, models):
    assert notes(quorate("check", f"{models}:Counter")) == []


def test_sweep_prints_note_once(quorate, variants):
    outcome = quorate("check", f"{variants}:Tight", "-p", "limit=1..3")
    assert notes(outcome) == ["Tight has a deliberate bug: it violates tight with limit=4"]


def test_variant_defaults_to_found_at_parameters(quorate, variants):
    outcome = quorate("check", f"{variants}:Tight")
    assert outcome.code == Exit.SAFETY
    assert "with limit=4" in outcome.out
