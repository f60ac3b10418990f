"""Construction of a receipt: model checking, vacuity checks, mutation testing, a proof attempt and conformance tests.

Each stage looks for ways in which a passing verdict could be vacuous. A finding skips the remaining analyses of the
model, because their results would be meaningless.
"""

import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from quorate.analyses.check.check import check
from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.prove.prove import prove
from quorate.analyses.vacuity.vacuity import larger_parameters
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Diagnostic, Exit, InternalError, QuorateError
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.coverage_warnings import ConstantVariable
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.results import CheckResult
from quorate.data.search_statistics import ActionCoverage
from quorate.data.trace import TEMPORAL_KINDS, Trace
from quorate.data.verdict import Inconclusive, Proved, Vacuous, Violated, exit_code, worst_verdict
from quorate.extensions.receipt.bound_sensitivity import find_hidden_violation
from quorate.extensions.receipt.code_evidence import ConformanceEvidence, audit_tests, describe_test_scope
from quorate.extensions.receipt.file_digests import digest_files, model_source_files
from quorate.extensions.receipt.larger_instances import (
    LargerInstances,
    check_larger_instances,
    check_lemmas,
    find_declared_violation,
    toggled_parameters,
    violation_finding,
)
from quorate.extensions.receipt.mutation_check import property_inputs, run_mutation_stage
from quorate.extensions.receipt.receipt_caveats import (
    BeyondBoundsUnchecked,
    DeclaredViolation,
    DisabledActions,
    InstanceUnchecked,
    LargerSizesUnchecked,
    LemmasUnchecked,
    NoConformanceTests,
    NoLivenessProperty,
    ReceiptCaveat,
    VacuousAtThisSize,
)
from quorate.extensions.receipt.receipt_findings import (
    CheckUndecided,
    DeadActions,
    IneffectiveCode,
    NoFalsifiableProperty,
    PropertyViolated,
    ReceiptFinding,
    TrueByDefinition,
)
from quorate.extensions.receipt.results import MutationSummary, Receipt
from quorate.extensions.receipt.tautologies import find_tautologies
from quorate.extensions.receipt.unchecked import fixed_sizes, untested_faults
from quorate.host.bug_log import log_if_bug
from quorate.host.deadline import Deadline
from quorate.host.processes import default_workers
from quorate.language.model import Model
from quorate.language.transform.generated_steps import is_possible_step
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
        result = check(build, strategy="exact", interrupted=interrupted)
        verdict = result.verdict
        vacuity = verdict.reason if isinstance(verdict, Vacuous) and isinstance(verdict.why, NothingCanFail) else None
        if vacuity is not None:
            # The later stages find the cause, and violations at the sizes where a property can fail.
            result = replace(result, verdict=worst_verdict(tuple(item.verdict for item in result.properties)))
        builder = _ReceiptBuilder(setup, result)
        builder.findings += _findings_from_check(model, result)
        if not builder.findings and model._meta.model_lemmas():
            on_progress("checking the lemmas")
            builder.evaluate_lemmas(build, interrupted)
        if not builder.findings:
            on_progress("checking beyond the bounds")
            builder.check_beyond_bounds(build, interrupted)
        if not builder.findings and vacuity is not None:
            builder.findings.append(CheckUndecided(vacuity))
        if not builder.findings:
            on_progress("checking mutants")
            builder.check_mutants(build, workers or default_workers(), Deadline(seconds, interrupted))
        if not builder.findings and any(p.is_any_invariant for p in model._meta.model_properties()):
            on_progress("searching for a proof")
            # The search has already decided this instance, so the proof is optional and only generalizes it.
            try:
                builder.proof = prove(
                    build, for_any=for_any, max_time=seconds / 3, lemma_time=seconds / 12, workers=workers,
                    diagnosis_time=0, generalize=False, interrupted=interrupted,
                )  # fmt: skip
            except QuorateError as error:
                log_if_bug(error)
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
        dead = [a.label for a in _own_actions(self.result) if a.is_off and a.name not in self.larger.enabled]
        self.findings += [DeadActions(tuple(dead))] if dead else []

    def evaluate_lemmas(self, build: ModelBuild, interrupted: Callable[[], bool]) -> None:
        """Check the listed lemmas, so that moving a failing invariant into `lemmas` does not hide it."""
        try:
            verdict = check_lemmas(build, interrupted).verdict
        except InternalError:
            raise
        except QuorateError as error:
            self.caveats.append(LemmasUnchecked(error.message))
            return
        if isinstance(verdict, Violated):
            self.findings.append(_violated(verdict.trace))
        elif exit_code(verdict) != 0:
            self.caveats.append(LemmasUnchecked(f"the search was {verdict.name}"))

    def record_proof_failure(self, model: Model) -> None:
        """Record the counterexamples that the proof attempt found, which may have any parameter values."""
        if self.proof is None:
            return
        current: dict[str, Any] = {name: count.default for name, count in model._meta.node_counts().items()}
        current |= model._meta.parameter_values
        values = {name: value for name, value in self.proof.parameters.items() if current.get(name) != value}
        verdicts = (self.proof.verdict, *(lemma.verdict for lemma in self.proof.lemmas))
        trace = next((verdict.trace for verdict in verdicts if isinstance(verdict, Violated)), None)
        if trace is None or self.larger.includes_failing(values):
            return
        violation = violation_finding(trace, values)
        is_smaller = all(type(value) is int and value < current[name] for name, value in values.items())
        if not values:
            self.findings.append(_violated(trace))
        elif is_smaller and trace.fault is None and find_declared_violation(type(model), violation) is None:
            # A design may need its stated size, as a quorum does.
            self.caveats.append(InstanceUnchecked(values, f"{violation.broken} fails"))
        else:
            self.larger.add_violation(type(model), violation)
            self.findings += self.larger.violations

    def check_mutants(self, build: ModelBuild, workers: int, deadline: Deadline) -> None:
        """Run mutation testing for the properties that are neither tautologies nor reachability goals."""
        names = [prop.name for prop in self.result.properties if prop.kind != "reachable"]
        props = {name: property_inputs(build, self.result, name) for name in names if name not in self.tautologies}
        self.mutation, findings, caveats = run_mutation_stage(self.setup, props, workers=workers, deadline=deadline)
        self.findings += findings
        self.caveats += caveats

    def _proved_parameters(self) -> tuple[str, ...]:
        """Return the parameters for all of whose values every safety and liveness property is proved."""
        proof = self.proof
        if proof is None or not isinstance(proof.verdict, Proved) or proof.possible_failures:
            return ()
        proved = {prop.name for prop in proof.properties if prop.proof is not None and prop.proof.for_any}
        is_complete = all(prop.name in proved or prop.kind == "reachable" for prop in self.result.properties)
        return proof.unbounded if is_complete else ()

    def finish(self, build: ModelBuild) -> Receipt:
        """Add the caveats about what was not checked, and return the receipt."""
        model, result = build.model, self.result
        self.caveats += untested_faults(model)
        if not any(prop.kind in (*TEMPORAL_KINDS, "reachable") for prop in result.properties):
            self.caveats.append(NoLivenessProperty())
        if result.cuts:
            self.caveats.append(BeyondBoundsUnchecked(tuple(dict.fromkeys(cut.condition for cut in result.cuts))))
        disabled = tuple(action.label for action in result.actions if action.is_off)
        self.caveats += [DisabledActions(disabled)] if disabled else []
        self.caveats += [DeclaredViolation(v.broken, v.parameters, name) for name, v in self.larger.declared]
        sizes = {name: value for values in self.larger.holds for name, value in values.items() if type(value) is int}
        held = {name: value for name, value in sizes.items() if name not in self._proved_parameters()}
        if held:
            self.caveats.append(LargerSizesUnchecked(held))
        self.caveats += [*self.larger.unchecked, *fixed_sizes(model)]
        self.caveats += describe_test_scope(build, self.tests, self.evidence) if self.tests else [NoConformanceTests()]
        code_files = [file for record in self.evidence for file in record.project_files()]
        return Receipt(
            self.setup.spec,
            model._meta.parameter_values,
            result,
            self.proof,
            self.mutation,
            tuple(self.findings),
            tuple(self.caveats),
            digest_files([*model_source_files(type(model)), *self.tests, *code_files]),
            self.evidence,
        )


def _violated(trace: Trace) -> PropertyViolated:
    return PropertyViolated(trace.property or trace.kind, len(trace.steps) - 1)


def _own_actions(result: CheckResult) -> list[ActionCoverage]:
    """Return the model's actions, without the choices of a database server, which need never arise."""
    return [action for action in result.actions if not is_possible_step(action.label)]


def _findings_from_check(model: Model, result: CheckResult) -> Iterator[ReceiptFinding]:
    match result.verdict:
        case Violated(trace):
            yield _violated(trace)
        case Inconclusive(reason) | Vacuous(reason):
            yield CheckUndecided(reason)
    dead = tuple(action.label for action in _own_actions(result) if not action.enabled and not action.is_off)
    if result.exit_code is not Exit.HOLDS:
        return
    if dead:
        yield DeadActions(dead)
    for suspicion in result.suspicions:
        match suspicion:
            case Diagnostic(message=message):
                yield IneffectiveCode(message)
            case ConstantVariable(name) if not isinstance(model._meta.variables[name], BoolType):
                # Booleans are exempt, because an error flag is supposed to stay false.
                yield IneffectiveCode(f"{name} never changes")
    if all(prop.kind == "reachable" for prop in result.properties):
        yield NoFalsifiableProperty()
