"""`quorate check --only-read`: the mistakes in a model, which is not explored."""

from __future__ import annotations

import json
from typing import assert_never

from quorate.data.errors import Exit, UsageError
from quorate_reports.commands.check.options import CheckFormat
from quorate_reports.formats.check_json import lint_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.diagnostics import write_lint


def show_mistakes(model: str, form: CheckFormat, page: TextPage) -> int:
    """Show the mistakes in a model, or in all models of a file, in a format; the exit code.

    Raises UsageError for a format that there is not.
    """
    # most checks are no such reading, and the compiler takes long to import
    from quorate.compiler.lint import lint

    if form == "junit":
        raise UsageError("mistakes cannot be shown as junit", hint="there is text, json, github")
    found = lint(model)
    code = Exit.LOAD if any(one.severity == "error" for one in found) else Exit.HOLDS
    match form:
        case "json":
            page.verbatim(json.dumps(lint_to_data(model, found, code), indent=2))
        case "text":
            write_lint(page, model, found)
        case "github":
            from quorate_reports.formats.github import diagnostic_annotations, no_commands

            with no_commands(page):
                write_lint(page, model, found)
            for line in diagnostic_annotations(found):
                page.verbatim(line)
        case _:
            assert_never(form)
    return code
