"""The code that makes a search large, and the parameters that would make it smaller."""

from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import join_names

GUIDE = "docs/how-to/reduce-state-space.md"
MAX_SUGGESTIONS = 2
"""The number of edits and commands that a report on an unfinished search offers in all."""


@dataclass(frozen=True)
class PruneWhenFull:
    """The `networks` whose overflow is all that a search has left to rule out."""

    networks: tuple[str, ...]


@dataclass(frozen=True)
class AcceptCapacity:
    """The outcome of a search that has continued after an overflow, with `networks` that prune when full.

    The properties in `holding` pass there, and `obstacle` says why the whole check does not. `has_options` is False if
    `-p` cannot make the networks prune.
    """

    networks: tuple[str, ...]
    has_options: bool
    holding: tuple[str, ...]
    obstacle: str | None


@dataclass(frozen=True)
class LimitLateMessages:
    """A value for the `late=` of a `network`."""

    network: str
    late: int


@dataclass(frozen=True)
class LowerBounds:
    """The names of `Bound` parameters and pruning capacities, each with a lower value."""

    values: tuple[tuple[str, int], ...]


type SizeEdit = PruneWhenFull | AcceptCapacity | LimitLateMessages | LowerBounds


@dataclass(frozen=True)
class FinishedSize:
    """A smaller instance without a violation: its lowered `parameters`, and the temporal properties that are
    `undecided` there. The command line fills in the `command` that repeats its search without those."""

    parameters: tuple[tuple[str, int], ...]
    undecided: tuple[str, ...]
    idle_actions: tuple[str, ...]
    unreached_goals: tuple[str, ...]
    command: str | None = None


@dataclass(frozen=True)
class SizeAdvice:
    """A sentence on what prevents compilation or covering, edits in order of preference, and the largest sizes that
    were `finished`."""

    obstacle: str | None = None
    edits: tuple[SizeEdit, ...] = ()
    finished: tuple[FinishedSize, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.obstacle or self.edits or self.finished)


def describe_size_advice(advice: SizeAdvice) -> str:
    """Format advice as several lines. The indented ones are for copying."""
    lines = [advice.obstacle, *map(_describe_edit, advice.edits), *map(_describe_finished, advice.finished)]
    return "\n".join(filter(None, lines))


def _describe_finished(size: FinishedSize) -> str:
    lines = ["No violation at a smaller size, which may hide a bug:", f"    {size.command or _flags(size.parameters)}"]
    if size.undecided:
        lines.append(f"Undecided there, and so left out: {join_names(size.undecided)}.")
    if size.idle_actions:
        lines.append(f"Never fired there: {join_names(size.idle_actions)}.")
    if size.unreached_goals:
        lines.append(f"Not reached there: {join_names(size.unreached_goals)}.")
    return "\n".join(lines)


def _flags(values: tuple[tuple[str, int], ...]) -> str:
    return " ".join(f"-p {name}={value}" for name, value in values)


def _pruning_flags(networks: tuple[str, ...]) -> str:
    return " ".join(f"-p {network}.when_full=prune" for network in networks)


def _describe_continued_search(edit: AcceptCapacity) -> str:
    lines = ["The search continued within the capacity, and found no other violation."]
    if edit.holding:
        lines.append(f"Passed within the capacity: {join_names(edit.holding)}.")
    if edit.obstacle is not None:
        lines.append(f"That search did not pass: {edit.obstacle}.")
    if edit.has_options:
        lines += ["To accept the capacity as a bound, add:", f"    {_pruning_flags(edit.networks)}"]
    else:
        lines.append(f"To make the capacity a bound, delete the capacity= of {join_names(edit.networks)}.")
    return "\n".join(lines)


def _describe_edit(edit: SizeEdit) -> str:
    match edit:
        case PruneWhenFull(networks):
            return (
                "The invariants hold within the capacity, but only the exact search can rule out an overflow. "
                f"To make the capacity a bound instead, add:\n    {_pruning_flags(networks)}"
            )
        case AcceptCapacity():
            return _describe_continued_search(edit)
        case LimitLateMessages(network, late):
            return f"Limit the late messages, which misses any bug that needs more:\n    -p {network}.late={late}"
        case LowerBounds(values):
            return f"Lower the bounds, which misses any bug that needs higher values:\n    {_flags(values)}"
        case _:
            assert_never(edit)
