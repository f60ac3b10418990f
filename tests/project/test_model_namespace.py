"""Quorate never reads a public attribute of `Model` that a model may declare itself, such as `successors`."""

import ast
import re
from pathlib import Path

import pytest

from quorate import Int, Model
from quorate.data.errors import Exit
from quorate.language.reserved_names import SETTABLE_NAMES

ROOT = Path(__file__).parents[2]


class Plain(Model):
    """An instance has more attributes than its class."""

    _n = Int(0, 1, init=0)


NAMES = sorted({name for name in dir(Plain()) if not name.startswith("_")} - SETTABLE_NAMES)

RING = """
from quorate import *


class Names:
{declarations}


class Ring(Names, Model):
    size = Param(2, minimum=1)
    Peer = Node(size)
    done = Map(Peer, Bool(), init=False)

    @action(i=Peer)
    def finish(self, i):
        require(not self.done[i])
        self.done[i] = True
        {statement}

    fairness = [weak(finish)]

    @invariant
    def finished_peer_has_run(self):
        return all(not self.done[i] or ({condition}) for i in self.Peer)

    @eventually(i=Peer)
    def finishes(self, i):
        return self.done[i]


class Broken(Ring):
    @invariant
    def idle(self):
        return not any(self.done[i] for i in self.Peer)
"""

SHADOWS = {
    "variables": RING.format(
        declarations="\n".join(f"    {name} = Bool(init=False)" for name in NAMES),
        statement="; ".join(f"self.{name} = True" for name in NAMES),
        condition=" and ".join(f"self.{name}" for name in NAMES),
    ),
    "helpers": RING.format(
        declarations="\n".join(f"    def {name}(self, i):\n        return self.done[i]" for name in NAMES),
        statement="pass",
        condition=" and ".join(f"self.{name}(i)" for name in NAMES),
    ),
}

COMMANDS = [
    ("check ring.py:Ring --no-z3", Exit.HOLDS),
    ("check ring.py:Ring --audit --faults crash --only finished_peer_has_run", Exit.HOLDS),
    ("check ring.py:Broken --report report.html", Exit.SAFETY),
    ("prove ring.py:Ring", Exit.HOLDS),
    ("simulate ring.py:Broken --seed 1", Exit.SAFETY),
    ("show ring.py:Ring", Exit.HOLDS),
    ("diff ring.py:Ring ring.py:Broken", Exit.SAFETY),
    ("mutate ring.py:Ring --at-most 2 --workers 1", Exit.HOLDS),
]


def test_names_include_the_api_for_scripts():
    assert {"initial_states", "successors", "at"} <= set(NAMES)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("shadows", "command", "exit_code"),
    [*(("variables", *command) for command in COMMANDS), ("helpers", *COMMANDS[2])],
)
def test_model_that_declares_every_public_name_runs(quorate, tmp_path, monkeypatch, shadows, command, exit_code):
    (tmp_path / "ring.py").write_text(SHADOWS[shadows], "utf-8")
    monkeypatch.chdir(tmp_path)
    outcome = quorate(*command.split())
    assert outcome.code == exit_code, outcome.out + outcome.err


def test_source_reads_no_public_attribute_of_a_model():
    """Cover the code that the commands above do not reach, as far as it names its models `model`."""
    uses = []
    paths = [*(ROOT / "checker").rglob("*.py"), *(ROOT / "reports").rglob("*.py")]
    assert paths
    suspect = re.compile(rf"model\)?\.({'|'.join(NAMES)})\b")
    for path in paths:
        source = path.read_text("utf-8")
        # The pattern also matches documentation, so parse the files in which it occurs.
        for node in ast.walk(ast.parse(source)) if suspect.search(source) else ():
            is_public = isinstance(node, ast.Attribute) and node.attr in NAMES
            if is_public and ast.unparse(node.value).removesuffix(")").endswith("model"):
                uses.append(f"{path.relative_to(ROOT)}:{node.lineno}: {ast.unparse(node)}")
    assert uses == []
