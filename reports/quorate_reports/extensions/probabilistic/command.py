"""The `chance` command: compute reachability probabilities and expected step counts."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import quorate
from quorate.data.errors import Exit, UsageError, join_names
from quorate.data.quantities import parse_count, parse_seconds
from quorate.execution.trace_files.trace_model_lookup import trace_source
from quorate.host import shell
from quorate.host.input import read_input_text
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate.language.model import Model
from quorate_reports.cli.options import (
    LIMITS,
    MODEL_HELP,
    OUTPUT,
    TextOrJson,
    argument,
    faults_option,
    folder_option,
    is_json,
    max_time_option,
    option,
    parameters_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.save_trace import default_out_folder, require_report_file, save_report, try_save_traces
from quorate_reports.extensions.probabilistic.json import chance_to_data
from quorate_reports.extensions.probabilistic.plots import plot_results
from quorate_reports.extensions.probabilistic.text import write_chance_report, write_sweep_table
from quorate_reports.text.console import BAD, TextPage
from quorate_reports.text.result import write_saved_files
from quorate_reports.text.values import format_value


@dataclass(frozen=True)
class ChanceOptions:
    """Compute the probabilities (@chance) and expected step counts (@expected) that a model declares.

    `Random` action arguments are drawn at random. Scheduling is nondeterministic, so an answer may be a range.

    Exit code: 0 computed, 10 no such property or a goal is unreachable, 20 the search stopped early, 150 the model
    does not load, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option("Set a parameter; low..high or a,b sweeps.")
    only: tuple[str, ...] = option("--only", "Compute only this property; repeatable.", default=(), metavar="NAME")
    schedule: str = option(
        "--schedule",
        "Choose the next step: free (nondeterministically) or uniform (randomly, weighted by rate).",
        default="free",
        metavar="HOW",
        choices=("free", "uniform"),
    )
    measured: Path | None = option(
        "--measured",
        "Use the uniform schedule with rates measured by `check-log --format json`.",
        metavar="FILE",
        type=Path,
    )
    run: bool = option("--run", "Show and save the most probable trace to each goal.", default=False)
    faults: FaultBudgets | None = faults_option()
    max_states: str | None = option("--max-states", "Stop at N distinct states.", metavar="N", group=LIMITS)
    max_time: str | None = max_time_option()
    plot: Path | None = option(
        "--plot", "Plot the results in this SVG file.", metavar="FILE", type=Path, group=OUTPUT, rerun=False
    )
    report: Path | None = option(
        "--report", "Also write the results to this HTML file.", metavar="FILE", type=Path, group=OUTPUT, rerun=False
    )
    folder: Path | None = folder_option()
    format: TextOrJson = report_format()


def run(options: ChanceOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate chance` and return the exit code."""
    model, as_json = load_with_faults(options.model, options.faults), is_json(options.format)
    points = parse_parameters(model, options.parameters)
    instances = [model(**point) for point in points.points]
    if points.swept and as_json:
        raise UsageError("--format json does not support a parameter sweep", hint="give each parameter one value")
    if points.swept and options.report is not None:
        raise UsageError(
            "--report does not support a parameter sweep", hint="give each parameter one value, or use --plot"
        )
    for flag, path in (("--plot", options.plot), ("--report", options.report)):
        if path is not None:
            require_report_file(path, flag)
    rates = None if options.measured is None else load_measured_rates(options.measured, instances[0])
    results = [
        quorate.how_likely(
            instance,
            questions=options.only or None,
            schedule=options.schedule if rates is None else "uniform",
            rates=rates,
            runs=options.run,
            max_states=parse_count(options.max_states, "--max-states") if options.max_states else None,
            max_time=parse_seconds(options.max_time, "--max-time") if options.max_time else None,
            interrupted=interrupted,
        )
        for instance in instances
    ]
    stopped = any(result.stopped is not None for result in results)
    unreachable = any(answer.never for result in results for answer in result.answers)
    code = Exit.INCONCLUSIVE if stopped else Exit.VACUOUS if unreachable else Exit.HOLDS
    reproduce = shell_command("chance", options, None if points.swept else instances[0]._meta.parameter_values)
    if as_json:
        page.verbatim(json.dumps(chance_to_data(results[0], reproduce=reproduce, exit_code=code), indent=2))
    elif points.swept:
        values = [[format_value(result.parameters[name]) for name in points.swept] for result in results]
        write_sweep_table(page, points.swept, list(zip(values, results, strict=True)))
    else:
        write_chance_report(page, results[0])
    if options.plot is not None:
        save_report(options.plot, plot_results(results, points.swept))
    if options.report is not None:
        from quorate_reports.extensions.probabilistic.html import render_chance_html

        save_report(options.report, render_chance_html(results[0], reproduce=reproduce, model=instances[0]))
    traces = [] if points.swept else [answer.run[0] for answer in results[0].answers if answer.run is not None]
    if traces:
        out_dir = options.folder or default_out_folder(options.model)
        files, failure = try_save_traces(traces, out_dir, reproduce, trace_source(options.model, options.faults), model)
        if failure is not None:
            errors.line(("error: ", BAD), failure, wraps=False)
            code = code or Exit.USAGE
        elif not as_json:
            write_saved_files(page, files)
    if not as_json:
        page.verbatim(f"reproduce: {reproduce}")
    return int(code)


def load_measured_rates(path: Path, model: Model) -> dict[str, float]:
    """Return each action's rate, the reciprocal of its duration in a `check-log` JSON report.

    Raises UsageError if the report lacks a duration for any action.
    """
    try:
        seen = json.loads(read_input_text(path))["seen"]
        seconds = {name: stats["seconds"] for name, stats in seen.items()}
    except ValueError, TypeError, KeyError, AttributeError:
        hint = f"quorate check-log ADAPTER LOG --format json > {shell.quote(str(path))}"
        raise UsageError(f"{path} is not a check-log report with step durations", hint=hint) from None
    missing = [act.name for act in model._meta.actions if act.kind != "init" and not seconds.get(act.name)]
    if missing:
        hint = "log both the start and the end of each action"
        raise UsageError(f"{path} has no durations for {join_names(missing)}", hint=hint)
    return {name: 1 / duration for name, duration in seconds.items() if duration}
