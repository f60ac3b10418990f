"""The entries of a report for the claims that a run has lost. One edit often affects many claims and checks."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from quorate.analyses.suite.claim import REDEFINED, WEAKER, LostClaim


@dataclass(frozen=True)
class LossEntry:
    """A sentence about some losses, and the state or the diff that shows them."""

    line: str
    details: tuple[str, ...] = ()


def group_losses(
    losses: Sequence[LostClaim], *, with_checks: bool = True, with_obstacles: bool = True
) -> list[LossEntry]:
    """Return an entry for each change of scope or of code, with all the claims that it affects."""
    # A state that one check has found shows the weakening for the other checks too.
    weaker = {loss.subject for loss in losses if loss.change == WEAKER}
    losses = [
        replace(loss, change=WEAKER, details=(), obstacle="") if _is_undecided(loss, weaker) else loss
        for loss in losses
    ]
    details: dict[tuple[str, str], tuple[str, ...]] = {}
    for loss in losses:
        # Each check finds a state of its own size. The shortest one is the easiest to read.
        known = details.get((loss.subject, loss.change), ())
        details[loss.subject, loss.change] = min(known or loss.details, loss.details or known, key=_length)
    groups: dict[object, list[LostClaim]] = {}
    for loss in losses:
        shown = details[loss.subject, loss.change]
        is_shared = bool(shown) or loss.kind in ("narrower", "assumption", "code changed", "action")
        groups.setdefault(("" if is_shared else loss.subject, loss.change, loss.obstacle, shown), []).append(loss)
    entries: list[LossEntry] = []
    for first, *rest in groups.values():
        others = len({loss.subject for loss in rest} - {first.subject})
        checks = {loss.check for loss in (first, *rest)}
        line = f"{first.subject} (and {others} more) {first.change}" if others else str(first)
        if with_checks and first.kind != "check removed":
            line += f', in "{first.check}"' if len(checks) == 1 else f", in {len(checks)} checks"
        if with_obstacles and first.obstacle:
            line += f" (not compared: {first.obstacle})"
        shown = details[first.subject, first.change]
        entries.append(LossEntry(line, () if any(entry.details == shown for entry in entries) else shown))
    return entries


def _is_undecided(loss: LostClaim, subjects: set[str]) -> bool:
    return loss.change == REDEFINED and loss.subject in subjects


def _length(lines: tuple[str, ...]) -> int:
    return sum(map(len, lines))
