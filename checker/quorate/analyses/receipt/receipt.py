"""Construction of a receipt: model checking, vacuity checks, mutation testing, a proof attempt and conformance tests.

Each stage looks for ways in which a passing verdict could be vacuous. A finding skips the remaining analyses of the
model, because their results would be meaningless.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from quorate.analyses.check.check import check
from quorate.analyses.check.vacuity.vacuity import larger_parameters
from quorate.analyses.mutation.mutation_testing import CheckSetup
from quorate.analyses.prove.prove import prove
from quorate.analyses.receipt.bound_sensitivity import find_hidden_violation
from quorate.analyses.receipt.code_evidence import ConformanceEvidence, audit_tests
from quorate.analyses.receipt.file_digests import digest_files, model_source_files
from quorate.analyses.receipt.larger_instances import (
    LargerInstances,
    check_larger_instances,
    find_declared_violation,
    toggled_parameters,
    violation_finding,
)
from quorate.analyses.receipt.mutation_check import run_mutation_stage
from quorate.analyses.receipt.results import MutationSummary, Receipt
from quorate.analyses.receipt.tautologies import find_tautologies
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import read_set
from quorate.data.errors import Diagnostic, Exit, QuorateError
from quorate.data.reasons.coverage_warnings import ConstantVariable
from quorate.data.reasons.receipt_caveats import (
    FAULT_CAVEATS,
    BeyondBoundsUnchecked,
    DeclaredViolation,
    DisabledActions,
    FaultNotModeled,
    LargerSizesUnchecked,
    NoConformanceTests,
    NoLivenessProperty,
    ReceiptCaveat,
    VacuousAtThisSize,
)
from quorate.data.reasons.receipt_findings import (
    CheckUndecided,
    DeadActions,
    IneffectiveCode,
    NoFalsifiableProperty,
    PropertyViolated,
    ReceiptFinding,
    TrueByDefinition,
)
from quorate.data.results import CheckResult, ProofResult
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.host.processes import default_workers
from quorate.language.faults.injection import with_faults
from quorate.language.loading.importer import SITE_DIRECTORIES
from quorate.language.model import Model
from quorate.language.types import BoolType

DEFAULT_RECEIPT_SECONDS = 60.0
"""The default time budget for mutation testing. The proof attempt gets a fraction of it."""


def build_receipt(
    setup: CheckSetup,
    *,
    for_any: Sequence[str] = (),
    tests: Sequence[Path] = (),
    run_tests: Callable[[Sequence[Path]], Sequence[ConformanceEvidence]] = lambda files: (),
    seconds: float = DEFAULT_RECEIPT_SECONDS,
    workers: int | None = None,
    on_progress: Callable[[str], None] = lambda line: None,
    interrupted: Callable[[], bool] = lambda: False,
) -> Receipt:
    """Run the analyses on a model and return its receipt. `for_any` names the parameters for which a parameterized
    proof is attempted. `tests` are files of conformance tests, which `run_tests` runs. Raise KeyboardInterrupt once
    `interrupted`, and any error from loading or checking the model."""
    model = setup.load_model(setup.spec)
    with ModelBuild(model, setup.cache_dir) as build:
        on_progress("exploring the state space")
        result = check(build, interrupted=interrupted)
        builder = _ReceiptBuilder(setup, result)
        builder.findings += _findings_from_check(model, result)
        if not builder.findings:
            on_progress("checking beyond the bounds")
            builder.check_beyond_bounds(build, interrupted)
        if not builder.findings:
            on_progress("checking mutants")
            builder.check_mutants(build, workers or default_workers(), seconds, interrupted)
        if not builder.findings and any(p.kind in ("invariant", "step_invariant") for p in model.model_properties()):
            on_progress("searching for a proof")
            # The search has already decided this instance, so the proof is optional and only generalizes it.
            try:
                builder.proof = prove(
                    build, for_any=for_any, max_time=seconds / 3, lemma_time=seconds / 12, workers=workers,
                    interrupted=interrupted,
                )  # fmt: skip
            except QuorateError:
                builder.proof = None
            builder.record_proof_failure(model)
        if tests and result.exit_code is Exit.HOLDS:
            on_progress("running the conformance tests")
            builder.tests = [file.resolve() for file in tests]
            builder.evidence = tuple(run_tests(tests))
            model_file = Path(inspect.getsourcefile(type(model)) or "").resolve()
            builder.findings += audit_tests(build, model_file, builder.tests, builder.evidence)
        return builder.finish(build)


class _ReceiptBuilder:
    """The findings, caveats and results that the stages of a receipt have produced so far."""

    def __init__(self, setup: CheckSetup, result: CheckResult) -> None:
        self.setup, self.result = setup, result
        self.findings: list[ReceiptFinding] = []
        self.caveats: list[ReceiptCaveat] = []
        self.proof: ProofResult | None = None
        self.mutation: MutationSummary | None = None
        self.larger = LargerInstances()
        self.tautologies: list[str] = []
        self.tests: list[Path] = []
        self.evidence: tuple[ConformanceEvidence, ...] = ()

    def check_beyond_bounds(self, build: ModelBuild, interrupted: Callable[[], bool]) -> None:
        """Look for tautologies, for violations hidden by bounds or by small parameters, and for dead actions."""
        self.tautologies = find_tautologies(build, interrupted)
        if self.tautologies:
            # A property may be trivial only at these parameters: a list over one value is always sorted.
            elsewhere = [
                set(find_tautologies(build.with_parameters(values), interrupted))
                for values in (*larger_parameters(build.model), *toggled_parameters(build.model))
            ]
            always = [name for name in self.tautologies if all(name in names for names in elsewhere)]
            if always:
                self.findings.append(TrueByDefinition(tuple(always)))
            only_larger = tuple(name for name in self.tautologies if name not in always)
            self.caveats += [VacuousAtThisSize(only_larger)] if only_larger else []
        hidden = find_hidden_violation(build.model) if self.result.cuts else None
        self.findings += [] if hidden is None else [hidden]
        self.larger = check_larger_instances(build, self.result, interrupted)
        self.findings += self.larger.violations
        dead = [a.label for a in self.result.actions if a.is_off and a.name not in self.larger.enabled]
        self.findings += [DeadActions(tuple(dead))] if dead else []

    def record_proof_failure(self, model: Model) -> None:
        """Add a finding if the proof attempt found a runtime error, unless the model declares that violation."""
        if self.proof is None or not isinstance(self.proof.verdict, Violated) or self.proof.verdict.trace.fault is None:
            return
        current = model.parameter_values
        values = {name: value for name, value in self.proof.parameters.items() if current.get(name) != value}
        finding = violation_finding(self.proof.verdict.trace, values)
        self.findings += [finding] if find_declared_violation(type(model), finding) is None else []

    def check_mutants(self, build: ModelBuild, workers: int, seconds: float, interrupted: Callable[[], bool]) -> None:
        """Run mutation testing for the properties that are neither tautologies nor reachability goals."""
        names = [prop.name for prop in self.result.properties if prop.kind != "reachable"]
        props = {name: self._reads_changing_variable(build, name) for name in names if name not in self.tautologies}
        self.mutation, findings, caveats = run_mutation_stage(
            self.setup, props, workers=workers, seconds=seconds, interrupted=interrupted
        )
        self.findings += findings
        self.caveats += caveats

    def _reads_changing_variable(self, build: ModelBuild, name: str) -> bool:
        system, variables = build.system(), list(build.model.variables)
        properties: list[Any] = [*system.properties, *system.temporal]
        matching = tuple(prop for prop in properties if prop.name == name)
        return any(variables[index] not in self.result.unchanged for index in read_set(matching))

    def finish(self, build: ModelBuild) -> Receipt:
        """Add the caveats about what was not checked, and return the receipt."""
        model, result = build.model, self.result
        self.caveats += _untested_faults(self.setup, build)
        if not any(prop.kind in (*TEMPORAL_KINDS, "reachable") for prop in result.properties):
            self.caveats.append(NoLivenessProperty())
        if result.cuts:
            self.caveats.append(BeyondBoundsUnchecked(tuple(dict.fromkeys(cut.condition for cut in result.cuts))))
        disabled = tuple(action.label for action in result.actions if action.is_off)
        self.caveats += [DisabledActions(disabled)] if disabled else []
        self.caveats += [DeclaredViolation(v.broken, v.parameters, name) for name, v in self.larger.declared]
        proved = () if self.proof is None or self.proof.possible_failures else self.proof.unbounded
        held = {name: value for values in self.larger.holds for name, value in values.items() if name not in proved}
        if held:
            self.caveats.append(LargerSizesUnchecked(held))
        self.caveats += [] if self.tests else [NoConformanceTests()]
        return Receipt(
            self.setup.spec,
            model.parameter_values,
            result,
            self.proof,
            self.mutation,
            tuple(self.findings),
            tuple(self.caveats),
            digest_files([*model_source_files(type(model)), *self.tests, *_project_files(self.tests, self.evidence)]),
            self.evidence,
        )


def _project_files(tests: Sequence[Path], evidence: Sequence[ConformanceEvidence]) -> Iterator[Path]:
    """Yield the implementation files that the tests exercised, excluding installed packages."""
    for record in evidence:
        yield from (file for file in record.implementation_files(tests) if not set(SITE_DIRECTORIES) & set(file.parts))


def _findings_from_check(model: Model, result: CheckResult) -> Iterator[ReceiptFinding]:
    match result.verdict:
        case Violated(trace):
            yield PropertyViolated(trace.property or trace.kind, len(trace.steps) - 1)
        case Inconclusive(reason) | Vacuous(reason):
            yield CheckUndecided(reason)
    dead = tuple(action.label for action in result.actions if not action.enabled and not action.is_off)
    if result.exit_code is not Exit.HOLDS:
        return
    if dead:
        yield DeadActions(dead)
    for suspicion in result.suspicions:
        match suspicion:
            case Diagnostic(message=message):
                yield IneffectiveCode(message)
            case ConstantVariable(name) if not isinstance(model.variables[name], BoolType):
                # Booleans are exempt, because an error flag is supposed to stay false.
                yield IneffectiveCode(f"{name} never changes")
    if all(prop.kind == "reachable" for prop in result.properties):
        yield NoFalsifiableProperty()


def _untested_faults(setup: CheckSetup, build: ModelBuild) -> Iterator[FaultNotModeled]:
    """If the check injected no faults, yield a caveat for each kind of fault that it could have injected."""
    for kind in () if setup.faults else FAULT_CAVEATS:
        try:
            with_faults(type(build.model), **{kind: 1})(**build.model.parameters_in_use)
        except QuorateError:
            continue
        yield FaultNotModeled(kind)
