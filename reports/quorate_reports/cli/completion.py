"""The `completion` command: Tab completion for bash, zsh and fish."""

import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import Field, dataclass, fields
from pathlib import Path
from typing import Any

from quorate.language.faults.injection import BUDGET_PARAMS
from quorate.language.loading.finder import installed_model_names
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.declared_names import read_class_names, read_declared_names
from quorate_reports.cli.options import argument
from quorate_reports.cli.starter_models import STARTERS
from quorate_reports.text.console import TextPage

SHELLS = ("bash", "zsh", "fish")


@dataclass(frozen=True)
class CompletionOptions:
    """Print a shell script that completes commands, options, models, and their parameters and properties.

    bash: add  eval "$(quorate completion bash)"  to ~/.bashrc

    zsh:  add  eval "$(quorate completion zsh)"  to ~/.zshrc, after compinit

    fish: run  quorate completion fish > ~/.config/fish/completions/quorate.fish
    """

    shell: str = argument("SHELL", "bash, zsh or fish.", choices=SHELLS)
    line: str | None = argument("LINE", "Print the completions of this partial command line instead.", required=False)


def complete_line(line: str) -> list[tuple[str, str]]:
    """Return (completion, description) pairs for the last word of a command line, without running any model."""
    *before, prefix = _split_partial_line(line)
    if len(before) < 2:
        candidates = {name: command.summary for name, command in COMMANDS.items()}
    elif before[1] in COMMANDS:
        candidates = dict(_complete_arguments(before[1], before[2:], prefix))
    else:
        candidates = {}
    return [(word, summary) for word, summary in candidates.items() if word.startswith(prefix) and word != prefix]


def _split_partial_line(line: str) -> list[str]:
    """Split a command line whose last word is still being typed, and so may be empty or lack its closing quote."""
    for quote in ("", "'", '"'):
        try:
            words = shlex.split(line + quote)
        except ValueError:
            continue
        return words if words and not line[-1:].isspace() else [*words, ""]
    return [""]


def _complete_arguments(command: str, before: Sequence[str], prefix: str) -> Iterator[tuple[str, str]]:
    """Yield the flags or values that may come next, given the arguments already typed (`before`)."""
    _, options = COMMANDS[command].load()
    by_flag = {flag: field for field in fields(options) for flag in field.metadata.get("flags", ())}
    arguments = [field for field in fields(options) if "flags" not in field.metadata]
    positionals: list[str] = []
    pending: Field[Any] | None = None
    for word in before:
        if pending is not None:
            pending = None
        elif word in by_flag:
            pending = by_flag[word] if by_flag[word].default is not False else None
        elif not word.startswith("-"):
            positionals.append(word)
    if pending is not None:
        yield from _complete_value(pending, positionals, prefix)
    elif prefix.startswith("-"):
        for flag, field in by_flag.items():
            if field.default == () or not {*field.metadata["flags"]} & {*before}:
                yield flag, field.metadata["help"]
    elif len(positionals) < len(arguments):
        yield from _complete_value(arguments[len(positionals)], positionals, prefix)
    elif arguments and arguments[-1].default == ():
        yield from _complete_value(arguments[-1], positionals, prefix)


def _complete_value(field: Field[Any], positionals: Sequence[str], prefix: str) -> Iterator[tuple[str, str]]:
    """Yield the candidate values of an option or argument, based on its choices, metavar or type."""
    metadata = field.metadata
    if metadata["choices"]:
        yield from ((choice, "") for choice in metadata["choices"])
    elif metadata["metavar"] in COMPLETERS:
        yield from ((word, "") for word in COMPLETERS[metadata["metavar"]](positionals, prefix))
    elif metadata["type"] is Path:
        yield from ((word, "") for word in _complete_path(positionals, prefix))


def _complete_model(args: Sequence[str], prefix: str) -> list[str]:
    location, colon, _ = prefix.rpartition(":")
    if colon:
        return [f"{location}:{name}" for name in read_class_names(location)]
    return [*installed_model_names(), *(name for name in _complete_path(args, prefix) if name.endswith((".py", "/")))]


def _complete_path(args: Sequence[str], prefix: str) -> list[str]:
    folder, slash, _ = prefix.rpartition("/")
    try:
        entries = sorted(Path(f"{folder}/" if slash else ".").iterdir())
    except OSError, ValueError:
        return []
    visible = [entry for entry in entries if not entry.name.startswith(".") and entry.name != "__pycache__"]
    return [f"{folder}{slash}{entry.name}{'/' if entry.is_dir() else ''}" for entry in visible]


def _complete_parameter(args: Sequence[str], prefix: str) -> list[str]:
    return [f"{name}=" for name in read_declared_names(args[0]).parameters] if args else []


def _complete_property(args: Sequence[str], prefix: str) -> list[str]:
    return list(read_declared_names(args[0]).properties) if args else []


COMPLETERS: Mapping[str, Callable[[Sequence[str], str], Sequence[str]]] = {
    "MODEL": _complete_model,
    "TRACE or MODEL": lambda args, prefix: [
        *_complete_model(args, prefix),
        *(f for f in _complete_path(args, prefix) if ".json" in f),
    ],
    "SUITE": lambda args, prefix: [*installed_model_names(), *_complete_path(args, prefix)],
    "STARTER or PROTOCOL": lambda args, prefix: [*STARTERS, *installed_model_names()],
    "COMMAND or language": lambda args, prefix: [*COMMANDS, "language"],
    "NAME=VALUE": _complete_parameter,
    "PROPERTY": _complete_property,
    "FAULTS": lambda args, prefix: [f"{name}=" for name in BUDGET_PARAMS],
}


def run(options: CompletionOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    if options.line is None:
        page.verbatim((Path(__file__).parent / "completions" / f"quorate.{options.shell}").read_text(encoding="utf-8"))
        return 0
    for word, summary in complete_line(options.line):
        page.verbatim(f"{word}\t{summary}" if summary and options.shell != "bash" else word)
    return 0
