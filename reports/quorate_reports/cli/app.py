"""Dispatch of a command line to the command that it names."""

import itertools
import json
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from unicodedata import normalize

from quorate.data.errors import QuorateError, UsageError, did_you_mean
from quorate.host import shell
from quorate.host.console import use_utf8_when_redirected
from quorate.host.interrupt import forbid_abort
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.error_handling import run_reporting_errors
from quorate_reports.cli.options import parse_options
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.version import __version__

HELP_FLAGS = ("-h", "--help")
ABORTABLE_COMMANDS = ("check", "prove", "test")
"""The commands in which Ctrl-C may end compilation. The others report partial results that it would discard."""


def run(
    words: Sequence[str],
    interrupted: Callable[[], bool] | None = None,
    *,
    before_user_code: Callable[[], None] = lambda: None,
) -> int:
    """Run a command line on standard output and standard error, and return its exit code.

    `before_user_code` is called after the command's module is imported and before any model is loaded.
    """
    words = [_normalize_unicode(arg) for arg in words]
    # Read these before parsing, so that even a usage error has the requested format and output folder.
    output_format, out = _flag_value(words, "--format"), _flag_value(words, "--out")
    use_utf8_when_redirected(machine_readable=output_format not in (None, "", "text"))
    page, errors = TextPage.for_stream(sys.stdout), TextPage.for_stream(sys.stderr)
    return run_reporting_errors(
        lambda: _dispatch(words, page, errors, interrupted, before_user_code),
        page=page,
        errors=errors,
        is_json=output_format == "json",
        folder=Path(out) if out and words[0] != "show" else None,
        formatter=_ERROR_FORMATTERS.get(output_format),
    )


def _normalize_unicode(arg: str) -> str:
    """Normalize an argument to NFC, as names in a model are. Paths of existing files stay unchanged."""
    parts = arg.split(":")
    # Unlike `Path.exists`, this does not raise for an argument that is too long to be a file name.
    return arg if arg.isascii() else ":".join(p if os.path.exists(p) else normalize("NFC", p) for p in parts)  # noqa: PTH110


def _dispatch(
    argv: Sequence[str],
    page: TextPage,
    errors: TextPage,
    interrupted: Callable[[], bool] | None,
    before_user_code: Callable[[], None],
) -> int:
    if argv and argv[0] == "--version":
        page.line(f"quorate {__version__}")
        return 0
    if not argv or argv[0] in HELP_FLAGS:
        from quorate_reports.cli.help import write_overview

        write_overview(page)
        return 0 if argv else int(UsageError.exit_code)
    name, *rest = argv
    command = COMMANDS.get(name)
    if command is None:
        raise UsageError(f"unknown command {name}", hint=_unknown_command_hint(argv))
    if any(arg in HELP_FLAGS for arg in rest):
        from quorate_reports.cli.help import write_command_help

        write_command_help(page, name, command)
        return 0
    if name not in ABORTABLE_COMMANDS:
        forbid_abort()
    module, options_class = command.load()
    before_user_code()
    wants_schema = _flag_value(rest, "--format") == "schema"
    # The schema is the same for every model, so the arguments are optional.
    options = parse_options(options_class, name, rest, strict=not wants_schema)
    if wants_schema:
        from quorate_reports.formats.schemas import bundled_schema

        page.verbatim(json.dumps(bundled_schema(name), indent=2))
        return 0
    folder = getattr(options, "folder", None)
    if folder is not None:
        from quorate.host.user_files import require_writable

        require_writable(folder, "--out")
    _warn_about_local_copies(options, errors)
    return int(module.run(options, page, errors, interrupted))


def _warn_about_local_copies(options: object, errors: TextPage) -> None:
    """Warn if a model name selects a bundled protocol although the current folder has a module of the same name."""
    from quorate.language.loading.finder import find_local_module, installed_model_names, split_spec

    for spec in filter(None, [getattr(options, "model", None), *getattr(options, "suites", ())]):
        name = split_spec(spec)[0]
        copy = find_local_module(name.replace("-", "_"))
        if copy is not None and name in installed_model_names() and not Path(name, "quorate.toml").is_file():
            path = f"./{copy.parent}" if copy.name == "__init__.py" else copy
            errors.line(("note: ", WARN), f"{name} refers to the shipped protocol, not to {path}", wraps=False)


def _unknown_command_hint(argv: Sequence[str]) -> str:
    """Suggest a command when the first argument is a model, a trace file or a misspelled command."""
    from quorate.language.loading.finder import is_model_spec

    if argv[0].endswith(".json") or is_model_spec(argv[0]):
        command = "show" if argv[0].endswith(".json") else "check"
        return f"did you mean: {shell.join_command(['quorate', command, *argv])}"
    return did_you_mean(argv[0], COMMANDS) or "`quorate` lists the commands"


def _flag_value(argv: Sequence[str], flag: str) -> str:
    """Return the value of `flag` in an unparsed command line, or "" if the flag is absent."""
    for arg, following in itertools.zip_longest(argv, argv[1:], fillvalue=""):
        if arg == flag:
            return following
        if arg.startswith(f"{flag}="):
            return arg.removeprefix(f"{flag}=")
    return ""


def _format_junit_error(error: QuorateError) -> str:
    from quorate_reports.formats.junit import error_to_junit

    return error_to_junit(error)


def _format_github_error(error: QuorateError) -> str:
    from quorate_reports.formats.github import error_annotations

    return "\n".join(error_annotations(error))


# A machine-readable report must also carry the error that ended the command.
_ERROR_FORMATTERS = {"junit": _format_junit_error, "github": _format_github_error}
