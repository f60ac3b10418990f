"""How results look in Python: a package that draws and words them names its renderer in an entry-point group.

Nothing here draws or words anything. The renderer is loaded when the first result is shown, and not before.
"""

from __future__ import annotations

import functools
from pathlib import Path
from typing import Any, Protocol

from quorate.data.errors import UsageError

GROUP = "quorate.renderer"
"""The entry-point group that names the renderer."""


class Renderer(Protocol):
    """Turns results into text and drawings."""

    def line(self, shown: Any) -> str:
        """One line, as a repr."""

    def text(self, shown: Any) -> str:
        """What a terminal shows."""

    def html(self, shown: Any) -> str:
        """What a notebook shows."""

    def save(self, shown: Any, path: Path) -> None:
        """Write it to a file, in the format that the ending of its name says."""


@functools.cache
def renderer() -> Renderer:
    """The renderer that is installed. Raises UsageError if there is none."""
    # slow to import, and of no use to one who prints nothing
    from importlib.metadata import entry_points

    for entry in entry_points(group=GROUP):
        found: Renderer = entry.load()
        return found
    raise UsageError(f"no package is installed that names a {GROUP}", hint="install Quorate again")


class Shown:
    """What the renderer can show: its repr is one line, its str the text of a terminal; a notebook shows a drawing."""

    def __repr__(self) -> str:
        return renderer().line(self)

    def __str__(self) -> str:
        return renderer().text(self)

    def _repr_html_(self) -> str:
        return renderer().html(self)
