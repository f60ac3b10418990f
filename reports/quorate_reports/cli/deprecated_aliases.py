"""Translation of deprecated commands and options to the current command-line syntax."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from quorate_reports import extension_table
from quorate_reports.cli.command_table import Subcommand

COMMAND_ALIASES = {
    "verify": "test",
    "list": "examples",
    "lint": "check --only-read",
    "graph": "show",
    "schema": "NAME --format schema",
    "why": "show TRACE --model MODEL --why STEP",
}
"""The replacement of each deprecated command. Uppercase words are placeholders; other arguments are appended."""
LEGACY_POSITIONALS = {"schema": ("NAME",), "why": ("MODEL", "TRACE", "STEP")}
"""The positional arguments in their legacy order. Every option of these commands takes a value."""
OPTION_ALIASES: Mapping[tuple[str, str], Callable[[str], list[str]]] = {
    ("check", "--invariant"): lambda name: ["--only", name],
    ("prove", "--invariant"): lambda name: ["--only", name],
    ("prove", "--unbounded"): lambda name: ["-p", f"{name}=any"],
    # The legacy option counted states from 1; the current one counts steps from 0.
    ("why", "--at"): lambda number: ["--at", str(int(number) - 1) if number.isdecimal() else number],
}
SCHEMA_ALIASES = {"trace": "show", "replay": "show", "trace-check": "check-log"}
"""The command whose output each legacy schema name describes."""
LEGACY_COMMANDS = {
    "replay": Subcommand("quorate show TRACE --model MODEL", "commands.show.legacy_replay", "ReplayOptions"),
    **{name: Subcommand(*fields) for name, fields in extension_table.LEGACY_COMMANDS.items()},
}
"""Deprecated commands with no exact equivalent. Each keeps its implementation; its summary is the replacement."""


def translate_deprecated(argv: Sequence[str]) -> list[str]:
    """Rewrite a command line that uses deprecated syntax; any other is returned unchanged."""
    if not argv:
        return []
    name, *rest = argv
    rest = _translate_options(name, rest)
    if name not in COMMAND_ALIASES:
        return [name, *rest]
    if {"-h", "--help"} & {*rest}:
        return [_current_command_name(name), "--help"]
    positionals, rest = _split_positionals(LEGACY_POSITIONALS.get(name, ()), rest)
    if "NAME" in positionals:
        positionals["NAME"] = _current_command_name(positionals["NAME"])
    elif name == "schema":
        # Without a name, `schema` listed the available schemas.
        return ["help"]
    return [*(positionals.get(word, word) for word in COMMAND_ALIASES[name].split()), *rest]


def _current_command_name(name: str) -> str:
    return COMMAND_ALIASES.get(name, SCHEMA_ALIASES.get(name, name)).split()[0]


def _translate_options(command: str, args: Sequence[str]) -> list[str]:
    translated, remaining = list[str](), iter(args)
    for arg in remaining:
        flag, equals, value = arg.partition("=")
        translate = OPTION_ALIASES.get((command, flag))
        translated += [arg] if translate is None else translate(value if equals else next(remaining, ""))
    return translated


def _split_positionals(names: Sequence[str], args: list[str]) -> tuple[dict[str, str], list[str]]:
    """Bind the leading positional arguments to `names`, and return them with the remaining arguments."""
    if not names:
        return {}, args
    positionals, rest, remaining = list[str](), list[str](), iter(args)
    for arg in remaining:
        if arg.startswith("-"):
            rest += [arg] if "=" in arg else [arg, *([value] if (value := next(remaining, None)) is not None else [])]
        else:
            positionals.append(arg)
    return dict(zip(names, positionals, strict=False)), [*positionals[len(names) :], *rest]
