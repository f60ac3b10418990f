"""Execution of a suite's proofs, which have the same results as the `quorate prove` commands that reproduce them."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from quorate.analyses.prove.defaults import QUERY_SECONDS, free_parameters
from quorate.analyses.prove.prove import prove_with_defaults
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.outcome import CheckOutcome, build_outcome
from quorate.compiler.build import ModelBuild
from quorate.data.nouns import pluralize
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.unproved import AssertMayFail
from quorate.data.trace import violation_name
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.language.inspection.scope_limits import instance_scope
from quorate.language.model import Model


def run_proof(
    check: ProofCheck,
    build: ModelBuild,
    interrupted: Callable[[], bool] | None,
    workers: int,
    on_progress: Callable[[str], None] | None,
    *,
    fail_fast: bool,
) -> CheckOutcome:
    """Prove a model with `workers` solver processes, for all values of the parameters that are `any`.

    Like the command, the proof also tries all values of the parameters that the check omits. The check requires only
    their defaults, so a failure at other values leads to a proof at the defaults, and to a warning.
    """
    model = build.model
    unbounded, _ = check.expand_parameters(type(model))

    def attempt(check: ProofCheck) -> CheckOutcome:
        result = prove_with_defaults(
            build,
            check.assignments,
            unbounded=unbounded,
            infers_lemmas=check.infers_lemmas,
            properties=check.properties or None,
            max_time=check.limits.get("max_time"),
            query_time=check.limits.get("query_time", QUERY_SECONDS),
            workers=workers,
            on_progress=on_progress,
            interrupted=interrupted,
            searched=check.searched,
            # A false lemma is already an unexpected result, unless the check expects a failure.
            stops_at_false_lemma=fail_fast and check.verdict in (None, "proved"),
        )
        return build_outcome(check, result)

    general = attempt(check)
    assert general.proof is not None
    omitted = free_parameters(model, check.assignments)
    failure = _failure_at_other_values(general.proof, model, omitted) if general.problems and omitted else None
    if failure is None:
        return general
    values = dict(instance_scope(model).fixed)
    # A proof that needs three servers may still cover any number of clients.
    failing = {} if general.counterexample is None else general.counterexample.parameters
    changed = [name for name in omitted if failing.get(name, values[name]) != values[name]]
    for names in dict.fromkeys([tuple(changed) or omitted, omitted]):
        defaults = {name: values[name] for name in names}
        fixed = attempt(replace(check, fixed_defaults=tuple(f"{name}={value}" for name, value in defaults.items())))
        if not fixed.problems:
            warning = f"{check.label} passes only at its defaults ({_format_values(defaults)}): {failure}"
            return replace(fixed, warning=warning)
    return general


def _failure_at_other_values(result: ProofResult, model: Model, omitted: Sequence[str]) -> str | None:
    """Describe a proof's failure if generalizing over the `omitted` parameters may be its cause."""
    match result.verdict:
        case Vacuous(reason) | Inconclusive(reason, why=AssertMayFail()):
            return reason
        case Violated(trace) if any(
            trace.parameters.get(name) != model._meta.parameter_values.get(name) for name in omitted
        ):
            steps = pluralize(len(trace.steps) - 1, "step")
            return f"{violation_name(trace)} fails after {steps} with {_format_values(trace.parameters)}"
        case _:
            return None


def _format_values(values: Mapping[str, object]) -> str:
    return ", ".join(f"{name}={value}" for name, value in values.items())
