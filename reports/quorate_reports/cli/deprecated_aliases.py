"""What could be typed in earlier releases, in the words of today: the only place that knows them."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from quorate_reports.cli.command_table import Command

COMMANDS = {
    "verify": "test",
    "list": "examples",
    "lint": "check --only-read",
    "graph": "show",
    "schema": "NAME --format schema",
    "why": "show TRACE --model MODEL --why STEP",
}
"""What stands for each command today. A word in capitals is an argument; what else was typed follows as it is."""
ARGUMENTS = {"schema": ("NAME",), "why": ("MODEL", "TRACE", "STEP")}
"""The arguments in the order of that release. Each option of these commands takes a value."""
OPTIONS: Mapping[tuple[str, str], Callable[[str], list[str]]] = {
    ("check", "--invariant"): lambda name: ["--only", name],
    ("prove", "--invariant"): lambda name: ["--only", name],
    ("prove", "--unbounded"): lambda name: ["-p", f"{name}=any"],
    # states were counted from 1, steps are from 0
    ("why", "--at"): lambda number: ["--at", str(int(number) - 1) if number.isdecimal() else number],
}
SCHEMAS = {"trace": "show", "replay": "show", "trace-check": "check-log"}
"""The commands that give what the schemas of other names are about."""
WHOLE = {
    "replay": Command("quorate show TRACE --model MODEL", "commands.show.legacy_replay", "ReplayOptions"),
    "trace-check": Command(
        "quorate check-log ADAPTER LOG", "commands.conformance.legacy_trace_check", "TraceCheckOptions"
    ),
}
"""Commands that no words of today say whole, with the one that took their place."""


def in_todays_words(words: Sequence[str]) -> list[str]:
    """The command line that means today what `words` meant in their release; the same words if they still do."""
    if not words:
        return []
    name, *rest = words
    rest = _options(name, rest)
    if name not in COMMANDS:
        return [name, *rest]
    if {"-h", "--help"} & {*rest}:
        return [_name_of(name), "--help"]
    given, rest = _arguments(ARGUMENTS.get(name, ()), rest)
    if "NAME" in given:
        given["NAME"] = _name_of(given["NAME"])
    elif name == "schema":
        # it listed their names
        return ["help"]
    return [*(given.get(word, word) for word in COMMANDS[name].split()), *rest]


def _name_of(name: str) -> str:
    """What a command is called today."""
    return COMMANDS.get(name, SCHEMAS.get(name, name)).split()[0]


def _options(command: str, words: Sequence[str]) -> list[str]:
    """The words behind a command, with the options of today."""
    found, left = list[str](), iter(words)
    for word in left:
        flag, equals, value = word.partition("=")
        translate = OPTIONS.get((command, flag))
        found += [word] if translate is None else translate(value if equals else next(left, ""))
    return found


def _arguments(names: Sequence[str], words: list[str]) -> tuple[dict[str, str], list[str]]:
    """The arguments by their names, and what else there is."""
    if not names:
        return {}, words
    given, rest, left = list[str](), list[str](), iter(words)
    for word in left:
        if word.startswith("-"):
            rest += [word] if "=" in word else [word, *([value] if (value := next(left, None)) is not None else [])]
        else:
            given.append(word)
    return dict(zip(names, given, strict=False)), [*given[len(names) :], *rest]
