"""Generator of docs/reference/errors.md from the diagnostics catalog, run by `make docs`."""

from __future__ import annotations

import sys

from quorate.compiler.builtin_hints import FUNCTION_HINTS, MODULE_HINTS
from quorate.compiler.diagnostics import ENTRIES, Entry
from quorate.compiler.diagnostics.entry import EXAMPLE_MODEL

INTRODUCTION = """\
# Mistakes in a model

`quorate check` finds these before anything runs, all of a model's at once, and ends with exit code 150. With
`--only-read` it explores nothing. Codes keep their meaning; one that is no longer used is not given to another mistake.

In the examples, a line `# ^^^` marks what is reported in the line above it. Examples begin with

    import random
    from enum import Enum
    from quorate import *

and those that are only a method belong to this model:

"""
SECTION_TITLES = {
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
SECTION_NOTES = {
    "Q8": "These are mistakes for `quorate prove -p NAME=any` alone.\n\n",
    "Q9": "These stop nothing: a check shows them at its end.\n\n",
}


REPLACEMENTS_HEADER = """
## In place of Python's own functions

A model says all that can happen, and Quorate tries it. So what Python asks the world for has another form in a model:

| Python | in a model |
|---|---|
"""


def render_errors_page() -> str:
    """Return the error reference as Markdown."""
    parts = [INTRODUCTION, _python_code_block(EXAMPLE_MODEL), "\n"]
    for prefix, title in SECTION_TITLES.items():
        parts.append(f"\n## {title}\n\n{SECTION_NOTES.get(prefix, '')}")
        parts += ["\n".join(_format_entry(entry) for entry in ENTRIES if entry.code.startswith(prefix))]
    parts.append(REPLACEMENTS_HEADER)
    for hint in dict.fromkeys([*MODULE_HINTS.values(), *FUNCTION_HINTS.values()]):
        names = [f"`{name}`" for name, text in MODULE_HINTS.items() if text == hint]
        names += [f"`{name}()`" for name, text in FUNCTION_HINTS.items() if text == hint]
        parts.append(f"| {', '.join(names)} | {hint.replace('|', chr(92) + '|')} |\n")
    return "".join(parts)


def _format_entry(entry: Entry) -> str:
    return f"### {entry.code}: {entry.title}\n\n{entry.reason} {entry.hint}\n\n{_python_code_block(entry.example)}"


def _python_code_block(source: str) -> str:
    return f"```python\n{source}```\n"


if __name__ == "__main__":
    sys.stdout.write(render_errors_page())
