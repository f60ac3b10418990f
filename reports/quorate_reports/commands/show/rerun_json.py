"""JSON output for the replay of a saved trace."""

from collections.abc import Sequence
from typing import Any

from quorate.execution.rerun_outcome import Blocked, Divergence, Rerun, Still
from quorate_reports.formats.check_json import location_to_data


def replay_to_data(replay: Rerun, lost_parameters: Sequence[str]) -> dict[str, Any]:
    """Convert a replay's result for JSON; `outcome` is "still", "blocked", "gone" or "undecided".

    `lost_parameters` are the trace's parameters that the model no longer declares.
    """
    outcome = replay.outcome
    return {
        "outcome": outcome.name,
        "exit_code": int(replay.exit_code),
        "reason": None if isinstance(outcome, Still) else outcome.reason,
        "blocked": _blocked_to_data(outcome) if isinstance(outcome, Blocked) else None,
        "gained": list(replay.gained),
        "lost": list(replay.lost),
        "lost_parameters": list(lost_parameters),
        **({"earlier_text": replay.earlier_text} if replay.earlier_text else {}),
        "divergence": _divergence_to_data(replay.divergence),
    }


def _blocked_to_data(blocked: Blocked) -> dict[str, Any]:
    return {
        "step": blocked.number,
        "action": blocked.action,
        "arguments": dict(blocked.arguments),
        "cut": blocked.cut,
        "place": location_to_data(blocked.span),
    }


def _divergence_to_data(divergence: Divergence | None) -> dict[str, Any] | None:
    return None if divergence is None else {"step": divergence.number, "variables": list(divergence.variables)}
