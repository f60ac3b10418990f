"""The GitHub Action, tested by running its shell step as a job would."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

yaml = pytest.importorskip("yaml")


@pytest.mark.slow
def test_counterexample_diagram_appears_in_job_summary(repository, tmp_path, quorate, monkeypatch):
    if shutil.which("bash") is None:
        pytest.skip("there is no bash")
    action = yaml.safe_load((repository / "action.yml").read_text())
    install, check = action["runs"]["steps"]
    assert "GITHUB_ACTION_PATH" in install["run"]
    monkeypatch.chdir(tmp_path)
    assert quorate("new", "jobs.py").code == 0
    Path("quorate.toml").write_text('[[check]]\nmodel = "jobs.py"\nverdict = "holds"\n')
    summary = tmp_path / "summary.md"
    variables = {"SUITE": "", "RECEIPTS": "jobs.py\n\n", "GITHUB_STEP_SUMMARY": str(summary)}
    assert variables.keys() - {"GITHUB_STEP_SUMMARY"} == check["env"].keys()
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    done = subprocess.run(
        ["bash", "-e", "-o", "pipefail", "-c", check["run"]],
        env=os.environ | variables | {"PATH": path}, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 12, done.stderr
    assert "charged_once" in done.stdout
    markdown = summary.read_text()
    assert "charged_once fails after 5 steps" in markdown
    assert "```mermaid\nsequenceDiagram" in markdown
