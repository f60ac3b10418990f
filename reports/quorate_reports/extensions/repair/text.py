"""The text report of `mend`."""

from typing import TYPE_CHECKING

from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate_reports.text.console import BAD, DIM, GOOD, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.extensions.repair.results import Mend, MendResult

MAX_LISTED_LOSSES = 2
"""The number of lost action orderings or values that are listed for a repair."""
LOSSLESS_TEXT = "no known correct behavior is lost"
DEADLOCK_TEXT = "introduces a deadlock, which `check --deadlock` shows"
LOSSY_WARNING = "the best repair rules out correct behavior, so it may only hide the bug"
TRADEOFF_TEXTS = {
    "happens": "assumes fairness: the action is eventually taken if it stays enabled",
    "keeps order": "messages must arrive in the order in which they were sent",
    "is sent again": "a lost message must be retransmitted until it arrives",
    "is kept": "a message must be kept until it is answered, and may arrive twice",
    "is stored": "the variable must be written to disk before the step ends",
    "waits": "concurrent transactions block until this one ends",
    "misses": "the losing transaction changes no row, and must check for that",
    "fails": "the losing transaction gets an error, and must retry",
    "lasts longer": "the transaction holds its locks longer, and a rollback undoes more",
    "locks less": "the weaker locking allows concurrent changes, which no property of the model forbids",
}
"""The explanation of each requirement that a repair can place on the real system."""
STRONG_FAIRNESS_TEXT = "assumes strong fairness: the action is eventually taken if it is enabled infinitely often"
REJECTION_TEXTS = {
    "monitor": "changing or reading code that only feeds a property",
    "remote write": "overwriting the state of every node",
    "service": "disabling correct behavior",
    "bound": "reading a Bound, or failing when it is larger by one",
    "text": "failing as written to the file",
    "size": "having too many states to check",
    "time": "lack of time to verify them",
}
"""The explanation of each reason for discarding a candidate."""


def repair_headline(result: MendResult) -> str:
    changes = result.changes
    if not result.broken:
        return "no counterexample was found to repair"
    if not changes:
        return "no repair was found that makes all properties hold"
    return f"{pluralize(len(changes), 'repair')} {'makes' if len(changes) == 1 else 'each make'} all properties hold"


def repair_notes(result: MendResult) -> list[str]:
    """Return notes on why the search stopped, on doubtful repairs and, if it found no repair, on what was tried."""
    tried = pluralize(result.tried, "candidate")
    notes = [f"{result.stopped} after {tried}"] if result.stopped else []
    if result.changes and (result.changes[0].lost or result.changes[0].never):
        notes.append(LOSSY_WARNING)
    if not result.changes and not result.stopped:
        notes.append(f"{tried} {'was' if result.tried == 1 else 'were'} tried")
    if not result.changes:
        notes += [f"{count:,} discarded for {REJECTION_TEXTS[reason]}" for reason, count in result.rejected]
    if not result.changes and result.shared:
        notes.append(f"every counterexample needs {join_names(result.shared)}, but the fix may be in another action")
    return notes


def write_repairs(page: TextPage, result: MendResult) -> None:
    page.line((repair_headline(result), GOOD if result.changes else BAD), ":" if result.changes else "")
    for note in repair_notes(result):
        page.line((note, DIM))
    if not result.changes:
        return
    page.blank()
    rows = [([printable(str(edit)) for edit in change.places], describe_tradeoff(change)) for change in result.changes]
    width = max(len(edit) for locations, _ in rows for edit in locations)
    is_inline = width + max(len(cost) for _, cost in rows) + 5 <= page.width
    for number, (locations, cost) in enumerate(rows, 1):
        style = GOOD if cost == LOSSLESS_TEXT else DIM
        suffix: list[Segment] = ["  ", (cost, style)] if is_inline else []
        page.line(f"{number}  {locations[0]:{width if is_inline else 0}}", *suffix, hang=3)
        for edit in locations[1:]:
            page.line(edit, indent=3)
        if not is_inline:
            page.line((cost, style), indent=3, hang=0)


def describe_tradeoff(change: Mend) -> str:
    """Describe a repair's cost, any new deadlock, and the larger sizes at which it fails or was not verified."""
    clauses = [_describe_cost(change)]
    if change.introduces_deadlock:
        clauses.append(DEADLOCK_TEXT)
    if change.fails_at:
        clauses.append(f"fails at {join_names(change.fails_at)}")
    if change.unchecked_at:
        clauses.append(f"not fully checked at {join_names(change.unchecked_at)}")
    return "; ".join(clauses)


def _describe_cost(change: Mend) -> str:
    """Describe a repair's cost: what it demands of the real system, or which valid behavior it rules out."""
    if change.cost == "happens" and any('fair="strong"' in edit.code for edit in change.edits):
        return STRONG_FAIRNESS_TEXT
    if change.cost:
        return TRADEOFF_TEXTS[change.cost]
    if change.lost:
        examples = ", ".join(f"no {later} after {first}" for first, later in change.lost[:MAX_LISTED_LOSSES])
        ellipsis = ", …" if len(change.lost) > MAX_LISTED_LOSSES else ""
        verb = "is" if len(change.lost) == 1 else "are"
        return f"{len(change.lost)} of {pluralize(change.runs, 'action ordering')} {verb} lost: {examples}{ellipsis}"
    if change.never:
        values: dict[str, list[str]] = {}
        for name, value in change.never[:MAX_LISTED_LOSSES]:
            values.setdefault(name, []).append(value)
        clauses = [f"{name} can no longer be {' or '.join(lost)}" for name, lost in values.items()]
        return ", ".join(clauses)
    return LOSSLESS_TEXT if change.is_whole else "all action orderings remain possible, but not all executions"
