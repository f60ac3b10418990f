"""In every format, a lost claim leads the report: it is named without a check mark, and shown with its diff."""

import html
import json
from pathlib import Path

import pytest
from git_projects import commit_project, edit_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import *


class Register(Model):
    version = Int(0, 2, init=0)
    seen = Int(0, 2, init=0)
    went_back = Bool(init=False)
    skipped = Bool(init=False)

    @action
    def write(self):
        require(self.version < 2 and self.seen == self.version)
        self.version += 1

    @action
    def read(self):
        if self.seen > self.version:
            self.went_back = True
        if self.seen + 1 < self.version:
            self.skipped = True
        self.seen = self.version

    @invariant
    def monotonic(self):
        return not self.went_back

    @invariant
    def no_gaps(self):
        return not self.skipped
"""
HEADLINE = "Claims were lost: no_gaps (and 1 more) may be weaker: the check in read was edited"
ADDED = "+     if self.seen + 2 < self.version:"


@pytest.fixture(autouse=True)
def weakened_project(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "120")
    Path("m.py").write_text(MODEL)
    Path("quorate.toml").write_text('[[check]]\nname = "main"\nmodel = "m.py"\n')
    assert quorate("test", "--update").code == 0
    commit_project()
    edit_model("self.seen + 1", "self.seen + 2")


def assert_leads(text):
    assert HEADLINE in text
    assert ADDED in text
    assert "✓ Verified" not in text


def test_terminal_and_page(quorate):
    result = quorate("test")
    assert result.code == 10
    assert result.out.startswith("lost: no_gaps")
    assert_leads(result.out)
    assert_leads(html.unescape(Path("quorate-out/test-report.html").read_text(encoding="utf-8")))


@pytest.mark.slow
def test_junit_and_job_summary(quorate, monkeypatch):
    assert_leads(html.unescape(quorate("test", "--format", "junit").out))
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    assert quorate("test", "--format", "github").code == 10
    summary = Path("summary.md").read_text(encoding="utf-8").replace("\\", "")
    assert_leads(summary)
    assert HEADLINE in summary.splitlines()[0]


@pytest.mark.slow
def test_updates(quorate):
    refused = quorate("test", "--update-behavior", "--format", "json")
    assert refused.code == 10
    assert ADDED in json.loads(refused.out)["lost_claims"][0]["details"]

    accepted = quorate("test", "--update")
    assert accepted.code == 0
    assert "Lost claims were accepted: no_gaps" in accepted.out
    assert "✓ Verified" not in accepted.out

    commit_project()
    reviewed = quorate("test", "--base", "HEAD~1")
    assert reviewed.code == 0
    assert "Claims were lost since HEAD~1: no_gaps" in reviewed.out
    assert ADDED in reviewed.out
