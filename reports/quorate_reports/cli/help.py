"""The command `help`: what Quorate can do, and the options of each command."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from dataclasses import MISSING, Field, dataclass, fields
from pathlib import Path
from typing import Any

from quorate.data.errors import UsageError, nearest
from quorate_reports.cli.command_table import COMMANDS, JOBS, Command
from quorate_reports.cli.options import ENGINE, LIMITS, OUTPUT, argument
from quorate_reports.text.console import NEW, TextPage, write_prose

LAST = (LIMITS, OUTPUT, ENGINE)
"""The groups that stand at the end, in this order."""
WIDEST = 26
"""How wide the column of options may become."""


@dataclass(frozen=True)
class HelpOptions:
    """Show what a command does and its options, or how a model is written."""

    topic: str | None = argument("COMMAND or language", "Without it: all commands.", needed=False)


def write_overview(page: TextPage) -> None:
    """What `quorate` says of itself."""
    page.line("Quorate tries every order of events in a design, and shows how it breaks.")
    page.blank()
    page.verbatim("quorate new jobs.py        write a first model, with a bug in it", indent=2)
    page.verbatim("quorate check jobs.py      find the bug", indent=2)
    page.blank()
    for job, commands in JOBS.items():
        for number, (name, command) in enumerate(commands.items()):
            page.line((f"{'' if number else job:<9}", NEW), f"{name:<13}{command.about}")
    page.blank()
    page.line("quorate COMMAND --help says more.")


def write_help(page: TextPage, name: str, command: Command) -> None:
    """What a command does, its arguments, the usual options, then the others by their groups."""
    _, declared = command.load()
    arguments = [field for field in fields(declared) if "flags" not in field.metadata]
    groups: dict[str, list[Field[Any]]] = {"arguments": arguments}
    for field in fields(declared):
        if field not in arguments:
            groups.setdefault(field.metadata["group"], []).append(field)
    page.line((" ".join(["quorate", name, *map(_placeholder, arguments), "[options]"]), NEW))
    page.blank()
    write_prose(page, inspect.cleandoc(declared.__doc__ or ""))
    for title in sorted(groups, key=lambda title: LAST.index(title) if title in LAST else -1):
        rows = [(_written(field), field.metadata["help"]) for field in groups[title]]
        if rows:
            page.blank()
            page.line((title, NEW))
            _write_rows(page, rows)


def _write_rows(page: TextPage, rows: list[tuple[str, str]]) -> None:
    width = max((len(written) for written, _ in rows if len(written) <= WIDEST), default=0)
    for written, help in rows:
        if len(written) > width:
            page.line(written, indent=2)
            page.line(help, indent=width + 4, hang=0)
        else:
            page.line(f"{written:<{width}}  {help}", indent=2, hang=width + 2)


def _placeholder(field: Field[Any]) -> str:
    name: str = field.metadata["metavar"]
    return name if field.default is MISSING else f"[{name}{' ...' if field.default == () else ''}]"


def _written(field: Field[Any]) -> str:
    """An argument or an option as one writes it."""
    about = field.metadata
    value = about["metavar"] or "|".join(about.get("choices") or ())
    return " ".join(filter(None, [", ".join(about.get("flags", ())), value]))


def run(options: HelpOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Show the help; the exit code."""
    if options.topic is None:
        write_overview(page)
    elif options.topic == "language":
        page.verbatim((Path(__file__).parent / "language.md").read_text(encoding="utf-8"))
    elif options.topic in COMMANDS:
        write_help(page, options.topic, COMMANDS[options.topic])
    else:
        hint = nearest(options.topic, [*COMMANDS, "language"]) or "`quorate help` lists the commands"
        raise UsageError(f"there is no command {options.topic}", hint=hint)
    return 0
