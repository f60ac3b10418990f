"""Error hints fix the error when they are followed literally."""

import re
from pathlib import Path

import pytest
from lint_file import lint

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
    """Return the hint of the first error in the model source `text`, or None if it has no errors."""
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
def test_following_hints_fixes_declaration(declared):
    text = SHOP.format(declared=declared)
    for _ in range(3):
        hint = cure_of(text)
        if hint is None:
            break
        suggestion = re.search(r"write ((?:x = )?[^:;]*\))", hint)
        assert suggestion, hint
        assert "..." not in suggestion[1]
        text = SHOP.format(
            declared=f"x = {suggestion[1].removeprefix('x = ')}".replace("T | None", "Guest | None").replace(
                "lo, hi", "0, 2"
            )
        )
    assert cure_of(text) is None


def test_missing_import_hint_gives_import_statement():
    text = SHOP.format(declared="x = Int(0, 2, init=0)").replace(", require", "")
    assert cure_of(text) == "write from quorate import require"


@pytest.mark.parametrize("words", [["-p", "size", "3"], ["--size", "3"], ["size=3"], ["--size=3"]])
def test_wrong_parameter_syntax_suggests_p_option(quorate, words):
    text = SHOP.format(declared="x = Int(0, 2, init=0)\n    size = Param(2)").replace("Option,", "Option, Param,")
    Path("shop.py").write_text(text)
    wrong = quorate("check", "shop.py", *words)
    assert wrong.code == Exit.USAGE
    assert "-p size=3" in wrong.err


def test_a_guessed_import_gets_the_right_name():
    assert cure_of("from quorate import Model, Optional\n") == "did you mean Option?"
    assert cure_of("from quorate import Model, Struct\n") == "write Record(field=T, ...)"


@pytest.mark.parametrize(
    ("declared", "use", "hint"),
    [
        ("x = Map(Guest, Int(0, 1))", "all(self.x[guest] for guest in self.Guest)", "write x = Map("),
        ("x = Set(Guest)", "self.x.isdisjoint(self.Guest)", "write x = Set(Guest, init=set())"),
    ],
)
def test_a_hint_names_the_declaration_that_was_meant(declared, use, hint):
    text = SHOP.format(declared=f"{declared}\n    open = Bool(init=False)")
    assert cure_of(text.replace("self.x == self.x", use)).startswith(hint)
