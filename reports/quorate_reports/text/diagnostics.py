"""Compiler-style rendering of a model's errors and warnings."""

from collections.abc import Sequence

from quorate.data.errors import Diagnostic
from quorate.data.nouns import pluralize
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.values import printable

MAX_DIAGNOSTICS = 10


def write_diagnostic(page: TextPage, diagnostic: Diagnostic, *, wraps: bool = True, quiet: bool = False) -> None:
    """Write a diagnostic's location, code and message and, unless `quiet`, its underlined source line and its hint.

    Editors parse the first line, for which `wraps` must be false.
    """
    span = diagnostic.span
    style = BAD if diagnostic.severity == "error" else WARN
    location = f"{printable(span.path)}:{span.line}:{span.column + 1}: " if span is not None else ""
    label = f"{diagnostic.severity}[{diagnostic.code}]" if diagnostic.code else diagnostic.severity
    page.line(location, (label, style), f": {printable(diagnostic.message)}", wraps=wraps)
    if quiet:
        return
    # A span that ends at the start of the file stands for the whole file.
    if span is not None and (span.end_line, span.end_column) != (1, 0) and span.source_line().strip():
        line_number = str(span.line)
        page.line((f"{line_number} | ", DIM), span.source_line(), indent=2, wraps=False)
        page.line((f"{' ' * len(line_number)} | ", DIM), (span.mark(), style), indent=2, wraps=False)
    if diagnostic.hint:
        page.line(("help: ", BOLD), printable(diagnostic.hint), indent=2)


def write_diagnostics(page: TextPage, diagnostics: Sequence[Diagnostic]) -> None:
    """Write the first MAX_DIAGNOSTICS diagnostics, and the number omitted."""
    for diagnostic in diagnostics[:MAX_DIAGNOSTICS]:
        page.blank()
        write_diagnostic(page, diagnostic)
    if len(diagnostics) > MAX_DIAGNOSTICS:
        page.blank()
        page.line(f"and {len(diagnostics) - MAX_DIAGNOSTICS} more; quorate check MODEL --only-read shows them all")


def write_lint_report(page: TextPage, subject: str, diagnostics: Sequence[Diagnostic], *, quiet: bool = False) -> None:
    """Write all diagnostics, followed by the number of errors and warnings in `subject`."""
    for diagnostic in diagnostics:
        write_diagnostic(page, diagnostic, wraps=False, quiet=quiet)
        if not quiet:
            page.blank()
    errors = sum(diagnostic.severity == "error" for diagnostic in diagnostics)
    if not diagnostics:
        page.line(("no errors", GOOD), f" in {printable(subject)}")
        return
    parts = [pluralize(errors, "error")] if errors else []
    parts += [pluralize(len(diagnostics) - errors, "warning")] if len(diagnostics) > errors else []
    page.line((" and ".join(parts), BAD if errors else WARN), f" in {printable(subject)}")
