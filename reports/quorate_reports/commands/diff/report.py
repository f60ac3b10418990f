"""Text and JSON reports of the behavioral difference between two model versions."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import NOTHING_CHECKED
from quorate.data.trace import Source
from quorate_reports.cli.save_trace import try_save_traces
from quorate_reports.formats.trace_file import trace_to_data
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import pluralize

if TYPE_CHECKING:
    from quorate.analyses.diff.results import Difference, Side
    from quorate.language.model import Model


class DiffReportWriter:
    """A writer of diff reports that also saves example traces to `folder`. `reproduce` is the command line to show."""

    def __init__(self, page: TextPage, errors: TextPage, folder: Path, reproduce: str) -> None:
        self.page, self.errors, self.folder, self.reproduce = page, errors, folder, reproduce

    def write_header(self, old: str, new: str) -> None:
        self.page.line(("old ", DIM), printable(old))
        self.page.line(("new ", DIM), printable(new))
        self.page.blank()

    def write_summary(self, diff: Difference) -> None:
        """Write whether the new version refines the old one, with counts of shared, gained and lost states."""
        page = self.page
        if diff.gained.trace is None and not diff.refines:
            page.line((NOTHING_CHECKED, WARN), ": the new one takes no step that changes anything of the old one")
            self._write_counts(diff)
        elif diff.same:
            page.line(("the same behaviour", GOOD), f": {pluralize(diff.common, 'state')}, with the same steps")
        else:
            verb, style = ("refines", GOOD) if diff.refines else ("does not refine", WARN)
            page.line(f"{pluralize(diff.common, 'state')} in common; ", (f"the new version {verb} the old one", style))
            self._write_counts(diff)
        for bound in dict.fromkeys(diff.bounded):
            page.line(("note: ", WARN), f"steps outside a bound were not compared: {printable(bound)}")

    def _write_counts(self, diff: Difference) -> None:
        sides = (("gained", diff.gained), ("lost", diff.lost))
        rows: list[list[Segment]] = [[title, f"{side.states:,}", f"{side.steps:,}"] for title, side in sides]
        self.page.table(["", "states", "steps"], rows, indent=2, align=" rr")
        for title, side in sides:
            for action, steps in side.roots.items():
                note = "from states that both reach"
                self.page.line(f"{title}: ", (printable(action), BAD), f", {pluralize(steps, 'step')} {note}", indent=2)

    def write_example(self, title: str, side: Side, source: Source | None, model: type[Model] | None) -> None:
        """Write and save the trace that only one version has, if any. `source` and `model` describe that version."""
        if side.trace is None:
            return
        page = self.page
        page.blank()
        page.line((f"the first {'behaviour' if len(side.trace.steps) > 1 else 'state'} {title}", BAD))
        write_trace(page, side.trace)
        paths, failure = try_save_traces([side.trace], self.folder / title, self.reproduce, source, model)
        for path in paths:
            page.verbatim(f"saved {path}")
        if failure is not None:
            self.errors.line(("error: ", BAD), failure, wraps=False)

    def write_footer(self) -> None:
        self.page.blank()
        self.page.verbatim(f"reproduce: {self.reproduce}")


def difference_to_data(diff: Difference) -> dict[str, Any]:
    return {
        "same": diff.same,
        "refines": diff.refines,
        "common": diff.common,
        "gained": _side_to_data(diff.gained),
        "lost": _side_to_data(diff.lost),
        "bounded": list(diff.bounded),
    }


def _side_to_data(side: Side) -> dict[str, Any]:
    return {
        "states": side.states,
        "steps": side.steps,
        "actions": dict(side.roots),
        "trace": None if side.trace is None else trace_to_data(side.trace),
    }
