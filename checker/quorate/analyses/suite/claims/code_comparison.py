"""The comparison of the code behind a check's claims with the code that its baseline records."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.claim import Fingerprinted, LostClaim, StepCode
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, ActionEdit, EditFindings
from quorate.analyses.suite.definitions.module_text import INTERPRETED
from quorate.analyses.suite.new_names import pair_renamings
from quorate.data.errors import join_names

NOT_RULED_OUT = "z3 found no step that evades a check, but cannot rule out a weaker one"


class CodeComparison:
    """The renamed variables, and the renamed and changed actions, between two records of a `check`."""

    def __init__(self, check: str, old: CheckRecord, new: CheckRecord, edits: EditFindings = NO_FINDINGS) -> None:
        self.check = check
        self.edits = edits
        self.old = old.code or StepCode()
        self.new = new.code or StepCode()
        self.renamed_variables = pair_renamings(old.variables, new.variables)
        # The parts share one digest, which a renamed part therefore keeps.
        digests = interpreted_digests(new).values()
        self._doubtful = {name for name, digest in interpreted_digests(old).items() if digest not in digests}
        """The actions and properties that run in CPython, if a constant may have changed. They count as edited."""
        self.renamed_actions: dict[str, str] = {}
        self.unchanged: set[str] = set()
        """The new names of the actions that have kept their code."""
        before = {action.name: action for action in self.old.actions}
        after = {action.name: action for action in self.new.actions}
        for name, action in before.items():
            added = [other for other in after if other not in before and other not in self.unchanged]
            candidates = [name] if name in after else added
            if same := next((other for other in candidates if self._has_same_code(action, after[other])), None):
                self.unchanged.add(same)
                self.renamed_actions |= {} if same == name else {name: same}
        self.renamed_actions |= edits.renamed_actions
        self._direct: set[LostClaim] = set()
        """The losses whose claim lives in the edited function itself."""
        self._edited: set[LostClaim] = set()
        """The losses whose detector is in an edited statement."""

    @property
    def is_unchanged(self) -> bool:
        return len(self.old.actions) == len(self.new.actions) == len(self.unchanged)

    @property
    def changed_actions(self) -> tuple[str, ...]:
        """The names, in either version, of the actions that were edited, added or removed."""
        names = (
            self.renamed_actions.get(action.name, action.name) for action in (*self.new.actions, *self.old.actions)
        )
        return tuple(name for name in dict.fromkeys(names) if name not in self.unchanged)

    @property
    def added_actions(self) -> set[str]:
        """The new actions, unless one may replace an action that is gone."""
        before = {self.renamed_actions.get(action.name, action.name) for action in self.old.actions}
        after = {action.name for action in self.new.actions}
        return after - before if before <= after else set()

    def means_the_same(self, old: Fingerprinted, new: Fingerprinted) -> bool:
        return self._has_same_code(old, new) and set(self._renamed_steps(old)) == set(new.steps)

    def _has_same_code(self, old: Fingerprinted, new: Fingerprinted) -> bool:
        variables = tuple(self.renamed_variables.get(name, name) for name in old.variables)
        owners = old.steps if old.name.startswith("the bound ") else [old.name.removeprefix("the constraint ")]
        return old.digest == new.digest and variables == new.variables and self._doubtful.isdisjoint(owners)

    def _renamed_steps(self, old: Fingerprinted) -> Iterator[str]:
        for step in old.steps:
            action, slash, number = step.partition("/")
            yield self.renamed_actions.get(action, action) + slash + number

    def edit_of(self, action: str) -> ActionEdit:
        return self.edits.actions.get(action, ActionEdit(obstacle=self.edits.obstacle))

    def obstacle_of(self, actions: Iterable[str]) -> str:
        """Return the reason why it is unknown whether some edited actions detect less, or "" if one is known to."""
        edits = list(map(self.edit_of, actions))
        if any(edit.evades_check for edit in edits):
            return ""
        return next((edit.obstacle for edit in edits if edit.obstacle), NOT_RULED_OUT)

    def assertion_losses(self, old: Fingerprinted, assertions: Sequence[Fingerprinted]) -> list[LostClaim]:
        """Return nothing if an assertion still runs in each of its places, and no check around it has changed."""
        checked = {step for new in assertions for step in new.steps if _action(step) in self.unchanged}
        affected = Counter(_action(step) for step in self._renamed_steps(old) if step not in checked)
        if not affected:
            return self._indirect_losses(old)
        namesakes = [new for new in assertions if rule_text(new) == rule_text(old)]
        successors = namesakes or [new for new in assertions if self._has_same_code(old, new)]
        # An assertion without a message is named by its condition.
        steps = tuple(self._renamed_steps(old))
        successors = successors or [new for new in assertions if new.steps == steps and "`" in old.name]
        missing = affected - Counter(_action(step) for new in successors for step in new.steps)
        diff = tuple(line for edit in dict.fromkeys(self.edit_of(name).diff for name in missing) for line in edit)
        if not successors or (missing and all(old.name.endswith(f" in {action}") for action in missing)):
            return [LostClaim(self.check, "removed", old.name, "is no longer checked", diff)]
        if missing:
            return [
                LostClaim(self.check, "removed", old.name, f"runs in fewer places in {self._labels(missing)}", diff)
            ]
        losses = self._changed_code(old, affected)
        if any(self._has_same_code(old, new) for new in successors):
            return losses or self._indirect_losses(old)
        if self.edits.actions.keys().isdisjoint(affected):
            return [LostClaim(self.check, "redefined", old.name, "was redefined", obstacle=self.edits.obstacle)]
        return [self._as_redefined(loss) for loss in losses] or self._indirect_losses(old)

    def _as_redefined(self, loss: LostClaim) -> LostClaim:
        redefined = replace(loss, kind="redefined")
        self._direct |= {redefined} if loss in self._direct else set()
        return redefined

    def _indirect_losses(self, assertion: Fingerprinted) -> list[LostClaim]:
        # A detector can reach the assertion through a local or an enclosing condition.
        actions = [action for action in self.old.actions if action.name in map(_action, assertion.steps)]
        wider = replace(assertion, variables=tuple(name for item in actions for name in item.variables))
        losses = self.detector_losses(wider, named=assertion)
        return self.detector_losses(assertion) or [replace(loss, kind="code changed") for loss in losses]

    def detector_losses(self, subject: Fingerprinted, named: Fingerprinted | None = None) -> list[LostClaim]:
        """Return nothing if no check has changed in the actions that write a detector on which a property depends."""
        current = {detector.name: detector for detector in self.new.detectors}
        changed: list[str] = []
        for old in self._detectors_of(subject):
            new = current.get(self.renamed_variables.get(old.name, old.name))
            writers = list(self._renamed_steps(old))
            # The old version may show that a former writer has no check, and so that this is ordinary state.
            former = {name for name in writers if new and name not in new.steps and not self._has_no_check(name)}
            if new is not None and old.name in subject.variables and former:
                change = f"was redefined: {self.new.label(min(former))} no longer writes {new.name}"
                return [LostClaim(self.check, "redefined", subject.name, change, self.edit_of(min(former)).diff)]
            if new is not None and new.digest != old.digest:
                change = f"was redefined: {new.name} has another initial value"
                return [LostClaim(self.check, "redefined", subject.name, change)]
            changed += [action for action in (*writers, *(new.steps if new else ())) if action not in self.unchanged]
        return self._changed_code(named or subject, changed)

    def _has_no_check(self, action: str) -> bool:
        return self.edit_of(action).keeps_claims and not self.edit_of(action).checks

    def without_bystanders(self, losses: Sequence[LostClaim]) -> list[LostClaim]:
        """Name only the claims that live in an edited function, if there are any, and not all that share its action.

        An entry of the report names its first claim, so the claims whose own statement was edited come first.
        """
        explained = {loss.change for loss in losses if loss in self._direct}
        named = [loss for loss in losses if loss in self._direct or loss.change not in explained]
        return sorted(named, key=lambda loss: loss.kind == "code changed" and loss not in self._edited)

    def _detectors_of(self, subject: Fingerprinted) -> list[Fingerprinted]:
        """Return the detectors that a property reads, and those from which they may be computed."""
        detectors = [detector for detector in self.old.detectors if detector.name in subject.variables]
        others = [detector for detector in self.old.detectors if detector.name not in subject.variables]
        for detector in detectors:  # the list grows
            read = self._variables_of_writers[detector]
            detectors += [other for other in others if other.name in read]
            others = [other for other in others if other.name not in read]
        return detectors

    @cached_property
    def _variables_of_writers(self) -> dict[Fingerprinted, set[str]]:
        """For each detector, the variables of the actions that write it. Every claim of the check needs them."""
        actions = self.old.actions
        return {
            detector: {name for action in actions if action.name in detector.steps for name in action.variables}
            for detector in self.old.detectors
        }

    def _labels(self, actions: Iterable[str]) -> str:
        return join_names(sorted(set(map(self.new.label, actions))))

    def _changed_code(self, subject: Fingerprinted, actions: Iterable[str]) -> list[LostClaim]:
        """Return a loss for each edited check of the changed `actions`, and one for those that were not cleared."""
        edits = {action: self.edit_of(action) for action in actions if not self.edit_of(action).keeps_checks}
        losses = []
        for function in dict.fromkeys(function for edit in edits.values() for function in edit.checks):
            change = f"may be weaker: the check in {function.name} was edited"
            callers = [action for action, edit in edits.items() if function in edit.checks]
            obstacle = self.obstacle_of(callers) if function.has_same_checks else ""
            losses.append(LostClaim(self.check, "code changed", subject.name, change, function.diff, obstacle))
            if subject.name.endswith(f" in {function.name}") or not function.detectors.isdisjoint(subject.variables):
                self._direct.add(losses[-1])
            if not function.edited_detectors.isdisjoint(subject.variables):
                self._edited.add(losses[-1])
        if doubtful := [action for action, edit in edits.items() if not edit.keeps_claims and not edit.checks]:
            functions = dict.fromkeys(function for action in doubtful for function in edits[action].others)
            diff = tuple(line for function in functions for line in function.diff)
            change = f"may be redefined: the code of {self._labels(doubtful)} changed"
            losses.append(LostClaim(self.check, "code changed", subject.name, change, diff, self.obstacle_of(doubtful)))
        return losses


def interpreted_digests(record: CheckRecord) -> dict[str, str]:
    """Return the digest of the constants of each action or property that runs in CPython."""
    settings = (item for claim in record.claims or () for item in claim.scope.setting.items())
    return {key.removeprefix(INTERPRETED): digest for key, digest in settings if key.startswith(INTERPRETED)}


def _action(step: str) -> str:
    return step.partition("/")[0]


def rule_text(rule: Fingerprinted) -> str:
    """Return the name of an assertion or a bound without its function."""
    return rule.name.rpartition(" in ")[0]
