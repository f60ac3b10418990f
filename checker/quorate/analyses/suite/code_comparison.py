"""The comparison of the code behind a check's claims with the code that its baseline records."""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from quorate.analyses.suite.baseline import CheckRecord
from quorate.analyses.suite.claims import Fingerprinted, LostClaim, StepCode
from quorate.data.errors import join_names


class CodeComparison:
    """The renamed variables, and the renamed and changed actions, between two records of a `check`."""

    def __init__(self, check: str, old: CheckRecord, new: CheckRecord) -> None:
        self.check = check
        self.old = old.code or StepCode()
        self.new = new.code or StepCode()
        self.renamed_variables = _renamings(old.variables, new.variables)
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

    @property
    def is_unchanged(self) -> bool:
        return len(self.old.actions) == len(self.new.actions) == len(self.unchanged)

    def means_the_same(self, old: Fingerprinted, new: Fingerprinted) -> bool:
        return self._has_same_code(old, new) and set(self._renamed_steps(old)) == set(new.steps)

    def _has_same_code(self, old: Fingerprinted, new: Fingerprinted) -> bool:
        variables = tuple(self.renamed_variables.get(name, name) for name in old.variables)
        return old.digest == new.digest and variables == new.variables

    def _renamed_steps(self, old: Fingerprinted) -> Iterator[str]:
        for step in old.steps:
            action, slash, number = step.partition("/")
            yield self.renamed_actions.get(action, action) + slash + number

    def assertion_loss(self, old: Fingerprinted, assertions: Sequence[Fingerprinted]) -> LostClaim | None:
        """Return None if an assertion still runs in each of its places, and none of those actions has changed."""
        checked = {step for new in assertions for step in new.steps if _action(step) in self.unchanged}
        affected = Counter(_action(step) for step in self._renamed_steps(old) if step not in checked)
        if not affected:
            # A detector can reach the assertion through a local or an enclosing condition.
            actions = [action for action in self.old.actions if action.name in map(_action, old.steps)]
            loss = self.detector_loss(
                replace(old, variables=tuple(name for item in actions for name in item.variables))
            )
            return self.detector_loss(old) or (loss and replace(loss, kind="code changed"))
        # The claim is lost either way. The rest only chooses the most precise wording.
        namesakes = [new for new in assertions if _rule(new) == _rule(old)]
        successors = namesakes or [new for new in assertions if self._has_same_code(old, new)]
        # An assertion without a message is named by its condition.
        successors = successors or [new for new in assertions if new.steps == old.steps and "`" in old.name]
        missing = affected - Counter(_action(step) for new in successors for step in new.steps)
        if not successors or (missing and all(old.name.endswith(f" in {action}") for action in missing)):
            return LostClaim(self.check, "removed", old.name, "is no longer checked")
        if missing:
            return LostClaim(self.check, "removed", old.name, f"runs in fewer places in {self._labels(missing)}")
        if not any(self._has_same_code(old, new) for new in successors):
            return LostClaim(self.check, "redefined", old.name, "was redefined")
        return self._changed_code(old.name, affected)

    def detector_loss(self, subject: Fingerprinted) -> LostClaim | None:
        """Return None if no action has changed that writes a detector on which a property depends."""
        current = {detector.name: detector for detector in self.new.detectors}
        changed: list[str] = []
        for old in self._detectors_of(subject):
            new = current.get(self.renamed_variables.get(old.name, old.name))
            writers = list(self._renamed_steps(old))
            if new is not None and old.name in subject.variables and (former := set(writers) - set(new.steps)):
                change = f"was redefined: {self.new.label(min(former))} no longer writes {new.name}"
                return LostClaim(self.check, "redefined", subject.name, change)
            if new is not None and new.digest != old.digest:
                change = f"was redefined: {new.name} has another initial value"
                return LostClaim(self.check, "redefined", subject.name, change)
            changed += [action for action in (*writers, *(new.steps if new else ())) if action not in self.unchanged]
        return self._changed_code(subject.name, changed) if changed else None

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

    def _changed_code(self, subject: str, actions: Iterable[str]) -> LostClaim:
        change = f"may be redefined: the code of {self._labels(actions)} changed"
        return LostClaim(self.check, "code changed", subject, change)


def _action(step: str) -> str:
    return step.partition("/")[0]


def _rule(assertion: Fingerprinted) -> str:
    """Return an assertion's name without its function."""
    return assertion.name.rpartition(" in ")[0]


def _renamings(old: Sequence[str], new: Sequence[str]) -> dict[str, str]:
    """Pair each variable that has disappeared with the new one that is declared in its place."""
    pairs: list[tuple[str, str]] = []
    for _, old_start, old_end, new_start, new_end in difflib.SequenceMatcher(None, old, new).get_opcodes():
        if old_end - old_start == new_end - new_start:
            pairs += zip(old[old_start:old_end], new[new_start:new_end], strict=True)
    return {before: after for before, after in pairs if before not in new and after not in old}
