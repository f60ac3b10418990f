"""The comparison of a check's claims with those that its baseline records."""

import ast
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate.analyses.compatibility.corrections import CORRECTIONS_IN_2_0
from quorate.analyses.suite.baseline.count_comparison import with_differences
from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import (
    REDEFINED,
    WEAKER,
    ClaimScope,
    EvidenceKind,
    Fingerprinted,
    LostClaim,
    SuiteClaim,
    rule_of,
)
from quorate.analyses.suite.claims.code_comparison import CodeComparison, rule_text
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, EditFindings, PropertyEdit
from quorate.analyses.suite.claims.setting import narrower_setting
from quorate.analyses.suite.claims.shipped_changes import as_recorded
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.config_schema import format_parameter
from quorate.analyses.suite.former_names import with_current_record_names
from quorate.analyses.suite.new_names import WORD, names_by_kind, with_new_names
from quorate.analyses.suite.outcome import BaselineChanges, CheckOutcome
from quorate.data.errors import QuorateError, join_names
from quorate.data.proof_scope import ParameterRange
from quorate.host.files import portable_path
from quorate.language.loading.finder import split_spec

EDITED_ASSUMPTION = "a changed version of"


def compare_with_record(outcome: CheckOutcome, record: CheckRecord, edits: EditFindings = NO_FINDINGS) -> CheckOutcome:
    """Add the differences from a record to an outcome and, if it has the expected result, its lost claims."""
    compared = compare_counts(outcome, record, edits)
    if outcome.problems:
        return compared
    counts = outcome.counts
    is_complete = (
        record.counts is not None and counts is not None and not counts.is_reduced and not counts.stopped_early
    )
    has_same_states = is_complete and not compared.differences
    current = claims_record(outcome, record)
    lost = find_lost_claims(outcome.check.label, record, current, edits, has_same_states=has_same_states)
    # A departure is reported as such, and no update can accept it.
    departed = {departure.rule for departure in outcome.departures}
    lost = tuple(loss for loss in lost if rule_of(loss.subject) not in departed)
    compared = with_differing_actions(compared, edits, has_losses=bool(lost))
    uncompared = [loss for loss in lost if loss.obstacle]
    if not compared.differences:
        uncompared += _uncompared_actions(outcome, record, edits)
    lost = tuple(loss for loss in lost if not loss.obstacle)
    return replace(compared, lost=lost, uncompared=tuple(uncompared), reachably_equal=edits.reachably_equal)


def _uncompared_actions(outcome: CheckOutcome, record: CheckRecord, edits: EditFindings) -> Iterator[LostClaim]:
    # An expected violation vouches for no step.
    if record.code is None or not outcome.check.expects_to_hold:
        return
    code = CodeComparison("", record, claims_record(outcome, record), edits)
    for action in code.changed_actions if edits.obstacle else edits.uncompared_actions:
        subject = f"the code of {outcome.code.label(action)}"
        yield LostClaim(outcome.check.label, "action", subject, "was edited", obstacle=code.obstacle_of([action]))


def compare_counts(outcome: CheckOutcome, record: CheckRecord, edits: EditFindings = NO_FINDINGS) -> CheckOutcome:
    """Add the differences from a record's counts to an outcome. An action that only has a new name is none."""
    if record.counts is None:
        return replace(outcome, differences=())
    if edits.only_adds_monitor and outcome.counts is not None and outcome.counts.allows_verdict(record.counts.verdict):
        return replace(outcome, differences=(), changes=BaselineChanges())
    current = claims_record(outcome, record)
    renamed = CodeComparison("", record, current, edits).renamed_actions
    actions = {renamed.get(name, name): numbers for name, numbers in record.counts.actions.items()}
    counts = replace(record.counts, actions=actions)
    if record.code is not None and record.fingerprint_version >= 8:
        # Format 8 began with 2.0.0, so no earlier correction explains a difference, even if the record omits it.
        counts = replace(counts, corrections=(*counts.corrections, *CORRECTIONS_IN_2_0))
    # The digest of a reduced search covers only what its properties read.
    if outcome.counts is not None and outcome.counts.is_reduced and _properties(record) != _properties(current):
        counts = replace(counts, digest="")
    if edits.is_renaming:
        verdicts = {with_new_names(name, edits.new_names): verdict for name, verdict in counts.properties.items()}
        violated = counts.property and with_new_names(counts.property, edits.new_names)
        # The digest of the states depends on names.
        counts = replace(counts, properties=verdicts, property=violated, digest="")
    compared = with_differences(outcome, counts)
    written = tuple((old, new) for old, new in renamed.items() if new not in outcome.code.transactions)
    return replace(compared, renamed_actions=written)


def _properties(record: CheckRecord) -> set[tuple[str, tuple[str, ...]]]:
    return {(claim.subject.digest, claim.subject.variables) for claim in record.claims or () if not claim.subject.steps}


def with_differing_actions(outcome: CheckOutcome, edits: EditFindings, *, has_losses: bool) -> CheckOutcome:
    """Add the changes that no count shows: of the steps of actions, or of the initial states."""
    if examples := [trace for trace in (edits.gained, edits.lost) if trace is not None]:
        last = dict.fromkeys(outcome.code.label(action) for trace in examples if (action := trace.steps[-1].action))
        difference = f"the steps of {join_names(list(last))} changed" if last else "the initial states changed"
        changes = replace(outcome.changes, gained=edits.gained, lost=edits.lost)
        return replace(outcome, differences=(difference, *outcome.differences), changes=changes)
    # The step of an edited check differs anyway, and a lost claim describes that better.
    explained = {name for name, edit in edits.actions.items() if has_losses and not (edit.others and edit.keeps_claims)}
    names = tuple(dict.fromkeys(outcome.code.label(name) for name in edits.differing_actions if name not in explained))
    if not names or outcome.differences:
        return outcome
    is_counted = outcome.counts is not None and not outcome.counts.is_reduced
    difference = f"the steps of {join_names(names)} changed{', but not their number' if is_counted else ''}"
    return replace(outcome, differences=(difference,), changes=BaselineChanges(edits.remarks, differing_actions=names))


def claims_record(outcome: CheckOutcome, like: CheckRecord) -> CheckRecord:
    """Return the record of an outcome, with the kind of fingerprints that the record `like` has."""
    variables = () if outcome.model is None else outcome.model.variable_names
    version = like.fingerprint_version
    # A saved trace has the same fingerprint in every version.
    claims, code = outcome.older_fingerprints.get(version, (outcome.claims, outcome.code))
    current = CheckRecord(outcome.counts, claims, variables, code=code, fingerprint_version=version)
    return current if outcome.model is None else as_recorded(current, like, outcome.check)


def find_record(check: SuiteCheck, records: Mapping[str, CheckRecord]) -> CheckRecord | None:
    """Return the record of a check, or else that of a check with the same `name` in the suite and other options."""
    own_key = check.name if check.name in records else _key_with_default(check, records)
    own_key = own_key or _key_before_renaming(check, records)
    if own_key is not None:
        return with_current_record_names(records[own_key], check)
    for key, record in records.items():
        # The label of a point in a sweep ends with its values.
        if check.title and record.title in (check.label, check.title):
            old_model = record.claims[0].model if record.claims else ""
            is_only_moved = key.replace(old_model, portable_path(check.model), 1) == check.name
            return with_current_record_names(record if is_only_moved else replace(record, counts=None), check)
    return None


def former_key(check: SuiteCheck, records: Mapping[str, CheckRecord]) -> str | None:
    """Return the key under which the same check was recorded, if that differs from its current key."""
    if check.name in records:
        return None
    return _key_with_default(check, records) or _key_before_renaming(check, records) or _key_before_move(check, records)


def _key_with_default(check: SuiteCheck, records: Mapping[str, CheckRecord]) -> str | None:
    """Return the key of a record that omits one parameter of a check, because the check's value was the default."""
    for name, value in check.parameters.items():
        others = {other: text for other, text in check.parameters.items() if other != name}
        key = replace(check, parameters=others).name
        claims = records.get(key, CheckRecord()).claims
        if claims and all(format_parameter(claim.scope.fixed.get(name)) == value for claim in claims):
            return key
    return None


def _key_before_renaming(check: SuiteCheck, records: Mapping[str, CheckRecord]) -> str | None:
    """Return a key that differs from a check's only in parameters, properties or actions that no longer exist."""
    words = WORD.split(check.name)
    for key, record in records.items():
        old_words = WORD.split(key)
        if len(old_words) != len(words) or record.code is None:
            continue
        replaced = {old for old, new in zip(old_words, words, strict=True) if old != new}
        recorded = {action.name for action in record.code.actions}
        for claim in record.claims or ():
            recorded.update([claim.property_name], claim.scope.fixed, claim.scope.integers.names)
        with suppress(QuorateError):
            if replaced <= recorded and all(map(replaced.isdisjoint, names_by_kind(check.load_instance()))):
                return key
    return None


def _key_before_move(check: SuiteCheck, records: Mapping[str, CheckRecord]) -> str | None:
    """Return the key under which a named check was recorded before its model's file was renamed, if it was."""
    file = portable_path(split_spec(check.model)[0])
    for key, record in records.items():
        if record.title == check.label and record.claims:
            old_file = split_spec(record.claims[0].model)[0]
            is_gone = old_file.endswith(".py") and not (check.origin.folder / old_file).exists()
            if is_gone and key.replace(old_file, file, 1) == check.name:
                return key
    return None


def newly_big_checks(suite: Suite, records: Mapping[str, CheckRecord]) -> list[LostClaim]:
    """Return the checks that have left the default run. Records from before version 6 have no size."""
    recorded = [(check.label, find_record(check, records)) for check in suite.checks if check.is_big]
    return [
        LostClaim(label, "check removed", f'the check "{label}"', "is now big, so it runs only with --all")
        for label, record in recorded
        if record is not None and record.code is not None and not record.is_big
    ]


def removed_checks(suite: Suite, records: Mapping[str, CheckRecord]) -> dict[str, LostClaim]:
    """Return, by name, the recorded checks that a suite no longer has."""
    names = {former_key(check, records) or check.name for check in suite.checks}
    labels = {name: record.title or name for name, record in records.items() if name not in names}
    # A check that keeps its `name` in the suite gets another key if its options change.
    titles = {check.label for check in suite.checks}
    return {
        name: LostClaim(
            label,
            "check removed",
            f'the check "{label}"',
            "has other options" if label in titles else "was removed",
        )
        for name, label in labels.items()
    }


def find_lost_claims(
    check: str, recorded: CheckRecord, current: CheckRecord, edits: EditFindings = NO_FINDINGS, *, has_same_states: bool
) -> tuple[LostClaim, ...]:
    """Return each way in which the `current` claims of a check fail to imply the recorded ones.

    `has_same_states` means that a search explored what it had before, so that no bound has become tighter.
    """
    if edits.is_renaming:
        return ()
    code = CodeComparison(check, recorded, current, edits)
    comparison = _ClaimComparison(check, code, has_same_states)
    assertions = [claim for claim in current.claims or () if claim.subject.steps]
    unmatched = list(current.claims or ())
    changed = []
    losses: list[LostClaim] = []
    for old in recorded.claims or ():
        if old.subject.steps:
            own = code.assertion_losses(old.subject, [claim.subject for claim in assertions])
            # All assertions of a check have the same evidence and scope.
            losses += own or comparison.compare(old, assertions[0])
            continue
        same = [new for new in unmatched if code.means_the_same(old.subject, new.subject)]
        if (edit := edits.properties.get(old.subject.name)) is not None:
            same = [new for new in unmatched if edit.implies_old and new.subject.name == old.subject.name]
        # A property keeps its claim under a new name, but not if its old name now stands for something else.
        namesakes = [new for new in same if new.subject.name == old.subject.name]
        is_renamed = all(new.subject.name != old.subject.name for new in current.claims or ())
        if matches := same if is_renamed else namesakes:
            unmatched.remove(matches[0])
            losses += comparison.compare(old, matches[0])
            losses += [] if old.evidence is EvidenceKind.VIOLATED else code.detector_losses(old.subject)
        # A violation that has disappeared is the concern of the check's expected verdict.
        elif old.evidence is not EvidenceKind.VIOLATED or not is_renamed:
            changed.append(old.subject.name)
    for name in changed:
        if any(new.subject.name == name for new in unmatched):
            edit = edits.properties.get(name, PropertyEdit(obstacle=edits.obstacle))
            change = WEAKER if edit.witness else REDEFINED
            details = (*edit.witness, *edit.diff)
            losses.append(LostClaim(comparison.check, "redefined", name, change, details, edit.obstacle))
        else:
            losses.append(LostClaim(comparison.check, "removed", name, "is no longer checked"))
    return tuple(dict.fromkeys(code.without_bystanders(losses)))


@dataclass(frozen=True)
class _ClaimComparison:
    """The comparison of old and new claims of one `check`."""

    check: str
    code: CodeComparison
    has_same_states: bool

    def compare(self, old: SuiteClaim, new: SuiteClaim) -> Iterator[LostClaim]:
        name = old.subject.name
        is_now_decided = old.evidence is EvidenceKind.INCONCLUSIVE and new.evidence is EvidenceKind.SEARCHED
        if old.evidence is EvidenceKind.VIOLATED or is_now_decided:
            return
        if new.evidence is not old.evidence:
            yield LostClaim(self.check, "weaker", name, f"was {old.evidence}, and is now {new.evidence}")
            return
        narrowings = list(_narrowings(old.scope, new.scope))
        # A constant may have become a parameter.
        added = {f"constant {key}": str(value) for key, value in new.scope.fixed.items() if key not in old.scope.fixed}
        setting = {**added, **new.scope.setting}
        narrowings += narrower_setting(old.scope.setting, setting, has_other_parameters=bool(narrowings))
        if narrowings:
            yield LostClaim(self.check, "narrower", name, f"now covers {join_names(narrowings)}")
        bounds = [] if self.has_same_states else list(new.scope.bounds)
        bounds = [bound for bound in bounds if self._may_be_tighter(bound, old.scope)]
        in_edited_steps = [bound for bound in bounds if self._is_in_edited_step(bound, old.scope)]
        for action in (bound.steps[0] for bound in in_edited_steps):
            change = f"may have a tighter bound: the code of {self.code.new.label(action)} changed"
            edit = self.code.edit_of(action)
            yield LostClaim(self.check, "code changed", name, change, edit.diff, edit.obstacle)
        others = [bound for bound in bounds if bound not in in_edited_steps and not self._is_repeated(bound, old.scope)]
        for assumption in self._added_assumptions(old.scope, replace(new.scope, bounds=tuple(others))):
            obstacle = self.code.edits.obstacle if assumption.startswith(EDITED_ASSUMPTION) else ""
            yield LostClaim(self.check, "assumption", name, f"now assumes {assumption}", obstacle=obstacle)

    def _may_be_tighter(self, bound: Fingerprinted, old: ClaimScope) -> bool:
        # z3 compares only some sizes, so it does not vouch for a bound with another text.
        is_known = any(before.name == bound.name for before in old.bounds)
        return not bound.steps or not is_known or not self.code.edit_of(bound.steps[0]).keeps_bounds

    def _is_in_edited_step(self, bound: Fingerprinted, old: ClaimScope) -> bool:
        """Return True if a `within` has kept its text and its action, but not the code that leads to it."""
        is_known = any(
            bound.steps and (before.name, before.steps) == (bound.name, bound.steps) for before in old.bounds
        )
        return is_known and not any(self.code.means_the_same(before, bound) for before in old.bounds)

    def _is_repeated(self, bound: Fingerprinted, old: ClaimScope) -> bool:
        """Return True if an added action has a `within` that the claim already assumes in another."""
        is_added = bool(bound.steps) and bound.steps[0] in self.code.added_actions
        is_known = any(before.steps and rule_text(before) == rule_text(bound) for before in old.bounds)
        return is_added and is_known and _is_self_contained(rule_text(bound))

    def _added_assumptions(self, old: ClaimScope, new: ClaimScope) -> Iterator[str]:
        yield from (condition for condition in new.conditions if condition not in old.conditions)
        yield from (phrase for phrase in new.assumptions if phrase not in old.assumptions)
        assumed = set(old.possible_failures)
        if "range" in assumed:
            # Version 1.2.0 recorded a use of None as a range error.
            assumed.add("none")
        if kinds := [kind for kind in new.possible_failures if kind not in assumed]:
            yield f"that no step fails ({', '.join(kinds)})"
        recorded = (*old.fairness, *old.bounds)
        for assumption in (*new.fairness, *new.bounds):
            if not any(self.code.means_the_same(before, assumption) for before in recorded):
                is_edited = any(before.name == assumption.name for before in recorded)
                yield f"{EDITED_ASSUMPTION} {assumption.name}" if is_edited else assumption.name


def _is_self_contained(bound: str) -> bool:
    """Return True if the text of a bound says what it means: its local variables only select elements."""
    try:
        tree = ast.parse(bound[bound.index("within(") :], mode="eval")
    except ValueError, SyntaxError:
        return False
    indexes = {part for node in ast.walk(tree) if isinstance(node, ast.Subscript) for part in ast.walk(node.slice)}
    names = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and node not in indexes}
    return names <= {"within", "self", "len"}


def _narrowings(old: ClaimScope, new: ClaimScope) -> Iterator[str]:
    """Describe each parameter of which `new` lacks a value that `old` covers. Faults are part of a check's name."""
    ranges = {free.name: free for free in new.free}

    def current(name: str) -> str:
        return f"{name}={new.fixed[name]}" if name in new.fixed else str(ranges.get(name, f"a constant {name}"))

    for name, value in old.fixed.items():
        if new.fixed.get(name) != value and not (name in ranges and isinstance(value, int) and value in ranges[name]):
            yield f"{current(name)} instead of {name}={value}"
    for free in old.free:
        if free.name not in ranges or not _includes(ranges[free.name], free):
            yield f"{current(free.name)} instead of {free}"


def _includes(outer: ParameterRange, inner: ParameterRange) -> bool:
    covers_minimum = outer.minimum is None or (inner.minimum is not None and outer.minimum <= inner.minimum)
    covers_maximum = outer.maximum is None or (inner.maximum is not None and inner.maximum <= outer.maximum)
    return covers_minimum and covers_maximum
