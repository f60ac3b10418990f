"""The selection of the edits to examine, and of the old version to compare them with.

Actions are compared in a few checks that together switch on every feature. If an action runs a check
or has a bound, they include the largest value of each parameter. A proof for any size adds an instance
whose sizes exceed the constants of the edited code.

A reduced search has no counts, so its actions are compared in every check, and also by walks.
"""

import pickle
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from typing import TYPE_CHECKING

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import SCENARIO_EVIDENCE, EvidenceKind, SuiteClaim
from quorate.analyses.suite.claims.code_comparison import interpreted_digests
from quorate.analyses.suite.claims.comparison import claims_record
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, ActionEdit, EditFindings, PropertyEdit
from quorate.analyses.suite.claims.setting import describe_setting, narrower_setting
from quorate.analyses.suite.claims.shipped_changes import as_recorded
from quorate.analyses.suite.definitions.catalog import bound_fingerprints, property_fingerprints
from quorate.analyses.suite.definitions.module_text import INTERPRETED, module_digest
from quorate.analyses.suite.definitions.versions import step_source
from quorate.analyses.suite.edits.recorded_check import Examples, RecordedCheck
from quorate.analyses.suite.model_facts import describe_model
from quorate.analyses.suite.new_names import pair_names
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.data.errors import LoadError, ParameterError, QuorateError, UsageError
from quorate.data.nouns import pluralize
from quorate.data.proof_scope import ParameterRange
from quorate.host.bug_log import SuppressQuorateError, log_if_bug
from quorate.host.cache import NO_RESULTS, ResultStore
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.host.optional_step import OptionalStep
from quorate.language.derived.unmonitored import has_monitor, without_monitor
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.model import Model, with_history
from quorate.language.properties.base import Property
from quorate.smt.cache_key import z3_version

if TYPE_CHECKING:
    from quorate.analyses.suite.edits.changed_actions import ChangedActions
    from quorate.analyses.suite.edits.shared_state import InstancePair

EXAMINATION_SECONDS = 240.0
"""The CPU time for all comparisons of a run. After it, the edits remain uncompared."""
SEARCH_SHARE = 0.5
"""The part of the remaining time for which the searches of one model may compare its versions."""
MAX_NAMED_LINES = 3
MAX_WALKED_CHECKS = 3
SOME_SIZES = "z3 compared only some of the sizes that a proof covers"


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
        by_class: dict[object, dict[int, RecordedCheck]] = {}
        for number, (outcome, record) in enumerate(checks):
            check = outcome.check
            if record is not None and record.code is not None and outcome.model is not None and not outcome.problems:
                # Records of different age describe different versions.
                key = check.origin.suite, check.spec, str(check.faults), record.code.actions
                by_class.setdefault(key, {})[number] = RecordedCheck(outcome, record)
        findings: dict[int, EditFindings] = {}
        for group in by_class.values():
            has_other_code = any(item.redefined or item.has_relevant_actions for item in group.values())
            if has_other_code or self._has_edited_files(next(iter(group.values())).outcome.check):
                errors: list[str] = []
                with OptionalStep("the comparison failed", errors.append):
                    examiner = _ClassExaminer(list(group.values()), self.versions, deadline)
                    findings |= zip(group, examiner.examine_or_reuse(self.results), strict=True)
                findings |= {number: EditFindings(obstacle=error) for number in group for error in errors}
                self.notes += [] if has_other_code else errors
        # Any search may run an edited line, such as one with faults or of a subclass.
        ran = {line for item in findings.values() for line, has_run in item.edited_lines.items() if has_run}
        return [_unless_unrun(findings.get(number, NO_FINDINGS), ran) for number in range(len(checks))]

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


def _unless_unrun(findings: EditFindings, ran: Collection[tuple[str, int]]) -> EditFindings:
    """Withdraw that some actions are equal in the reachable states, unless each of their edited lines has run."""
    unrun = list(dict.fromkeys(line[0] for line in findings.edited_lines if line not in ran))
    if not unrun:
        return findings
    if others := len(unrun[MAX_NAMED_LINES:]):
        unrun[MAX_NAMED_LINES:] = [pluralize(others, "more edited line")]
    differing = (*findings.differing_actions, *findings.reachably_equal)
    remarks = tuple(f"no search runs {line}" for line in unrun)
    return replace(findings, differing_actions=differing, reachably_equal=(), remarks=remarks)


class _ClassExaminer:
    """The examination of the `checks` of one model class."""

    def __init__(self, checks: list[RecordedCheck], versions: Sequence[PreviousVersions], deadline: Deadline) -> None:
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

    def _load(self, item: RecordedCheck, sizes: tuple[tuple[str, int], ...] = ()) -> InstancePair:
        """Load both versions at the parameter values of a check, apart from the `sizes`."""
        from quorate.analyses.suite.edits.shared_state import InstancePair

        check = item.outcome.check
        check = replace(check, parameters={**check.parameters, **{name: str(value) for name, value in sizes}})
        old, new = self._load_old(check), check.load_instance()
        # A new monitor only observes, so the statements that feed it are no edit.
        new = new if has_monitor(old) else without_monitor(new)
        values = [{name: str(value) for name, value in model._meta.parameter_values.items()} for model in (old, new)]
        if any(values[1].get(name, value) != value for name, value in values[0].items()):
            raise LoadError("a parameter has another default")
        return InstancePair(with_history(old), with_history(new), item.code.renamed_variables)

    def _list_properties(self, item: RecordedCheck) -> tuple[dict[str, Property], dict[str, Property]]:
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
        renamed = {item: renaming for item in self.checks if (renaming := self._as_renaming(item))}
        others = [item for item in self.ordered if item not in renamed]
        changed = None
        failure = ""
        if any(item.has_relevant_actions for item in others):
            try:
                changed = self._compare_actions()
            except (LoadError, UsageError) as error:
                failure = error.message
        reduced = [item for item in others if item.is_reduced]
        # Walks find a likely difference sooner than a search does, but take long to find none.
        is_likely = any(item.has_other_steps for item in reduced)
        examples: Examples = self._walk(reduced, changed) if is_likely else {}
        shared = EditFindings(obstacle=failure)
        if changed is not None and changed.doubtful and not examples:
            from quorate.analyses.suite.edits.reachable_comparison import compare_in_searches

            evidence = compare_in_searches(others, changed, self.instances, self.deadline.share(SEARCH_SHARE))
            changed.settle(evidence.equal, evidence.unsettled)
            shared = replace(shared, reachably_equal=evidence.equal, edited_lines=evidence.lines)
            shared = replace(shared, remarks=evidence.remarks)
            examples = evidence.examples
        if not is_likely and not examples:
            examples = self._walk(reduced, changed)
        if changed is not None:
            shared = self._with_actions(shared, changed, has_example=bool(examples))
        is_equivalent = changed is not None and changed.are_all_equivalent
        findings = {}
        for item in others:
            gained, lost = examples.get(item, (None, None))
            claims = (*item.redefined, *self._recompiled(item))
            findings[item] = replace(
                shared,
                properties=dict(self._examine_property(item, claim) for claim in claims),
                actions=_for_any_size(shared.actions) if item.free else shared.actions,
                differing_actions=shared.differing_actions if item is others[0] else (),
                gained=gained,
                lost=lost,
                only_adds_monitor=is_equivalent and self._adds_monitor(item),
            )
        return [(renamed | findings)[item] for item in self.checks]

    def _walk(self, searches: Sequence[RecordedCheck], changed: ChangedActions | None) -> Examples:
        """Return the first of some reduced searches in which walks find a run that only one version allows."""
        if not searches:
            return {}
        from quorate.analyses.suite.edits.walks import WalkComparison

        walks_left = MAX_WALKED_CHECKS
        # A search whose digest has changed surely has such a run, and a large one is likelier to than a small one.
        for item in sorted(searches, key=lambda item: (item.has_other_steps, item.size), reverse=True):
            check, facts = item.outcome.check, item.outcome.model
            assert facts is not None
            assert isinstance(check, SearchCheck)
            is_suspect = changed is not None and changed.may_differ_at(facts.values)
            actions: Collection[str] | None = ()
            if walks_left and item.has_other_declarations:
                actions = None
            elif walks_left and (is_suspect or item.has_other_steps):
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
                return {item: (gained, lost)}
        return {}

    def _as_renaming(self, item: RecordedCheck) -> EditFindings | None:
        """Return the findings for a check whose model has only been renamed, or None for any other."""
        if not item.may_be_renaming:
            return None
        from quorate.analyses.suite.edits.renaming import are_equal_apart_from_names, declared_names

        assert self.previous is not None
        with suppress(LoadError, UsageError, DeadlineExceeded):
            self.deadline.check()
            pair = self.instances(item)
            # Without a new name, the edit is in code that this instance omits, which may be an assertion.
            if declared_names(pair.old) == declared_names(pair.new):
                return None
            names = pair_names(pair.old, pair.new)
            if not item.has_recorded_outlines(names) or not self._has_recorded_claims(item):
                return None
            is_textual = bool(names) and self.previous.has_only_renamed(item.outcome.check, names)
            # Equal code at one size says nothing about the others.
            if is_textual or (not item.free and are_equal_apart_from_names(pair.old, pair.new, names)):
                actions = {action.name: names[action.name] for action in item.code.old.actions if action.name in names}
                return EditFindings(renamed_actions=actions, is_renaming=True, new_names=names, is_textual=is_textual)
        return None

    def _adds_monitor(self, item: RecordedCheck) -> bool:
        """Return True if an exact search has other counts, and its model differs only in a monitor and in actions."""
        if not item.is_counted or item.outcome.is_as_expected:
            return False
        from quorate.analyses.suite.edits.renaming import are_equal_apart_from_actions

        with suppress(LoadError, UsageError):
            if has_monitor(item.outcome.check.load_instance()) and self._has_recorded_claims(item):
                # The pair omits a new monitor, and models that have one never count as equal.
                pair = self.instances(item)
                return are_equal_apart_from_actions(pair.old, pair.new)
        return False

    def _has_recorded_claims(self, item: RecordedCheck) -> bool:
        """Return True if the old version has the properties, assumptions and parameter values of a record."""
        old = self._load_old(item.outcome.check)
        source = step_source(old, item.record.fingerprint_version)
        claims = item.record.claims or ()
        properties = property_fingerprints(source, [claim.subject.name for claim in claims])
        known = {*properties.values(), *source.assertions(), *source.fairness(), *bound_fingerprints(source)}
        known.update(claim.subject for claim in claims if claim.evidence in SCENARIO_EVIDENCE)
        values = describe_model(item.outcome.check, old).values
        recorded = {part for claim in claims for part in (claim.subject, *claim.scope.bounds, *claim.scope.fairness)}
        setting = describe_setting(old, fixed_limits(old), ())
        if any(narrower_setting(claim.scope.setting, setting) for claim in claims):
            return False
        scopes = (claim.scope for claim in claims)
        return recorded <= known and all(
            scope.fixed == {name: value for name, value in values.items() if name not in scope.integers.names}
            for scope in scopes
        )

    def _recompiled(self, item: RecordedCheck) -> Iterator[SuiteClaim]:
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

    def _has_recorded(self, item: RecordedCheck, claim: SuiteClaim) -> bool:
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

        return ChangedActions(
            self.ordered[0].code,
            instances,
            proof_instances,
            self._find_detectors,
            self.deadline,
            at_every_size=any(item.is_reduced or self._adds_monitor(item) for item in self.checks),
        )

    def _find_detectors(self, old: Model, listed: Collection[str]) -> set[str]:
        from quorate.analyses.suite.edits.detector_variables import true_detectors

        subjects = {claim.subject for item in self.checks for claim in item.record.claims or ()}
        searches = [item.outcome.check for item in reversed(self.ordered) if item.is_complete_search]
        return true_detectors(old, listed, subjects, lambda: map(self._load_old, searches[:MAX_WALKED_CHECKS]))

    def _with_actions(self, findings: EditFindings, changed: ChangedActions, *, has_example: bool) -> EditFindings:
        is_reduced = any(item.is_reduced for item in self.checks)
        is_shown = has_example or any(item.has_other_steps for item in self.checks)
        differing = () if is_shown else (*changed.differing, *changed.unmatched)
        actions = changed.describe_edits(is_known_to_differ=is_shown or (is_reduced and bool(differing)))
        findings = replace(findings, actions=actions, renamed_actions=changed.renamed, differing_actions=differing)
        if is_shown or differing:
            return findings
        # Counts compare the initial states, and so do the walks of a reduced search, but only at their sizes.
        has_starts = any(item.is_counted for item in self.checks) or (is_reduced and self.has_compared_starts)
        has_starts = has_starts and not any(item.free for item in self.checks)
        steps = {*changed.old_bodies, *changed.new_bodies}
        starts = [] if has_starts else [name for name in changed.code.changed_actions if name not in steps]
        actions |= dict.fromkeys(starts, ActionEdit(obstacle="only a search compares initial states, at its own size"))
        return replace(findings, uncompared_actions=(*changed.undecided, *starts))

    def _examine_property(self, item: RecordedCheck, claim: SuiteClaim) -> tuple[str, PropertyEdit]:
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


def _properties_by_name(model: Model) -> dict[str, Property]:
    """Return the properties and lemmas of a model. If two have one name, the first counts."""
    declared = (*model._meta.model_properties(), *model._meta.model_lemmas())
    return {prop.name: prop for prop in reversed(declared)}
