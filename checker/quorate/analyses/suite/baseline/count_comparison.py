"""The comparison of a search's verdict and counts with those that its baseline records."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import zip_longest

from quorate.analyses.compatibility.corrections import describe_corrections, missing_corrections
from quorate.analyses.suite.outcome import BaselineChanges, BaselineCounts, CheckOutcome
from quorate.data.nouns import pluralize
from quorate.language.transform.generated_steps import is_possible_step, removed_step_label

MAX_LISTED_DEPTHS = 3
"""The number of BFS depths with a changed state count that are reported individually."""


def with_differences(outcome: CheckOutcome, recorded: BaselineCounts | None) -> CheckOutcome:
    """Add the differences from the `recorded` result to an outcome, and the corrections that may explain them."""
    if recorded is None or outcome.counts is None:
        return outcome
    differences = compare_with_baseline(recorded, outcome.counts)
    corrections = missing_corrections(outcome.counts.corrections, recorded.corrections)
    note = None
    if differences and corrections:
        # A baseline has no fingerprint of the model's steps, so it cannot tell an edit from an upgrade.
        note = (
            "an earlier release wrote this baseline; if you did not edit the model, the cause is the upgrade: "
            f"{describe_corrections(corrections)}"
        )
    changes = _changes_without_counts(recorded, outcome.counts) if differences else BaselineChanges()
    return replace(outcome, differences=differences, changes=changes, upgrade_note=note)


def compare_with_baseline(old: BaselineCounts, new: BaselineCounts) -> tuple[str, ...]:
    """Describe how a result differs from the baseline, most important first.

    Counts are compared only between complete searches. Coverage and the number of pruned steps depend on how conditions
    are written, so they only accompany a change in the states or steps.
    """
    changes = list(_diff_verdict(old, new))
    if not _are_complete(old, new):
        return tuple(changes)
    changes += _diff_properties(old, new)
    if new.is_reduced:
        return tuple(changes or _diff_observed_values(old, new))
    changes += _diff_actions(old, new)
    changes += [f"action {name}: {_format_delta(*steps, 'step')}" for name, steps in _recounted_actions(old, new)]
    changes += _diff_states_per_depth(old, new)
    for name, noun in (("terminal", "terminal state"), ("generated", "generated step")):
        if getattr(old, name) != getattr(new, name):
            changes.append(_format_delta(getattr(old, name), getattr(new, name), noun))
    if not changes and old.digest and old.digest != new.digest:
        changes.append("the reachable states changed, although their number at each depth did not")
    if not changes:
        return ()
    if old.cut != new.cut:
        changes.append(_format_delta(old.cut, new.cut, "pruned step"))
    return (*changes, *_diff_coverage(old, new))


def _changes_without_counts(old: BaselineCounts, new: BaselineCounts) -> BaselineChanges:
    facts = list(_diff_verdict(old, new))
    if not _are_complete(old, new):
        return BaselineChanges(tuple(facts))
    facts += _diff_properties(old, new)
    if new.is_reduced:
        return BaselineChanges(tuple(facts or _diff_observed_values(old, new)))
    return BaselineChanges((*facts, *_diff_actions(old, new)), tuple(name for name, _ in _recounted_actions(old, new)))


def _diff_observed_values(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    if old.digest and new.digest and old.digest != new.digest:
        yield "the reachable values of the state that the properties read changed"


def _are_complete(old: BaselineCounts, new: BaselineCounts) -> bool:
    # The baseline does not record whether its search was complete, but equal verdicts imply equal stopping points.
    has_new_verdict = any(_diff_verdict(old, new))
    return not new.stopped_early and not (has_new_verdict and old.verdict in ("violated", "inconclusive"))


def _diff_verdict(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    def describe(counts: BaselineCounts) -> str:
        return f"{counts.verdict} ({counts.property})" if counts.property else counts.verdict

    if not new.allows_verdict(old.verdict) or old.property != new.property:
        yield f"the verdict changed from {describe(old)} to {describe(new)}"
    elif old.steps != new.steps:
        yield f"the counterexample has {pluralize(new.steps or 0, 'step')} instead of {old.steps or 0}"


def _diff_properties(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    for name, before in old.properties.items():
        after = new.properties.get(name)
        if after is None:
            yield f"property {name} was removed"
        elif before == "inconclusive" and name in new.conditional:
            continue
        elif before != after and name not in (old.property, new.property):
            yield f"property {name} changed from {before} to {after}"


def _diff_actions(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    for action in dict.fromkeys((*old.actions, *new.actions)):
        before, after = old.actions.get(action), new.actions.get(action)
        name = removed_step_label(action) if new.labels and after is None else new.labels.get(action, action)
        # A possible step that never fires changes no behavior, and an older baseline may not list it.
        if before == after or (before is None and after is not None and not after[1] and is_possible_step(name)):
            continue
        if before is None:
            yield f"action {name} is new"
        elif after is None:
            yield f"action {name} was removed"
        elif before[1] and not after[1]:
            yield f"action {name} no longer fires"
        elif after[1] and not before[1]:
            yield f"action {name} now fires"


def _recounted_actions(old: BaselineCounts, new: BaselineCounts) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yield each action that fires in both versions but not equally often, with its old and new number of steps."""
    for action, (_, before) in old.actions.items():
        after = new.actions[action][1] if action in new.actions else 0
        if before and after and before != after:
            yield new.labels.get(action, action), (before, after)


def _diff_states_per_depth(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    pairs = zip_longest(old.levels, new.levels, fillvalue=0)
    changed = [(depth, before, after) for depth, (before, after) in enumerate(pairs, start=1) if before != after]
    for depth, before, after in changed[:MAX_LISTED_DEPTHS]:
        yield f"{_format_delta(before, after, 'state')} at depth {depth}"
    if len(changed) > MAX_LISTED_DEPTHS:
        total = (
            _format_delta(sum(old.levels), sum(new.levels), "state") if old.distinct != new.distinct else "no change"
        )
        yield f"changes at {pluralize(len(changed) - MAX_LISTED_DEPTHS, 'more depth')}; {total} in total"


def _diff_coverage(old: BaselineCounts, new: BaselineCounts) -> Iterator[str]:
    for condition in sorted({*old.coverage, *new.coverage}):
        before, after = old.coverage.get(condition), new.coverage.get(condition)
        if before == after:
            continue
        if after is None:
            yield f"condition {condition} was removed or is no longer reported as {before}"
        elif before is None:
            yield f"condition {condition} is now {after}"
        else:
            yield f"condition {condition} changed from {before} to {after}"


def _format_delta(old: int, new: int, noun: str) -> str:
    """Format a change in a count, as in `3 more states` or `1 fewer step`."""
    change = abs(new - old)
    return f"{change:,} {'more' if new > old else 'fewer'} {noun if change == 1 else noun + 's'}"
