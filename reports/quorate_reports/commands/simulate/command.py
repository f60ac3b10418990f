"""The command `simulate`: random walks, and what they found as `check` shows it."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import quorate
from quorate.data.errors import Exit, UsageError
from quorate.data.reasons.advice import NextStep
from quorate.data.results import CheckResult
from quorate.data.verdict import Vacuous, Violated
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.options import (
    ENGINE,
    LIMITS,
    MODEL,
    TextOrJson,
    along,
    argument,
    command_line,
    faults,
    folder,
    is_json,
    max_time,
    number,
    option,
    parameters,
    quiet,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import default_folder, save_or_tell
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.check.next_commands import look_around, picture
from quorate_reports.formats.check_json import check_to_data
from quorate_reports.text.console import BAD, TextPage
from quorate_reports.text.details import write_details
from quorate_reports.text.result import violations, write_check, write_headline


@dataclass(frozen=True)
class SimulateOptions:
    """Take random walks through a model that is too large for `check`.

    A violation is shortened, shown and saved as by `check`. Finding none proves nothing: other walks may find one.

    Exit code: 20 nothing was found, 11 deadlock, 12 safety, 14 assertion, 75 the model failed, 10 vacuous, 150 it does
    not load, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters()
    only: tuple[str, ...] = option("--only", "Check this property only; repeatable.", default=(), metavar="PROPERTY")
    along: str | None = along()
    seed: int | None = option(
        "--seed", "Take the same walks again.  [default: others each time]", metavar="N", kind=number(0, 999_999_999)
    )
    depth: int | None = option(
        "--depth", "Steps of a walk at most.  [default: 100; with --along 25]", metavar="N", kind=number(1, 1_000_000)
    )
    walks: str | None = option("--walks", "How many walks to take (as 10M).", metavar="N", group=LIMITS)
    max_time: str | None = max_time("Stop after TIME (90, 90s, 5m, 1h).  [default: 10s, without --walks]")
    faults: Faults | None = faults()
    deadlock: bool = option("--deadlock", "A state without any step is a violation.", default=False, group=ENGINE)
    threads: str | None = option(
        "--threads", "Threads that walk.  [default: one per processor]", metavar="N", group=ENGINE, again=False
    )
    folder: Path | None = folder()
    format: TextOrJson = report_format()
    verbose: bool = option("-v --verbose", "Counts, times and coverage too.", default=False, again=False)
    quiet: bool = quiet()

    @property
    def is_json(self) -> bool:
        """True if the report is for a program."""
        return is_json(self.format)


def run(options: SimulateOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Take the walks; the exit code."""
    began = time.perf_counter()
    model = find_faulty(options.model, options.faults)
    load = time.perf_counter() - began
    points = parse_points(model, options.parameters)
    if points.swept:
        raise UsageError("simulate walks at one point, not along a sweep", hint="give each parameter one value")
    instance = model(**points.points[0])
    line = ProgressLine(sys.stderr, width=errors.width)
    try:
        result = quorate.simulate(
            instance,
            properties=options.only or None,
            seed=options.seed,
            depth=options.depth,
            walks=parse_count(options.walks, "--walks") if options.walks else None,
            max_time=parse_seconds(options.max_time, "--max-time") if options.max_time else None,
            deadlock=options.deadlock,
            threads=parse_count(options.threads, "--threads") if options.threads else None,
            on_progress=None if options.quiet else line,
            interrupted=interrupted,
            along=options.along,
        )
    finally:
        line.clear()
    assert result.walks is not None
    same = replace(options, seed=result.walks.seed)
    result = replace(result, seconds=replace(result.seconds, load=load, total=result.seconds.total + load))
    reproduce = command_line("simulate", same, instance.parameter_values)
    place = options.folder or default_folder(options.model)
    source = source_of(options.model, options.faults)
    files, failure = save_or_tell(violations(result), place, reproduce, source, model)
    if failure is not None:
        errors.line(("error: ", BAD), failure, wraps=False)
    if options.is_json:
        page.verbatim(json.dumps(check_to_data(result, reproduce=reproduce, files=files), indent=2))
    elif options.quiet:
        write_headline(page, result)
    else:
        steps = [] if options.verbose else next_walks(result, options, files)
        write_check(page, result, files=files, next_steps=steps)
        if options.verbose:
            page.blank()
            write_details(page, result, reproduce=reproduce)
    return result.exit_code or (Exit.INTERNAL if failure else Exit.HOLDS)


def next_walks(result: CheckResult, options: SimulateOptions, files: Sequence[Path]) -> list[NextStep]:
    """The next thing to do after random walks."""
    if isinstance(result.verdict, Violated):
        return picture(files)
    if isinstance(result.verdict, Vacuous):
        return [look_around(options.model)]
    longer = replace(options, walks=None, max_time="5m", seed=None)
    return [NextStep("walk longer", command_line("simulate", longer))]
