"""The hook through which a separate package renders results as text and diagrams.

That package registers its renderer as an entry point, which is loaded when the first result is displayed.
"""

import functools
from pathlib import Path
from typing import Any, Protocol

from quorate.data.errors import UsageError

ENTRY_POINT_GROUP = "quorate.renderer"


class Renderer(Protocol):
    """The interface of a plugin that renders results as text and diagrams."""

    def line(self, result: Any) -> str:
        """Return a one-line summary for `repr`."""

    def text(self, result: Any) -> str:
        """Return the full report for a terminal."""

    def html(self, result: Any) -> str:
        """Return the HTML for a notebook."""

    def save(self, result: Any, path: Path) -> None:
        """Write the result to a file in the format that the file's suffix selects."""


@functools.cache
def load_renderer() -> Renderer:
    """Return the installed renderer. Raise UsageError if there is none."""
    # Imported lazily, because it is slow to import and only printing needs it.
    from importlib.metadata import entry_points

    for entry in entry_points(group=ENTRY_POINT_GROUP):
        renderer: Renderer = entry.load()
        return renderer
    raise UsageError(f"no installed package provides the entry point {ENTRY_POINT_GROUP}", hint="reinstall Quorate")


class Renderable:
    """A mixin that delegates `repr`, `str` and notebook display to the installed renderer."""

    def __repr__(self) -> str:
        return load_renderer().line(self)

    def __str__(self) -> str:
        return load_renderer().text(self)

    def _repr_html_(self) -> str:
        return load_renderer().html(self)
