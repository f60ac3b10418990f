"""Generator of docs/reference/errors.md from the diagnostics catalog, run by `make docs`."""

import sys

from quorate.compiler.builtin_hints import FUNCTION_HINTS, MODULE_HINTS
from quorate.compiler.diagnostics import ENTRIES, Entry
from quorate.compiler.diagnostics.entry import EXAMPLE_MODEL
from quorate.compiler.diagnostics.processes import QUEUE_MODEL
from quorate.compiler.diagnostics.warnings import COUNTER_MODEL
from quorate.extension_table import DIAGNOSTICS, load_hook

INTRODUCTION = """\
# Compile errors and warnings

`quorate check` reports all of a model's compile errors before exploring any state, and exits with code 150.
`--only-read` stops after compiling. Diagnostic codes are never reused.

Some diagnostics are limits of the compiler rather than mistakes. They do not stop a search, which runs that action or
property in CPython ([Q911](#q911-code-that-runs-in-cpython)). One code can stand for both kinds.

In the examples, `# ^^^` marks the reported location. They assume these imports:

    import random
    from dataclasses import dataclass
    from enum import Enum
    from quorate import *

Unless noted, examples without a class belong to this model:

"""
SECTION_TITLES = {
    "Q0": "Files and declarations",
    "Q1": "Unsupported constructs",
    "Q2": "Names and calls",
    "Q3": "Types",
    "Q4": "Loops",
    "Q5": "Writes",
    "Q6": "Actions, processes and properties",
    "Q7": "Databases",
    "Q8": "Parameterized proofs",
    "Q9": "Warnings",
}
SECTION_NOTES = {
    "Q6": f"The process examples, Q610 to Q615, belong to this model:\n\n```python\n{QUEUE_MODEL}```\n\n",
    "Q8": "Only `quorate prove -p NAME=any` reports these errors.\n\n",
    "Q9": f"Warnings do not stop a check. The examples belong to this model:\n\n```python\n{COUNTER_MODEL}```\n\n",
}
REPLACEMENTS_HEADER = """
## Replacements for Python functions

| Python | in a model |
|---|---|
"""


def documented_entries() -> list[Entry]:
    """Return the entries of the core and of the extensions, ordered by code."""
    entries = list(ENTRIES)
    for module in DIAGNOSTICS.values():
        entries += load_hook(module).ENTRIES
    return sorted(entries, key=lambda entry: entry.code)


def render_errors_page() -> str:
    """Return the error reference as Markdown."""
    parts = [INTRODUCTION, _python_code_block(EXAMPLE_MODEL), "\n"]
    for prefix, title in SECTION_TITLES.items():
        parts.append(f"\n## {title}\n\n{_section_note(prefix)}")
        parts += ["\n".join(_format_entry(entry) for entry in documented_entries() if entry.code.startswith(prefix))]
    parts.append(REPLACEMENTS_HEADER)
    for hint in dict.fromkeys([*MODULE_HINTS.values(), *FUNCTION_HINTS.values()]):
        names = [f"`{name}`" for name, text in MODULE_HINTS.items() if text == hint]
        names += [f"`{name}()`" for name, text in FUNCTION_HINTS.items() if text == hint]
        parts.append(f"| {', '.join(names)} | {hint.replace('|', chr(92) + '|')} |\n")
    return "".join(parts)


def _section_note(prefix: str) -> str:
    if prefix in DIAGNOSTICS:
        model = load_hook(DIAGNOSTICS[prefix]).EXAMPLE_MODEL
        return f"Examples without a class belong to this model:\n\n{_python_code_block(model)}\n"
    return SECTION_NOTES.get(prefix, "")


def _format_entry(entry: Entry) -> str:
    explanation = entry.explanation + (" This example runs in CPython." if entry.is_limit else "")
    return f"### {entry.code}: {entry.title}\n\n{explanation}\n\n{_python_code_block(entry.example)}"


def _python_code_block(source: str) -> str:
    return f"```python\n{source}```\n"


if __name__ == "__main__":
    sys.stdout.write(render_errors_page())
