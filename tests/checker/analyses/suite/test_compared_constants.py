"""A baseline covers the parts of a constant that no code names.

Regression: without git history, only the baseline can show these edits, and it missed them.
"""

import re
import shutil
from pathlib import Path

import pytest
from git_projects import commit_project, edit_model

from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled, pytest.mark.usefixtures("without_hunts")]

# `not self.on` keeps the edited property from being vacuous.
MODEL = """\
import collections, dataclasses, enum, functools, operator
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


# Each edit keeps every fingerprint. The test is false before it, and true after it.
UNFINGERPRINTED = {
    "base class": (
        "class Kind: ...\nclass Leader(Kind): ...",
        "Leader(Kind)",
        "Leader",
        "not issubclass(Leader, Kind)",
    ),
    "class of a sequence": ("T = [0]", "T = [0]", "T = (0,)", "not isinstance(T, list)"),
    "class of a mapping": (
        "T = collections.Counter()",
        "Counter()",
        "OrderedDict()",
        "type(T) is not collections.Counter",
    ),
    "default": (
        "@dataclass\nclass Config:\n    n: int = 3",
        "int = 3",
        "int = 9",
        "dataclasses.astuple(Config())[0] > 3",
    ),
}
NOT_VERIFIED = 10, 20
"""The exit codes for a lost claim, such as one with another constant in its scope, and for an undecided edit."""
STEP = "self.x = min(self.x + 1, 2)"


def run_suite(quorate, *options):
    return quorate("test", "--workers", "1", *options).code


def record_assertion(quorate, constants, escape):
    record_baseline(quorate, constants, "self.on")
    edit_model(STEP, f"{STEP}\n        assert {escape} or self.x != 3")
    assert run_suite(quorate, "--update") == Exit.HOLDS


def as_version_2_0():
    """Remove the digests that the baselines of 2.0.0 lack."""
    text, count = re.subn(r'(, )?"interpreted \w+" = "\w+"', "", Path("quorate.lock").read_text())
    assert count
    Path("quorate.lock").write_text(text)


@pytest.mark.parametrize("record", [record_baseline, record_assertion])
@pytest.mark.parametrize("history", ["none", "git", "git and an older baseline"])
@pytest.mark.parametrize("case", UNFINGERPRINTED)
def test_code_in_cpython_depends_on_the_text_of_every_constant(quorate, case, history, record):
    """Regression: these edits weaken a property or an assertion, and were verified."""
    constants, old, new, escape = UNFINGERPRINTED[case]
    record(quorate, constants, escape)
    if "older" in history:
        as_version_2_0()
    if "git" in history:
        commit_project()
    assert run_suite(quorate) == Exit.HOLDS
    edit_model(old, new)
    assert run_suite(quorate) in NOT_VERIFIED
    assert run_suite(quorate, "--update-behavior") != Exit.HOLDS
    assert run_suite(quorate, "--update") == Exit.HOLDS
    assert run_suite(quorate) == Exit.HOLDS


def test_an_action_in_cpython_is_uncompared_after_an_edit_of_an_imported_constant(quorate):
    Path("kinds.py").write_text("from collections import Counter as T")
    record_baseline(quorate, "from kinds import T", "self.on")
    edit_model(STEP, f"{STEP} + len(T())")
    assert run_suite(quorate, "--update") == Exit.HOLDS
    commit_project()
    Path("kinds.py").write_text("from collections import OrderedDict as T")
    assert run_suite(quorate) == Exit.INCONCLUSIVE


def test_two_data_files_cannot_exchange_their_contents(quorate):
    Path("a.txt").write_text("list")
    Path("b.txt").write_text("tuple")
    constants = 'T, U = ([0] if Path(name).read_text() == "list" else (0,) for name in ("a.txt", "b.txt"))'
    record_baseline(quorate, constants, "not isinstance(T, list)")
    Path("a.txt").write_text("tuple")
    Path("b.txt").write_text("list")
    assert run_suite(quorate) == Exit.INCONCLUSIVE


def test_a_method_that_computes_a_constant_counts_as_one(quorate):
    record_baseline(quorate, "", "self.on")
    method = "    @staticmethod\n    def make():\n        return [0]\n\n    @action"
    Path("m.py").write_text(Path("m.py").read_text().replace("    @action", method) + "T = M.make()\n")
    edit_model("(self.on or", "(not isinstance(T, list) or")
    assert run_suite(quorate, "--update") == Exit.HOLDS
    edit_model("return [0]", "return (0,)")
    assert run_suite(quorate) == Exit.INCONCLUSIVE


def test_a_data_file_counts_as_a_constant(quorate):
    Path("kind.txt").write_text("list")
    record_baseline(quorate, 'T = [0] if Path("kind.txt").read_text() == "list" else (0,)', "not isinstance(T, list)")
    assert run_suite(quorate) == Exit.HOLDS
    Path("kind.txt").write_text("tuple")
    assert run_suite(quorate) == Exit.INCONCLUSIVE


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("class Key:", 'class Key:\n    """A key."""'),
        ("class M(Model):", 'class M(Model):\n    """A model."""'),
        ("T = [0]", "T = [\n    0,  # a comment\n]"),
        (STEP, "self.x = min(2, 1 + self.x)"),
    ],
)
def test_docstrings_layout_and_compiled_methods_are_no_constants(quorate, old, new):
    record_baseline(quorate, "T = [0]", "not isinstance(T, list)")
    commit_project()
    edit_model(old, new)
    assert run_suite(quorate) == Exit.HOLDS


SITE = "@dataclass(eq=False)\nclass Site:\n    n: int\n    peers: object = None\n"
# Each constant comes with an expression whose value is `EDITED`.
CYCLES = {
    "dataclass": (SITE + "T = Site(0)\nT.peers = Site(EDITED, T)", "T.peers.n"),
    "ring": (SITE + "T = U = Site(EDITED)\nfor _ in range(60):\n    U = Site(0, U)\nT.peers = U", "T.n"),
    "clique": (SITE + "U = [Site(EDITED) for _ in range(12)]\nfor T in U:\n    T.peers = U", "T.n"),
    "sets": (SITE + "T = Site(EDITED, set())\nT.peers.add(Site(0, {T}))", "T.n * len(T.peers)"),
    "list": ("T = [EDITED]\nT.append(T)", "T[1][0]"),
    "tuple": ("T = EDITED, []\nT[1].append(T)", "T[0]"),
    "dict": ("T = {0: EDITED}\nT[1] = T", "T[1][0]"),
    "partial": ("U = [EDITED]\nT = functools.partial(operator.getitem, U, 0)\nU.append(T)", "T()"),
}


@pytest.mark.parametrize("case", CYCLES)
def test_a_constant_may_contain_itself(quorate, case):
    """Regression: a RecursionError."""
    constants, number = CYCLES[case]
    record_baseline(quorate, constants, f"{number} == 2")
    assert run_suite(quorate) == Exit.HOLDS
    edit_model("EDITED = 1", "EDITED = 2")
    assert run_suite(quorate) in NOT_VERIFIED
