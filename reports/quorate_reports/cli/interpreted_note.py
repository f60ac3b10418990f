"""The note that a command prints before it runs a part of a model in CPython."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.compiler.build import ModelBuild
    from quorate.language.properties.base import Property


def announce_interpreted_code(errors: TextPage, build: ModelBuild, selected: Sequence[Property] | None = None) -> None:
    """Name the code that does not compile, if there is any, and its cost. Raise LoadError for a mistake."""
    fallback = build.fallback(selected)
    if fallback is not None and fallback.note is not None:
        errors.line(("note: ", WARN), printable(fallback.note.message), hang=2)
        errors.flush()
