"""The names that reports use for the generated steps, variables and types.

`language/transform/generated_steps.py` reads them.
"""

from collections import Counter
from collections.abc import Iterable

from quorate.extensions.database.frontend.split_transaction import TransactionSplitter
from quorate.extensions.database.program_points import TransactionStep

LABEL_PREFIXES = {"start": "start at ", "commit": "COMMIT of ", "lost commit": "lost COMMIT of ", "statement": ""}
TABLE_TYPES = {
    "seen_row": "row",
    "row": "row",
    "change": "change",
    "version": "version",
    "kept": "saved change",
    "asked": "lock request",
}
"""The label of each type that is generated per table, by the suffix of its name."""
TEMPORARIES = {"answer": "query result", "argument": "query argument"}
"""The label of each kind of numbered local that the front end introduces, such as `answer1_`."""


def label_steps(steps: list[tuple[TransactionSplitter, TransactionStep]]) -> dict[str, str]:
    """Return the name that reports use for each step: its source line and method, numbered if they are ambiguous."""
    labels, counts = dict[str, str](), Counter[str]()
    for splitter, step in steps:
        prefix = LABEL_PREFIXES[step.role]
        if step.server_choice is not None:
            prefix = f"possible {step.server_choice} at {prefix}"
        label = f"{prefix}line {step.node.lineno} in {splitter.name}"
        counts[label] += 1
        labels[step.name] = label if counts[label] == 1 else f"{label} (step {counts[label]})"
    return labels


def label_variables(splitters: Iterable[TransactionSplitter]) -> dict[str, str]:
    """Return the labels of the variables that hold the state of clients. All others are state of the server."""
    labels = {"_doing": "the position in each transaction"}
    for splitter in splitters:
        for local in splitter.locals:
            labels[f"_{splitter.name}_{local}"] = f"{_label_local(local)} in {splitter.name}"
    return labels


def _label_local(name: str) -> str:
    for prefix, label in TEMPORARIES.items():
        number = name[len(prefix) : -1]
        if number.isdecimal() and name == f"{prefix}{number}_":
            return f"{label} {number}"
    return name.strip("_").replace("_is_deleted", " is deleted")


def label_types(tables: Iterable[str]) -> dict[str, str]:
    labels = {"_Place": "position", "_Client": "client"}
    for table in tables:
        labels |= {f"_{table}_{suffix}": f"{table} {label}" for suffix, label in TABLE_TYPES.items()}
    return labels
