"""A baseline covers the parts of a constant that no code names.

Regression: without git history, only the baseline can show these edits, and it missed them.
"""

import shutil
from pathlib import Path

import pytest
from git_projects import edit_model

from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

# `not self.on` keeps the edited property from being vacuous.
MODEL = """\
import enum
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from types import SimpleNamespace

import numpy

from quorate import *

@dataclass(frozen=True)
class Key:
    name: object
    size: int = 0

EDITED = 1
{constants}

class M(Model):
    x = Int(0, 3, init=0)
    on = Bool(init=False)

    @action
    def step(self):
        self.x = min(self.x + 1, 2)

    @invariant
    def ok(self):
        return not self.on and ({escape} or self.x != 3)
"""
PAIR = "T, U = make(EDITED), make(2)"
# Each escape is false before the edit, and true after it.
CASES = {
    "text": (f'make = lambda n: Key(f"/{{n}}")\n{PAIR}', "T == U"),
    "path": (f'make = lambda n: PurePosixPath(f"/{{n}}")\n{PAIR}', "T == U"),
    "path in a dataclass": (f'make = lambda n: Key(PurePosixPath(f"/{{n}}"))\n{PAIR}', "T == U"),
    "path in the project": (f"make = lambda n: Key(Path(__file__).absolute().with_name(str(n)))\n{PAIR}", "T == U"),
    "subclass of a path": (f"class Name(PurePosixPath): ...\nmake = lambda n: Name(str(n))\n{PAIR}", "T == U"),
    "NumPy scalar": (f"make = numpy.int64\n{PAIR}", "T == U"),
    "long array": ("T = Key(numpy.zeros((40, 40), int))\nT.name[20, 20] = EDITED", "bool(T.name[20, 20] == 2)"),
    "field without a repr": (
        (
            "@dataclass(frozen=True)\nclass Secret:\n    n: int = field(repr=False)\n"
            f"make = lambda n: SimpleNamespace(secret=Secret(n))\n{PAIR}"
        ),
        "T == U",
    ),
    "uncompared field": (
        "@dataclass(frozen=True)\nclass A:\n    n: int = field(compare=EDITED == 1)\nT, U = A(0), A(1)",
        "T == U",
    ),
    "dataclass without equality": (
        "@dataclass(frozen=True, eq=EDITED == 2)\nclass A:\n    n: int\nT, U = A(0), A(0)",
        "T == U",
    ),
    "class of a dataclass": ("class Other(Key): ...\nT, U = (Other if EDITED == 1 else Key)(0), Key(0)", "T == U"),
    "enum looked up by value": ("class E(enum.Enum):\n    A = EDITED\n    B = 3 - EDITED", "E(self.x % 2 + 1) == E.A"),
}


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def record_baseline(quorate, constants, escape):
    Path("m.py").write_text(MODEL.format(constants=constants, escape=escape))
    Path("quorate.toml").write_text('[[check]]\nmodel = "m.py"\n')
    assert quorate("test", "--update", "--workers", "1").code == Exit.HOLDS


@pytest.mark.parametrize("case", CASES)
def test_an_edit_that_weakens_a_property_is_not_verified(quorate, case):
    record_baseline(quorate, *CASES[case])
    assert quorate("test", "--workers", "1").code == Exit.HOLDS
    edit_model("EDITED = 1", "EDITED = 2")
    outcome = quorate("test", "--workers", "1")
    assert outcome.code == Exit.INCONCLUSIVE
    assert "ok was redefined" in outcome.out


@pytest.mark.parametrize("path", ["Path(__file__).absolute().parent", "str(Path(__file__).absolute())"])
def test_a_path_in_the_project_does_not_tie_the_baseline_to_its_folder(quorate, path, tmp_path_factory, monkeypatch):
    record_baseline(quorate, f"T = Key({path})", "T.size == 2")
    monkeypatch.chdir(shutil.copytree(Path.cwd(), tmp_path_factory.mktemp("other") / "project"))
    assert quorate("test", "--workers", "1").code == Exit.HOLDS
