"""The `prove` command: proof by induction, bounded model checking, or lemma inference."""

import json
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import quorate
from quorate.analyses.prove.defaults import free_parameters
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, ParameterError, UsageError, did_you_mean
from quorate.data.obligations import EarlyCounterexample
from quorate.data.proof_results import ProofResult, SkippedProperty
from quorate.data.quantities import parse_count, parse_seconds
from quorate.data.results import CheckResult, FoundLemma
from quorate.data.trace import Trace
from quorate.data.verdict import Violated
from quorate.execution.trace_files.trace_model_lookup import trace_source
from quorate.host.result_folder import open_results
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import find_invariant, split_spec
from quorate.language.loading.parameter_sweeps import parse_parameters, split_unbounded_params
from quorate.language.model import with_history
from quorate.language.types.base import UNSET
from quorate_reports.cli.options import (
    ENGINE,
    LIMITS,
    MODEL_HELP,
    TextOrJson,
    argument,
    faults_option,
    folder_option,
    is_json,
    max_time_option,
    option,
    parameters_option,
    quiet_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.progress import StatusLine
from quorate_reports.cli.save_trace import default_out_folder, try_save_traces
from quorate_reports.commands.prove.assumptions import skipped_property_lines
from quorate_reports.commands.prove.lemmas import lemma_search_exit_code, lemma_search_to_data, write_lemma_search
from quorate_reports.commands.prove.save_lemmas import save_lemmas, validate_save_path
from quorate_reports.commands.prove.text import shown_missing_lemma, write_proof, write_proof_headline
from quorate_reports.formats.check_json import check_to_data
from quorate_reports.formats.proof_json import proof_result_to_data, skipped_to_data
from quorate_reports.text.console import BAD, WARN, TextPage
from quorate_reports.text.result import counterexamples, write_bmc_report, write_warnings
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate.language.properties.base import Property

DEFAULT_BMC_DEPTH = 10
"""The default maximum number of states in an execution for bounded model checking."""
USEFUL_LEMMAS = "inferred_lemmas.py"


@dataclass(frozen=True)
class ProveOptions:
    """Prove with z3 that a model's invariants hold in executions of any length and, if possible, for any number of
    nodes.

    Quorate tries to infer missing lemmas. Its budget counts work: 20 s on a fast machine, or a minute on a slow one. It
    restarts after 5 s without progress and stops the second time, unless --max-time is given. The proofs before and
    after inference take extra time. If the proof is still incomplete, the counterexample to induction is saved with its
    diagram.

    Liveness properties are proved under the model's fairness. They get a brief attempt, unless --only names them. A
    property that is skipped gets a short search, and the exit code is 20 unless that search decides it.

    Exit code: 0 proved, 10 vacuous, 12 violated, 13 liveness, 14 assertion, 20 not proved, 75 runtime error in
    the model, 150 load error, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    invariants: tuple[str, ...] = option(
        "--only", "Prove this property only; repeatable.", default=(), metavar="PROPERTY"
    )
    with_lemmas: tuple[str, ...] = option(
        "--with",
        "Also use this invariant as a lemma: its name in the model, pkg.mod:name or file.py:name; repeatable.",
        default=(),
        metavar="LEMMA",
    )
    without: tuple[str, ...] = option(
        "--without", "Leave out this lemma or property; repeatable.", default=(), metavar="LEMMA"
    )
    k: str | None = option("--k", "Use k-induction with k up to N.  [default: 1]", metavar="N", group=ENGINE)
    query_time: str | None = option(
        "--query-time",
        "CPU time for each solver query; a longer one also raises z3's step limit.  [default: 60s]",
        metavar="TIME",
        group=LIMITS,
    )
    max_time: str | None = max_time_option(
        "Stop after TIME (90, 90s, 5m, 1h), all of which lemma inference may use.  [default: no limit]"
    )
    engine: str = option(
        "--engine",
        "Prove by induction, or use bounded model checking (bmc).",
        default="induction",
        choices=("induction", "bmc"),
        group=ENGINE,
    )
    max_depth: str | None = option(
        "--max-depth", "With bmc: check runs of up to K states.  [default: 10]", metavar="K", group=LIMITS
    )
    find_lemmas: bool = option("--find-lemmas", "Infer lemmas, ignoring those that the model declares.", default=False)
    no_infer: bool = option("--no-infer", "Use only the written lemmas.", default=False)
    save: Path | None = option(
        "--save", "Write the inferred lemmas to this Python file.", metavar="FILE", type=Path, rerun=False
    )
    save_queries: Path | None = option(
        "--save-queries", "Write the solver queries to this folder, as SMT-LIB.", metavar="DIR", type=Path, rerun=False
    )
    fresh: bool = option("--fresh", "Reuse no result of an earlier run.", default=False, rerun=False)
    workers: str | None = option(
        "--workers",
        "Number of solver processes.  [default: one per CPU]",
        metavar="N",
        group=ENGINE,
        rerun=False,
    )
    faults: FaultBudgets | None = faults_option()
    folder: Path | None = folder_option()
    format: TextOrJson = report_format()
    verbose: bool = option(
        "-v --verbose",
        "List all inferred lemmas, and how much validation covered.",
        default=False,
        rerun=False,
    )
    quiet: bool = quiet_option()

    @property
    def is_json(self) -> bool:
        return is_json(self.format)


# The options that only some modes accept, with their command-line flags.
OPTION_FLAGS = {
    "with_lemmas": "--with",
    "without": "--without",
    "no_infer": "--no-infer",
    "k": "--k",
    "query_time": "--query-time",
    "max_depth": "--max-depth",
    "workers": "--workers",
    "save_queries": "--save-queries",
}
MODE_OPTIONS = {
    "--engine induction": {"with_lemmas", "without", "no_infer", "k", "query_time", "workers", "save_queries"},
    "--engine bmc": {"max_depth"},
    "--find-lemmas": set[str](),
}


class ProveCommand:
    """One run of `quorate prove`. Reports go to `page`, progress and errors to `errors`. `interrupted` returns True
    after Ctrl-C; if it is None, the engine handles Ctrl-C."""

    def __init__(
        self, options: ProveOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors, self.interrupted = options, page, errors, interrupted
        self.mode = "--find-lemmas" if options.find_lemmas else f"--engine {options.engine}"
        self.status = StatusLine(sys.stderr, width=errors.width)
        self.failed_to_save = False
        _reject_unsupported_options(options, self.mode)
        self.limits = _parse_numeric_options(options)
        if options.save is not None:
            validate_save_path(options.save)

    def run(self) -> int:
        model = load_with_faults(self.options.model, self.options.faults)
        self.unbounded, assignments = split_unbounded_params(model, self.options.parameters)
        points = parse_parameters(model, assignments)
        if points.swept:
            raise UsageError(
                f"a proof takes one value of each parameter, not a sweep over {', '.join(points.swept)}",
                hint="use -p NAME=any to prove all values at once",
            )
        instance = self.given = model(**points.points[0])
        if self.mode != "--engine bmc":
            instance = with_history(instance)
        if self.unbounded and self.mode != "--engine induction":
            raise UsageError(f"{self.mode} does not take -p {self.unbounded[0]}=any", hint="give the parameter a value")
        free = self._free_parameters(instance)
        in_use = {name: value for name, value in instance._meta.parameter_values.items() if name not in free}
        in_use |= dict.fromkeys(self.unbounded, "any")
        reproduce = shell_command("prove", self.options, in_use)
        runners = {
            "--find-lemmas": self._run_lemma_search,
            "--engine bmc": self._run_bmc,
            "--engine induction": self._run_induction,
        }
        code = runners[self.mode](instance, reproduce)
        return code or (Exit.USAGE if self.failed_to_save else Exit.HOLDS)

    # -- modes

    def _run_induction(self, instance: Model, reproduce: str) -> int:
        # A reused answer has no query to save.
        is_fresh = self.options.fresh or self.options.save_queries is not None
        results = open_results([Path(split_spec(self.options.model)[0])], is_fresh=is_fresh)
        result: ProofResult = self._run_with_progress(
            quorate.prove,
            ModelBuild(self.given, results=results),
            properties=self.options.invariants or None,
            lemmas=self._selected_lemmas(instance),
            without=self.options.without,
            unbounded=self.unbounded,
            save_queries=self.options.save_queries,
            lemma_time=0.0 if self.options.no_infer else UNSET,
            **self.limits,
        )
        if result.diagnosis.error is not None:
            self.errors.line(("error: ", BAD), result.diagnosis.error, wraps=False)
        files = self._save_traces(counterexample_traces(result), reproduce, type(instance))
        useful = () if (missing := shown_missing_lemma(result)) is None else missing.useful
        if useful and self.options.save is None:
            files += self._save_useful_lemmas(instance, useful)
        if self.options.is_json:
            self._write_json(proof_result_to_data(result, reproduce=reproduce, files=files))
        elif self.options.quiet:
            write_proof_headline(self.page, result)
            write_warnings(self.page, result.warnings)
        else:
            write_proof(self.page, result, reproduce=reproduce, files=files, verbose=self.options.verbose)
        self._save_lemmas(instance, useful or result.found)
        return result.exit_code

    def _run_bmc(self, instance: Model, reproduce: str) -> int:
        result: CheckResult = self._run_with_progress(
            quorate.bounded_check,
            instance,
            properties=self.options.invariants or None,
            **{"max_depth": DEFAULT_BMC_DEPTH, **self.limits},
        )
        files = self._save_traces(counterexamples(result), reproduce, type(instance))
        # BMC does check reachability properties, so only temporal properties are skipped.
        skipped = (
            [] if self.options.invariants else [prop for prop in instance._meta.model_properties() if prop.is_temporal]
        )
        names = [SkippedProperty(prop.name, prop.kind) for prop in skipped]
        if self.options.is_json:
            data = check_to_data(result, reproduce=reproduce, files=files)
            self._write_json({**data, "skipped": skipped_to_data(names)})
        else:
            remarks = skipped_property_lines(names)
            write_bmc_report(self.page, result, remarks, reproduce=reproduce, files=files, quiet=self.options.quiet)
        return result.exit_code

    def _run_lemma_search(self, instance: Model, reproduce: str) -> int:
        search = self._run_with_progress(
            quorate.find_lemmas,
            instance,
            properties=self.options.invariants or None,
            for_any=free_parameters(instance, self.options.parameters),
            **self.limits,
        )
        traces = [] if search.proof is None else counterexample_traces(search.proof)
        files = self._save_traces(traces, reproduce, type(instance))
        if self.options.is_json:
            self._write_json(lemma_search_to_data(instance, search, reproduce=reproduce, files=files))
        else:
            write_lemma_search(self.page, instance, search, reproduce=reproduce, files=files, quiet=self.options.quiet)
        self._save_lemmas(instance, search.lemmas)
        return lemma_search_exit_code(search)

    def _run_with_progress(self, engine: Callable[..., Any], instance: Model | ModelBuild, **options: Any) -> Any:
        """Call `engine`, showing its progress on a live line unless `--quiet` is set."""
        show = None if self.options.quiet else self._show_progress
        interrupted = self.interrupted
        if interrupted is not None and not self.options.quiet:
            interrupted = self.status.with_heartbeat(interrupted)
        try:
            return engine(instance, on_progress=show, interrupted=interrupted, **options)
        finally:
            self.status.clear()

    def _show_progress(self, progress: int | str) -> None:
        if isinstance(progress, EarlyCounterexample):
            self.status.clear()
            self.errors.line(printable(progress))
            self.errors.blank()
            write_trace(self.errors, progress.trace)
            self.errors.blank()
            if progress.precedes_inference:
                self.errors.line("Trying to infer the missing lemmas; `--no-infer` skips this.")
        else:
            self.status.show(f"depth {progress}" if isinstance(progress, int) else progress)

    # -- interpreting options

    def _free_parameters(self, instance: Model) -> tuple[str, ...]:
        """Return the parameters to generalize over. Only the induction engine generalizes."""
        return free_parameters(instance, self.options.parameters) if self.mode == "--engine induction" else ()

    def _selected_lemmas(self, instance: Model) -> list[Property] | None:
        """Return the model's lemmas plus those named by `--with`, or None if that option is absent."""
        if not self.options.with_lemmas:
            return None
        extra = [_resolve_lemma(instance, spec) for spec in self.options.with_lemmas]
        return list(dict.fromkeys([*instance._meta.model_lemmas(), *extra]))

    # -- output

    def _save_lemmas(self, instance: Model, lemmas: Sequence[FoundLemma]) -> None:
        if self.options.save is not None and lemmas:
            save_lemmas(self.options.save, instance, lemmas)
            if not self.options.is_json:
                self.page.line(f"Wrote {self.options.save}.")

    def _save_useful_lemmas(self, instance: Model, lemmas: Sequence[FoundLemma]) -> tuple[Path, ...]:
        """Save the lemmas of an unfinished proof beside its counterexample, and return the file."""
        file = (self.options.folder or default_out_folder(self.options.model)) / USEFUL_LEMMAS
        try:
            save_lemmas(file, instance, lemmas)
        except UsageError as error:
            self.errors.line(("warning: ", WARN), error.message, wraps=False)
            return ()
        return (file,)

    def _save_traces(self, traces: Sequence[Trace], reproduce: str, model: type[Model]) -> tuple[Path, ...]:
        folder = self.options.folder or default_out_folder(self.options.model)
        source = trace_source(self.options.model, self.options.faults)
        paths, failure = try_save_traces(traces, folder, reproduce, source, model)
        if failure is not None:
            self.failed_to_save = True
            self.errors.line(("error: ", BAD), failure, wraps=False)
        return paths

    def _write_json(self, data: dict[str, Any]) -> None:
        self.page.verbatim(json.dumps(data, indent=2))


def counterexample_traces(result: ProofResult) -> list[Trace]:
    """Return the counterexample or CTI trace of each unproved property and lemma that has one."""
    traces = []
    if result.false_elsewhere is not None and not isinstance(result.verdict, Violated):
        traces.append(result.false_elsewhere.trace)
    if (missing := shown_missing_lemma(result)) is not None:
        return [missing.trace, *traces]
    if result.diagnosis.obligations:
        # The other counterexamples to induction are only consequences of these.
        return [*(item.trace for item in result.diagnosis.obligations if item.trace is not None), *traces]
    for item in (*result.properties, *result.lemmas):
        if isinstance(item.verdict, Violated):
            traces.append(item.verdict.trace)
        elif item.proof is not None and item.proof.cti is not None:
            traces.append(item.proof.cti.trace)
    return traces


def _resolve_lemma(instance: Model, spec: str) -> Property:
    """Return the invariant that `--with` names. Raises ParameterError (suggesting a similar name) or LoadError."""
    module, name = split_spec(spec)
    if name:
        return find_invariant(module, name)
    declared = (*instance._meta.model_lemmas(), *instance._meta.model_properties())
    by_name = {prop.name: prop for prop in declared if prop.kind == "invariant"}
    if spec not in by_name:
        listing = (
            f"choose from {', '.join(by_name)}" if by_name else "use pkg.mod:name or file.py:name for another module"
        )
        raise ParameterError(
            f"{type(instance).__name__} has no lemma or invariant {spec}", hint=did_you_mean(spec, by_name) or listing
        )
    return by_name[spec]


def _reject_unsupported_options(options: ProveOptions, mode: str) -> None:
    """Raise UsageError if an option does not apply to the selected mode."""
    if options.find_lemmas and options.engine == "bmc":
        raise UsageError("--find-lemmas cannot be combined with --engine bmc")
    for name, flag in OPTION_FLAGS.items():
        if getattr(options, name) and name not in MODE_OPTIONS[mode]:
            others = " or ".join(other for other, names in MODE_OPTIONS.items() if name in names)
            raise UsageError(f"{mode} does not take {flag}", hint=f"use {flag} with {others}")


def _parse_numeric_options(options: ProveOptions) -> dict[str, Any]:
    """Parse the counts and durations that were given. Raises UsageError for a malformed value."""
    parsers: dict[str, Callable[[str, str], float]] = {
        "k": parse_count,
        "query_time": parse_seconds,
        "max_time": parse_seconds,
        "max_depth": parse_count,
        "workers": parse_count,
    }
    given = {name: getattr(options, name) for name in parsers}
    return {
        name: parsers[name](text, f"--{name.replace('_', '-')}") for name, text in given.items() if text is not None
    }


def run(options: ProveOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate prove` and return the exit code."""
    return ProveCommand(options, page, errors, interrupted).run()
