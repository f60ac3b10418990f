"""Text and JSON reports of the behavioral difference between two model versions."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import NOTHING_CHECKED
from quorate.data.nouns import pluralize
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate.execution.trace_files.trace_model_lookup import trace_source
from quorate.language.transform.generated_steps import step_label
from quorate_reports.cli.options import shell_command
from quorate_reports.cli.save_trace import try_save_traces
from quorate_reports.commands.diff.options import DiffOptions
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.analyses.diff.results import Difference, Side
    from quorate.language.model import Model


class DiffReportWriter:
    """A writer of diff reports. The text report also saves its example traces."""

    def __init__(self, options: DiffOptions, page: TextPage, errors: TextPage) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.reproduce = shell_command("diff", options)

    def write_json(self, diff: Difference, details: dict[str, Any], code: int) -> None:
        data = {
            "old": self.options.old,
            "new": self.options.new,
            "same": diff.same,
            "refines": diff.refines,
            "common": diff.common,
            "gained": _diff_side_to_data(diff.gained),
            "lost": _diff_side_to_data(diff.lost),
            "bounded": list(diff.bounded),
            **details,
            "exit_code": int(code),
            "reproduce": self.reproduce,
        }
        self.page.verbatim(json.dumps(data, indent=2))

    def write_text(self, diff: Difference, write_details: Callable[[], None], old: Model | None, new: Model) -> None:
        """Write the text report, calling `write_details` after the header. `old` is None for a TLA+ specification."""
        self.page.line(("old ", DIM), printable(self.options.old))
        self.page.line(("new ", DIM), printable(self.options.new))
        self.page.blank()
        write_details()
        self._write_summary(diff, old, new)
        self._write_example_trace("gained", diff.gained, self.options.new, new)
        self._write_example_trace("lost", diff.lost, self.options.old, old)
        self.page.blank()
        self.page.verbatim(f"reproduce: {self.reproduce}")

    def _write_summary(self, diff: Difference, old: Model | None, new: Model) -> None:
        """Write whether the new version refines the old one, with counts of shared, gained and lost states."""
        page = self.page
        if diff.gained.trace is None and not diff.refines:
            page.line((NOTHING_CHECKED, WARN), ": no step of the new version changes a variable of the old one")
            self._write_counts(diff, old, new)
        elif diff.same:
            page.line(("the same behavior", GOOD), f": {pluralize(diff.common, 'state')}, with the same steps")
        else:
            verb, style = ("refines", GOOD) if diff.refines else ("does not refine", WARN)
            page.line(f"{pluralize(diff.common, 'state')} in common; ", (f"the new version {verb} the old one", style))
            self._write_counts(diff, old, new)
        for bound in dict.fromkeys(diff.bounded):
            page.line(("note: ", WARN), f"steps pruned by a bound were not compared: {printable(bound)}")

    def _write_counts(self, diff: Difference, old: Model | None, new: Model) -> None:
        sides = (("gained", diff.gained), ("lost", diff.lost))
        rows: list[list[Segment]] = [[title, f"{side.states:,}", f"{side.steps:,}"] for title, side in sides]
        self.page.table(["", "states", "steps"], rows, indent=2, align=" rr")
        for (title, side), model in zip(sides, (new, old), strict=True):
            for action, steps in side.roots.items():
                label = printable(step_label(model, action))
                note = "from states that both reach"
                self.page.line(f"{title}: ", (label, BAD), f", {pluralize(steps, 'step')} {note}", indent=2)

    def _write_example_trace(self, title: str, side: Side, spec: str, model: Model | None) -> None:
        """Write and save the trace that only one version has, if any. `spec` and `model` identify that version."""
        if side.trace is None:
            return
        page = self.page
        page.blank()
        page.line((f"{'a shortest behavior' if len(side.trace.steps) > 1 else 'an initial state'} {title}", BAD))
        write_trace(page, side.trace)
        folder = (self.options.folder or Path("quorate-out") / "diff") / title
        source, model_class = (None, None) if model is None else (trace_source(spec, self.options.faults), type(model))
        paths, failure = try_save_traces([side.trace], folder, self.reproduce, source, model_class)
        for path in paths:
            page.verbatim(f"saved {path}")
        if failure is not None:
            self.errors.line(("error: ", BAD), failure, wraps=False)


def _diff_side_to_data(side: Side) -> dict[str, Any]:
    return {
        "states": side.states,
        "steps": side.steps,
        "actions": dict(side.roots),
        "trace": None if side.trace is None else trace_to_data(side.trace),
    }
