"""The answer of `mend` as text."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.data.errors import listed
from quorate_reports.text.console import BAD, GOOD, QUIET, TextPage
from quorate_reports.text.styled import Part
from quorate_reports.text.values import printable
from quorate_reports.text.wording import count

if TYPE_CHECKING:
    from quorate.analyses.repair.results import Mend, MendResult

MOST_NAMED = 2
"""The kinds of runs that are named of those that a change loses."""
EVERY = "every good run stays possible"
COSTS = {
    "happens": "it relies on this step being taken at last, where it stays possible",
    "keeps order": "messages have to arrive in the order in which they were sent",
    "is sent again": "a message that is lost has to be sent again until it arrives",
    "is kept": "a message has to be kept until it is answered, and may arrive twice",
    "is stored": "it has to be on the disk before the step ends",
    "waits": "others wait until the transaction ends",
    "misses": "who comes second changes no row, and has to see that",
    "fails": "who comes second gets an error, and has to try again",
}
"""What a change asks of the world."""


def headline(result: MendResult) -> str:
    """The answer in a line."""
    changes = result.changes
    if not result.broken:
        return "no failure was found that could be mended"
    if not changes:
        return "no small change was found that keeps every promise"
    return f"{count(len(changes), 'small change')} {'keeps' if len(changes) == 1 else 'keep'} every promise"


def notes(result: MendResult) -> list[str]:
    """What else is to be known: why the search stopped, and where to look if nothing was found."""
    said = [f"{result.stopped} after {count(result.tried, 'change')}"] if result.stopped else []
    if not result.changes:
        said += (
            []
            if result.stopped
            else [f"{count(result.tried, 'change')} {'was' if result.tried == 1 else 'were'} tried"]
        )
        if result.shared:
            said.append(f"every failure needs {listed(result.shared)}: the design has to change there")
    return said


def write_mend(page: TextPage, result: MendResult) -> None:
    """The changes, each with what it costs."""
    page.line((headline(result), GOOD if result.changes else BAD), ":" if result.changes else "")
    for note in notes(result):
        page.line((note, QUIET))
    if not result.changes:
        return
    page.blank()
    rows = [([printable(str(place)) for place in change.places], cost_of(change)) for change in result.changes]
    width = max(len(place) for places, _ in rows for place in places)
    beside = width + max(len(cost) for _, cost in rows) + 5 <= page.width
    for number, (places, cost) in enumerate(rows, 1):
        style = GOOD if cost == EVERY else QUIET
        said: list[Part] = ["  ", (cost, style)] if beside else []
        page.line(f"{number}  {places[0]:{width if beside else 0}}", *said, hang=3)
        for place in places[1:]:
            page.line(place, indent=3)
        if not beside:
            page.line((cost, style), indent=3, hang=0)


def cost_of(change: Mend) -> str:
    """What a change costs, in the words of the model."""
    if change.cost:
        return COSTS[change.cost]
    if change.lost:
        named = ", ".join(f"no {later} after {first}" for first, later in change.lost[:MOST_NAMED])
        more = ", …" if len(change.lost) > MOST_NAMED else ""
        verb = "is" if len(change.lost) == 1 else "are"
        return f"{len(change.lost)} of {count(change.runs, 'kind')} of runs {verb} lost: {named}{more}"
    if change.never:
        values: dict[str, list[str]] = {}
        for name, value in change.never[:MOST_NAMED]:
            values.setdefault(name, []).append(value)
        never = [f"{name} is never {' or '.join(some)}" for name, some in values.items()]
        return f"{', '.join(never)} any more"
    return EVERY if change.is_whole else "every kind of run stays possible, but not every run"
