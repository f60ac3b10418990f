"""Cures that are followed to the letter: each must cure."""

import re
from pathlib import Path

import pytest

from quorate.compiler.lint import lint
from quorate.data.errors import Exit, LoadError

SHOP = """\
from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Option, Set, Var, action, invariant, require


class Seat(Enum):
    FREE, HELD = range(2)


class Shop(Model):
    Guest = Node(2)
    {declared}

    @action
    def step(self):
        require(self.x == self.x)

    @invariant
    def fine(self):
        return True
"""


def cure_of(text):
    """What the first mistake in a file says to write."""
    Path("shop.py").write_text(text)
    try:
        found = lint("shop.py")
    except LoadError as error:
        found = error.diagnostics
    wrong = [one for one in found if one.severity == "error"]
    return wrong[0].hint if wrong else None


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "declared",
    [
        "x = Int(0, 2)", "x = Int(1, 2, init=...)", "x = Var(Seat)", "x: Seat = Seat.FREE", "x = True", "x = None",
        "x = Option(Guest)", "x = Map(Guest, Int(0, 1))", "x = Set(Guest, init=...)", "x = Map(Guest, Seat, init=...)",
    ],
)  # fmt: skip
def test_a_declaration_that_follows_its_cure_is_right(declared):
    text = SHOP.format(declared=declared)
    for _ in range(3):
        cure = cure_of(text)
        if cure is None:
            break
        written = re.search(r"write ((?:x = )?[^:;]*\))", cure)
        assert written, cure
        assert "..." not in written[1]
        text = SHOP.format(
            declared=f"x = {written[1].removeprefix('x = ')}".replace("T | None", "Guest | None").replace(
                "lo, hi", "0, 2"
            )
        )
    assert cure_of(text) is None


def test_a_name_that_is_not_imported_is_named_with_its_import():
    text = SHOP.format(declared="x = Int(0, 2, init=0)").replace(", require", "")
    assert cure_of(text) == "write from quorate import require"


@pytest.mark.parametrize("words", [["-p", "size", "3"], ["--size", "3"], ["size=3"], ["--size=3"]])
def test_a_parameter_that_is_written_another_way_is_met_with_its_own(quorate, words):
    text = SHOP.format(declared="x = Int(0, 2, init=0)\n    size = Param(2)").replace("Option,", "Option, Param,")
    Path("shop.py").write_text(text)
    wrong = quorate("check", "shop.py", *words)
    assert wrong.code == Exit.USAGE
    assert "-p size=3" in wrong.err
