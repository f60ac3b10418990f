"""The command `chance`: how likely something is in a model, and how long it takes."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import quorate
from quorate.data.errors import Exit, UsageError, listed
from quorate.host import shell
from quorate.host.input import text_of
from quorate.language.model import Model
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.options import (
    LIMITS,
    MODEL,
    OUTPUT,
    TextOrJson,
    argument,
    command_line,
    faults,
    folder,
    is_json,
    max_time,
    option,
    parameters,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import default_folder, refuse_unwritable, save_or_tell, write_file
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.probabilistic.json import chance_to_data
from quorate_reports.commands.probabilistic.plots import drawn
from quorate_reports.commands.probabilistic.text import write_chance, write_swept
from quorate_reports.text.console import BAD, TextPage
from quorate_reports.text.result import write_files
from quorate_reports.text.values import show


@dataclass(frozen=True)
class ChanceOptions:
    """Answer what a model asks under @chance and @expected: how likely something is, and how long it takes.

    Arguments of actions that are `Random` are drawn. Who acts next is free, so that an answer may be a range.

    Exit code: 0 answered, 10 it asks nothing or about what never happens, 20 the search stopped early, 150 it does not
    load, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters("Set a parameter; low..high or a,b sweeps.")
    only: tuple[str, ...] = option("--only", "Answer this question only; repeatable.", default=(), metavar="NAME")
    schedule: str = option(
        "--schedule",
        "Who acts next: free (anybody may), or uniform (each possible step is as likely as its rate says).",
        default="free",
        metavar="HOW",
        choices=("free", "uniform"),
    )
    measured: Path | None = option(
        "--measured",
        "Uniform, by the times in an answer of `check-log --format json`.",
        metavar="FILE",
        kind=Path,
    )
    run: bool = option("--run", "Show the likeliest run to each, and save it.", default=False)
    faults: Faults | None = faults()
    max_states: str | None = option("--max-states", "Stop at N distinct states.", metavar="N", group=LIMITS)
    max_time: str | None = max_time()
    plot: Path | None = option(
        "--plot", "Draw the curves as FILE.svg.", metavar="FILE", kind=Path, group=OUTPUT, again=False
    )
    report: Path | None = option(
        "--report", "Also write the answers as a page, FILE.html.", metavar="FILE", kind=Path, group=OUTPUT, again=False
    )
    folder: Path | None = folder()
    format: TextOrJson = report_format()

    @property
    def is_json(self) -> bool:
        """True if the report is for a program."""
        return is_json(self.format)


def run(options: ChanceOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Answer the questions; the exit code."""
    model = find_faulty(options.model, options.faults)
    points = parse_points(model, options.parameters)
    instances = [model(**point) for point in points.points]
    if points.swept and options.is_json:
        raise UsageError("--format json has one point, not a sweep", hint="give each parameter one value")
    if points.swept and options.report is not None:
        raise UsageError("--report has one point, not a sweep", hint="give each parameter one value, or use --plot")
    for flag, path in (("--plot in", options.plot), ("--report in", options.report)):
        if path is not None:
            refuse_unwritable(path.parent, flag)
    rates = None if options.measured is None else measured_rates(options.measured, instances[0])
    found = [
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
    stopped = any(result.stopped is not None for result in found)
    never = any(answer.never for result in found for answer in result.answers)
    code = Exit.INCONCLUSIVE if stopped else Exit.VACUOUS if never else Exit.HOLDS
    reproduce = command_line("chance", options, None if points.swept else instances[0].parameter_values)
    if options.is_json:
        page.verbatim(json.dumps(chance_to_data(found[0], reproduce=reproduce, exit_code=code), indent=2))
    elif points.swept:
        values = [[show(result.parameters[name]) for name in points.swept] for result in found]
        write_swept(page, points.swept, list(zip(values, found, strict=True)))
    else:
        write_chance(page, found[0])
    if options.plot is not None:
        _write(options.plot, drawn(found, points.swept))
    if options.report is not None:
        from quorate_reports.commands.probabilistic.html import chance_html

        _write(options.report, chance_html(found[0], reproduce=reproduce, model=instances[0]))
    traces = [] if points.swept else [answer.run[0] for answer in found[0].answers if answer.run is not None]
    if traces:
        place = options.folder or default_folder(options.model)
        files, failure = save_or_tell(traces, place, reproduce, source_of(options.model, options.faults), model)
        if failure is not None:
            errors.line(("error: ", BAD), failure, wraps=False)
            code = code or Exit.INTERNAL
        elif not options.is_json:
            write_files(page, files)
    if not options.is_json:
        page.verbatim(f"reproduce: {reproduce}")
    return int(code)


def measured_rates(path: Path, model: Model) -> dict[str, float]:
    """How often each step happens while it can, by how long it took in a log.

    Raises UsageError for a file that does not say it of all.
    """
    try:
        seen = json.loads(text_of(path))["seen"]
        seconds = {name: one["seconds"] for name, one in seen.items()}
    except (ValueError, TypeError, KeyError, AttributeError):
        hint = f"quorate check-log ADAPTER LOG --format json > {shell.quote(str(path))}"
        raise UsageError(f"{path} has no times of steps", hint=hint) from None
    missing = [one.name for one in model.actions if one.kind != "init" and not seconds.get(one.name)]
    if missing:
        hint = "log where it begins and where it ends"
        raise UsageError(f"{path} has no times of {listed(missing)}", hint=hint)
    return {name: 1 / took for name, took in seconds.items() if took}


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    write_file(path, text.encode(errors="backslashreplace"))
