"""The options of a command, declared once: a dataclass, from which the parser, the help and the completion are made.

Its docstring is the help of the command. A field without a default is an argument. The default of an option says how it
is written: False makes a flag, `()` an option that may be repeated. One whose values can be added up may be, too; any
other is refused when it comes twice, for nobody could say which value counts. Help shows the usual options first, then
the others by their `group`.
"""

from __future__ import annotations

import argparse
import dataclasses
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Literal, TypeAlias, TypeVar, assert_never, get_args

from quorate.data.errors import UsageError, nearest
from quorate.host import shell
from quorate.host.files import portable
from quorate_reports.cli.faults import add_faults, parse_faults

Options = TypeVar("Options")
MODEL = "A name (raft), a file (my_raft.py, my_raft.py:Raft) or pkg.mod:Class."
LIMITS, OUTPUT, ENGINE = "limits", "output", "engine"
"""Groups that several commands have."""


def argument(
    metavar: str,
    help: str,
    *,
    kind: Callable[[str], Any] = str,
    choices: Sequence[str] | None = None,
    needed: bool = True,
) -> Any:
    """An argument; `kind` makes its value of the text."""
    default = dataclasses.MISSING if needed else None
    about = {"metavar": metavar, "help": help, "type": kind, "choices": choices}
    return dataclasses.field(default=default, metadata=about)


def arguments(metavar: str, help: str) -> Any:
    """Declare an argument that may be given any number of times."""
    return dataclasses.field(default=(), metadata={"metavar": metavar, "help": help, "type": str, "choices": None})


def option(
    flags: str,
    help: str,
    *,
    default: Any = None,
    metavar: str | None = None,
    kind: Callable[[str], Any] = str,
    choices: Sequence[str] | None = None,
    group: str = "options",
    again: bool = True,
    add: Callable[[Any, Any], Any] | None = None,
) -> Any:
    """An option with its `flags`, the short one first: "-o --out". `add` makes one value of two.

    `again` says whether it belongs in the command line that does the same again: how an answer is shown does not.
    """
    about = {"flags": flags.split(), "help": help, "metavar": metavar, "type": kind, "choices": choices}
    return dataclasses.field(default=default, metadata={**about, "group": group, "again": again, "add": add})


def number(least: int, most: int) -> Callable[[str], int]:
    """A whole number between two others."""

    def kind(text: str) -> int:
        if not re.fullmatch(r"\d{1,9}", text) or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"{text!r} is no whole number from {least} to {most}")
        return int(text)

    return kind


# -- options that several commands have


def parameters(help: str = "Set a parameter; repeatable.") -> Any:
    """`-p`."""
    return option("-p --parameter", help, default=(), metavar="NAME=VALUE")


def faults() -> Any:
    """`--faults`."""
    help = "What may fail, and how often: crash=1,partition=1,loss=1,duplication=1."
    return option("--faults", help, metavar="FAULTS", kind=parse_faults, add=add_faults)


def along() -> Any:
    """`--along`."""
    help = 'Only runs that take these steps: "time_out(s1), ..., vote".'
    return option("--along", help, metavar="STEPS")


def max_time(help: str = "Stop after TIME (90, 90s, 5m, 1h).") -> Any:
    """`--max-time`."""
    return option("--max-time", help, metavar="TIME", group=LIMITS)


def folder() -> Any:
    """`--out`, for what is saved; a folder that cannot be written to is refused before the command runs."""
    help = "Where counterexamples are saved.  [default: quorate-out/MODEL]"
    return option("--out", help, metavar="DIR", kind=Path, group=OUTPUT, again=False)


def quiet() -> Any:
    """`-q`."""
    return option("-q --quiet", "No progress, and the verdict only.", default=False, again=False)


TextOrJson: TypeAlias = Literal["text", "json"]
"""The formats of most reports."""


def report_format(formats: Any = TextOrJson, *, has_schema: bool = True) -> Any:
    """`--format`, with the formats of a `Literal`, which is the type of the option too. Whoever writes the report
    matches them all, so that a new one is an error until it is written. The schema of the JSON is for all commands."""
    choices = (*get_args(formats), *(["schema"] if has_schema else []))
    help = f"{', '.join(get_args(formats))}{', or schema: the JSON Schema of what json gives' if has_schema else ''}."
    return option("--format", help, default="text", metavar="FORMAT", choices=choices, group=OUTPUT, again=False)


def is_json(form: TextOrJson) -> bool:
    """True for JSON, false for text."""
    match form:
        case "json":
            return True
        case "text":
            return False
        case _:
            assert_never(form)


# -- from words to options, and back


def parse(declared: type[Options], command: str, words: Sequence[str], *, whole: bool = True) -> Options:
    """The options that words of the command line mean. If they are not `whole`, arguments may be missing, and are None.

    Raises UsageError.
    """
    known = {field.name: field for field in dataclasses.fields(declared)}  # type: ignore[arg-type]
    try:
        found, unknown = _parser(known.values()).parse_known_intermixed_args(words)
    except argparse.ArgumentError as error:
        raise UsageError(f"{error.argument_name}: {error.message}", hint=f"quorate {command} --help") from None
    if unknown:
        flags = [flag for field in known.values() for flag in field.metadata.get("flags", ())]
        what = "option" if unknown[0].startswith("-") else "argument"
        hint = _parameter_meant(found, unknown) or nearest(unknown[0].partition("=")[0], flags)
        hint = hint or f"quorate {command} --help"
        raise UsageError(f"{command} has no {what} {unknown[0]}", hint=hint)
    values = {name: tuple(value) if isinstance(value, list) else value for name, value in vars(found).items()}
    for name, value in values.items():
        about = known[name].metadata
        if value is None and whole and known[name].default is dataclasses.MISSING:
            raise UsageError(f"{about['metavar']} is missing", hint=f"quorate {command} --help")
        if about["choices"] and value is not None and value not in about["choices"]:
            hint = nearest(str(value), about["choices"]) or f"there is {', '.join(about['choices'])}"
            raise UsageError(f"{about.get('flags', [about['metavar']])[0]} cannot be {value}", hint=hint)
    return declared(**values)


def _parameter_meant(found: argparse.Namespace, unknown: Sequence[str]) -> str | None:
    """The way to write a parameter of the model that somebody has given as an option or an argument, if it is one."""
    if not hasattr(found, "parameters"):
        return None
    from quorate_reports.cli.declared_names import declared

    name, _, value = unknown[0].lstrip("-").replace("-", "_").partition("=")
    known = declared(getattr(found, "model", None) or "").parameters
    if found.parameters and found.parameters[-1] in known and not unknown[0].startswith("-"):
        # `-p most 3`
        return f"did you mean -p {found.parameters[-1]}={unknown[0]}?"
    if name not in known:
        return None
    given = value or next((word for word in unknown[1:] if not word.startswith("-")), "...")
    return f"did you mean -p {name}={given}?"


def _parser(declared: Iterable[dataclasses.Field[Any]]) -> argparse.ArgumentParser:
    # it shows no help, and need not look how wide the terminal is
    form = partial(argparse.HelpFormatter, width=80)
    parser = argparse.ArgumentParser(
        usage="", add_help=False, allow_abbrev=False, exit_on_error=False, formatter_class=form
    )
    for field in declared:
        about: dict[str, Any] = {name: field.metadata[name] for name in ("metavar", "type")}
        flags, default = field.metadata.get("flags"), field.default
        if flags is None:
            parser.add_argument(field.name, nargs="*" if default == () else "?", **about)
        elif default is False:
            parser.add_argument(*flags, dest=field.name, action="store_true")
        elif default == ():
            parser.add_argument(*flags, dest=field.name, action="append", default=[], **about)
        else:
            adding = {"action": _Once, "add": field.metadata["add"]}
            parser.add_argument(*flags, dest=field.name, default=default, **adding, **about)
    return parser


class _Once(argparse.Action):
    """Keeps the value of an option, and adds up those of one that comes again, or refuses it."""

    def __init__(self, *args: Any, add: Callable[[Any, Any], Any] | None, **rest: Any) -> None:
        super().__init__(*args, **rest)
        self.add, self.is_given = add, False

    def __call__(self, parser: argparse.ArgumentParser, found: argparse.Namespace, value: Any, *_: Any) -> None:
        """Take a value."""
        if self.is_given:
            if self.add is None:
                raise argparse.ArgumentError(self, "it is given twice; leave one out")
            value = self.add(getattr(found, self.dest), value)
        self.is_given = True
        setattr(found, self.dest, value)


def command_line(
    command: str, options: Any, parameters: Mapping[str, object] | None = None, *, syntax: shell.Shell | None = None
) -> str:
    """Return the command line that repeats a run, with these `parameters` if given, by default for the user's shell."""
    if parameters is not None:
        texts = {
            name: str(value).lower() if isinstance(value, bool) else str(value) for name, value in parameters.items()
        }
        options = dataclasses.replace(options, parameters=tuple(f"{name}={text}" for name, text in texts.items()))
    return shell.join(["quorate", *command.split(), *_words(options)], syntax)


def _words(options: Any) -> Iterator[str]:
    for field in dataclasses.fields(options):
        value, about = getattr(options, field.name), field.metadata
        if value is None or value == field.default or not about.get("again", True):
            continue
        if "flags" not in about:
            yield from (portable(str(one)) for one in (value if isinstance(value, tuple) else (value,)))
        elif value is True:
            yield about["flags"][0]
        else:
            for one in value if isinstance(value, tuple) else (value,):
                yield from (about["flags"][0], portable(one) if isinstance(one, os.PathLike) else str(one))
