"""Declarative command options: one dataclass generates a command's parser, help and shell completion.

The dataclass's docstring is the command's help text. A field without flags is a positional argument. An option's
default selects its syntax: False makes it a flag, and `()` makes it repeatable. Any other option may be repeated only
if it has a `merge` function. Help lists the common options first, then the others by `group`.
"""

import argparse
import dataclasses
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Literal, assert_never, get_args

from quorate.data.errors import UsageError, did_you_mean
from quorate.host import shell
from quorate.host.files import portable_path
from quorate.language.loading.fault_budgets import merge_faults, parse_faults

MODEL_HELP = "A shipped protocol (raft-paper), a file (my_raft.py, my_raft.py:Raft) or pkg.mod:Class."
LIMITS, OUTPUT, ENGINE = "limits", "output", "engine"
"""Help headings that several commands share."""


def argument(
    metavar: str,
    help: str,
    *,
    type: Callable[[str], Any] = str,
    choices: Sequence[str] | None = None,
    required: bool = True,
) -> Any:
    """Declare a positional argument; `type` converts its text to a value, as in argparse."""
    default = dataclasses.MISSING if required else None
    metadata = {"metavar": metavar, "help": help, "type": type, "choices": choices}
    return dataclasses.field(default=default, metadata=metadata)


def variadic_argument(metavar: str, help: str) -> Any:
    return dataclasses.field(default=(), metadata={"metavar": metavar, "help": help, "type": str, "choices": None})


def option(
    flags: str,
    help: str,
    *,
    default: Any = None,
    metavar: str | None = None,
    type: Callable[[str], Any] = str,
    choices: Sequence[str] | None = None,
    group: str = "options",
    rerun: bool = True,
    merge: Callable[[Any, Any], Any] | None = None,
) -> Any:
    """Declare an option. `flags` lists the short form first ("-o --out"); `merge` combines repeated values.

    `rerun=False` omits the option from reproduction commands, which suits options that only affect presentation.
    """
    metadata = {"flags": flags.split(), "help": help, "metavar": metavar, "type": type, "choices": choices}
    return dataclasses.field(default=default, metadata={**metadata, "group": group, "rerun": rerun, "merge": merge})


def int_range(minimum: int, maximum: int) -> Callable[[str], int]:
    """Return an argparse type that accepts integers from `minimum` to `maximum` inclusive."""

    def parse(text: str) -> int:
        if not re.fullmatch(r"\d{1,9}", text) or not minimum <= int(text) <= maximum:
            raise argparse.ArgumentTypeError(f"{text!r} is not an integer from {minimum} to {maximum}")
        return int(text)

    return parse


# -- shared options


def parameters_option(help: str = "Set a model parameter; repeatable.") -> Any:
    return option("-p --parameter", help, default=(), metavar="NAME=VALUE")


def faults_option() -> Any:
    help = "Inject faults, each at most this many times: crash=1,partition=1,loss=1,duplication=1."
    return option("--faults", help, metavar="FAULTS", type=parse_faults, merge=merge_faults)


def along_option() -> Any:
    help = 'Explore only executions that match this scenario: "time_out(s1), ..., vote".'
    return option("--along", help, metavar="STEPS")


def max_time_option(help: str = "Stop after TIME (90, 90s, 5m, 1h).") -> Any:
    return option("--max-time", help, metavar="TIME", group=LIMITS)


def folder_option() -> Any:
    """Declare the `--out` option. If its field is named `folder`, writability is checked before the command runs."""
    help = "The folder for saved results.  [default: under quorate-out]"
    return option("--out", help, metavar="DIR", type=Path, group=OUTPUT, rerun=False)


def quiet_option() -> Any:
    return option("-q --quiet", "Print only the verdict, without progress.", default=False, rerun=False)


TextOrJson = Literal["text", "json"]


def report_format(formats: Any = TextOrJson) -> Any:
    """Declare the `--format` option with the choices of the `Literal` type `formats`, and `schema`, which `app`
    handles. Annotate the field with that type and match on it exhaustively, so that an unhandled format is a type
    error."""
    choices = (*get_args(formats), "schema")
    help = f"Output format: {', '.join(get_args(formats))}; schema prints the JSON Schema of the json output."
    return option("--format", help, default="text", metavar="FORMAT", choices=choices, group=OUTPUT, rerun=False)


def is_json(output_format: TextOrJson) -> bool:
    match output_format:
        case "json":
            return True
        case "text":
            return False
        case _:
            assert_never(output_format)


# -- parsing and formatting of command lines


def parse_options[Options](
    options_class: type[Options], command: str, args: Sequence[str], *, strict: bool = True
) -> Options:
    """Parse `args` into an `options_class` instance. Raises UsageError for invalid input.

    Unless `strict` is set, missing positional arguments become None.
    """
    fields = {field.name: field for field in dataclasses.fields(options_class)}  # type: ignore[arg-type]
    see_help = f"see `quorate {command} --help`"
    try:
        namespace, unknown = _build_parser(fields.values()).parse_known_intermixed_args(args)
    except argparse.ArgumentError as error:
        raise UsageError(f"{error.argument_name}: {error.message}", hint=see_help) from None
    if unknown:
        flags = [flag for field in fields.values() for flag in field.metadata.get("flags", ())]
        noun = "option" if unknown[0].startswith("-") else "argument"
        hint = parameter_hint(namespace, [*unknown, *getattr(namespace, "more_models", ())])
        hint = hint or did_you_mean(unknown[0].partition("=")[0], flags)
        raise UsageError(f"{command} has no {noun} {unknown[0]}", hint=hint or see_help)
    values = {name: tuple(value) if isinstance(value, list) else value for name, value in vars(namespace).items()}
    for name, value in values.items():
        metadata = fields[name].metadata
        if value is None and strict and fields[name].default is dataclasses.MISSING:
            raise UsageError(f"{metadata['metavar']} is missing", hint=see_help)
        if metadata["choices"] and value is not None and value not in metadata["choices"]:
            raise _invalid_choice(command, metadata, str(value))
    return options_class(**values)


def _invalid_choice(command: str, metadata: Mapping[str, Any], value: str) -> UsageError:
    name, choices = metadata.get("flags", [metadata["metavar"]])[0], metadata["choices"]
    if tuple(choices) == (name,):
        return UsageError(f"{command} has no subcommand {value}", hint=f"run `quorate {command} {name}`")
    hint = did_you_mean(value, choices) or f"use one of {', '.join(choices)}"
    return UsageError(f"{name} cannot be {value}", hint=hint)


def parameter_hint(namespace: Any, unknown: Sequence[str]) -> str | None:
    """Suggest `-p NAME=VALUE` if the first unknown argument looks like an attempt to set a model parameter."""
    if not hasattr(namespace, "parameters"):
        return None
    from quorate_reports.cli.declared_names import read_declared_names

    name, _, value = unknown[0].lstrip("-").replace("-", "_").partition("=")
    params = read_declared_names(getattr(namespace, "model", None) or "").parameters
    if namespace.parameters and namespace.parameters[-1] in params and not unknown[0].startswith("-"):
        # The user wrote `-p servers 3` instead of `-p servers=3`.
        return f"did you mean -p {namespace.parameters[-1]}={unknown[0]}?"
    if name not in params:
        return None
    suggested = value or next((arg for arg in unknown[1:] if not arg.startswith("-")), "...")
    return f"did you mean -p {name}={suggested}?"


def _build_parser(fields: Iterable[dataclasses.Field[Any]]) -> argparse.ArgumentParser:
    # This parser never prints help; a fixed width avoids querying the terminal size.
    formatter = partial(argparse.HelpFormatter, width=80)
    parser = argparse.ArgumentParser(
        usage="", add_help=False, allow_abbrev=False, exit_on_error=False, formatter_class=formatter
    )
    for field in fields:
        kwargs: dict[str, Any] = {name: field.metadata[name] for name in ("metavar", "type")}
        flags, default = field.metadata.get("flags"), field.default
        if flags is None:
            parser.add_argument(field.name, nargs="*" if default == () else "?", **kwargs)
        elif default is False:
            parser.add_argument(*flags, dest=field.name, action="store_true")
        elif default == ():
            parser.add_argument(*flags, dest=field.name, action="append", default=[], **kwargs)
        else:
            once = {"action": _StoreOnceAction, "merge": field.metadata["merge"]}
            parser.add_argument(*flags, dest=field.name, default=default, **once, **kwargs)
    return parser


class _StoreOnceAction(argparse.Action):
    """An argparse action that stores a value. A repeated option is merged if possible, and otherwise rejected."""

    def __init__(self, *args: Any, merge: Callable[[Any, Any], Any] | None, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.merge, self.seen = merge, False

    def __call__(self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, value: Any, *_: Any) -> None:
        if self.seen:
            if self.merge is None:
                raise argparse.ArgumentError(self, "the option is given twice; remove one")
            value = self.merge(getattr(namespace, self.dest), value)
        self.seen = True
        setattr(namespace, self.dest, value)


def shell_command(
    command: str, options: Any, parameters: Mapping[str, object] | None = None, *, syntax: shell.Shell | None = None
) -> str:
    """Return the command line that reproduces a run, by default for the user's shell. `parameters`, if given, replace
    its `-p` options."""
    if parameters is not None:
        texts = {
            name: str(value).lower() if isinstance(value, bool) else str(value) for name, value in parameters.items()
        }
        options = dataclasses.replace(options, parameters=tuple(f"{name}={text}" for name, text in texts.items()))
    return shell.join_command(["quorate", *command.split(), *_options_to_args(options)], syntax)


def _options_to_args(options: Any) -> Iterator[str]:
    for field in dataclasses.fields(options):
        value, metadata = getattr(options, field.name), field.metadata
        if value is None or value == field.default or not metadata.get("rerun", True):
            continue
        if "flags" not in metadata:
            yield from (portable_path(str(item)) for item in (value if isinstance(value, tuple) else (value,)))
        elif value is True:
            yield metadata["flags"][0]
        else:
            for item in value if isinstance(value, tuple) else (value,):
                yield from (metadata["flags"][0], portable_path(item) if isinstance(item, os.PathLike) else str(item))
