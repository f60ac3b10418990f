"""`quorate new`: each model that it writes has a bug that `quorate check` finds."""

import ast
import json
import os
import re
import shlex
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.cli.starter_models import STARTERS

# the bugs as they are told among programmers, each with the fewest steps in which it can happen, counted by hand
BUGS = {
    "queue": 5,  # take, time out, take again, charge, charge
    "messages": 4,  # two edits, and their messages in the other order
    "cache": 3,  # read, write, store what was read
    "lock": 5,  # lock, expire, lock again, write, write late
    "worker": 4,  # both look, and both book
}

# and the usual repair of each, a line or two
REPAIRS = {
    "queue": ("self.charges += 1", "self.charges = 1  # the payment provider knows the key of the job"),
    "messages": ("self.note[m.dst] = m.text", "self.note[m.dst] = max(m.text, self.note[m.dst])"),
    "cache": (
        "self.cached = None",
        "self.cached = None\n        for r in self.Reader:\n            self.fetched[r] = None",
    ),
    "lock": ("self.written = self.mine[c]", "self.written = max(self.mine[c], self.written)"),
    "worker": ("self.sold += 1", "self.sold = 1  # the seat has a row in the database, which is there or not"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("like", STARTERS)
def test_the_command_that_new_ends_with_finds_the_bug(quorate, like):
    written = quorate("new", "first model.py", "--like", like)
    assert written.code == 0
    program, *words = shlex.split(written.out.splitlines()[-1].partition(":")[2])
    assert program == "quorate"
    assert quorate(*words).code == Exit.SAFETY
    [trace] = Path("quorate-out").rglob("*.trace.json")
    assert len(json.loads(trace.read_text())["steps"]) == BUGS[like] + 1


@pytest.mark.slow_after_first
@pytest.mark.parametrize("like", STARTERS)
def test_the_bug_can_be_repaired(quorate, like):
    quorate("new", "model.py", "--like", like)
    text = Path("model.py").read_text()
    bug, repair = REPAIRS[like]
    assert text.count(bug) == 1
    Path("model.py").write_text(text.replace(bug, repair))
    assert quorate("check", "model.py", "--no-z3").code == Exit.HOLDS


@pytest.mark.slow
@pytest.mark.parametrize("like", ["queue", "cache", "lock", "worker", pytest.param("messages", marks=pytest.mark.full)])
def test_the_repair_is_proved_for_any_number_of_nodes(quorate, like):
    """Nobody writes a lemma, and the model says Node(2)."""
    quorate("new", "model.py", "--like", like)
    path = Path("model.py")
    path.write_text(path.read_text().replace(*REPAIRS[like]))
    proof = json.loads(quorate("prove", "model.py", "--format", "json").out)
    assert proof["verdict"] == "proved"
    assert [item["proof"]["for_any"] for item in proof["properties"]] == [True]


@pytest.mark.slow
@pytest.mark.parametrize("like", STARTERS)
def test_a_proof_shows_the_bug_too(quorate, like):
    """It used to ask for a lemma, since the state in which z3's step begins cannot be reached."""
    quorate("new", "model.py", "--like", like)
    assert quorate("prove", "model.py").code == Exit.SAFETY


def test_every_file_can_be_asked_for(repository):
    files = (repository / "reports/quorate_reports/cli/starters").glob("*.py")
    assert {file.stem for file in files} == STARTERS.keys() == BUGS.keys()


@pytest.mark.parametrize("like", STARTERS)
def test_a_model_fits_a_screen_and_says_what_it_is(repository, like):
    text = (repository / f"reports/quorate_reports/cli/starters/{like}.py").read_text()
    assert ast.get_docstring(ast.parse(text))
    assert max(map(len, text.splitlines())) <= 88
    assert len(text.splitlines()) <= 50


def test_a_file_that_exists_is_left_alone(quorate):
    Path("mine.py").write_text("precious")
    assert quorate("new", "mine.py").code == Exit.USAGE
    assert Path("mine.py").read_text() == "precious"


@pytest.mark.parametrize(
    "name", ["jobs", "jobs.txt", "queue.py", "here/json.py", "quorate.py", ".py", "no/folder.py", "."]
)
def test_a_name_that_would_not_work_is_refused(quorate, name):
    Path("here").mkdir()
    ended = quorate("new", name)
    assert ended.code == Exit.USAGE
    assert not list(Path().rglob("*.*"))
    # the cure, where it is a command, works
    cure = ended.err.rpartition("quorate new ")[2].split()
    if cure and "quorate new " in ended.err:
        assert quorate("new", cure[0]).code == 0


def test_the_readme_does_what_it_says(quorate, repository):
    """Its model is the one that its commands write; they end with the bug, and leave the picture below it."""
    readme = (repository / "README.md").read_text()
    *_, new, check = re.findall(r"^\$ (.*?) *(?:#.*)?$", readme, re.MULTILINE)
    assert quorate(*shlex.split(new)[1:]).code == 0
    assert f"```python\n{Path('jobs.py').read_text()}```" in readme
    assert quorate(*shlex.split(check)[1:]).code == Exit.SAFETY
    drawn = Path("quorate-out/jobs/charged_once.svg").read_text()
    picture = repository / re.findall(r"^!\[.*\]\((.*)\)$", readme, re.MULTILINE)[-1]
    if os.environ.get("QUORATE_UPDATE_GOLDEN"):
        picture.write_text(drawn)
    assert drawn == picture.read_text()
