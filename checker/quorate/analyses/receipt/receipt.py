"""`receipt`: what is known of a design, and what is not.

It asks the questions that Quorate has, one after the other, and looks for the ways in which an answer can be empty. A
doubt ends it: what comes after it would be worth nothing.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from quorate.analyses.check.check import check
from quorate.analyses.check.vacuity.vacuity import larger
from quorate.analyses.mutation.mutation_testing import Setting
from quorate.analyses.prove.prove import prove
from quorate.analyses.receipt.bound_sensitivity import hidden_by_bounds
from quorate.analyses.receipt.code_evidence import TestedCode, doubts_of_code
from quorate.analyses.receipt.file_digests import digests, files_of
from quorate.analyses.receipt.larger_instances import NextValues, at_next_values, broken_at, said_by, turned
from quorate.analyses.receipt.mutation_check import teeth
from quorate.analyses.receipt.results import Receipt, Teeth
from quorate.analyses.receipt.tautologies import true_by_definition
from quorate.compiler.build import Build
from quorate.compiler.ir_walk import read
from quorate.data.errors import Diagnostic, Exit, QuorateError
from quorate.data.reasons.coverage_warnings import NeverChanges
from quorate.data.reasons.receipt_caveats import (
    FAULTS,
    BehindBounds,
    KnownLimit,
    Larger,
    NoCode,
    NoFault,
    NoProgress,
    OnlyLarger,
    SwitchedOff,
    Unsaid,
)
from quorate.data.reasons.receipt_findings import (
    BreaksPromise,
    DeadActions,
    Doubt,
    Idle,
    NotDecided,
    NothingPromised,
    TrueByDefinition,
)
from quorate.data.results import CheckResult, ProofResult
from quorate.data.trace import TEMPORAL
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.host.processes import default_workers
from quorate.language.faults.injection import with_faults
from quorate.language.loading.importer import INSTALLED
from quorate.language.model import Model
from quorate.language.types import BoolType

SECONDS = 60.0
"""How long it is looked for mistakes that the promises notice, and for a proof."""


def receipt(
    setting: Setting,
    *,
    for_any: Sequence[str] = (),
    tests: Sequence[Path] = (),
    run_tests: Callable[[Sequence[Path]], Sequence[TestedCode]] = lambda files: (),
    seconds: float = SECONDS,
    workers: int | None = None,
    told: Callable[[str], None] = lambda line: None,
    interrupted: Callable[[], bool] = lambda: False,
) -> Receipt:
    """What is known of a model. `for_any` names the numbers for whose every value a proof is looked for. `tests` are
    files with tests that hold code to it, and `run_tests` runs them.

    Raises what finding and checking the model raise, and KeyboardInterrupt once `interrupted`.
    """
    model = setting.model(setting.spec)
    with Build(model, setting.cache_dir) as build:
        told("searching all states")
        result = check(build, interrupted=interrupted)
        made = _Made(setting, result)
        made.doubts += _of_check(model, result)
        if not made.doubts:
            told("looking behind the bounds")
            made.look_further(build, interrupted)
        if not made.doubts:
            told("trying small mistakes")
            made.bite(build, workers or default_workers(), seconds, interrupted)
        if not made.doubts and any(prop.kind in ("invariant", "step_invariant") for prop in model.model_properties()):
            told("looking for a proof")
            # the search has decided; a proof is for what it cannot reach
            try:
                made.proof = prove(
                    build, for_any=for_any, max_time=seconds / 3, lemma_time=seconds / 12, workers=workers,
                    interrupted=interrupted,
                )  # fmt: skip
            except QuorateError:
                made.proof = None
            made.note_failing_step(model)
        if tests and result.exit_code is Exit.HOLDS:
            told("running the tests of the code")
            made.tests = [file.resolve() for file in tests]
            made.code = tuple(run_tests(tests))
            source = Path(inspect.getsourcefile(type(model)) or "").resolve()
            made.doubts += doubts_of_code(build, source, made.tests, made.code)
        return made.receipt(build)


class _Made:
    """A receipt that is being made."""

    def __init__(self, setting: Setting, result: CheckResult) -> None:
        self.setting, self.result = setting, result
        self.doubts: list[Doubt] = []
        self.unsaid: list[Unsaid] = []
        self.proof: ProofResult | None = None
        self.teeth: Teeth | None = None
        self.further = NextValues()
        self.empty: list[str] = []
        self.tests: list[Path] = []
        self.code: tuple[TestedCode, ...] = ()

    def look_further(self, build: Build, interrupted: Callable[[], bool]) -> None:
        """Look for what the values and bounds of the model hide."""
        self.empty = true_by_definition(build, interrupted)
        if self.empty:
            # with one value a list is always in order: it may be the parameters that leave nothing to break
            others = [
                set(true_by_definition(build.at(values), interrupted))
                for values in (*larger(build.model), *turned(build.model))
            ]
            always = [name for name in self.empty if all(name in names for names in others)]
            if always:
                self.doubts.append(TrueByDefinition(tuple(always)))
            only_larger = tuple(name for name in self.empty if name not in always)
            self.unsaid += [OnlyLarger(only_larger)] if only_larger else []
        hidden = hidden_by_bounds(build.model) if self.result.cuts else None
        self.doubts += [] if hidden is None else [hidden]
        self.further = at_next_values(build, self.result, interrupted)
        self.doubts += self.further.broken
        off = [action.name for action in self.result.actions if action.is_off and action.name not in self.further.alive]
        self.doubts += [DeadActions(tuple(off))] if off else []

    def note_failing_step(self, model: Model) -> None:
        """Raise a doubt if the proof found a failing step, unless the model declares that limit."""
        if self.proof is None or not isinstance(self.proof.verdict, Violated) or self.proof.verdict.trace.fault is None:
            return
        given = model.parameter_values
        values = {name: value for name, value in self.proof.parameters.items() if given.get(name) != value}
        doubt = broken_at(self.proof.verdict.trace, values)
        self.doubts += [doubt] if said_by(type(model), doubt) is None else []

    def bite(self, build: Build, workers: int, seconds: float, interrupted: Callable[[], bool]) -> None:
        """Find out whether the promises notice mistakes."""
        names = [one.name for one in self.result.properties if one.kind != "reachable"]
        promises = {name: self._is_of_what_changes(build, name) for name in names if name not in self.empty}
        self.teeth, doubts, unsaid = teeth(
            self.setting, promises, workers=workers, seconds=seconds, interrupted=interrupted
        )
        self.doubts += doubts
        self.unsaid += unsaid

    def _is_of_what_changes(self, build: Build, name: str) -> bool:
        """True if a property reads a variable that has more than one value."""
        system, variables = build.system(), list(build.model.variables)
        parts: list[Any] = [*system.properties, *system.temporal]
        asked = tuple(one for one in parts if one.name == name)
        return any(variables[number] not in self.result.unchanged for number in read(asked))

    def receipt(self, build: Build) -> Receipt:
        """The receipt, with what it does not say."""
        model, result = build.model, self.result
        self.unsaid += _faults(self.setting, build)
        if not any(one.kind in (*TEMPORAL, "reachable") for one in result.properties):
            self.unsaid.append(NoProgress())
        if result.cuts:
            self.unsaid.append(BehindBounds(tuple(dict.fromkeys(cut.condition for cut in result.cuts))))
        off = tuple(action.name for action in result.actions if action.is_off)
        self.unsaid += [SwitchedOff(off)] if off else []
        self.unsaid += [KnownLimit(one.broken, one.parameters, name) for name, one in self.further.known]
        proved = () if self.proof is None or self.proof.possible_failures else self.proof.unbounded
        held = {name: value for values in self.further.holds for name, value in values.items() if name not in proved}
        if held:
            self.unsaid.append(Larger(held))
        self.unsaid += [] if self.tests else [NoCode()]
        return Receipt(
            self.setting.spec,
            model.parameter_values,
            result,
            self.proof,
            self.teeth,
            tuple(self.doubts),
            tuple(self.unsaid),
            digests([*files_of(type(model)), *self.tests, *_own_code(self.tests, self.code)]),
            self.code,
        )


def _own_code(tests: Sequence[Path], found: Sequence[TestedCode]) -> Iterator[Path]:
    """The files of the code that was tested, without installed packages."""
    for one in found:
        yield from (file for file in one.code(tests) if not set(INSTALLED) & set(file.parts))


def _of_check(model: Model, result: CheckResult) -> Iterator[Doubt]:
    match result.verdict:
        case Violated(trace):
            yield BreaksPromise(trace.property or trace.kind, len(trace.steps) - 1)
        case Inconclusive(reason) | Vacuous(reason):
            yield NotDecided(reason)
    never = tuple(action.name for action in result.actions if not action.enabled and not action.is_off)
    if result.exit_code is not Exit.HOLDS:
        return
    if never:
        yield DeadActions(never)
    for suspicion in result.suspicions:
        match suspicion:
            case Diagnostic(message=message):
                yield Idle(message)
            case NeverChanges(name) if not isinstance(model.variables[name], BoolType):
                # a flag that goes up when something is wrong ought to stay down
                yield Idle(f"{name} never changes")
    if all(one.kind == "reachable" for one in result.properties):
        yield NothingPromised()


def _faults(setting: Setting, build: Build) -> Iterator[NoFault]:
    """The faults that the model could have, and has not."""
    for kind in FAULTS:
        if not setting.faults:
            try:
                with_faults(type(build.model), **{kind: 1})(**build.model.parameters_in_use)
            except QuorateError:
                continue
            yield NoFault(kind)
