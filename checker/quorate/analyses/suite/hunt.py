"""The hunt for a bug behind a lost proof or an edit, at parameter values that the suite does not search."""

import json
import pickle
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.analyses.suite.checks import SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import EvidenceKind, rule_of
from quorate.analyses.suite.claims.builder import with_claims
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.analyses.suite.edited_models import EditedModel
from quorate.analyses.suite.outcome import CheckOutcome, baseline_counts, build_outcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.results import PropertyResult
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Proved
from quorate.host.cache import NO_RESULTS, ResultStore
from quorate.host.deadline import Deadline
from quorate.host.interrupt import forbid_abort
from quorate.host.optional_step import OptionalStep
from quorate.language.derived.waivers import without_rules
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.loading.finder import find_model
from quorate.language.loading.object_graph import model_entry
from quorate.language.model import Model

if TYPE_CHECKING:
    from quorate.analyses.hunt.hunt import HuntResult
    from quorate.compiler.build import ModelBuild

HUNT_SECONDS = 200.0
"""The CPU time for all hunts of a run. A check's `max_time` lowers it."""
LIVENESS_SHARE = 0.25
"""The part of that time that the hunts for safety violations leave to those for liveness, if there are any."""
EDIT_SHARE = 0.15
"""The part of that time for edits, which are weaker evidence of a bug than a lost proof."""


class BugHunter:
    """The hunts of one run. `checks` are all those of its suites, even if they were not selected or did not run.

    `notes` describes the hunts that found nothing, and `failure` one that failed.
    """

    def __init__(
        self,
        outcomes: Sequence[CheckOutcome],
        checks: Sequence[SuiteCheck],
        interrupted: Callable[[], bool],
        on_progress: Callable[[str], None],
        results: ResultStore = NO_RESULTS,
    ) -> None:
        self.results = results
        self.searches = [check for check in checks if isinstance(check, SearchCheck) and not check.is_big]
        self.outcomes = outcomes
        self.interrupted = interrupted
        self.on_progress = on_progress
        self.seconds_left = HUNT_SECONDS
        self.notes: list[str] = []
        self.failure = ""

    def find_bugs(self) -> tuple[CheckOutcome, ...]:
        """Hunt behind each lost proof until a violation is known. Return the outcome of the search that found it."""
        if any(outcome.is_unexpected_violation for outcome in self.outcomes):
            return ()
        lost_proofs = [item for item in self.outcomes if item.is_lost_proof and "any" in item.check.parameters.values()]
        unsafe = [lost for lost in lost_proofs if not _is_only_liveness(lost)]
        stalled = [lost for lost in lost_proofs if _unproved_liveness(lost)]
        reserved = LIVENESS_SHARE * self.seconds_left if stalled else 0.0
        for lost in unsafe:
            if bugs := self._try_hunt(lost, (), self.seconds_left - reserved):
                return bugs
        for position, lost in enumerate(stalled):
            if bugs := self._try_hunt(lost, _unproved_liveness(lost), self.seconds_left / (len(stalled) - position)):
                return bugs
        return ()

    def find_bugs_in_edits(
        self, edits: Sequence[EditedModel], recorded: PreviousVersions, *, accepts_uncompared: bool
    ) -> tuple[CheckOutcome, ...]:
        """Hunt behind the edits that no proof covers, for a violation that the `recorded` version lacks.

        A model may have always failed at larger sizes. If that version is unknown, `accepts_uncompared` assumes so.
        """
        if any(outcome.problems for outcome in self.outcomes):
            return ()
        seconds = EDIT_SHARE * self.seconds_left
        for edit in edits:
            free = self._unproved_parameters(edit)
            if free is None:
                continue
            if edit.may_be_unexercised:
                subject = f"the edit of {join_names(edit.actions)}"
                self.notes.append(f"{subject} changed no search's counts, so the searches may not exercise it")
            if not free:
                self.notes.append(f"{edit.search.check.model} has no integer parameter that a hunt could raise")
                continue
            waived: list[str] = []
            ends_at = self.seconds_left - seconds / len(edits)
            while bugs := self._try_hunt(edit.search, (), self.seconds_left - ends_at, free, waived):
                [bug] = bugs
                is_old = recorded.is_violated_too(bug, self.interrupted)
                if is_old is False or (is_old is None and not accepts_uncompared):
                    return bugs
                age = "predates" if is_old else "may predate"
                self.notes.append(f"a hunt found a violation that {age} the edit: {bug.check.command}")
                # An old violation must not hide a new one. A failing step has no name by which to leave it out.
                assert isinstance(bug.check, SearchCheck)
                if not bug.check.properties:
                    break
                waived += bug.check.properties
        return ()

    def _unproved_parameters(self, edit: EditedModel) -> list[str] | None:
        """Return the integer parameters that limit an edit's safety claims, or None if proofs lift every limit."""
        search = edit.search
        instance = search.check.load_instance()
        assert search.model is not None
        values = search.model.values
        integers = [name for name, value in values.items() if type(value) is int]
        # A proof with another value of a switch covers an edit that does not read that switch.
        edited = [action.body for action in instance._meta.actions if search.code.label(action.name) in edit.actions]
        read = StepSource.shared(instance).calls.names(edited)
        switches = {name: value for name, value in values.items() if name not in integers and name in read}
        proved: dict[str, set[str]] = {}
        for outcome in self.outcomes:
            facts = outcome.model
            if facts is None or search.model.lineage[0] not in (facts.lineage[0], *facts.observed):
                continue
            for claim in outcome.claims:
                if claim.evidence is EvidenceKind.PROVED and switches.items() <= facts.values.items():
                    proved.setdefault(claim.subject.name, set()).update(free.name for free in claim.scope.free)
        safety = self._claimed_properties(search.check, instance)
        if not safety or any(name not in proved for name in safety):
            return integers
        # A proof for any value of one parameter does not cover it together with other values of the rest.
        return None if all(proved[name].issuperset(integers) for name in safety) else integers

    def _try_hunt(
        self,
        start: CheckOutcome,
        liveness: Sequence[str],
        seconds: float,
        free: Sequence[str] = (),
        waived: Sequence[str] = (),
    ) -> tuple[CheckOutcome, ...]:
        errors: list[str] = []
        with OptionalStep("the hunt for a bug failed", errors.append):
            if seconds > 0 and (bug := self._hunt(start, liveness, seconds, free, waived)) is not None:
                return (bug,)
        self.notes += errors
        self.failure = self.failure or "".join(errors)
        return ()

    def _hunt(
        self, start: CheckOutcome, liveness: Sequence[str], seconds: float, free: Sequence[str], waived: Sequence[str]
    ) -> CheckOutcome | None:
        """Raise the parameters that are `free` or `any`, to violate the properties `liveness`, or else the safety
        properties that are not `waived`."""
        check = start.check
        if self.interrupted():
            self.notes.append("the hunt for a bug was cut short")
            return None
        # Imported lazily because a passing run does not need them.
        from quorate.analyses.hunt.hunt import describe_values, hunt
        from quorate.analyses.hunt.lassos import hunt_lasso
        from quorate.compiler.build import ModelBuild

        model = without_rules(load_with_faults(check.spec, check.faults), check.origin.notes.design_choices)
        unbounded, (point,) = check.expand_parameters(model)
        free = (*free, *unbounded)
        build = ModelBuild(model(**point))
        run: partial[HuntResult]
        if liveness:
            run = partial(hunt_lasso, free=free, properties=liveness)
        else:
            safety = [name for name in self._claimed_properties(check, build.model) if name not in waived]
            if waived and not safety:
                return None
            starts = self._covered_values(check) if start.is_lost_proof else []
            run = partial(hunt, free=free, searched=self._searched_values(start), properties=safety, starts=starts)
        run = partial(run, covers=self._is_only_covered(check))
        result = self._run_or_reuse(run, check, build, min(seconds, check.limits.get("max_time", seconds)))
        self.seconds_left -= result.seconds
        if result.violation is None:
            instances = pluralize(result.instances, "configuration")
            target = f" of {join_names(liveness)}" if liveness else ""
            reach = [f"it searched {describe_values(values)} completely" for values in result.covered]
            reach += [f"it could not finish {describe_values(result.unfinished)}"] if result.unfinished else []
            note = f"a hunt in {instances} with larger {join_names(free)} found no violation{target}"
            self.notes.append("; ".join([note, *reach]))
            return None
        forbid_abort()
        assert result.values is not None
        parameters = {**check.parameters, **{name: _as_text(value) for name, value in result.values.items()}}
        trace = result.violation.trace
        violated = () if trace is None or trace.property is None else (trace.property,)
        search = SearchCheck(
            check.model, parameters=parameters, faults=check.faults, origin=check.origin, properties=violated
        )
        search = replace(search, strategy="exact" if result.violation.covering is None else "cover")
        outcome = build_outcome(search, result.violation, baseline_counts(result.violation))
        return replace(
            with_claims(outcome, search.load_instance()),
            seconds=result.violation.seconds.total,
            check_to_add=format_check(search),
        )

    def _run_or_reuse(
        self, run: partial[HuntResult], check: SuiteCheck, build: ModelBuild, seconds: float
    ) -> HuntResult:
        """Hunt for `seconds`, unless the same hunt in the same model has found nothing before."""
        instance = build.model._meta.parameter_values
        subject = repr((check.faults, check.origin.notes.design_choices, instance))
        entry = model_entry(self.results, find_model(check.spec), "hunt", subject, repr(run.keywords), seconds)
        if (stored := entry.read()) is not None:
            earlier: HuntResult = pickle.loads(stored)
            return earlier
        deadline = Deadline(seconds, self.interrupted, time.process_time)
        result = run(build, deadline=deadline, on_progress=lambda line: self.on_progress(f"hunting for a bug: {line}"))
        if result.violation is None and not self.interrupted():
            # The value of a parameter may be a member of the user's enum, which pickle cannot find again.
            covered = tuple(map(_as_texts, result.covered))
            unfinished = result.unfinished and _as_texts(result.unfinished)
            entry.write(pickle.dumps(replace(result, covered=covered, unfinished=unfinished)))
        return result

    def _is_only_covered(self, check: SuiteCheck) -> bool:
        """Return True if the suite searches a model only by covering, presumably because no exact search finishes."""
        checks = (outcome.check for outcome in self.outcomes if outcome.check.spec == check.spec)
        return {other.strategy for other in checks if isinstance(other, SearchCheck)} == {"cover"}

    def _covered_values(self, proof: SuiteCheck) -> list[Mapping[str, Any]]:
        """Return the values of all parameters in each covering search of a proof's model."""
        return [
            dict(check.load_instance()._meta.parameters_in_use)
            for check in self.searches
            if (check.spec, check.faults, check.strategy) == (proof.spec, proof.faults, "cover")
            if check.verdict != "violated"
        ]

    def _searched_values(self, start: CheckOutcome) -> list[Mapping[str, int]]:
        """Return the integer parameters of each passing search of a check's model or of a subclass."""
        assert start.model is not None
        searched: list[Mapping[str, int]] = []
        for outcome in self.outcomes:
            facts = outcome.model
            is_search = outcome.counts is not None and outcome.counterexample is None
            if is_search and facts is not None and start.model.lineage[0] in facts.lineage:
                searched.append({name: value for name, value in facts.values.items() if type(value) is int})
        return searched

    def _claimed_properties(self, check: SuiteCheck, instance: Model) -> list[str]:
        """Return the safety properties that the suite expects the model to have. It may leave out false ones."""
        results = [
            item
            for outcome in self.outcomes
            if outcome.check.spec == check.spec and outcome.check.verdict != "violated"
            for item in outcome.properties
        ]
        claimed = {item.name for item in results}
        # A check with other parameters or faults can have properties that this instance lacks.
        declared = (*instance._meta.model_properties(), *instance._meta.model_lemmas())
        return [prop.name for prop in declared if prop._is_provable and prop.name in claimed]


def _unproved(lost: CheckOutcome) -> list[PropertyResult]:
    return [item for item in lost.properties if not isinstance(item.verdict, Proved)]


def _is_only_liveness(lost: CheckOutcome) -> bool:
    return bool(_unproved(lost)) and all(item.kind in TEMPORAL_KINDS for item in _unproved(lost))


def _unproved_liveness(lost: CheckOutcome) -> list[str]:
    """Return the names of the unproved temporal properties. Those of a quantified one differ from size to size."""
    names = (rule_of(item.name) for item in _unproved(lost) if item.kind in TEMPORAL_KINDS)
    return [name for name in dict.fromkeys(names) if name not in lost.check.origin.notes.design_choices]


def _as_texts(values: Mapping[str, object]) -> dict[str, Any]:
    return {name: f"{value}" for name, value in values.items()}


def _as_text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def format_check(check: SearchCheck) -> str:
    """Return the `[[check]]` table of a search."""
    values = (
        f"{name} = {value if value.lstrip('-').isdigit() or value in ('true', 'false') else json.dumps(value)}"
        for name, value in check.parameters.items()
    )
    lines = ["[[check]]", f"model = {json.dumps(check.model)}", f"parameters = {{ {', '.join(values)} }}"]
    if check.properties:
        lines.append(f"properties = {json.dumps(check.properties)}")
    lines += [f"{key} = true" for key in ("deadlock", "reduce") if getattr(check, key)]
    if check.strategy != "exact":
        lines.append(f"strategy = {json.dumps(check.strategy)}")
    if check.faults:
        budgets = (budget.replace("=", " = ") for budget in str(check.faults).split(","))
        lines.append(f"faults = {{ {', '.join(budgets)} }}")
    return "\n".join([*lines, "# If this search is too large, copy the saved .trace.json to traces/ instead."])
