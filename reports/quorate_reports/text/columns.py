"""How wide a text is in letters of fixed width."""

from __future__ import annotations

OWN_SIGNS = "✓✗→←↺…·×●○─│"
"""What Quorate itself writes beside ASCII. Each takes one column."""
_WITHOUT_SIGNS = dict.fromkeys(map(ord, OWN_SIGNS))


def columns_of(text: str) -> int:
    """The columns that a text takes."""
    if text.translate(_WITHOUT_SIGNS).isascii() and text.isprintable():
        return len(text)
    # most reports have no other letters, and need not wait for it
    from rich.cells import cell_len

    return cell_len(text)
