"""Edits of a model that would make its search smaller."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import Diagnostic, join_names

GUIDE = "docs/how-to/reduce-state-space.md"


@dataclass(frozen=True)
class RecordedSenders:
    """Variables in which `handler` records senders only to count them. The expression `count` can replace them."""

    variables: tuple[str, ...]
    handler: str
    count: str


@dataclass(frozen=True)
class RetainedMessages:
    """A default network that `declaration` would replace with a bounded one, after which `errors` need a fix."""

    network: str
    declaration: str
    errors: tuple[Diagnostic, ...]


SizeAdvice: TypeAlias = RecordedSenders | RetainedMessages


def describe_size_advice(advice: SizeAdvice) -> str:
    """Format advice as several lines. The indented one is source code."""
    match advice:
        case RecordedSenders(variables, handler, count):
            names = join_names(variables)
            blanks = "Replace each ... with the value to count. " if "=..." in count else ""
            return (
                f"{handler} records senders in {names} only to count them, and each subset of the senders is a "
                f"separate state. Remove {names}, and count the messages in the network instead:\n"
                f"    {count}\n"
                f"{blanks}Adjust the count for any sender that {handler} ignores or that is recorded from the start. "
                "This assumes that a node acts on having enough messages, not on their order or absence.\n"
                f"Example: {GUIDE}#count-messages-in-the-network"
            )
        case RetainedMessages(network, declaration, errors):
            places = {error: error.span.place() if error.span else "the model" for error in errors}
            fixes = "".join(f"Then fix {place}: {error.with_hint}.\n" for error, place in places.items())
            return (
                f"{network} keeps every message that was ever sent, so old messages multiply the states. "
                "Remove messages on delivery, and limit how many are delayed:\n"
                f"    {declaration}\n{fixes}"
                "The verdict then covers only executions without duplicates, and with at most one late message at a "
                "time. If the check reports a full network, raise the capacity.\n"
                f"Example: {GUIDE}#limit-late-messages"
            )
        case _:
            assert_never(advice)
