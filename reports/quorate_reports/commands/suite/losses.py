"""Wording for the claims that a run has lost."""

from collections.abc import Sequence

from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.claims.loss_entries import LossEntry, group_losses
from quorate_reports.text.values import printable


def loss_entries(losses: Sequence[LostClaim], *, with_checks: bool = True) -> list[LossEntry]:
    entries = group_losses(losses, with_checks=with_checks)
    return [LossEntry(printable(entry.line), tuple(map(printable, entry.details))) for entry in entries]


def describe_losses(losses: Sequence[LostClaim], *, with_checks: bool = True) -> list[str]:
    return [entry.line for entry in loss_entries(losses, with_checks=with_checks)]


def entries_to_text(entries: Sequence[LossEntry]) -> str:
    return "\n".join(line for entry in entries for line in (entry.line, *(f"    {text}" for text in entry.details)))
