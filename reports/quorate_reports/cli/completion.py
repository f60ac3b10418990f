"""The command `completion`: what the shells ask when somebody presses Tab."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import Field, dataclass, fields
from pathlib import Path
from typing import Any

from quorate.language.faults.injection import FAULTS
from quorate.language.loading.finder import shipped_names
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.declared_names import declared, variants
from quorate_reports.cli.options import argument
from quorate_reports.cli.starter_models import STARTERS
from quorate_reports.text.console import TextPage

SHELLS = ("bash", "zsh", "fish")


@dataclass(frozen=True)
class CompletionOptions:
    """Print what makes a shell complete commands, options, models, their parameters and their properties.

    bash: put  eval "$(quorate completion bash)"  into ~/.bashrc

    zsh:  put  eval "$(quorate completion zsh)"  into ~/.zshrc, after compinit

    fish: run  quorate completion fish > ~/.config/fish/completions/quorate.fish
    """

    shell: str = argument("SHELL", "bash, zsh or fish.", choices=SHELLS)
    line: str | None = argument("LINE", "What was typed: what may come next is printed.", needed=False)


def candidates(line: str) -> list[tuple[str, str]]:
    """What the last word of a command line may become, each with a few words about it. No model is run for that."""
    *before, last = _split(line)
    if len(before) < 2:
        found = {name: command.about for name, command in COMMANDS.items()}
    elif before[1] in COMMANDS:
        found = dict(_of_command(before[1], before[2:], last))
    else:
        found = {}
    return [(word, about) for word, about in found.items() if word.startswith(last) and word != last]


def _split(line: str) -> list[str]:
    """The words of a command line; the last one is being typed, and may be empty or lack its closing quote."""
    for closing in ("", "'", '"'):
        try:
            words = shlex.split(line + closing)
        except ValueError:
            continue
        return words if words and not line[-1:].isspace() else [*words, ""]
    return [""]


def _of_command(name: str, before: Sequence[str], last: str) -> Iterator[tuple[str, str]]:
    """The options and arguments that may follow the words of a command."""
    _, options = COMMANDS[name].load()
    by_flag = {flag: field for field in fields(options) for flag in field.metadata.get("flags", ())}
    arguments = [field for field in fields(options) if "flags" not in field.metadata]
    given: list[str] = []
    waiting: Field[Any] | None = None
    for word in before:
        if waiting is not None:
            waiting = None
        elif word in by_flag:
            waiting = by_flag[word] if by_flag[word].default is not False else None
        elif not word.startswith("-"):
            given.append(word)
    if waiting is not None:
        yield from _values(waiting, given, last)
    elif last.startswith("-"):
        for flag, field in by_flag.items():
            if field.default == () or not {*field.metadata["flags"]} & {*before}:
                yield flag, field.metadata["help"]
    elif len(given) < len(arguments):
        yield from _values(arguments[len(given)], given, last)
    elif arguments and arguments[-1].default == ():
        yield from _values(arguments[-1], given, last)


def _values(field: Field[Any], given: Sequence[str], last: str) -> Iterator[tuple[str, str]]:
    """The values that an option or an argument may have. What kind they are is said by the name of the value."""
    about = field.metadata
    if about["choices"]:
        yield from ((choice, "") for choice in about["choices"])
    elif about["metavar"] in VALUES:
        yield from ((word, "") for word in VALUES[about["metavar"]](given, last))
    elif about["type"] is Path:
        yield from ((word, "") for word in _files(given, last))


def _models(given: Sequence[str], last: str) -> list[str]:
    place, colon, _ = last.rpartition(":")
    if colon:
        return [f"{place}:{name}" for name in variants(place)]
    return [*shipped_names(), *(name for name in _files(given, last) if name.endswith((".py", "/")))]


def _files(given: Sequence[str], last: str) -> list[str]:
    folder, slash, _ = last.rpartition("/")
    try:
        entries = sorted(Path(f"{folder}/" if slash else ".").iterdir())
    except (OSError, ValueError):
        return []
    shown = [entry for entry in entries if not entry.name.startswith(".") and entry.name != "__pycache__"]
    return [f"{folder}{slash}{entry.name}{'/' if entry.is_dir() else ''}" for entry in shown]


def _parameters(given: Sequence[str], last: str) -> list[str]:
    return [f"{name}=" for name in declared(given[0]).parameters] if given else []


def _properties(given: Sequence[str], last: str) -> list[str]:
    return list(declared(given[0]).properties) if given else []


VALUES: Mapping[str, Callable[[Sequence[str], str], Sequence[str]]] = {
    "MODEL": _models,
    "TRACE or MODEL": lambda given, last: [*_models(given, last), *(f for f in _files(given, last) if ".json" in f)],
    "SUITE": lambda given, last: [*shipped_names(), *_files(given, last)],
    "STARTER or PROTOCOL": lambda given, last: [*STARTERS, *shipped_names()],
    "COMMAND or language": lambda given, last: [*COMMANDS, "language"],
    "NAME=VALUE": _parameters,
    "PROPERTY": _properties,
    "FAULTS": lambda given, last: [f"{name}=" for name in FAULTS],
}


def run(options: CompletionOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Print the script for a shell, or what may come next; the exit code."""
    if options.line is None:
        page.verbatim((Path(__file__).parent / "completions" / f"quorate.{options.shell}").read_text(encoding="utf-8"))
        return 0
    for word, about in candidates(options.line):
        page.verbatim(f"{word}\t{about}" if about and options.shell != "bash" else word)
    return 0
