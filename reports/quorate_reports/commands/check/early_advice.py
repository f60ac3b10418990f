"""The advice that a long search prints once, while it runs."""

from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from quorate.compiler.build import ModelBuild
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.reasons.symmetry import advise_on_asymmetry
from quorate.data.search_statistics import Progress, is_slowed_by_python
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.property_selection import select_properties
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.commands.check.next_commands import with_commands
from quorate_reports.commands.check.strategy import chosen_strategy
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.result import write_size_advice
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate_reports.commands.check.options import CheckOptions

ADVICE_SECONDS = 5.0


@dataclass
class EarlyAdvice:
    """A writer of advice to `errors`, once for all searches of a command, and of news at growing intervals."""

    options: CheckOptions
    errors: TextPage
    is_given: bool = False
    has_named_breaks: bool = False
    latest: SizeAdvice = field(default_factory=SizeAdvice)
    news: SizeAdvice = field(default_factory=SizeAdvice)
    """What has been written of the `latest` advice from the other engines of `auto`."""
    next_news: float = field(default_factory=lambda: 2 * ADVICE_SECONDS)

    def on_progress(self, build: ModelBuild, status: ProgressLine, progress: Progress) -> None:
        """Show `progress` in `status`, after the advice if that is due."""
        if not self.is_given and progress.seconds >= ADVICE_SECONDS and progress.choices is None:
            self.is_given = True
            status.clear()
            with OptionalStep("no advice", lambda error: None):
                self._write(build, progress)
        if self.is_given and progress.symmetry_breaks and not self.has_named_breaks:
            status.clear()
            self.errors.line(("note: ", WARN), "the search continues.")
            self._write_breaks(progress)
            self.errors.flush()
        self.latest = progress.advice or self.latest
        if self.latest != self.news and progress.seconds >= self.next_news:
            self.next_news = 2 * progress.seconds
            status.clear()
            self._write_news(build)
        status(progress)

    def _write_news(self, build: ModelBuild) -> None:
        """Write those parts of the advice from the other engines that are new."""
        known = self.news
        advice = self.news = self.latest
        new = SizeAdvice(
            None if advice.obstacle == known.obstacle else advice.obstacle,
            tuple(edit for edit in advice.edits if edit not in known.edits),
            tuple(size for size in advice.finished if size not in known.finished),
        )
        self.errors.line(("note: ", WARN), "the search continues.")
        write_size_advice(self.errors, with_commands(new, build.model, self.options))
        self.errors.flush()

    def _write_breaks(self, progress: Progress) -> None:
        self.has_named_breaks = bool(progress.symmetry_breaks)
        for asymmetry in progress.symmetry_breaks:
            text = f"No symmetry reduction for {asymmetry.node}: {advise_on_asymmetry(asymmetry)}"
            self.errors.line(printable(text), indent=2, hang=2)

    def _write(self, build: ModelBuild, progress: Progress) -> None:
        from quorate.analyses.check.size_advice import advise_on_size

        options = self.options
        selected = select_properties(build.model, options.only or None)
        advice = advise_on_size(build, selected)
        fallback = (
            build.fallback(selected) if is_slowed_by_python(progress.seconds_in_python, progress.seconds) else None
        )
        python_note = fallback and fallback.note
        if not (advice or progress.symmetry_breaks or python_note):
            return
        self.errors.line(("note: ", WARN), "this search is large, and continues.")
        if python_note:
            self.errors.line(printable(f"{python_note.message}."), indent=2, hang=2)
        self._write_breaks(progress)
        if advice is not None:
            # `auto` tries lower bounds by itself.
            is_auto = chosen_strategy(options) == "auto"
            write_size_advice(self.errors, replace(advice, edits=()) if is_auto else advice)
        self.errors.flush()
