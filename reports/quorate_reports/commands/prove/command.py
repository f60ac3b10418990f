"""The command `prove`: by induction, by a bounded search, or by a search for the lemmas that are missing."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import quorate
from quorate.data.errors import Exit, ParameterError, UsageError, nearest
from quorate.data.results import CheckResult, FoundLemma, ProofResult, SkippedProperty
from quorate.data.trace import Trace
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_invariant, split_spec
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.options import (
    ENGINE,
    LIMITS,
    MODEL,
    TextOrJson,
    argument,
    command_line,
    faults,
    folder,
    is_json,
    max_time,
    option,
    parameters,
    quiet,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points, split_any
from quorate_reports.cli.progress import LiveLine
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import default_folder, save_or_tell
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.prove.assumptions import skipped_lines
from quorate_reports.commands.prove.lemmas import exit_code, search_to_data, write_search
from quorate_reports.commands.prove.save_lemmas import refuse_to_overwrite, save_lemmas
from quorate_reports.commands.prove.text import write_proof, write_proof_in_short
from quorate_reports.formats.check_json import check_to_data
from quorate_reports.formats.proof_json import proof_result_to_data, skipped_to_data
from quorate_reports.text.console import BAD, TextPage
from quorate_reports.text.result import violations, write_bounded

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate.language.properties.base import Property

LEMMA_SECONDS = 20.0
"""How much work a search for lemmas takes if nothing else is said."""
DEPTH = 10
"""The states of the longest runs that a bounded search looks at, if nothing else is said."""


@dataclass(frozen=True)
class ProveOptions:
    """Prove that the invariants of a model hold in runs of any length, with z3, for any number of nodes if it can be.

    What else has to be known for that is looked for, for 20 s, or as long as --max-time says. If something is missing,
    the step that shows it is saved with its picture.

    Exit code: 0 proved, 10 there is nothing to prove, 12 violated, 20 not proved;
    75, 14 a step fails, 150 it does not load, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters()
    invariants: tuple[str, ...] = option(
        "--only", "Prove this property only; repeatable.", default=(), metavar="PROPERTY"
    )
    with_lemmas: tuple[str, ...] = option(
        "--with",
        "Let this invariant help too: one of the model, pkg.mod:name or file.py:name; repeatable.",
        default=(),
        metavar="LEMMA",
    )
    without: tuple[str, ...] = option("--without", "Do without this one; repeatable.", default=(), metavar="LEMMA")
    k: str | None = option("--k", "Use k-induction with k up to N.  [default: 1]", metavar="N", group=ENGINE)
    query_time: str | None = option(
        "--query-time", "The solver's time for one question.  [default: 60s]", metavar="TIME", group=LIMITS
    )
    max_time: str | None = max_time()
    engine: str = option(
        "--engine",
        "Prove by induction, or search all runs up to a depth (bmc).",
        default="induction",
        choices=("induction", "bmc"),
        group=ENGINE,
    )
    max_depth: str | None = option(
        "--max-depth", "With bmc: runs of up to K states.  [default: 10]", metavar="K", group=LIMITS
    )
    find_lemmas: bool = option("--find-lemmas", "Look for lemmas, though there is a proof.", default=False)
    save: Path | None = option(
        "--save", "Write the lemmas that were found to this Python file.", metavar="FILE", kind=Path, again=False
    )
    workers: str | None = option(
        "--workers",
        "Processes that ask the solver.  [default: one per processor]",
        metavar="N",
        group=ENGINE,
        again=False,
    )
    faults: Faults | None = faults()
    folder: Path | None = folder()
    format: TextOrJson = report_format()
    quiet: bool = quiet()

    @property
    def is_json(self) -> bool:
        """True if the report is for a program."""
        return is_json(self.format)


# the options of each way to prove, with the names they have on the command line
SPELT = {
    "with_lemmas": "--with",
    "without": "--without",
    "k": "--k",
    "query_time": "--query-time",
    "max_depth": "--max-depth",
    "workers": "--workers",
}
TAKEN = {
    "--engine induction": {"with_lemmas", "without", "k", "query_time", "workers"},
    "--engine bmc": {"max_depth"},
    "--find-lemmas": set[str](),
}


class ProveCommand:
    """Proves as asked for. Reports go to `page`, progress and complaints to `errors`.

    `interrupted` says whether Ctrl-C was pressed; None leaves that to the proof.
    """

    def __init__(
        self, options: ProveOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors, self.interrupted = options, page, errors, interrupted
        self.way = "--find-lemmas" if options.find_lemmas else f"--engine {options.engine}"
        self.line = LiveLine(sys.stderr, width=errors.width)
        self.failed_to_save = False
        _refuse_others(options, self.way)
        self.numbers = _numbers(options)
        if options.save is not None:
            refuse_to_overwrite(options.save)

    def run(self) -> int:
        """Prove what was asked for; the exit code."""
        model = find_faulty(self.options.model, self.options.faults)
        self.insisted, given = split_any(model, self.options.parameters)
        points = parse_points(model, given)
        if points.swept:
            raise UsageError(
                f"a proof takes one value of each parameter, not a sweep over {', '.join(points.swept)}",
                hint="-p NAME=any is for every number at once",
            )
        instance = model(**points.points[0])
        if self.insisted and self.way != "--engine induction":
            raise UsageError(f"{self.way} does not take -p {self.insisted[0]}=any", hint="give it a number")
        free = self._free(instance)
        in_use = {name: value for name, value in instance.parameter_values.items() if name not in free}
        in_use |= dict.fromkeys(self.insisted, "any")
        reproduce = command_line("prove", self.options, in_use)
        ways = {
            "--find-lemmas": self._find_lemmas,
            "--engine bmc": self._bounded,
            "--engine induction": self._induction,
        }
        code = ways[self.way](instance, reproduce)
        return code or (Exit.INTERNAL if self.failed_to_save else Exit.HOLDS)

    # -- the ways to prove

    def _induction(self, instance: Model, reproduce: str) -> int:
        result: ProofResult = self._telling(
            quorate.prove,
            instance,
            properties=self.options.invariants or None,
            lemmas=self._lemmas(instance),
            without=self.options.without,
            unbounded=self.insisted,
            for_any=self._free(instance),
            lemma_time=self._lemma_time(),
            **self.numbers,
        )
        files = self._save(shown_traces(result), reproduce, type(instance))
        if self.options.is_json:
            self._write_json(proof_result_to_data(result, reproduce=reproduce, files=files))
        elif self.options.quiet:
            write_proof_in_short(self.page, result)
        else:
            write_proof(self.page, result, reproduce=reproduce, files=files)
        self._save_lemmas(instance, result.found)
        return result.exit_code

    def _bounded(self, instance: Model, reproduce: str) -> int:
        result: CheckResult = self._telling(
            quorate.bounded_check,
            instance,
            properties=self.options.invariants or None,
            **{"max_depth": DEPTH, **self.numbers},
        )
        files = self._save(violations(result), reproduce, type(instance))
        # a bounded search does look for reachable states
        skipped = [] if self.options.invariants else [one for one in instance.model_properties() if one.is_temporal]
        names = [SkippedProperty(one.name, one.kind) for one in skipped]
        if self.options.is_json:
            data = check_to_data(result, reproduce=reproduce, files=files)
            self._write_json({**data, "skipped": skipped_to_data(names)})
        else:
            remarks = skipped_lines(names)
            write_bounded(self.page, result, remarks, reproduce=reproduce, files=files, quiet=self.options.quiet)
        return result.exit_code

    def _find_lemmas(self, instance: Model, reproduce: str) -> int:
        found = self._telling(
            quorate.find_lemmas,
            instance,
            properties=self.options.invariants or None,
            for_any=free_numbers(instance, self.options.parameters),
            **self.numbers,
        )
        shown = [] if found.proof is None else shown_traces(found.proof)
        files = self._save(shown, reproduce, type(instance))
        if self.options.is_json:
            self._write_json(search_to_data(instance, found, reproduce=reproduce, files=files))
        else:
            write_search(self.page, instance, found, reproduce=reproduce, files=files, quiet=self.options.quiet)
        self._save_lemmas(instance, found.lemmas)
        return exit_code(found)

    def _telling(self, engine: Callable[..., Any], instance: Model, **options: Any) -> Any:
        """Run an engine that tells its progress."""
        told = None if self.options.quiet else lambda at: self.line.show(f"depth {at}" if isinstance(at, int) else at)
        try:
            return engine(instance, on_progress=told, interrupted=self.interrupted, **options)
        finally:
            self.line.clear()

    # -- what the options mean

    def _free(self, instance: Model) -> tuple[str, ...]:
        """The numbers of which each value is meant."""
        return free_numbers(instance, self.options.parameters) if self.way == "--engine induction" else ()

    def _lemma_time(self) -> float:
        """The work to look for lemmas with. Who takes some away or tries k-induction wants to see what comes of it."""
        if self.options.without or self.options.k is not None:
            return 0.0
        return float(self.numbers.get("max_time", LEMMA_SECONDS))

    def _lemmas(self, instance: Model) -> list[Property] | None:
        """The model's lemmas and those that were asked for besides; None if none were."""
        if not self.options.with_lemmas:
            return None
        given = [_lemma(instance, spec) for spec in self.options.with_lemmas]
        return list(dict.fromkeys([*instance.model_lemmas(), *given]))

    # -- what is written

    def _save_lemmas(self, instance: Model, found: Sequence[FoundLemma]) -> None:
        if self.options.save is not None and found:
            save_lemmas(self.options.save, instance, found)
            if not self.options.is_json:
                self.page.line(f"Wrote {self.options.save}.")

    def _save(self, traces: Sequence[Trace], reproduce: str, model: type[Model]) -> tuple[Path, ...]:
        folder = self.options.folder or default_folder(self.options.model)
        source = source_of(self.options.model, self.options.faults)
        paths, failure = save_or_tell(traces, folder, reproduce, source, model)
        if failure is not None:
            self.failed_to_save = True
            self.errors.line(("error: ", BAD), failure, wraps=False)
        return paths

    def _write_json(self, data: dict[str, Any]) -> None:
        self.page.verbatim(json.dumps(data, indent=2))


def free_numbers(instance: Model, parameters: Sequence[str]) -> tuple[str, ...]:
    """The numbers that no `-p` gives: each of their values is meant. A broken variant shows its bug at some."""
    if instance.expected is not None:
        return ()
    given = {text.partition("=")[0].strip() for text in parameters}
    numbers = [*(name for name, one in instance.parameters().items() if one.choices is None), *instance._node_counts()]
    return tuple(name for name in numbers if name not in given)


def shown_traces(result: ProofResult) -> list[Trace]:
    """The trace that the report has of each property that is not proved."""
    traces = []
    for item in (*result.properties, *result.lemmas):
        if isinstance(item.verdict, Violated):
            traces.append(item.verdict.trace)
        elif item.proof is not None and item.proof.cti is not None:
            traces.append(item.proof.cti.trace)
    return traces


def _lemma(instance: Model, spec: str) -> Property:
    """The invariant that `--with` names. Raises ParameterError, with the nearest name, or LoadError."""
    place, name = split_spec(spec)
    if name:
        return find_invariant(place, name)
    own = (*instance.model_lemmas(), *instance.model_properties())
    known = {prop.name: prop for prop in own if prop.kind == "invariant"}
    if spec not in known:
        listing = (
            f"it has {', '.join(known)}" if known else "one of another module is named pkg.mod:name or file.py:name"
        )
        raise ParameterError(
            f"{type(instance).__name__} has no lemma or invariant {spec}", hint=nearest(spec, known) or listing
        )
    return known[spec]


def _refuse_others(options: ProveOptions, way: str) -> None:
    """Refuse the options that a way to prove has no use for."""
    if options.find_lemmas and options.engine == "bmc":
        raise UsageError("--find-lemmas looks for proofs by induction, not by bmc")
    for name, flag in SPELT.items():
        if getattr(options, name) and name not in TAKEN[way]:
            others = " or ".join(other for other, names in TAKEN.items() if name in names)
            raise UsageError(f"{way} does not take {flag}", hint=f"{flag} is for {others}")


def _numbers(options: ProveOptions) -> dict[str, Any]:
    """The numbers that were given. Raises UsageError for what is none."""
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
    """Prove what was asked for; the exit code."""
    return ProveCommand(options, page, errors, interrupted).run()
