"""Advice, in English, on how to apply a model's repair to the real code that the model describes."""

import ast
import os
import re
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from quorate.extensions.repair.results import Mend

MAX_TEST_FILES = 300
COMPARISON_PHRASES: dict[type[ast.cmpop], str] = {
    ast.Eq: "is", ast.NotEq: "is not", ast.Lt: "is less than", ast.LtE: "is at most", ast.Gt: "is more than",
    ast.GtE: "is at least", ast.In: "is in", ast.NotIn: "is not in", ast.Is: "is", ast.IsNot: "is not",
}  # fmt: skip


def find_conformance_test(model: str, folder: Path) -> Path | None:
    """Return the first test file under `folder` that appears to define an `Adapter` for the named model, or None."""
    pattern = re.compile(rf"\bmodel\s*=\s*(\w+\.)?{re.escape(model)}\b")
    for path in islice(_find_test_files(folder), MAX_TEST_FILES):
        text = path.read_text(encoding="utf-8", errors="replace")
        if "Adapter" in text and pattern.search(text):
            return path
    return None


def _find_test_files(folder: Path) -> Iterator[Path]:
    for parent, folders, files in os.walk(folder):
        # Skip virtual environments and tool caches.
        folders[:] = sorted(name for name in folders if not name.startswith((".", "_")) and name != "node_modules")
        yield from (
            Path(parent, name)
            for name in sorted(files)
            if name.endswith(".py") and (name.startswith("test") or name.endswith("_test.py"))
        )


def describe_code_change(change: Mend) -> str | None:
    """Describe how to apply a repair to the implementation, or return None if no sentence template fits."""
    clauses = []
    for location in change.places:
        step = location.method.replace("_", " ")
        # Only the header of an `if` statement matters.
        text = f"{location.text.partition(':')[0]}: ..." if location.text.startswith("if ") else location.text
        match _parse_statements(text):
            case [ast.Expr(value=ast.Call(func=ast.Name(id="require"), args=[condition]))]:
                clauses.append(f"check that {describe_condition(condition)} before you {step}")
            case [ast.If(test=condition)]:
                clauses.append(f"when you {step}, check first that {describe_condition(condition)}")
            case [ast.Assign(targets=[target], value=ast.Call(func=ast.Name(id="max")))]:
                clauses.append(f"when you {step}, never let {_describe_operand(target)} decrease")
            case _:
                return None
    return ", and ".join(clauses)


def _parse_statements(text: str) -> list[ast.stmt]:
    try:
        return ast.parse(text).body
    except SyntaxError:
        # The text is a fragment of a statement, or describes a deletion.
        return []


def describe_condition(condition: ast.expr) -> str:
    """Describe a condition in English: `self.job != Job.DONE` becomes "job is not DONE"."""
    match condition:
        case ast.Compare(left=ast.Call(func=ast.Attribute(attr=name)), ops=[ast.NotIn()]) if name[0].isupper():
            return f"no {name} was sent yet"
        case ast.Compare(left=left, ops=[op], comparators=[right]):
            return f"{_describe_operand(left)} {COMPARISON_PHRASES[type(op)]} {_describe_operand(right)}"
        case ast.BoolOp(op=op, values=values):
            return (" and " if isinstance(op, ast.And) else " or ").join(map(describe_condition, values))
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return f"{_describe_operand(operand)} is false"
    return f"{_describe_operand(condition)} is true"


def _describe_operand(value: ast.expr) -> str:
    """Describe an operand in English: `self.votes[n]` becomes "votes of n"."""
    match value:
        case ast.Attribute(value=ast.Name(), attr=name) | ast.Attribute(value=ast.Attribute(), attr=name):
            return name
        case ast.Subscript(value=inner, slice=key):
            return f"{_describe_operand(inner)} of {_describe_operand(key)}"
        case ast.Call(func=ast.Name(id="len"), args=[inner]):
            return f"the number of {_describe_operand(inner)}"
    return ast.unparse(value)
