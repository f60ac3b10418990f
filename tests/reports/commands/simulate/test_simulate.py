"""`quorate simulate`: exit codes, saved counterexamples and coverage warnings."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["Counter"], Exit.INCONCLUSIVE),
        (["Counter", "--deadlock"], Exit.DEADLOCK),
        (["Unsafe"], Exit.SAFETY),
        (["Asserting"], Exit.ASSERTION),
        (["Overflowing"], Exit.MODEL_FAULT),
        (["Unreached"], Exit.INCONCLUSIVE),
        (["Countr"], Exit.LOAD),
        (["Counter", "-p", "limit=2..3"], Exit.USAGE),
        (["Counter", "--seed", "x"], Exit.USAGE),
        (["Counter", "--depth", "0"], Exit.USAGE),
    ],
)
@pytest.mark.parametrize("shown", [[], ["-v"], ["-q"]])
def test_exit_codes(quorate, models, arguments, code, shown):
    name, *options = arguments
    outcome = quorate("simulate", f"{models}:{name}", "--walks", "50", *options, *shown)
    assert outcome.code == code
    assert "Traceback" not in outcome.out + outcome.err


def test_counterexample_is_saved_like_check_and_is_reproducible(quorate, models):
    report = json.loads(quorate("simulate", f"{models}:Unsafe", "--format", "json", "--out", "walks").out)
    quorate("check", f"{models}:Unsafe", "--out", "search")
    assert {path.name for path in Path("walks").iterdir()} == {path.name for path in Path("search").iterdir()}
    rerun = json.loads(quorate(*report["reproduce"].split()[1:], "--format", "json").out)
    assert rerun["trace"] == report["trace"]
    assert rerun["walks"]["seed"] == report["walks"]["seed"]
    assert quorate("show", "walks/small.trace.json").code == 0


def test_unreached_property_is_reported(quorate, models):
    outcome = quorate("simulate", f"{models}:Unreached", "--walks", "50", "--seed", "1")
    assert "Never reached: " in outcome.out
