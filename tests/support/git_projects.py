"""A git repository in the working directory, for the tests that compare a model with its previous version."""

import subprocess
from pathlib import Path

from quorate import run_suite

_BASELINES = {}


def git(*arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
    subprocess.run(["git", *identity, *arguments], check=True, capture_output=True)


def commit_project():
    assert Path(__file__).parents[2] != Path.cwd(), "the test must first change to a folder of its own"
    git("init")
    git("add", ".")
    git("commit", "-m", "Accept")


def record_project(model, suite):
    """Write `m.py`, its suite and their baseline. Only the first test with these texts runs the suite."""
    Path("m.py").write_text(model)
    Path("quorate.toml").write_text(suite)
    if (model, suite) not in _BASELINES:
        run_suite(update=True, workers=1).assert_verified()
        _BASELINES[model, suite] = Path("quorate.lock").read_bytes()
    Path("quorate.lock").write_bytes(_BASELINES[model, suite])


def edit_model(*replacements):
    """Replace every occurrence of each old text in `m.py`. Old and new texts alternate."""
    text = Path("m.py").read_text()
    for old, new in zip(replacements[::2], replacements[1::2], strict=True):
        assert old in text
        text = text.replace(old, new)
    Path("m.py").write_text(text)
