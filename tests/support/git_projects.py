"""A git repository in the working directory, for the tests that compare a model with its previous version."""

import subprocess
from pathlib import Path


def git(*arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
    subprocess.run(["git", *identity, *arguments], check=True, capture_output=True)


def commit_project():
    assert Path(__file__).parents[2] != Path.cwd(), "the test must first change to a folder of its own"
    git("init")
    git("add", ".")
    git("commit", "-m", "Accept")


def edit_model(*replacements):
    """Replace every occurrence of each old text in `m.py`. Old and new texts alternate."""
    text = Path("m.py").read_text()
    for old, new in zip(replacements[::2], replacements[1::2], strict=True):
        assert old in text
        text = text.replace(old, new)
    Path("m.py").write_text(text)
