"""The output and saved file of `quorate receipt`, and their verification with `--verify`."""

import json

import pytest

from quorate.data.errors import Exit

MENDED = "require(self.busy[w] and self.job != Job.DONE)"


@pytest.fixture
def jobs(quorate, tmp_path, monkeypatch):
    """The default starter model with its bug fixed, in the working directory."""
    monkeypatch.chdir(tmp_path)
    assert quorate("new", "jobs.py").code == Exit.HOLDS
    path = tmp_path / "jobs.py"
    path.write_text(path.read_text().replace("require(self.busy[w])", MENDED))
    return path


@pytest.mark.slow
@pytest.mark.never_sampled
def test_verify_fails_after_forgery_or_file_change(quorate, jobs):
    outcome = quorate("receipt", "jobs.py", "--format", "json")
    assert outcome.code == Exit.HOLDS
    data = json.loads(outcome.out)
    assert data["clean"]
    assert data["design"] == {
        "verdict": "holds",
        "states": 10,
        "proved_for_any": ["Worker"],
        "proof_assumptions": {"bounds": [], "possible_failures": []},
    }
    assert [*data["files"]] == ["jobs.py"]
    assert json.loads((jobs.parent / "quorate-out/jobs/receipt.json").read_text()) == data
    assert quorate("receipt", "--verify").code == Exit.HOLDS

    # Forge a larger state count.
    forged = jobs.parent / "forged.json"
    forged.write_text(json.dumps(data | {"design": data["design"] | {"states": 1204}}))
    assert quorate("receipt", "--verify", forged).code == Exit.VACUOUS

    jobs.write_text(jobs.read_text().replace(MENDED, "require(self.busy[w])"))
    verified = quorate("receipt", "--verify", "--format", "json")
    assert verified.code == Exit.VACUOUS
    assert not json.loads(verified.out)["true"]


@pytest.mark.slow
def test_finding_is_shown_in_every_format(quorate, jobs):
    jobs.write_text(jobs.read_text().replace("return self.charges <= 1", "return self.charges >= 0"))
    for form in ("text", "markdown", "json"):
        shown = quorate("receipt", "jobs.py", "--format", form)
        assert shown.code == Exit.VACUOUS
        assert "charged_once" in shown.out
        assert "✓ mutation" not in shown.out


@pytest.mark.parametrize("text", ["", "{", "[]", "{}", '{"model": "jobs.py", "clean": true}', "\0"])
def test_verify_rejects_malformed_receipt(quorate, jobs, text):
    (jobs.parent / "other.json").write_text(text)
    assert quorate("receipt", "--verify", "other.json").code == Exit.USAGE


def test_verify_never_runs_model_outside_project(quorate, jobs, tmp_path_factory):
    """A receipt may come from an untrusted source."""
    elsewhere = tmp_path_factory.mktemp("elsewhere") / "model.py"
    elsewhere.write_text("raise SystemExit('it was run')")
    receipt = {"model": "jobs.py", "clean": True, "design": {}, "doubts": [], "files": {}}
    receipt |= {"teeth": None, "code": [], "rows": [], "not_said": [], "exit_code": 0}
    for words in (elsewhere, f"{elsewhere}:Jobs", "../elsewhere0/model.py"):
        (jobs.parent / "sent.json").write_text(json.dumps(receipt | {"reproduce": f"quorate receipt {words}"}))
        refused = quorate("receipt", "--verify", "sent.json")
        assert refused.code == Exit.USAGE
        assert "outside this folder" in refused.err
        assert "it was run" not in refused.err


def test_missing_model_missing_receipt_or_sweep_is_usage_error(quorate, jobs):
    assert quorate("receipt").code == Exit.USAGE
    assert quorate("receipt", "--verify").code == Exit.USAGE
    assert quorate("receipt", "jobs.py", "-p", "Worker=1..3").code == Exit.USAGE
