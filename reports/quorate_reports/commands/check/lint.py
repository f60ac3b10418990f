"""`quorate check --only-read`: reports a model's diagnostics without exploring its state space."""

from __future__ import annotations

import json
from typing import assert_never

from quorate.data.errors import Exit, UsageError
from quorate_reports.commands.check.options import CheckFormat
from quorate_reports.formats.check_json import lint_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.diagnostics import write_lint_report


def run_lint(model: str, output_format: CheckFormat, page: TextPage) -> int:
    """Report the diagnostics of a model, or of every model in a file, and return the exit code.

    Raises UsageError for the JUnit format, which is unsupported.
    """
    # Imported lazily: the compiler is slow to import, and most checks do not lint.
    from quorate.compiler.lint import lint

    if output_format == "junit":
        raise UsageError("--only-read does not support --format junit", hint="use text, json or github")
    diagnostics = lint(model)
    code = Exit.LOAD if any(item.severity == "error" for item in diagnostics) else Exit.HOLDS
    match output_format:
        case "json":
            page.verbatim(json.dumps(lint_to_data(model, diagnostics, code), indent=2))
        case "text":
            write_lint_report(page, model, diagnostics)
        case "github":
            from quorate_reports.formats.github import diagnostic_annotations, suspend_workflow_commands

            with suspend_workflow_commands(page):
                write_lint_report(page, model, diagnostics)
            for line in diagnostic_annotations(diagnostics):
                page.verbatim(line)
        case _:
            assert_never(output_format)
    return code
