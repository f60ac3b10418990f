"""How two versions differ, as text and for programs."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import NOTHING
from quorate.data.trace import Source
from quorate_reports.cli.save_trace import save_or_tell
from quorate_reports.formats.trace_file import trace_to_data
from quorate_reports.text.console import BAD, GOOD, QUIET, WARN, TextPage
from quorate_reports.text.styled import Part
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import count

if TYPE_CHECKING:
    from quorate.analyses.diff.results import Difference, Side
    from quorate.language.model import Model


class DifferencePage:
    """Writes a difference to `page`, and saves its traces to a folder. `reproduce` is the command that finds it."""

    def __init__(self, page: TextPage, errors: TextPage, folder: Path, reproduce: str) -> None:
        self.page, self.errors, self.folder, self.reproduce = page, errors, folder, reproduce

    def head(self, old: str, new: str) -> None:
        """What is compared."""
        self.page.line(("old ", QUIET), printable(old))
        self.page.line(("new ", QUIET), printable(new))
        self.page.blank()

    def difference(self, found: Difference) -> None:
        """How much both have in common, and what only one of them has."""
        page = self.page
        if found.gained.trace is None and not found.refines:
            page.line((NOTHING, WARN), ": the new one takes no step that changes anything of the old one")
            self._counts(found)
        elif found.same:
            page.line(("the same behaviour", GOOD), f": {count(found.common, 'state')}, with the same steps")
        else:
            does, style = ("refines", GOOD) if found.refines else ("does not refine", WARN)
            page.line(f"{count(found.common, 'state')} in common; ", (f"the new version {does} the old one", style))
            self._counts(found)
        for bound in dict.fromkeys(found.bounded):
            page.line(("note: ", WARN), f"steps outside a bound were not compared: {printable(bound)}")

    def _counts(self, found: Difference) -> None:
        sides = (("gained", found.gained), ("lost", found.lost))
        rows: list[list[Part]] = [[title, f"{side.states:,}", f"{side.steps:,}"] for title, side in sides]
        self.page.table(["", "states", "steps"], rows, indent=2, right=" rr")
        for title, side in sides:
            for action, number in side.roots.items():
                where = "from states that both reach"
                self.page.line(f"{title}: ", (printable(action), BAD), f", {count(number, 'step')} {where}", indent=2)

    def first(self, title: str, side: Side, source: Source | None, model: type[Model] | None) -> None:
        """The first behaviour that one of them has alone, if there is any; `source` and `model` are of that one."""
        if side.trace is None:
            return
        page = self.page
        page.blank()
        page.line((f"the first {'behaviour' if len(side.trace.steps) > 1 else 'state'} {title}", BAD))
        write_trace(page, side.trace)
        paths, failure = save_or_tell([side.trace], self.folder / title, self.reproduce, source, model)
        for path in paths:
            page.verbatim(f"saved {path}")
        if failure is not None:
            self.errors.line(("error: ", BAD), failure, wraps=False)

    def end(self) -> None:
        """The command that says it again."""
        self.page.blank()
        self.page.verbatim(f"reproduce: {self.reproduce}")


def difference_to_data(found: Difference) -> dict[str, Any]:
    """A difference for a program."""
    return {
        "same": found.same,
        "refines": found.refines,
        "common": found.common,
        "gained": _side_to_data(found.gained),
        "lost": _side_to_data(found.lost),
        "bounded": list(found.bounded),
    }


def _side_to_data(side: Side) -> dict[str, Any]:
    return {
        "states": side.states,
        "steps": side.steps,
        "actions": dict(side.roots),
        "trace": None if side.trace is None else trace_to_data(side.trace),
    }
