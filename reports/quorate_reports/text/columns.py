"""The width of a text in terminal columns."""

from __future__ import annotations

OWN_SIGNS = "✓✗→←↺…·×●○─│"
"""The signs beyond ASCII that Quorate itself writes. Each takes one column."""
_WITHOUT_SIGNS = dict.fromkeys(map(ord, OWN_SIGNS))


def columns_of(text: str) -> int:
    """The columns that a text takes."""
    if text.translate(_WITHOUT_SIGNS).isascii() and text.isprintable():
        return len(text)
    # most reports have no other letters, and need not wait for it
    from rich.cells import cell_len

    return cell_len(text)
