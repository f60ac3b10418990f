"""A baseline difference described as behavior: the changed actions, and executions that only one version has."""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.data.errors import InternalError, QuorateError, UsageError, join_names
from quorate.data.nouns import pluralize
from quorate.data.trace import Trace
from quorate.execution.divergence.compare import with_divergence
from quorate.host import shell
from quorate.host.deadline import Deadline
from quorate.host.files import portable_path
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.finder import split_spec
from quorate.language.transform.generated_steps import step_label

if TYPE_CHECKING:
    from quorate.analyses.diff.results import Difference

COMPARISON_SECONDS = 15.0
"""The CPU time for all comparisons of a run. Unlike wall time, it does not depend on the machine's load."""
MAX_COMPARED_STATES = 2_000_000


@dataclass(frozen=True)
class BehaviorChange:
    """A difference from the baseline in the `checks` of one model, of which the first has the examples.

    `lines` describe the change without counts. `gained` is an execution that only the new version allows, and `lost`
    one that only the old version allows. `command` prints the full comparison.
    """

    checks: tuple[CheckOutcome, ...]
    lines: tuple[str, ...]
    gained: Trace | None = None
    lost: Trace | None = None
    command: str | None = None
    is_accepted: bool = False
    """True if the checks match their own baseline, and differ only from that of `--base`."""

    @property
    def title(self) -> str:
        others = len(self.checks) - 1
        return self.checks[0].check.label + (f", and {pluralize(others, 'more check')}" if others else "")

    @property
    def differs_only_in_last_step(self) -> bool:
        """True if both executions take the same steps, at least one, before their last."""
        if self.gained is None or self.lost is None:
            return False
        return len(self.lost.steps) > 2 and self.gained.steps[:-1] == self.lost.steps[:-1]

    @property
    def executions(self) -> list[tuple[str, Trace]]:
        """The executions that were found, each with its heading."""
        sides = (("Only the new version allows", self.gained), ("Only the old version allows", self.lost))
        return [(heading, trace) for heading, trace in sides if trace is not None]


def describe_changes(
    outcomes: Sequence[CheckOutcome],
    since_base: Sequence[CheckOutcome],
    previous: PreviousVersions,
    interrupted: Callable[[], bool],
) -> tuple[BehaviorChange, ...]:
    """Describe the checks that have the expected result but differ from a baseline, with one change per model."""
    pending = [outcome for outcome in outcomes if outcome.differences and not outcome.problems]
    changed = [*since_base, *(item for item in pending if all(item.check != other.check for other in since_base))]
    groups: dict[object, list[CheckOutcome]] = {}
    for outcome in changed:
        if outcome.model is not None:
            groups.setdefault(_family(outcome, changed), []).append(outcome)
    deadline = Deadline(COMPARISON_SECONDS, interrupted, time.process_time)
    changes = []
    for group in groups.values():
        ordered = sorted(group, key=lambda item: (-_count_examples(item), search_size(item)))
        change = _describe_change(ordered, previous, deadline)
        is_pending = any(item.check == other.check for item in group for other in pending)
        changes.append(replace(change, is_accepted=not is_pending))
    return tuple(changes)


def _family(outcome: CheckOutcome, outcomes: Sequence[CheckOutcome]) -> str:
    """Identify the most basic class of a model that also changed, because an edit to it changes its subclasses too."""
    assert outcome.model is not None
    changed = {other.model.lineage[0] for other in outcomes if other.model and other.differences and not other.problems}
    return next(cls for cls in reversed(outcome.model.lineage) if cls in changed)


def _count_examples(outcome: CheckOutcome) -> int:
    return sum(trace is not None for trace in (outcome.changes.gained, outcome.changes.lost))


def search_size(outcome: CheckOutcome) -> tuple[bool, int]:
    """Order checks by their number of states, with those last whose state space was not fully explored."""
    counts = outcome.counts
    if counts is None:
        return True, 0
    return counts.stopped_early or counts.is_reduced, counts.distinct


def _describe_change(checks: Sequence[CheckOutcome], previous: PreviousVersions, deadline: Deadline) -> BehaviorChange:
    notes = [f"note: {check.upgrade_note}" for check in checks if check.upgrade_note is not None]
    facts = list(dict.fromkeys([*notes, *(fact for check in checks for fact in check.changes.facts)]))
    recounted = list(dict.fromkeys(action for check in checks for action in check.changes.recounted_actions))
    # Without the old version, the changed actions cannot be told from those that merely run in other states.
    by_counts = [f"the number of steps changed for {join_names(recounted)}"] if recounted else []
    by_counts += dict.fromkeys(check.differences[0] for check in checks if check.changes.differing_actions)
    change = BehaviorChange(tuple(checks), tuple([*facts, *by_counts] or ["the reachable states changed"]))
    errors: list[str] = []
    with OptionalStep("not compared with the previous version", errors.append):
        change = _with_executions(change, facts, previous, deadline)
    return replace(change, lines=(*change.lines, *errors))


def _with_executions(
    change: BehaviorChange,
    facts: Sequence[str],
    previous: PreviousVersions,
    deadline: Deadline,
) -> BehaviorChange:
    """Add the executions that only one version of the model allows, or else the reason why they are unknown."""
    first = change.checks[0]
    check = first.check
    revision = previous.revision(check.origin.suite).label
    command = _diff_command(check, revision)
    if _count_examples(first):
        example = first.changes.gained or first.changes.lost
        assert example is not None
        # Walks may have found it at larger sizes.
        assert first.model is not None
        sizes = {name: value for name, value in example.parameters.items() if value != first.model.values.get(name)}
        larger = {name: str(value) for name, value in sizes.items() if type(value) is int}
        check = replace(check, parameters={**check.parameters, **larger})
        if larger:
            values = ", ".join(f"{name}={value}" for name, value in larger.items())
            facts = [f"the difference shows only beyond the suite's sizes, here with {values}", *facts]
        gained = first.changes.gained and with_divergence(example, check.load_instance(), previous.of(check))
        lines = (f"since commit {revision}, {first.differences[0]}", *facts)
        return replace(change, lines=lines, gained=gained, lost=first.changes.lost)
    is_partial, _ = search_size(first)
    if is_partial or (first.changes.differing_actions and facts) or not previous.is_users_model(check):
        return change
    change = replace(change, command=command)
    try:
        difference, actions = compare_steps(first, previous, deadline)
    except InternalError:
        raise
    except QuorateError as error:
        return _with_line(change, f"not compared with commit {revision}: {error.message}")
    if difference.same:
        if first.changes.differing_actions:
            return _with_line(
                change, f"they differ from commit {revision} only in states that this search never reaches"
            )
        line = f"the steps added or removed since commit {revision} change nothing, or repeat those of another action"
        return _with_line(change, line)
    lines = (*_changed_parts(difference, actions, revision), *facts)
    gained = _rejected_by(difference.gained.trace, "the old version")
    if gained is not None:
        gained = with_divergence(gained, check.load_instance(), previous.of(check))
    return replace(change, lines=lines, gained=gained, lost=_rejected_by(difference.lost.trace, "the new version"))


def _rejected_by(trace: Trace | None, version: str) -> Trace | None:
    """Name the version that does not allow an execution, because both versions have the same class name."""
    return None if trace is None else replace(trace, property=version)


def _diff_command(check: SuiteCheck, revision: str) -> str | None:
    """Return the `quorate diff` command against a git `revision`, or None if the model is not a file."""
    if not split_spec(check.spec)[0].endswith(".py"):
        return None
    return shell.join_command(
        ["quorate", "diff", f"{revision}:{check.spec}", portable_path(check.spec), *check.model_options]
    )


def _with_line(change: BehaviorChange, line: str) -> BehaviorChange:
    return replace(change, lines=(*change.lines, line))


def compare_steps(
    outcome: CheckOutcome, previous: PreviousVersions, deadline: Deadline
) -> tuple[Difference, list[str]]:
    """Return the difference of a check's model from an old version, and the actions where they diverge."""
    # Imported lazily because an unchanged model does not need it.
    from quorate.analyses.diff.diff import compare

    _, states = search_size(outcome)
    if states > MAX_COMPARED_STATES:
        raise UsageError(f"{states:,} states are too many")
    if deadline.seconds_left <= 0:
        raise UsageError("out of time")
    old = previous.of(outcome.check).load()
    new = outcome.check.load_instance()
    try:
        difference = compare(old, new, max_states=MAX_COMPARED_STATES, interrupted=deadline)
    except QuorateError as error:
        if deadline.is_expired and not isinstance(error, InternalError):
            raise UsageError("out of time") from None
        raise
    sides = ((new, difference.gained), (old, difference.lost))
    actions = [step_label(model, action) for model, side in sides for action in side.roots]
    return difference, list(dict.fromkeys(actions))


def _changed_parts(difference: Difference, actions: Sequence[str], revision: str) -> Iterator[str]:
    yield f"changed since commit {revision}: {join_names(actions) or 'the initial states'}"
    if difference.gained.trace is None:
        yield "in this configuration, the new version only removes executions"
    if difference.lost.trace is None:
        yield "in this configuration, the new version only adds executions"
