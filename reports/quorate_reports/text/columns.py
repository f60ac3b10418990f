"""The display width of a string in terminal columns."""

NARROW_SYMBOLS = "✓✗→←↺…·×●○─│"
"""The non-ASCII symbols that Quorate prints. Each is one column wide."""
_DELETE_SYMBOLS = dict.fromkeys(map(ord, NARROW_SYMBOLS))


def text_width(text: str) -> int:
    """Return the number of terminal columns that `text` occupies."""
    if text.translate(_DELETE_SYMBOLS).isascii() and text.isprintable():
        return len(text)
    # Imported lazily, because rich is slow to load and most reports have no other characters.
    from rich.cells import cell_len

    return cell_len(text)
