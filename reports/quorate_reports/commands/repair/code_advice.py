"""A change of a model as a sentence about the code that a test holds to the model."""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from quorate.analyses.repair.results import Mend

MOST_TESTS = 300
"""The files with tests that are looked at."""
SIGNS: dict[type[ast.cmpop], str] = {
    ast.Eq: "is", ast.NotEq: "is not", ast.Lt: "is less than", ast.LtE: "is at most", ast.Gt: "is more than",
    ast.GtE: "is at least", ast.In: "is in", ast.NotIn: "is not in", ast.Is: "is", ast.IsNot: "is not",
}  # fmt: skip


def held_by(model: str, folder: Path) -> Path | None:
    """A test below a folder that connects code with a model, by the name of its class."""
    said = re.compile(rf"\bmodel\s*=\s*(\w+\.)?{re.escape(model)}\b")
    for path in islice(_tests(folder), MOST_TESTS):
        text = path.read_text(encoding="utf-8", errors="replace")
        if "Adapter" in text and said.search(text):
            return path
    return None


def _tests(folder: Path) -> Iterator[Path]:
    for place, folders, files in os.walk(folder):
        # environments and what tools keep
        folders[:] = sorted(one for one in folders if not one.startswith((".", "_")) and one != "node_modules")
        yield from (
            Path(place, name)
            for name in sorted(files)
            if name.endswith(".py") and (name.startswith("test") or name.endswith("_test.py"))
        )


def in_code(change: Mend) -> str | None:
    """What a change asks of the code; None if no sentence says it."""
    said = []
    for place in change.places:
        step = place.method.replace("_", " ")
        # of a condition only the first line is of interest
        text = f"{place.text.partition(':')[0]}: ..." if place.text.startswith("if ") else place.text
        match _read(text):
            case [ast.Expr(value=ast.Call(func=ast.Name(id="require"), args=[condition]))]:
                said.append(f"check that {in_words(condition)} before you {step}")
            case [ast.If(test=condition)]:
                said.append(f"when you {step}, check first that {in_words(condition)}")
            case [ast.Assign(targets=[target], value=ast.Call(func=ast.Name(id="max")))]:
                said.append(f"when you {step}, never let {_thing(target)} go back")
            case _:
                return None
    return ", and ".join(said)


def _read(text: str) -> list[ast.stmt]:
    try:
        return ast.parse(text).body
    except SyntaxError:
        # a part of a statement, or `without` one
        return []


def in_words(condition: ast.expr) -> str:
    """A condition as one says it: `self.job != Job.DONE` is *job is not DONE*."""
    match condition:
        case ast.Compare(left=ast.Call(func=ast.Attribute(attr=name)), ops=[ast.NotIn()]) if name[0].isupper():
            return f"no {name} was sent yet"
        case ast.Compare(left=left, ops=[op], comparators=[right]):
            return f"{_thing(left)} {SIGNS[type(op)]} {_thing(right)}"
        case ast.BoolOp(op=op, values=values):
            return (" and " if isinstance(op, ast.And) else " or ").join(map(in_words, values))
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return f"{_thing(operand)} is false"
    return f"{_thing(condition)} is true"


def _thing(value: ast.expr) -> str:
    """What a part of a condition is called."""
    match value:
        case ast.Attribute(value=ast.Name(), attr=name) | ast.Attribute(value=ast.Attribute(), attr=name):
            return name
        case ast.Subscript(value=inner, slice=key):
            return f"{_thing(inner)} of {_thing(key)}"
        case ast.Call(func=ast.Name(id="len"), args=[inner]):
            return f"the number of {_thing(inner)}"
    return ast.unparse(value)
