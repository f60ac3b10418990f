"""Wording for the claims that a run has lost."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.analyses.suite.claims import LostClaim
from quorate_reports.text.values import printable


def describe_losses(losses: Sequence[LostClaim], *, with_checks: bool = True) -> list[str]:
    """Return a line for each change. A change of scope gets one line for all the properties that it affects."""
    groups: dict[tuple[str, str], list[LostClaim]] = {}
    for loss in losses:
        is_shared = loss.kind in ("narrower", "assumption", "code changed")
        groups.setdefault(("" if is_shared else loss.subject, loss.change), []).append(loss)
    lines = []
    for group in groups.values():
        first = group[0]
        others = len({loss.subject for loss in group}) - 1
        checks = {loss.check for loss in group}
        line = f"{first.subject} (and {others} more) {first.change}" if others else str(first)
        if with_checks and first.kind != "check removed":
            line += f', in "{first.check}"' if len(checks) == 1 else f", in {len(checks)} checks"
        lines.append(printable(line))
    return lines
