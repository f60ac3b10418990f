"""The internal exceptions that carry a diagnostic to the point where the compiler collects it."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from quorate.data.errors import Diagnostic, Span


class CompileError(Exception):
    """One error in a model's source. Its code must be in the diagnostics catalog.

    By default it is a mistake, which rejects the model. With `is_limit`, a search runs the code in CPython instead.
    Set it only if CPython gives the code the meaning that its author intends, or else fails visibly.
    """

    def __init__(
        self, code: str, message: str, span: Span | None, hint: str | None = None, *, is_limit: bool = False
    ) -> None:
        # Imported lazily, because a model without errors never needs the catalog.
        from quorate.compiler.diagnostics import ENTRIES

        assert any(entry.code == code for entry in ENTRIES), code
        super().__init__(message)
        self.diagnostic = Diagnostic(code, message, span, hint, is_limit=is_limit)


class CascadingError(CompileError):
    """An error that occurs only because of an earlier error, which is already reported."""


@contextmanager
def as_limits(*codes: str) -> Iterator[None]:
    """Turn the mistakes with these codes into limits, because the code around them may make them valid Python."""
    try:
        yield
    except CompileError as error:
        if error.diagnostic.code in codes:
            error.diagnostic = replace(error.diagnostic, is_limit=True)
        raise


def source_order(diagnostic: Diagnostic) -> tuple[str, int, int]:
    """Return the key that sorts diagnostics by location."""
    span = diagnostic.span
    return (span.path, span.line, span.column) if span is not None else ("", 0, 0)
