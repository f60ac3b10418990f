"""The advice that a long search prints once, while it runs."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from quorate.compiler.build import ModelBuild
from quorate.data.reasons.size_advice import MAX_SUGGESTIONS
from quorate.data.reasons.symmetry import advise_on_asymmetry
from quorate.data.results import Progress
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.property_selection import select_properties
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.commands.check.strategy import chosen_strategy, needs_exact_search
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.result import write_size_advice
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate_reports.commands.check.options import CheckOptions

ADVICE_SECONDS = 5.0
USE_AUTO = "Add --strategy auto, which may finish sooner, but gives up exact counts and shortest counterexamples."


@dataclass
class EarlyAdvice:
    """A writer of advice to `errors`, at most once for all searches of a command."""

    options: CheckOptions
    errors: TextPage
    is_given: bool = False

    def on_progress(self, build: ModelBuild, status: ProgressLine, progress: Progress) -> None:
        """Show `progress` in `status`, after the advice if that is due."""
        if not self.is_given and progress.seconds >= ADVICE_SECONDS and progress.choices is None:
            self.is_given = True
            status.clear()
            with OptionalStep("no advice", lambda error: None):
                self._write(build, progress)
        status(progress)

    def _write(self, build: ModelBuild, progress: Progress) -> None:
        from quorate.analyses.check.size_advice.advise import advise_on_size

        options = self.options
        selected = select_properties(build.model, options.only or None)
        advice = advise_on_size(build, selected, deadlock=options.deadlock)
        offers_auto = chosen_strategy(options, build.model) == "exact" and not needs_exact_search(options)
        if not (advice or offers_auto or progress.symmetry_breaks):
            return
        self.errors.line(("note: ", WARN), "this search is large, and continues.")
        for asymmetry in progress.symmetry_breaks:
            text = f"No symmetry reduction for {asymmetry.node}: {advise_on_asymmetry(asymmetry)}"
            self.errors.line(printable(text), indent=2, hang=2)
        if advice is not None:
            write_size_advice(self.errors, replace(advice, edits=advice.edits[: MAX_SUGGESTIONS - offers_auto]))
        if offers_auto:
            self.errors.line(USE_AUTO, indent=2, hang=0)
        self.errors.flush()
