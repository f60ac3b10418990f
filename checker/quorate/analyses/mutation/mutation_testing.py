"""The mutation score of a model: how many of its mutants its properties notice."""

from __future__ import annotations

import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from enum import Enum
from multiprocessing.connection import Connection, wait
from pathlib import Path
from typing import Any, Literal, TypeAlias

from quorate.analyses.check.check import check
from quorate.analyses.diff.diff import compare
from quorate.analyses.mutation.mutants import Mutant, mutants
from quorate.compiler.build import Build
from quorate.data.errors import InternalError, LoadError, NothingCheckedError, QuorateError, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated, exit_code
from quorate.host.processes import Child, start, stop
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model
from quorate.language.loading.importer import ReplacedFile
from quorate.language.model import Model

Fate: TypeAlias = Literal["killed", "survived", "equivalent", "unknown", "invalid"]
PATIENCE = 10.0
"""How many times the time of the model itself a mutant may take, and some seconds more."""
LEAST_SECONDS = 5.0
GRACE_SECONDS = 20.0
"""What a mutant may take beyond its time, for compiling, before its process is ended."""


@dataclass(frozen=True)
class Judged:
    """What became of a mutant.

    `killed`: a check of it does not end as that of the model does; `by` names the property, the fault, or what is
    vacuous. `equivalent`: it reaches the same states by the same steps, as pairs of different states, so that no
    property of states can tell, nor one of steps. `unknown`: a limit was reached. `invalid`: it does not load or
    compile. All others `survived`.

    `broken` are the properties that a killed one violates: the first that was found, and those that were asked for.
    """

    mutant: Mutant
    fate: Fate
    by: str
    seconds: float
    broken: tuple[str, ...] = ()


@dataclass(frozen=True)
class Score:
    """All mutants of a model at some parameters. `left_out` were not run: there are more than were asked for."""

    model: str
    parameters: Mapping[str, Any]
    judged: tuple[Judged, ...]
    left_out: int

    def count(self, fate: Fate) -> int:
        """How many met this fate."""
        return sum(one.fate == fate for one in self.judged)

    @property
    def share(self) -> float | None:
        """Killed, of all that are valid and not equivalent; one that is unknown counts as not killed. None of none."""
        total = len(self.judged) - self.count("equivalent") - self.count("invalid")
        return self.count("killed") / total if total else None


@dataclass(frozen=True)
class Setting:
    """How the model and each of its mutants is checked: `spec` as on the command line, faults and parameters."""

    spec: str
    parameters: Mapping[str, Any]
    faults: Mapping[str, int]
    cache_dir: Path | None = None

    def model(self, spec: str) -> Model:
        """The model that `spec` means now."""
        model = find_model(spec)
        if self.faults:
            model = with_faults(model, **self.faults)
        return model(**self.with_plain_parameters().parameters)

    def with_plain_parameters(self) -> Setting:
        """Replace enum members by their values: a mutated module defines its enums anew."""
        plain = {name: value.value if isinstance(value, Enum) else value for name, value in self.parameters.items()}
        return Setting(self.spec, plain, self.faults, self.cache_dir)

    def check(self, build: Build, **limits: Any) -> CheckResult:
        """Check a model."""
        # several mutants are checked at a time
        return check(build, with_digest=True, threads=1, **limits)


def mutation_score(
    setting: Setting,
    *,
    workers: int = 1,
    at_most: int | None = None,
    each: Iterable[str] = (),
    least_time: float = LEAST_SECONDS,
    on_judged: Callable[[Judged], None] = lambda judged: None,
    interrupted: Callable[[], bool] = lambda: False,
) -> Score:
    """Check all mutants of a model, `workers` at a time, each in a process of its own.

    `at_most` runs about so many, spread evenly over the text. A search ends at the first property that is violated;
    those that `each` names are looked for too, until some mutant violates them. A mutant has ten times the time of the
    model, and `least_time` seconds at least. `on_judged` is told each as it is done.

    Raises UsageError if the model itself does not hold, NothingCheckedError if it has no text to change,
    KeyboardInterrupt once `interrupted`, and what finding and checking the model raise.
    """
    with Build(setting.model(setting.spec), setting.cache_dir) as build:
        result = setting.check(build, interrupted=interrupted)
        original = _Original(build, result, least_time)
        run = _MutantRuns(setting, original, interrupted, set(each))
        return _scored(setting, result, run, workers, at_most, on_judged)


def _scored(
    setting: Setting,
    result: CheckResult,
    run: _MutantRuns,
    workers: int,
    at_most: int | None,
    on_judged: Callable[[Judged], None],
) -> Score:
    """The same for a model that was checked, and is open: its states are those that mutants are compared with."""
    if exit_code(result.verdict) != 0:
        hint = "mutation asks whether good properties notice bad changes: begin with a model that holds"
        raise UsageError(f"the check of {setting.spec} ends {result.verdict.name}", hint=hint)
    every = mutants(find_model(setting.spec))
    chosen = every if at_most is None else every[:: max(1, -(-len(every) // at_most))]
    if not chosen:
        raise NothingCheckedError(f"{setting.spec} has no step whose text could be changed")
    judged = []
    for one in run.all(chosen, workers):
        on_judged(one)
        judged.append(one)
    order = {mutant: number for number, mutant in enumerate(chosen)}
    judged.sort(key=lambda one: order[one.mutant])
    return Score(setting.spec, result.parameters, tuple(judged), len(every) - len(chosen))


class _Original:
    """What the model itself does: what mutants are compared with."""

    def __init__(self, build: Build, result: CheckResult, least_time: float) -> None:
        self.build: Build | None = build
        if build.space is not None:
            build.space.search.store.go_along()
        self.digest, self.cut = result.digest, result.states.cut
        self.seconds = max(least_time, PATIENCE * result.seconds.total)
        self.states = 20 * result.states.distinct + 1_000_000

    def __getstate__(self) -> dict[str, Any]:
        # a spawned process loads the model itself, and explores it only if a comparison needs its states
        return vars(self) | {"build": None}

    def judge(self, mutant: Build, result: CheckResult) -> tuple[Fate, str]:
        """The fate of a mutant whose check ended so."""
        verdict = result.verdict
        if isinstance(verdict, Violated):
            fault = verdict.trace.fault
            by = verdict.trace.property or verdict.trace.kind
            return "killed", by if fault is None else f"{fault.action}: {fault.kind}"
        if isinstance(verdict, Inconclusive):
            return "unknown", verdict.reason
        if exit_code(verdict) != 0:
            vacuous = [item.name for item in result.properties if item.verdict.name == "vacuous"]
            return "killed", f"vacuous: {', '.join(vacuous)}"
        if (result.digest, result.states.cut) != (self.digest, self.cut):
            return "survived", ""
        # the same states, which other steps may connect; or the same ones, each taken in more ways than before
        assert self.build is not None
        try:
            found = compare(self.build, mutant, max_time=self.seconds, max_states=self.states)
        except UsageError as error:
            return "unknown", error.message
        return ("equivalent", "") if found.same else ("survived", "")


class _MutantRuns:
    """Runs mutants, each in a child process that loads the mutated text in place of the module's."""

    def __init__(
        self, setting: Setting, original: _Original, interrupted: Callable[[], bool], unbroken: set[str]
    ) -> None:
        self.setting, self.original, self.interrupted, self.unbroken = setting, original, interrupted, unbroken

    def all(self, chosen: Sequence[Mutant], workers: int) -> Iterator[Judged]:
        """The mutants, judged, as they are done."""
        waiting, running = list(reversed(chosen)), dict[Connection, tuple[Child, Mutant, float]]()
        # it is ours, since a process that has told its fate is killed before it could tidy up
        texts = tempfile.TemporaryDirectory(prefix="quorate-")
        try:
            while waiting or running:
                if self.interrupted():
                    raise KeyboardInterrupt
                while waiting and len(running) < max(1, workers):
                    mutant = waiting.pop()
                    trial = _Trial(self.setting, self.original, frozenset(self.unbroken))
                    process, ours = start(trial.run, mutant, Path(texts.name) / f"{len(waiting)}")
                    running[ours] = (process, mutant, time.perf_counter())
                ready = wait(list(running), timeout=0.2)
                for pipe, (process, mutant, began) in list(running.items()):
                    seconds = time.perf_counter() - began
                    if pipe in ready:
                        yield self._judged(mutant, pipe, seconds)
                    elif seconds > self.original.seconds + GRACE_SECONDS:
                        yield Judged(mutant, "unknown", "its time ran out", seconds)
                    else:
                        continue
                    stop(process, pipe)
                    del running[pipe]
        finally:
            for pipe, (process, _, _) in running.items():
                stop(process, pipe)
            texts.cleanup()

    def _judged(self, mutant: Mutant, pipe: Connection, seconds: float) -> Judged:
        try:
            told = pipe.recv()
        except (EOFError, OSError):
            told = "unknown", "its process was ended", ()
        if isinstance(told, InternalError):
            return Judged(mutant, "unknown", told.message, seconds)
        if isinstance(told, QuorateError):
            raise told
        fate, by, broken = told
        self.unbroken.difference_update(broken)
        return Judged(mutant, fate, by, seconds, broken)


class _Trial:
    """The check of one mutant, in its child process. `unbroken` are the properties that no mutant has violated yet."""

    def __init__(self, setting: Setting, original: _Original, unbroken: frozenset[str]) -> None:
        self.setting, self.original, self.unbroken = setting.with_plain_parameters(), original, unbroken

    def run(self, mutant: Mutant, folder: Path, pipe: Connection) -> None:
        """Check a mutant, and tell its fate. Its text is written to a new folder."""
        folder.mkdir()
        if self.original.build is None:
            self.original.build = Build(self.setting.model(self.setting.spec), self.setting.cache_dir)
        with ExitStack() as closing:
            pipe.send(self._fate(mutant, folder, closing))

    def _fate(self, mutant: Mutant, folder: Path, closing: ExitStack) -> tuple[Fate, str, tuple[str, ...]]:
        copy = folder / mutant.path.name
        copy.write_bytes(mutant.content())
        _stand_in(mutant, copy)
        try:
            build = closing.enter_context(Build(self.setting.model(self.setting.spec), self.setting.cache_dir))
            result = self.setting.check(build, max_time=self.original.seconds, max_states=self.original.states)
        except LoadError as error:
            return "invalid", error.message, ()
        except QuorateError as error:
            return "killed", error.message, ()
        fate, by = self.original.judge(build, result)
        return fate, by, tuple(self._broken(build, result)) if fate == "killed" else ()

    def _broken(self, build: Build, result: CheckResult) -> Iterator[str]:
        """The properties that a mutant violates."""
        declared = {prop.name for prop in build.model.model_properties()}
        while True:
            found = declared & {one.name for one in result.properties if isinstance(one.verdict, Violated)}
            yield from sorted(found)
            left = self.unbroken & {one.name for one in result.properties if isinstance(one.verdict, Inconclusive)}
            if not found or not left:
                # a step that fails ends each search, whatever it looks for
                return
            seconds, states = self.original.seconds, self.original.states
            result = check(build, properties=sorted(left), threads=1, max_time=seconds, max_states=states)


def _stand_in(mutant: Mutant, copy: Path) -> None:
    """Have a copy read in place of a module's file, and forget what was imported of its package."""
    sys.meta_path.insert(0, ReplacedFile(mutant.path.resolve(), copy.resolve()))
    package = mutant.module.partition(".")[0]
    for name in list(sys.modules):
        if name == package or name.startswith(f"{package}."):
            del sys.modules[name]
