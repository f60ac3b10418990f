"""The hunt for a bug behind a lost proof, at parameter values that the suite does not search."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from quorate.analyses.suite.checks import SearchCheck, SuiteCheck
from quorate.analyses.suite.claim_builder import with_claims
from quorate.analyses.suite.outcome import CheckOutcome, baseline_counts, build_outcome
from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Proved
from quorate.host.deadline import Deadline
from quorate.host.interrupt import allow_abort
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.model import Model
from quorate.language.waivers import without_rules

HUNT_SECONDS = 120.0
"""The CPU time for all hunts of a run. A check's `max_time` lowers it."""


class BugHunter:
    """The hunts of one run. `notes` describes those that failed or found nothing."""

    def __init__(
        self, outcomes: Sequence[CheckOutcome], interrupted: Callable[[], bool], on_progress: Callable[[str], None]
    ) -> None:
        self.outcomes = outcomes
        self.interrupted = interrupted
        self.on_progress = on_progress
        self.seconds_left = HUNT_SECONDS
        self.notes: list[str] = []

    def find_bugs(self) -> tuple[CheckOutcome, ...]:
        """Hunt behind each lost proof until a violation is known. Return the outcome of the search that found it."""
        if any(outcome.is_unexpected_violation for outcome in self.outcomes):
            return ()
        for lost in (outcome for outcome in self.outcomes if outcome.is_lost_proof):
            with OptionalStep("the hunt for a bug failed", self.notes.append):
                if (bug := self._hunt(lost)) is not None:
                    return (bug,)
        return ()

    def _hunt(self, lost: CheckOutcome) -> CheckOutcome | None:
        """Look for a violation of any safety property of the model, by raising the parameters that were `any`."""
        check = lost.check
        unproved = [item for item in lost.properties if not isinstance(item.verdict, Proved)]
        # A failed liveness proof has already searched small instances for a lasso.
        is_liveness = bool(unproved) and all(item.kind in TEMPORAL_KINDS for item in unproved)
        if "any" not in check.parameters.values() or is_liveness or self.seconds_left <= 0:
            return None
        if self.interrupted():
            self.notes.append("the hunt for a bug was cut short")
            return None
        # Imported lazily because a passing run does not need them.
        from quorate.analyses.hunt.hunt import hunt
        from quorate.compiler.build import ModelBuild

        model = without_rules(load_with_faults(check.spec, check.faults), check.origin.notes.design_choices)
        free, (point,) = check.expand_parameters(model)
        instance = model(**point)
        seconds = min(self.seconds_left, check.limits.get("max_time", HUNT_SECONDS))
        result = hunt(
            ModelBuild(instance),
            free,
            self._searched_values(lost),
            properties=self._claimed_properties(check, instance),
            deadline=Deadline(seconds, self.interrupted, time.process_time),
            on_progress=lambda activity: self.on_progress(f"hunting for a bug: {activity}"),
        )
        self.seconds_left -= result.seconds
        if result.violation is None:
            instances = pluralize(result.instances, "configuration")
            self.notes.append(f"a hunt in {instances} with larger {join_names(free)} found no violation")
            return None
        allow_abort(allowed=False)
        assert result.values is not None
        parameters = {**check.parameters, **{name: str(value) for name, value in result.values.items()}}
        trace = result.violation.trace
        violated = () if trace is None or trace.property is None else (trace.property,)
        search = SearchCheck(
            check.model, parameters=parameters, faults=check.faults, origin=check.origin, properties=violated
        )
        outcome = build_outcome(search, result.violation, baseline_counts(result.violation))
        return replace(
            with_claims(outcome, search.load_instance()),
            seconds=result.violation.seconds.total,
            check_to_add=format_check(search),
        )

    def _searched_values(self, lost: CheckOutcome) -> list[Mapping[str, int]]:
        """Return the integer parameters of each passing search of the proof's model or of a subclass."""
        assert lost.model is not None
        searched: list[Mapping[str, int]] = []
        for outcome in self.outcomes:
            facts = outcome.model
            is_search = outcome.counts is not None and outcome.counterexample is None
            if is_search and facts is not None and lost.model.lineage[0] in facts.lineage:
                searched.append({name: value for name, value in facts.values.items() if type(value) is int})
        return searched

    def _claimed_properties(self, proof: SuiteCheck, instance: Model) -> list[str]:
        """Return the safety properties that the suite expects the model to have. It may leave out false ones."""
        results = [
            item
            for outcome in self.outcomes
            if outcome.check.spec == proof.spec and outcome.check.verdict != "violated"
            for item in outcome.properties
        ]
        claimed = {item.name for item in results}
        # A check with other parameters or faults can have properties that this instance lacks.
        declared = (*instance._meta.model_properties(), *instance._meta.model_lemmas())
        return [prop.name for prop in declared if prop._is_provable and prop.name in claimed]


def format_check(check: SearchCheck) -> str:
    """Return the `[[check]]` table of a search."""
    values = (
        f"{name} = {value if value.lstrip('-').isdigit() else json.dumps(value)}"
        for name, value in check.parameters.items()
    )
    lines = ["[[check]]", f"model = {json.dumps(check.model)}", f"parameters = {{ {', '.join(values)} }}"]
    if check.properties:
        lines.append(f"properties = {json.dumps(check.properties)}")
    lines += [f"{key} = true" for key in ("deadlock", "reduce") if getattr(check, key)]
    if check.faults:
        budgets = (budget.replace("=", " = ") for budget in str(check.faults).split(","))
        lines.append(f"faults = {{ {', '.join(budgets)} }}")
    return "\n".join([*lines, "# If this search is too large, copy the saved .trace.json to traces/ instead."])
