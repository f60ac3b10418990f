"""Reconstructs the files that a reader builds by following a page's code blocks in order."""

from __future__ import annotations

import ast
import re
import textwrap
from collections.abc import MutableMapping

BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
"""A fenced code block: its language and its content."""


def take_over(files: MutableMapping[str, str], language: str, block: str, page: str) -> None:
    """Apply a code block to `files`, a map from names to contents. `page` is the text that precedes the block."""
    if language == "diff":
        lines = block.splitlines()
        old = "".join(line[1:] + "\n" for line in lines if not line.startswith("+"))
        new = "".join(line[1:] + "\n" for line in lines if not line.startswith("-"))
        assert files["jobs.py"].count(old) == 1
        files["jobs.py"] = files["jobs.py"].replace(old, new)
    if language == "python":
        # The block belongs to the most recently named file.
        name = re.findall(r"`(\w+\.py)`", page)[-1]
        text = files.get(name, "")
        if block.startswith('"""'):
            assert text in ("", block), f"{name} is not as the page shows it"
        files[name] = edited(text, block) if text and text != block else block


def name_of(statement: ast.stmt) -> object:
    """Return the name that a statement defines, or the module that it imports from."""
    match statement:
        case ast.ImportFrom(module=module):
            return "from", module
        case ast.Assign(targets=[ast.Name(id=name)]):
            return name
        case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
            return name
    return ast.unparse(statement)


def lines_of(statement: ast.stmt) -> slice:
    """Return a statement's line range, including its decorators."""
    first = min([statement.lineno, *(one.lineno for one in getattr(statement, "decorator_list", []))])
    return slice(first - 1, statement.end_lineno)


def edited(text: str, block: str) -> str:
    """Merge a block into a file: replace definitions with the same name, and add the rest.

    An indented block goes into the file's last class.
    """
    is_inner = block.startswith(" ")
    for new in ast.parse(textwrap.dedent(block)).body:
        body = ast.parse(text).body
        body = [one for one in body if isinstance(one, ast.ClassDef)][-1].body if is_inner else body
        lines, old = text.splitlines(), [one for one in body if name_of(one) == name_of(new)]
        written = block.splitlines()[lines_of(new)]
        if old:
            lines[lines_of(old[0])] = written
        elif isinstance(new, ast.Assign) and is_inner:
            lines[lines_of(body[0])] = [*written, *lines[lines_of(body[0])]]
        elif isinstance(new, ast.ImportFrom):
            lines[lines_of(body[0])] = [*lines[lines_of(body[0])], *written]
        else:
            lines += ["", *written]
        text = "\n".join(lines) + "\n"
    return text
