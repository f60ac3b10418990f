"""Text and JSON output for the background z3 proofs of `check`, for `--audit`, and for a model's lemmas."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit


@pytest.fixture(autouse=True)
def _patient(monkeypatch):
    """Extend the half second that a small check waits for z3, which may be too short on a busy machine."""
    monkeypatch.setattr("quorate.analyses.prove.background_prover.MIN_WAIT_SECONDS", 60.0)


@pytest.fixture(autouse=True)
def _alone(monkeypatch, tmp_path):
    """Use a private cache, because `check` also reports proofs that other tests have cached."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


SEVEN = """
from quorate import Int, Model, action, invariant, require


class Seven(Model):
    x = Int(0, 9, init=0)

    @action()
    def go(self):
        require(self.x < 9)
        self.x += 1

    @invariant
    def not_seven(self):
        return self.x != 7
"""


def checked(quorate, *arguments):
    """Run `quorate check` and return its JSON output."""
    return json.loads(quorate("check", *arguments, "--format", "json").out)


def test_check_reports_inductive_invariants(quorate, pairs):
    data = checked(quorate, f"{pairs}:Two", "--z3-time", "60s")
    proofs = {item["name"]: item["proof"] for item in data["properties"]}
    assert proofs["same_pair"].keys() >= {"status", "k", "seconds", "lemmas", "cti"}
    assert (proofs["same_pair"]["status"], proofs["same_pair"]["lemmas"]) == ("inductive", [])
    assert (proofs["five_together"]["status"], proofs["five_together"]["lemmas"]) == ("inductive", ["same_pair"])
    # A reachability property has nothing to prove.
    assert proofs["full"] is None
    assert data["audit"] is None


@pytest.mark.slow
def test_check_reports_non_inductive_invariant_with_cti(quorate, pairs):
    [proof] = [item["proof"] for item in checked(quorate, f"{pairs}:Late", "--z3-time", "60s")["properties"]]
    assert proof["status"] == "not inductive"
    # The only predecessor of 3 is 2, which the search never reached.
    assert [step["state"]["x"] for step in proof["cti"]["trace"]["steps"]] == [2, 3]
    assert proof["cti"]["reachable"] is False
    assert "needs a lemma" in quorate("check", f"{pairs}:Late", "--z3-time", "60s", "-v").out


def test_violated_property_has_no_proof_status(quorate, tmp_path):
    """Regression: a violated property was reported as needing a lemma."""
    Path("seven.py").write_text(SEVEN)
    [prop] = checked(quorate, "seven.py", "--z3-time", "60s")["properties"]
    assert (prop["verdict"], prop["proof"]) == ("violated", None)


def test_no_z3_option_omits_proofs(quorate, pairs):
    data = checked(quorate, f"{pairs}:Pair", "--no-z3")
    assert [item["proof"] for item in data["properties"]] == [None, None]
    out = quorate("check", f"{pairs}:Pair", "--no-z3", "-v").out
    assert "z3" not in out.replace("--no-z3", "")
    assert out.splitlines()[-1].endswith(" --no-z3")
    assert quorate("check", f"{pairs}:Pair", "--no-z3", "--z3-time", "1s").code == Exit.USAGE


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("options", "proofs"), [([], 0), (["--z3-time", "60s"], 2)])
def test_sweep_runs_z3_only_with_z3_time(quorate, pairs, options, proofs):
    arguments = [f"{pairs}:Two", "-p", "top=7,8", *options]
    for result in checked(quorate, *arguments)["results"]:
        # Only the two invariants get proofs; the third property is a reachability property.
        assert sum(item["proof"] is not None for item in result["properties"]) == proofs
    out = quorate("check", *arguments).out
    assert out.count("✓ z3") == 2 * proofs


def test_audit_reports_rechecked_states(quorate, pairs):
    audit = checked(quorate, f"{pairs}:Pair", "--audit", "--no-z3")["audit"]
    # From (0, 0) to (9, 9): a chain of ten states and nine steps.
    assert (audit["states"], audit["all"], audit["successors"]) == (10, True, 9)
    assert audit["z3_states"] == 10
    assert audit["values"] >= 10
    out = quorate("check", f"{pairs}:Pair", "--audit", "--no-z3", "-v").out
    assert "audit   all 10 states" in out


def test_examples_lists_model_lemmas(quorate, pairs):
    listed = json.loads(quorate("examples", f"{pairs}:Pair", "--format", "json").out)
    assert [lemma["name"] for lemma in listed["lemmas"]] == ["same"]
    assert "Both count alike." in quorate("examples", f"{pairs}:Pair").out
    assert json.loads(quorate("examples", f"{pairs}:Late", "--format", "json").out)["lemmas"] == []
    assert "lemma" not in quorate("examples", f"{pairs}:Late").out
