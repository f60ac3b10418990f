"""A saved trace that was run again, as JSON objects."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from quorate.execution.rerun_outcome import Blocked, Divergence, Rerun, Still
from quorate_reports.formats.check_json import place_to_data


def rerun_to_data(again: Rerun, unknown: Sequence[str]) -> dict[str, Any]:
    """What came of the trace: `outcome` is "still", "blocked", "gone" or "undecided".

    `unknown` are the parameters of the trace that the model no longer has.
    """
    outcome = again.outcome
    return {
        "outcome": outcome.name,
        "exit_code": int(again.exit_code),
        "reason": None if isinstance(outcome, Still) else outcome.reason,
        "blocked": _blocked(outcome) if isinstance(outcome, Blocked) else None,
        "gained": list(again.gained),
        "lost": list(again.lost),
        "lost_parameters": list(unknown),
        "divergence": _divergence(again.divergence),
    }


def _blocked(blocked: Blocked) -> dict[str, Any]:
    return {
        "step": blocked.number,
        "action": blocked.action,
        "arguments": dict(blocked.arguments),
        "cut": blocked.cut,
        "place": place_to_data(blocked.span),
    }


def _divergence(divergence: Divergence | None) -> dict[str, Any] | None:
    return None if divergence is None else {"step": divergence.number, "variables": list(divergence.variables)}
