"""The `help` command, and the `--help` output of every command."""

import inspect
from collections.abc import Callable
from dataclasses import MISSING, Field, dataclass, fields
from pathlib import Path
from typing import Any

from quorate.data.errors import UsageError, did_you_mean
from quorate_reports.cli.command_table import COMMAND_GROUPS, COMMANDS, Subcommand
from quorate_reports.cli.options import ENGINE, LIMITS, OUTPUT, argument
from quorate_reports.text.console import BOLD, TextPage, write_prose

TRAILING_GROUPS = (LIMITS, OUTPUT, ENGINE)
"""The option groups that help lists last, in this order."""
MAX_FLAG_COLUMN_WIDTH = 26
"""A longer option gets a line of its own above its description."""


@dataclass(frozen=True)
class HelpOptions:
    """Show a command's description and options, or a guide to the modeling language."""

    topic: str | None = argument("COMMAND or language", "If omitted, list all commands.", required=False)


def write_overview(page: TextPage) -> None:
    page.line("Quorate is a model checker for distributed protocols written in Python.")
    page.blank()
    page.verbatim("quorate new jobs.py        write a starter model that has a bug", indent=2)
    page.verbatim("quorate check jobs.py      print a shortest counterexample", indent=2)
    page.blank()
    width = max(map(len, COMMAND_GROUPS)) + 2
    for heading, commands in COMMAND_GROUPS.items():
        for index, (name, command) in enumerate(commands.items()):
            page.line((f"{'' if index else heading:<{width}}", BOLD), f"{name:<13}{command.summary}")
    page.blank()
    page.line("Run `quorate COMMAND --help` for a command's options.")


def write_command_help(page: TextPage, name: str, command: Subcommand) -> None:
    _, options_class = command.load()
    arguments = [field for field in fields(options_class) if "flags" not in field.metadata]
    groups: dict[str, list[Field[Any]]] = {"arguments": arguments}
    for field in fields(options_class):
        if field not in arguments:
            groups.setdefault(field.metadata["group"], []).append(field)
    usage = ["quorate", name, *map(_usage_placeholder, arguments), *(["[options]"] if len(groups) > 1 else [])]
    page.line((" ".join(usage), BOLD))
    page.blank()
    write_prose(page, inspect.cleandoc(options_class.__doc__ or ""))
    for title in sorted(groups, key=lambda title: TRAILING_GROUPS.index(title) if title in TRAILING_GROUPS else -1):
        rows = [(_format_syntax(field), field.metadata["help"]) for field in groups[title]]
        if rows:
            page.blank()
            page.line((title, BOLD))
            _write_option_rows(page, rows)


def _write_option_rows(page: TextPage, rows: list[tuple[str, str]]) -> None:
    width = max((len(syntax) for syntax, _ in rows if len(syntax) <= MAX_FLAG_COLUMN_WIDTH), default=0)
    for syntax, help in rows:
        if len(syntax) > width:
            page.line(syntax, indent=2)
            page.line(help, indent=width + 4, hang=0)
        else:
            page.line(f"{syntax:<{width}}  {help}", indent=2, hang=width + 2)


def _usage_placeholder(field: Field[Any]) -> str:
    name: str = field.metadata["metavar"]
    return name if field.default is MISSING else f"[{name}{' ...' if field.default == () else ''}]"


def _format_syntax(field: Field[Any]) -> str:
    """Format an argument or option for the help listing, such as `-o, --out FILE`."""
    metadata = field.metadata
    value = metadata["metavar"] or "|".join(metadata.get("choices") or ())
    return " ".join(filter(None, [", ".join(metadata.get("flags", ())), value]))


def run(options: HelpOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    if options.topic is None:
        write_overview(page)
    elif options.topic == "language":
        page.verbatim((Path(__file__).parent / "language.md").read_text(encoding="utf-8"))
    elif options.topic in COMMANDS:
        write_command_help(page, options.topic, COMMANDS[options.topic])
    else:
        hint = did_you_mean(options.topic, [*COMMANDS, "language"]) or "`quorate help` lists the commands"
        raise UsageError(f"unknown command {options.topic}", hint=hint)
    return 0
