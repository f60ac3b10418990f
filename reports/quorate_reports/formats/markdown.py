"""Escaping for GitHub Flavored Markdown, so that names and conditions are rendered exactly as they were written."""

import re

from quorate_reports.text.values import printable

MARKDOWN_SYNTAX = re.compile(r"[\\`*\[\]<>|~&$]|(?<![^\W_])_|_(?![^\W_])")
"""The characters that can start inline markup. An underscore between letters or digits cannot."""


def escape_markdown(text: str) -> str:
    """Escape text for a paragraph or a table cell."""
    return MARKDOWN_SYNTAX.sub(r"\\\g<0>", printable(text))


def code_span(text: str) -> str:
    """Return a code span whose delimiter is longer than any run of backticks in `text`."""
    fence = "`" * (1 + max(map(len, re.findall("`+", text)), default=0))
    # A renderer removes one space from each end.
    padding = " " if "`" in text or text != text.strip(" ") else ""
    return f"{fence}{padding}{printable(text)}{padding}{fence}"


def code_cell(text: str) -> str:
    """Return a code span for a table, where even a `|` in code would end the cell."""
    return code_span(text).replace("|", "\\|")
