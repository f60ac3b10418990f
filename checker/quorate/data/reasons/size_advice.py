"""The code that makes a search large, and the edits that would make it smaller."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import Diagnostic

GUIDE = "docs/how-to/reduce-state-space.md"
MAX_SUGGESTIONS = 2
"""The number of edits and commands that a report on an unfinished search offers in all."""


@dataclass(frozen=True)
class DefaultNetwork:
    """A bag or FIFO network that `declaration` would replace with the default one, which covering reduces."""

    network: str
    declaration: str


@dataclass(frozen=True)
class LateMessages:
    """A `declaration` of the network that bounds its late messages, after which `errors` need a fix."""

    declaration: str
    errors: tuple[Diagnostic, ...]
    drops_duplicates: bool


@dataclass(frozen=True)
class LowerBounds:
    """The names of `Bound` parameters, each with a lower value."""

    values: tuple[tuple[str, int], ...]


SizeEdit: TypeAlias = DefaultNetwork | LateMessages | LowerBounds


@dataclass(frozen=True)
class SizeAdvice:
    """A sentence on the code that prevents compilation or covering, if any does, and edits in order of preference."""

    obstacle: str | None
    edits: tuple[SizeEdit, ...]


def describe_size_advice(advice: SizeAdvice) -> str:
    """Format advice as several lines. The indented ones are for copying."""
    return "\n".join(filter(None, [advice.obstacle, *map(_describe_edit, advice.edits)]))


def _describe_edit(edit: SizeEdit) -> str:
    match edit:
        case DefaultNetwork(network, declaration):
            return (
                f"Only handlers read {network}, so check safety on the default network, with --strategy cover:\n"
                f"    {declaration}\n"
                "An invariant that holds there also holds here, but a counterexample may need duplication, loss or "
                "reordering. Results on reachability, liveness and the capacity do not carry over."
            )
        case LateMessages(declaration, errors, drops_duplicates):
            places = {error: error.span.place() if error.span else "the model" for error in errors}
            fixes = "".join(f"Then fix {place}: {error.with_hint}.\n" for error, place in places.items())
            duplicates = ", and without duplicates. If the network is full, raise its capacity" * drops_duplicates
            return (
                "Limit how many messages are delayed, which excludes --strategy cover:\n"
                f"    {declaration}\n{fixes}"
                f"The verdict then covers only executions with at most one late message at a time{duplicates}.\n"
                f"Example: {GUIDE}#limit-late-messages"
            )
        case LowerBounds(values):
            flags = " ".join(f"-p {name}={value}" for name, value in values)
            return f"Lower the bounds, which misses any bug that needs higher values:\n    {flags}"
        case _:
            assert_never(edit)
