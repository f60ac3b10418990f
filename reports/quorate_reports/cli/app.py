"""The command line: from its words to the command that they mean."""

from __future__ import annotations

import itertools
import json
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from unicodedata import normalize

from quorate.data.errors import QuorateError, UsageError, nearest
from quorate.host import shell
from quorate.host.console import use_utf8_when_redirected
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.deprecated_aliases import WHOLE, in_todays_words
from quorate_reports.cli.error_handling import guarded
from quorate_reports.cli.options import parse
from quorate_reports.text.console import WARN, TextPage

HELP = ("-h", "--help")


def run(
    words: Sequence[str],
    interrupted: Callable[[], bool] | None = None,
    *,
    before_user_code: Callable[[], None] = lambda: None,
) -> int:
    """Run a command line on standard output and standard error, and return its exit code.

    `before_user_code` is called when the command's module is imported and no model has been loaded yet.
    """
    words = [_composed(word) for word in words]
    # known also where the words are no command: an error is told in that format, and its details go to that folder
    form, out = _given(words, "--format"), _given(words, "--out")
    use_utf8_when_redirected(is_for_programs=form not in (None, "", "text"))
    page, errors = TextPage.on(sys.stdout), TextPage.on(sys.stderr)
    return guarded(
        lambda: _run(words, page, errors, interrupted, before_user_code),
        page=page,
        errors=errors,
        is_json=form == "json",
        folder=Path(out) if out and words[0] != "show" else None,
        told=_TOLD.get(form),
    )


def _composed(word: str) -> str:
    """A word with each letter in one piece, as a model has its names; a file is called as it is."""
    parts = word.split(":")
    # any text may be asked for, also one too long for a file
    return word if word.isascii() else ":".join(p if os.path.exists(p) else normalize("NFC", p) for p in parts)  # noqa: PTH110


def _run(
    words: Sequence[str],
    page: TextPage,
    errors: TextPage,
    interrupted: Callable[[], bool] | None,
    before_user_code: Callable[[], None],
) -> int:
    if words and words[0] == "--version":
        from importlib.metadata import version

        page.line(f"quorate {version('quorate-checker')}")
        return 0
    if not words or words[0] in HELP:
        from quorate_reports.cli.help import write_overview

        write_overview(page)
        return 0 if words else int(UsageError.exit_code)
    today = in_todays_words(words)
    name, *rest = today
    command = COMMANDS.get(name) or WHOLE.get(name)
    if today != words or name in WHOLE:
        shown = WHOLE[name].about if name in WHOLE else shell.join(["quorate", *today])
        errors.line(("note: ", WARN), f"today this is `{shown}`", wraps=False)
    if command is None:
        raise UsageError(f"there is no command {name}", hint=_meant(words))
    if any(word in HELP for word in rest):
        from quorate_reports.cli.help import write_help

        write_help(page, name, command)
        return 0
    module, declared = command.load()
    before_user_code()
    asks_schema = _given(rest, "--format") == "schema"
    # which says what any model gives, so that none has to be named
    options = parse(declared, name, rest, whole=not asks_schema)
    if asks_schema:
        from quorate_reports.formats.schemas import schema

        page.verbatim(json.dumps(schema(name), indent=2))
        return 0
    folder = getattr(options, "folder", None)
    if folder is not None:
        from quorate_reports.cli.save_trace import refuse_unwritable

        refuse_unwritable(folder, "--out")
    _note_local_copies(options, errors)
    return int(module.run(options, page, errors, interrupted))


def _note_local_copies(options: object, errors: TextPage) -> None:
    """Warn where a name means a shipped protocol although the current folder has a module of that name."""
    from quorate.language.loading.finder import local_module, shipped_names, split_spec

    for spec in filter(None, [getattr(options, "model", None), *getattr(options, "suites", ())]):
        name = split_spec(spec)[0]
        copy = local_module(name.replace("-", "_"))
        if copy is not None and name in shipped_names() and not Path(name, "quorate.toml").is_file():
            path = f"./{copy.parent}" if copy.name == "__init__.py" else copy
            errors.line(("note: ", WARN), f"{name} is the shipped protocol, not {path} in this folder", wraps=False)


def _meant(words: Sequence[str]) -> str:
    """What somebody meant who began with a word that is no command: perhaps a model, or a trace."""
    from quorate.language.loading.finder import names_a_model

    if words[0].endswith(".json") or names_a_model(words[0]):
        command = "show" if words[0].endswith(".json") else "check"
        return f"did you mean: {shell.join(['quorate', command, *words])}"
    return nearest(words[0], COMMANDS) or "`quorate` lists the commands"


def _given(words: Sequence[str], flag: str) -> str:
    """What stands behind a flag, or nothing."""
    for word, following in itertools.zip_longest(words, words[1:], fillvalue=""):
        if word == flag:
            return following
        if word.startswith(f"{flag}="):
            return word.removeprefix(f"{flag}=")
    return ""


def _error_in_junit(error: QuorateError) -> str:
    from quorate_reports.formats.junit import error_to_junit

    return error_to_junit(error)


def _error_in_github(error: QuorateError) -> str:
    from quorate_reports.formats.github import error_annotations

    return "\n".join(error_annotations(error))


# what stands in a report that is for a machine when the command fails
_TOLD = {"junit": _error_in_junit, "github": _error_in_github}
