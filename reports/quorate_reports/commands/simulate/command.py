"""The `simulate` command: run random walks and report the result in the format of `check`."""

import json
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import quorate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, UsageError, join_names
from quorate.data.quantities import parse_count, parse_seconds
from quorate.data.reasons.advice import HiddenBugWarning, SuggestedCommand
from quorate.data.results import CheckResult
from quorate.data.verdict import Vacuous, Violated
from quorate.execution.trace_files.trace_model_lookup import trace_source
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate.language.loading.property_selection import with_selected_lemmas
from quorate_reports.cli.options import (
    ENGINE,
    LIMITS,
    MODEL_HELP,
    TextOrJson,
    along_option,
    argument,
    faults_option,
    folder_option,
    int_range,
    is_json,
    max_time_option,
    option,
    parameters_option,
    quiet_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.cli.save_trace import default_out_folder, try_save_traces
from quorate_reports.commands.check.next_commands import suggest_explore, suggest_show
from quorate_reports.formats.check_json import check_to_data
from quorate_reports.text.console import BAD, TextPage
from quorate_reports.text.details import write_details
from quorate_reports.text.result import counterexamples, write_check_report, write_headline, write_warnings
from quorate_reports.text.values import printable


@dataclass(frozen=True)
class SimulateOptions:
    """Take random walks through a model that is too large for `check`.

    A violation is shrunk, shown and saved as in `check`. Finding none proves nothing: other walks may find one.

    Exit code: 20 no violation found, 11 deadlock, 12 safety, 14 assertion, 75 runtime error, 10 vacuous, 150 the model
    does not load, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    only: tuple[str, ...] = option("--only", "Check this property only; repeatable.", default=(), metavar="PROPERTY")
    along: str | None = along_option()
    seed: int | None = option(
        "--seed", "Seed for repeatable walks.  [default: random]", metavar="N", type=int_range(0, 999_999_999)
    )
    depth: int | None = option(
        "--depth",
        "Maximum steps per walk.  [default: 100; with --along 25]",
        metavar="N",
        type=int_range(1, 1_000_000),
    )
    walks: str | None = option("--walks", "Number of walks, such as 10M.", metavar="N", group=LIMITS)
    max_time: str | None = max_time_option("Stop after TIME (90, 90s, 5m, 1h).  [default: 10s, without --walks]")
    faults: FaultBudgets | None = faults_option()
    deadlock: bool = option(
        "--deadlock", "Report database deadlocks and states with no enabled step.", default=False, group=ENGINE
    )
    threads: str | None = option(
        "--threads", "Number of threads.  [default: one per CPU]", metavar="N", group=ENGINE, rerun=False
    )
    folder: Path | None = folder_option()
    format: TextOrJson = report_format()
    verbose: bool = option("-v --verbose", "Also show counts, timings and coverage.", default=False, rerun=False)
    quiet: bool = quiet_option()


def run(options: SimulateOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate simulate` and return the exit code."""
    start = time.perf_counter()
    model = load_with_faults(options.model, options.faults)
    load = time.perf_counter() - start
    points = parse_parameters(model, options.parameters)
    if points.swept:
        raise UsageError("simulate does not support a parameter sweep", hint="give each parameter one value")
    instance = with_selected_lemmas(model(**points.points[0]), options.only)
    build = ModelBuild(instance)
    if not options.quiet:
        temporal = [printable(prop.name) for prop in instance._meta.model_properties() if prop.is_temporal]
        if temporal and not options.only:
            errors.line(f"note: simulate skips temporal properties: {join_names(temporal)}", hang=2)
    progress = ProgressLine(sys.stderr, width=errors.width)
    try:
        result = quorate.simulate(
            build,
            properties=options.only or None,
            seed=options.seed,
            depth=options.depth,
            walks=parse_count(options.walks, "--walks") if options.walks else None,
            max_time=parse_seconds(options.max_time, "--max-time") if options.max_time else None,
            deadlock=options.deadlock,
            threads=parse_count(options.threads, "--threads") if options.threads else None,
            on_progress=None if options.quiet else progress,
            interrupted=interrupted,
            along=options.along,
        )
    finally:
        progress.clear()
    assert result.walks is not None
    seeded = replace(options, seed=result.walks.seed)
    result = replace(result, seconds=replace(result.seconds, load=load, total=result.seconds.total + load))
    reproduce = shell_command("simulate", seeded, instance._meta.parameter_values)
    directory = options.folder or default_out_folder(options.model)
    source = trace_source(options.model, options.faults)
    files, failure = try_save_traces(counterexamples(result), directory, reproduce, source, model)
    if failure is not None:
        errors.line(("error: ", BAD), failure, wraps=False)
    if is_json(options.format):
        page.verbatim(json.dumps(check_to_data(result, reproduce=reproduce, files=files), indent=2))
    elif options.quiet:
        write_headline(page, result)
        write_warnings(page, result.noted_warnings)
    else:
        steps = [] if options.verbose else suggest_next_steps(result, options, files)
        notes = list(map(HiddenBugWarning, result.noted_warnings))
        write_check_report(page, result, files=files, next_steps=steps, notes=notes)
        if options.verbose:
            page.blank()
            write_details(page, result, reproduce=reproduce)
    return result.exit_code or (Exit.USAGE if failure else Exit.HOLDS)


def suggest_next_steps(result: CheckResult, options: SimulateOptions, files: Sequence[Path]) -> list[SuggestedCommand]:
    """Suggest what to do after a simulation: view the counterexample, explore a vacuous model, or walk longer."""
    if isinstance(result.verdict, Violated):
        return suggest_show(files)
    if isinstance(result.verdict, Vacuous):
        return [suggest_explore(options.model)]
    longer = replace(options, walks=None, max_time="5m", seed=None)
    return [SuggestedCommand("simulate longer", shell_command("simulate", longer))]
