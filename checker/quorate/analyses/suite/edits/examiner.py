"""The selection of the edits to examine, and of the old version to compare them with.

Actions are compared in a few checks that together switch on every feature. If an action runs a check
or has a bound, they include the largest value of each parameter. A proof for any size adds an instance
whose sizes exceed the constants of the edited code.

A reduced search has no counts, so its actions are compared in every check, and also by walks.
"""

from __future__ import annotations

import pickle
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from typing import TYPE_CHECKING

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import EvidenceKind, SuiteClaim
from quorate.analyses.suite.claims.code_comparison import CodeComparison, interpreted_digests
from quorate.analyses.suite.claims.comparison import claims_record, compare_counts
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, ActionEdit, EditFindings, PropertyEdit
from quorate.analyses.suite.claims.setting import describe_setting, narrower_setting
from quorate.analyses.suite.claims.shipped_changes import as_recorded
from quorate.analyses.suite.definitions.catalog import bound_fingerprints, property_fingerprints
from quorate.analyses.suite.definitions.module_text import INTERPRETED, module_digest
from quorate.analyses.suite.definitions.versions import step_source
from quorate.analyses.suite.model_facts import describe_model
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.data.errors import LoadError, ParameterError, QuorateError, UsageError
from quorate.data.proof_scope import ParameterRange
from quorate.host.bug_log import SuppressQuorateError, log_if_bug
from quorate.host.cache import NO_RESULTS, ResultStore
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.host.optional_step import OptionalStep
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.model import Model, with_history
from quorate.language.properties.base import Property
from quorate.smt.cache_key import z3_version

if TYPE_CHECKING:
    from quorate.analyses.suite.edits.changed_actions import ChangedActions
    from quorate.analyses.suite.edits.shared_state import InstancePair

EXAMINATION_SECONDS = 120.0
"""The CPU time for all z3 comparisons of a run. After it, the edits remain uncompared."""
MAX_WALKED_CHECKS = 3
SOME_SIZES = "z3 compared only some of the sizes that a proof covers"


@dataclass(frozen=True, eq=False)
class _RecordedCheck:
    """A check that has its expected result, and its record."""

    outcome: CheckOutcome
    record: CheckRecord

    @cached_property
    def code(self) -> CodeComparison:
        return CodeComparison("", self.record, claims_record(self.outcome, self.record))

    @property
    def claims(self) -> Sequence[SuiteClaim]:
        """The claims of the outcome, with the record's kind of fingerprints."""
        return claims_record(self.outcome, self.record).claims or ()

    @property
    def size(self) -> tuple[bool, int]:
        """The key that orders the searches by their states, and puts all other checks last."""
        counts = self.outcome.counts
        return counts is None or counts.stopped_early, 0 if counts is None else counts.distinct

    @property
    def is_reduced(self) -> bool:
        """True for a passing search that has no counts to compare, such as a covering one."""
        counts = self.outcome.counts
        return counts is not None and counts.is_reduced and self.outcome.check.expects_to_hold

    @property
    def is_counted(self) -> bool:
        counts = self.outcome.counts
        return counts is not None and not counts.is_reduced and self.outcome.check.expects_to_hold

    @property
    def free(self) -> set[ParameterRange]:
        """The parameters of which a recorded proof covers every value."""
        return {parameter for claim in self.record.claims or () for parameter in claim.scope.free}

    @property
    def has_other_declarations(self) -> bool:
        """True if a network, a type or a constraint has changed, which can affect the steps of every action."""

        def declared(claims: Sequence[SuiteClaim]) -> set[object]:
            settings = {item for claim in claims for item in claim.scope.setting.items()}
            constraints = {bound.digest for claim in claims for bound in claim.scope.bounds if not bound.steps}
            return {item for item in settings if not item[0].startswith(("fires ", "loses "))} | constraints

        return declared(self.record.claims or ()) != declared(self.claims)

    @property
    def may_be_renaming(self) -> bool:
        """True if the run differs from its record, but only in ways that new names could explain."""
        # Equal code at one size says nothing about the others.
        if self.free:
            return False
        # The walks that compare a reduced search would take a new name for another value.
        if not self.is_reduced and self.outcome.is_as_expected:
            return False
        has_other_options = (self.record.counts is None) != (self.outcome.counts is None)
        if has_other_options or _has_other_steps(self):
            return False
        return Counter(map(_outline, self.record.claims or ())) <= Counter(map(_outline, self.claims))

    @cached_property
    def redefined(self) -> list[SuiteClaim]:
        """The recorded claims whose property now has another fingerprint."""
        current = {claim.subject.name: claim.subject for claim in self.claims if not claim.subject.steps}
        kept = [claim for claim in self.record.claims or () if claim.subject.name in current]
        return [claim for claim in kept if not self.code.means_the_same(claim.subject, current[claim.subject.name])]


class EditExaminer:
    """An examiner of the checks of a run. It takes the old version from the first of `versions` that has it."""

    def __init__(
        self, versions: Sequence[PreviousVersions], interrupted: Callable[[], bool], results: ResultStore = NO_RESULTS
    ) -> None:
        self.versions = versions
        self.interrupted = interrupted
        self.results = results
        self.notes: list[str] = []

    def examine(self, checks: Sequence[tuple[CheckOutcome, CheckRecord | None]]) -> list[EditFindings]:
        """Return the findings for each outcome and its record."""
        deadline = Deadline(EXAMINATION_SECONDS, self.interrupted, time.process_time)
        by_class: dict[object, dict[int, _RecordedCheck]] = {}
        for number, (outcome, record) in enumerate(checks):
            check = outcome.check
            if record is not None and record.code is not None and outcome.model is not None and not outcome.problems:
                # Records of different age describe different versions.
                key = check.origin.suite, check.spec, str(check.faults), record.code.actions
                by_class.setdefault(key, {})[number] = _RecordedCheck(outcome, record)
        findings: dict[int, EditFindings] = {}
        for group in by_class.values():
            has_other_code = any(item.redefined or _has_relevant_actions(item) for item in group.values())
            if has_other_code or self._has_edited_files(next(iter(group.values())).outcome.check):
                errors: list[str] = []
                with OptionalStep("the comparison failed", errors.append):
                    examiner = _ClassExaminer(list(group.values()), self.versions, deadline)
                    findings |= zip(group, examiner.examine_or_reuse(self.results), strict=True)
                findings |= {number: EditFindings(obstacle=error) for number in group for error in errors}
                self.notes += [] if has_other_code else errors
        return [findings.get(number, NO_FINDINGS) for number in range(len(checks))]

    def with_constants(self, outcome: CheckOutcome, record: CheckRecord | None) -> CheckRecord | None:
        """Take the `module_digest` from git for code that runs in CPython, if a record is older than that digest."""
        if record is None or not record.claims:
            return record
        missing = interpreted_digests(claims_record(outcome, record)).keys() - interpreted_digests(record).keys()
        if missing and self._has_edited_files(outcome.check):
            with SuppressQuorateError():
                digest = module_digest(self.versions[0].of(outcome.check).load())
                first, *others = record.claims
                setting = {**first.scope.setting, **{INTERPRETED + name: digest for name in missing}}
                return replace(record, claims=(replace(first, scope=replace(first.scope, setting=setting)), *others))
        return record

    def _has_edited_files(self, check: SuiteCheck) -> bool:
        for previous in self.versions:
            with SuppressQuorateError():
                if previous.has_edits(check):
                    return True
        return False


def _outline(claim: SuiteClaim) -> object:
    """Return the parts of a claim that a renaming keeps."""
    scope = claim.scope
    subject = frozenset(claim.subject.steps) or claim.property_name
    values = tuple(sorted(map(str, scope.fixed.values())))
    assumed = scope.conditions, scope.assumptions, scope.possible_failures, len(set(scope.bounds)), len(scope.fairness)
    return subject, claim.evidence, values, scope.faults, assumed


def _has_relevant_actions(item: _RecordedCheck) -> bool:
    """Return True if actions have changed. For an expected violation, only their names matter."""
    code = item.code
    if item.outcome.check.verdict == "violated":
        known = {action.name for action in code.new.actions} | code.renamed_actions.keys()
        return any(action.name not in known for action in code.old.actions)
    return not code.is_unchanged


class _ClassExaminer:
    """The examination of the `checks` of one model class."""

    def __init__(self, checks: list[_RecordedCheck], versions: Sequence[PreviousVersions], deadline: Deadline) -> None:
        self.checks = checks
        self.deadline = deadline
        self.ordered = sorted(checks, key=lambda item: item.size)
        obstacles = {previous: self._find_obstacle(previous) for previous in versions}
        self.previous = next((previous for previous in versions if not obstacles[previous]), None)
        self.obstacle = obstacles[versions[0]]
        self.instances = cache(self._load)
        self.properties = cache(self._list_properties)
        self.has_compared_starts = True

    def _find_obstacle(self, previous: PreviousVersions) -> str:
        """Return the reason why a version lacks the code that the baseline records, or "" if it has that code."""
        item = self.ordered[0]
        check = item.outcome.check
        try:
            previous.revision(check.origin.suite)
            if not previous.is_users_model(check):
                return f"{check.model} is not in the suite's repository"
            old = previous.of(check).load()
        except QuorateError as error:
            log_if_bug(error)
            return error.message
        code = step_source(old, item.record.fingerprint_version).step_code()
        committed = as_recorded(CheckRecord(code=code), item.record, check).code
        if committed is None or committed.actions != item.code.old.actions:
            return previous.explain_other_code(check)
        return ""

    def _load_old(self, check: SuiteCheck) -> Model:
        assert self.previous is not None
        return self.previous.of(check).load()

    def _load(self, item: _RecordedCheck, sizes: tuple[tuple[str, int], ...] = ()) -> InstancePair:
        """Load both versions at the parameter values of a check, apart from the `sizes`."""
        from quorate.analyses.suite.edits.shared_state import InstancePair

        check = item.outcome.check
        check = replace(check, parameters={**check.parameters, **{name: str(value) for name, value in sizes}})
        old, new = self._load_old(check), check.load_instance()
        values = [{name: str(value) for name, value in model._meta.parameter_values.items()} for model in (old, new)]
        if any(values[1].get(name, value) != value for name, value in values[0].items()):
            raise LoadError("a parameter has another default")
        return InstancePair(with_history(old), with_history(new), item.code.renamed_variables)

    def _list_properties(self, item: _RecordedCheck) -> tuple[dict[str, Property], dict[str, Property]]:
        pair = self.instances(item)
        return _properties_by_name(pair.old), _properties_by_name(pair.new)

    def examine_or_reuse(self, results: ResultStore) -> list[EditFindings]:
        """Return the findings for each check, from the cache if the same two versions were compared before."""
        if self.previous is None:
            return [EditFindings(obstacle=self.obstacle)] * len(self.checks)
        check = self.checks[0].outcome.check
        compared = [(item.outcome.check, item.record, claims_record(item.outcome, item.record)) for item in self.checks]
        entry = self.previous.comparison_entry(results, check, "edits", z3_version(), repr(compared))
        if (stored := entry.read()) is not None:
            earlier: list[EditFindings] = pickle.loads(stored)
            return earlier
        findings = self._examine()
        if not self.deadline.is_over():
            entry.write(pickle.dumps(findings))
        return findings

    def _examine(self) -> list[EditFindings]:
        renamed = list(filter(self._is_renaming, self.checks))
        others = [item for item in self.ordered if item not in renamed]
        changed = None
        failure = ""
        if any(map(_has_relevant_actions, others)):
            try:
                changed = self._compare_actions()
            except (LoadError, UsageError) as error:
                failure = error.message
        walked = self._walk([item for item in others if item.is_reduced], changed)
        actions = EditFindings() if changed is None else self._describe_actions(changed, has_example=bool(walked))
        return [
            EditFindings(is_renaming=True)
            if item in renamed
            else replace(
                walked.get(item, EditFindings()),
                obstacle=failure,
                actions=_for_any_size(actions.actions) if item.free else actions.actions,
                renamed_actions=actions.renamed_actions,
                properties=dict(
                    self._examine_property(item, claim) for claim in (*item.redefined, *self._recompiled(item))
                ),
                differing_actions=actions.differing_actions if item is others[0] else (),
                uncompared_actions=actions.uncompared_actions,
            )
            for item in self.checks
        ]

    def _walk(
        self, searches: Sequence[_RecordedCheck], changed: ChangedActions | None
    ) -> dict[_RecordedCheck, EditFindings]:
        """Return the first of some reduced searches in which walks find a run that only one version allows."""
        if not searches:
            return {}
        from quorate.analyses.suite.edits.walks import WalkComparison

        walks_left = MAX_WALKED_CHECKS
        # A search whose digest has changed surely has such a run, and a large one is likelier to than a small one.
        for item in sorted(searches, key=lambda item: (_has_other_steps(item), item.size), reverse=True):
            check, facts = item.outcome.check, item.outcome.model
            assert facts is not None
            assert isinstance(check, SearchCheck)
            is_suspect = changed is not None and (changed.unmatched or facts.values in changed.suspects)
            actions: Collection[str] | None = ()
            if walks_left and item.has_other_declarations:
                actions = None
            elif walks_left and (is_suspect or _has_other_steps(item)):
                actions = item.code.changed_actions
            walks_left -= actions != ()
            # The walks ignore a renamed variable.
            self.has_compared_starts &= not item.code.renamed_variables
            try:
                self.deadline.check()
                comparison = WalkComparison(self._load_old(check), check.load_instance(), check.properties)
                gained, lost = comparison.find_examples(actions)
            except LoadError, ParameterError, UsageError, DeadlineExceeded:
                self.has_compared_starts = False
                continue
            if gained or lost:
                return {item: EditFindings(gained=gained, lost=lost)}
        return {}

    def _is_renaming(self, item: _RecordedCheck) -> bool:
        if not item.may_be_renaming:
            return False
        from quorate.analyses.suite.edits.renaming import are_equal_apart_from_names, declared_names

        with suppress(LoadError, UsageError, DeadlineExceeded):
            self.deadline.check()
            pair = self.instances(item)
            # Without a new name, the edit is in code that this instance omits, which may be an assertion.
            has_new_names = declared_names(pair.old) != declared_names(pair.new)
            return has_new_names and self._has_recorded_claims(item) and are_equal_apart_from_names(pair.old, pair.new)
        return False

    def _has_recorded_claims(self, item: _RecordedCheck) -> bool:
        """Return True if the old version has the properties, assumptions and parameter values of a record."""
        old = self._load_old(item.outcome.check)
        source = step_source(old, item.record.fingerprint_version)
        claims = item.record.claims or ()
        properties = property_fingerprints(source, [claim.subject.name for claim in claims])
        known = {*properties.values(), *source.assertions(), *source.fairness(), *bound_fingerprints(source)}
        known.update(claim.subject for claim in item.outcome.claims if claim.kind == "scenario")
        values = describe_model(item.outcome.check, old).values
        recorded = {part for claim in claims for part in (claim.subject, *claim.scope.bounds, *claim.scope.fairness)}
        setting = describe_setting(old, fixed_limits(old), ())
        if any(narrower_setting(claim.scope.setting, setting) for claim in claims):
            return False
        return recorded <= known and all(claim.scope.fixed == values for claim in claims)

    def _recompiled(self, item: _RecordedCheck) -> Iterator[SuiteClaim]:
        """Yield the recorded claims whose property has kept its fingerprint, but not its compiled form."""
        from quorate.analyses.suite.edits.compiled_property import compiles_differently

        for claim in item.record.claims or ():
            if claim.subject.steps or claim in item.redefined:
                continue
            with suppress(LoadError, UsageError):
                pair = self.instances(item)
                old, new = (declared.get(claim.subject.name) for declared in self.properties(item))
                # Between an update and its commit, git has an older property than the baseline.
                if old and new and compiles_differently(pair, old, new) and self._has_recorded(item, claim):
                    yield claim

    def _has_recorded(self, item: _RecordedCheck, claim: SuiteClaim) -> bool:
        source = step_source(self._load_old(item.outcome.check), item.record.fingerprint_version)
        return property_fingerprints(source, [claim.subject.name])[claim.subject.name] == claim.subject

    def _compare_actions(self) -> ChangedActions:
        # Imported lazily, because they need z3.
        from quorate.analyses.suite.edits.changed_actions import ChangedActions, CheckedInstance

        instances = []
        for item in self.ordered:
            assert item.outcome.model is not None
            instances.append(CheckedInstance(item.outcome.model.values, partial(self.instances, item)))

        def proof_instances(size: int, fixed: Collection[str]) -> list[CheckedInstance]:
            raised = []
            for item in (item for item in self.ordered if item.free):
                values = self.instances(item).new._meta.parameter_values
                free = [parameter for parameter in item.free if parameter.name not in fixed]
                sizes = tuple(sorted(_raised_sizes(free, values, size)))
                raised.append(CheckedInstance({**values, **dict(sizes)}, partial(self.instances, item, sizes)))
            return raised

        subjects = {claim.subject for item in self.checks for claim in item.record.claims or ()}
        is_reduced = any(item.is_reduced for item in self.checks)
        return ChangedActions(
            self.ordered[0].code, instances, proof_instances, subjects, self.deadline, at_every_size=is_reduced
        )

    def _describe_actions(self, changed: ChangedActions, *, has_example: bool) -> EditFindings:
        is_reduced = any(item.is_reduced for item in self.checks)
        is_shown = has_example or any(map(_has_other_steps, self.checks))
        differing = () if is_shown else (*changed.differing, *changed.unmatched)
        actions = changed.describe_edits(is_known_to_differ=is_shown or (is_reduced and bool(differing)))
        findings = EditFindings(actions=actions, renamed_actions=changed.renamed, differing_actions=differing)
        if is_shown or differing:
            return findings
        # Counts compare the initial states, and so do the walks of a reduced search, but only at their sizes.
        has_starts = any(item.is_counted for item in self.checks) or (is_reduced and self.has_compared_starts)
        has_starts = has_starts and not any(item.free for item in self.checks)
        steps = {*changed.old_bodies, *changed.new_bodies}
        starts = [] if has_starts else [name for name in changed.code.changed_actions if name not in steps]
        actions |= dict.fromkeys(starts, ActionEdit(obstacle="only a search compares initial states, at its own size"))
        return replace(findings, uncompared_actions=(*changed.undecided, *starts))

    def _examine_property(self, item: _RecordedCheck, claim: SuiteClaim) -> tuple[str, PropertyEdit]:
        from quorate.analyses.suite.edits.changed_actions import describe_obstacle
        from quorate.analyses.suite.edits.function_edits import SourcePair
        from quorate.analyses.suite.edits.functions import FunctionSource
        from quorate.analyses.suite.edits.property_implication import compare_property
        from quorate.smt.values import CannotEncode

        assert self.previous is not None
        name = claim.subject.name
        diff: tuple[str, ...] = ()
        try:
            pair = self.instances(item)
            old, new = (declared.get(name) for declared in self.properties(item))
            if not self._has_recorded(item, claim) or old is None or new is None:
                return name, PropertyEdit(obstacle=self.previous.explain_other_code(item.outcome.check))
            sources = SourcePair(FunctionSource(pair.old), FunctionSource(pair.new), pair.renamed)
            diff = tuple(line for function in sources.edited_functions(old, new) for line in function.diff)
            free = [parameter.name for parameter in claim.scope.free]
            is_violated = claim.evidence is EvidenceKind.VIOLATED
            edit = compare_property(pair, old, new, free, self.deadline, is_violated=is_violated)
        except (LoadError, UsageError, CannotEncode, DeadlineExceeded) as error:
            edit = PropertyEdit(obstacle=describe_obstacle(error))
        return name, replace(edit, diff=diff)


def _raised_sizes(
    free: Collection[ParameterRange], defaults: Mapping[str, object], size: int
) -> Iterator[tuple[str, int]]:
    for parameter in free:
        default = defaults.get(parameter.name)
        value = size if parameter.maximum is None else min(size, parameter.maximum)
        if isinstance(default, int) and default < value:
            yield parameter.name, value


def _for_any_size(actions: Mapping[str, ActionEdit]) -> dict[str, ActionEdit]:
    """Withdraw what the comparison at some sizes does not show for all."""
    general = {}
    for name, edit in actions.items():
        general[name] = replace(edit, keeps_checks=edit.is_reordering)
        if edit.may_depend_on_size:
            # A bound that is tighter at a compared size is known to be.
            obstacle = edit.obstacle or (SOME_SIZES if edit.keeps_bounds else "")
            general[name] = replace(general[name], keeps_claims=False, keeps_bounds=False, obstacle=obstacle)
    return general


def _has_other_steps(item: _RecordedCheck) -> bool:
    """Return True if a search has other counts, not merely under other names."""
    old = item.record.counts
    new = item.outcome.counts
    if old is None or new is None or (old.generated, old.levels) == (new.generated, new.levels):
        return False
    # Searches with different reductions have no comparable counts.
    return bool(compare_counts(item.outcome, item.record).differences)


def _properties_by_name(model: Model) -> dict[str, Property]:
    """Return the properties and lemmas of a model. If two have one name, the first counts."""
    declared = (*model._meta.model_properties(), *model._meta.model_lemmas())
    return {prop.name: prop for prop in reversed(declared)}
