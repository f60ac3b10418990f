"""One check of a command line: searched within its limits, and saved with its pictures."""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import quorate
from quorate.compiler.build import Build
from quorate.data.errors import UsageError
from quorate.data.reasons.advice import BrokenOnPurpose, NeverCalled, Note, Untaken
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated
from quorate_reports.cli.options import command_line
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.cli.quantities import parse_bytes, parse_count, parse_seconds
from quorate_reports.cli.save_trace import default_folder, save_or_tell, write_file
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.check.notes import never_called, never_happened, variant_note
from quorate_reports.commands.check.spill_to_disk import has_outgrown, new_folder
from quorate_reports.commands.disk_search.dask_cluster import workers_of
from quorate_reports.text.console import BAD, WARN, TextPage
from quorate_reports.text.result import violations
from quorate_reports.text.wording import memory

if TYPE_CHECKING:
    from quorate import LayoutReport
    from quorate.language.model import Model
    from quorate.language.properties.base import Property
    from quorate_reports.commands.check.options import CheckOptions

Z3_TIME = "2s"
"""How long z3 is waited for when a search has ended, if nothing else is said."""
FEW = 200_000
"""How many states a sweep looks at to find out what becomes of the other properties, once one is violated."""


@dataclass(frozen=True)
class Checked:
    """One check that was made: its result, the command that does it again, and the files it left. In the folder `store`
    lies a search that can go on.

    `broken` is the note on a broken variant that is not caught here, `never` that on what never happened,
    and `uncalled` on a method without its decorator.
    """

    instance: Model
    result: CheckResult
    reproduce: str
    files: tuple[Path, ...]
    broken: BrokenOnPurpose | None
    never: Untaken | None
    uncalled: NeverCalled | None
    layout: LayoutReport | None
    store: Path | None

    @property
    def notes(self) -> tuple[Note, ...]:
        """What a reader should know besides the verdict."""
        return tuple(note for note in (self.broken, self.never, self.uncalled) if note)


class Checker:
    """Makes the checks of a command line, one at a time. Progress and complaints go to `errors`.

    `load` is how long the model took to load, `failed_to_save` whether a file could not be written.
    """

    def __init__(self, options: CheckOptions, errors: TextPage, interrupted: Callable[[], bool] | None) -> None:
        self.options, self.errors, self.interrupted = options, errors, interrupted
        self.limits = limits_of(options)
        self.load = 0.0
        self.failed_to_save = False

    def check(self, instance: Model, folder: Path, *, in_table: bool = False) -> Checked:
        options, build = self.options, Build(instance)
        layout = quorate.layout_report(build) if options.show_layout else None
        result = self._search(build, keep_going=options.keep_going)
        store = options.store
        if has_outgrown(result.verdict, asked_about(instance, options.only), options):
            result, store = self._on_disk(build, result, folder)
        if (
            in_table
            and isinstance(result.verdict, Violated)
            and result.states.distinct < FEW
            and not options.keep_going
        ):
            # a small search can say of each property what becomes of it
            result = self._search(build, keep_going=True)
        seconds = replace(result.seconds, load=self.load, total=result.seconds.total + self.load)
        result = replace(result, seconds=seconds)
        reproduce = command_line("check", self.options, instance.parameter_values)
        files = self._save(result, folder, reproduce, type(instance))
        notes = variant_note(result, instance), never_happened(result), never_called(result)
        return Checked(instance, result, reproduce, files, *notes, layout, store)

    def _on_disk(self, build: Build, so_far: CheckResult, folder: Path) -> tuple[CheckResult, Path | None]:
        """Search in files what was too much for the memory, if they can be written. They are left only where the search
        can go on."""
        store, spent = new_folder(folder), so_far.seconds.total
        if not self.options.quiet:
            text = f"memory is full ({memory(so_far.memory_bytes)}): the search goes on in files, in {store}"
            self.errors.line(("note: ", WARN), text)
        try:
            result = self._search(build, keep_going=self.options.keep_going, store=store)
        except UsageError as error:
            self.errors.line(("note: ", WARN), f"it cannot go on there: {error.message}")
            return so_far, None
        result = replace(result, seconds=replace(result.seconds, total=result.seconds.total + spent))
        if isinstance(result.verdict, Inconclusive):
            return result, store
        # as long to load as a small check takes to search
        import shutil

        shutil.rmtree(store, ignore_errors=True)
        return result, None

    def _search(self, build: Build, *, keep_going: bool, store: Path | None = None) -> CheckResult:
        options, limits = self.options, dict(self.limits)
        if keep_going and not options.keep_going:
            limits["max_states"] = min(FEW, limits["max_states"] or FEW)
        line = ProgressLine(sys.stderr, width=self.errors.width)
        try:
            with workers_of(options.cluster) as executor:
                return quorate.check(
                    build,
                    properties=options.only or None,
                    deadlock=options.deadlock,
                    keep_going=keep_going,
                    audit=options.audit,
                    symmetry=not options.no_symmetry,
                    on_progress=None if options.quiet else line,
                    interrupted=self.interrupted,
                    store=store or options.store,
                    resume=options.resume,
                    executor=executor,
                    along=options.along,
                    **limits,
                )
        finally:
            line.clear()

    def with_report(self, made: Checked) -> Checked:
        """The check with its page among the files it left, if one was asked for."""
        path = self.options.report
        if path is None:
            return made
        from quorate_reports.commands.check.html import report_html

        page = report_html(made.result, reproduce=made.reproduce, notes=made.notes, model=made.instance)
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            write_file(path, page.encode(errors="backslashreplace"))
        except OSError as error:
            self._tell_unsaved(f"the report cannot be saved as {path}: {error.strerror or error}")
            return made
        return replace(made, files=(*made.files, path))

    def _save(self, result: CheckResult, folder: Path, reproduce: str, model: type[Model]) -> tuple[Path, ...]:
        source = source_of(self.options.model, self.options.faults)
        paths, failure = save_or_tell(violations(result), folder, reproduce, source, model)
        if failure is not None:
            self._tell_unsaved(failure)
        return paths

    def _tell_unsaved(self, failure: str) -> None:
        self.failed_to_save = True
        self.errors.line(("error: ", BAD), failure, wraps=False)

    def folder(self) -> Path:
        return self.options.folder or default_folder(self.options.model)


def asked_about(model: Model, only: Sequence[str]) -> list[Property]:
    """The properties that a check is about."""
    return [prop for prop in model.model_properties() if not only or prop.name in only]


def limits_of(options: CheckOptions) -> dict[str, Any]:
    """The limits as numbers. Raises UsageError for one that is not, or that contradicts another option."""
    if options.no_z3 and options.z3_time is not None:
        raise UsageError("--no-z3 and --z3-time contradict each other")
    parsers: dict[str, Callable[[str, str], float]] = {
        "max_states": parse_count,
        "max_depth": parse_count,
        "max_time": parse_seconds,
        "max_memory": parse_bytes,
        "z3_time": parse_seconds,
        "threads": parse_count,
    }
    given = {name: getattr(options, name) for name in parsers}
    if not options.no_z3:
        given["z3_time"] = options.z3_time or Z3_TIME
    return {
        name: parse(given[name], f"--{name.replace('_', '-')}") if given[name] is not None else None
        for name, parse in parsers.items()
    }
