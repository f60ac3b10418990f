"""The note that a verdict with `loss=False` rules out loss, on the model of the fairness guide."""

import pytest

from quorate_reports.text.properties import DELIVERY_NOTE

LOSSY = ", duplicates=False, loss=True"


@pytest.mark.parametrize(
    ("edits", "holds", "has_note"),
    [
        pytest.param({}, True, False, id="lossy bag"),
        pytest.param({'"strong"': '"weak"'}, False, False, id="lossy bag with weak fairness"),
        pytest.param({LOSSY: ", loss=False"}, True, True, id="set without loss"),
        pytest.param({LOSSY: "", "require(len(self.network) == 0)": "pass"}, True, False, id="default network"),
        pytest.param({LOSSY: ""}, False, False, id="default network that is read"),
    ],
)
def test_the_note_appears_only_for_a_set_without_loss(quorate, repository, tmp_path, edits, holds, has_note):
    guide = (repository / "docs/explanation/liveness-and-fairness.md").read_text()
    source = guide.partition("## Fairness and message loss")[2].split("```")[1].removeprefix("python")
    for old, new in edits.items():
        source = source.replace(old, new)
    model = tmp_path / "announcement.py"
    model.write_text(f"from quorate import *\n{source}")
    report = tmp_path / "report.html"
    out = quorate("check", str(model), "--no-z3", "--report", str(report)).out
    assert out.startswith("✓") == holds
    assert (DELIVERY_NOTE in " ".join(out.split())) == has_note
    assert (DELIVERY_NOTE in report.read_text()) == has_note
    quiet = quorate("check", str(model), "--no-z3", "-q").out
    assert ("assumes that no message is lost" in " ".join(quiet.split())) == has_note
