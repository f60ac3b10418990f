"""The page docs/reference/errors.md, made from the catalogue by `make docs`."""

from __future__ import annotations

import sys

from quorate.compiler.diagnostics import ENTRIES, Entry
from quorate.compiler.diagnostics.builtin_hints import FUNCTIONS, MODULES
from quorate.compiler.diagnostics.entry import MODEL

TOP = """\
# Mistakes in a model

`quorate check` finds these before anything runs, all of a model's at once, and ends with exit code 150. With
`--only-read` it explores nothing. Codes keep their meaning; one that is no longer used is not given to another mistake.

In the examples, a line `# ^^^` marks what is reported in the line above it. Examples begin with

    import random
    from enum import Enum
    from quorate import *

and those that are only a method belong to this model:

"""
GROUPS = {
    "Q0": "Files and declarations",
    "Q1": "Constructs",
    "Q2": "Names and calls",
    "Q3": "Types",
    "Q4": "Loops",
    "Q5": "Writes",
    "Q6": "Actions, processes and properties",
    "Q7": "Databases",
    "Q8": "Proofs for every value of a bound",
    "Q9": "Warnings",
}
REMARKS = {
    "Q8": "These are mistakes for `quorate prove -p NAME=any` alone.\n\n",
    "Q9": "These stop nothing: a check shows them at its end.\n\n",
}


INSTEAD = """
## In place of Python's own functions

A model says all that can happen, and Quorate tries it. So what Python asks the world for has another form in a model:

| Python | in a model |
|---|---|
"""


def page() -> str:
    """The page, as Markdown."""
    parts = [TOP, _python(MODEL), "\n"]
    for start, title in GROUPS.items():
        parts.append(f"\n## {title}\n\n{REMARKS.get(start, '')}")
        parts += ["\n".join(_entry(entry) for entry in ENTRIES if entry.code.startswith(start))]
    parts.append(INSTEAD)
    for cure in dict.fromkeys([*MODULES.values(), *FUNCTIONS.values()]):
        names = [f"`{name}`" for name, one in MODULES.items() if one == cure]
        names += [f"`{name}()`" for name, one in FUNCTIONS.items() if one == cure]
        parts.append(f"| {', '.join(names)} | {cure.replace('|', chr(92) + '|')} |\n")
    return "".join(parts)


def _entry(entry: Entry) -> str:
    return f"### {entry.code}: {entry.title}\n\n{entry.reason} {entry.cure}\n\n{_python(entry.example)}"


def _python(source: str) -> str:
    return f"```python\n{source}```\n"


if __name__ == "__main__":
    sys.stdout.write(page())
