"""Trace files of the first release: they have the keys of today, but for two.

`explanation` was one text where `reasons` are a list. The model stood in the command that finds the failure again, and
`source` was not there.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Any

from quorate.language.loading.finder import split_spec


def in_todays_keys(shown: Mapping[str, Any]) -> Mapping[str, Any]:
    """What a trace shows, with the keys of today. What is of today, or damaged, stays as it is."""
    if "explanation" not in shown or "reasons" in shown:
        return shown
    told, command = shown["explanation"], shown.get("reproduce")
    reasons = told.split("\n") if isinstance(told, str) and told else told
    return {**shown, "reasons": reasons or [], "source": _source(command if isinstance(command, str) else "")}


def _source(command: str) -> dict[str, Any] | None:
    """The model of `quorate check lock.py:Lock --faults crash=1 -p clients=2`; None if the command names none."""
    try:
        words = shlex.split(command)
    except ValueError:
        return None
    if len(words) < 3 or words[0] != "quorate" or words[2].startswith("-"):
        return None
    place, name = split_spec(words[2])
    given = words[words.index("--faults") + 1 :][:1] if "--faults" in words else []
    budgets = [part.partition("=") for text in given for part in text.split(",")]
    faults = {fault.strip(): budget.strip() or "1" for fault, _, budget in budgets}
    if not all(budget.isascii() and budget.isdigit() for budget in faults.values()):
        return None
    return {"place": place, "name": name, "faults": {fault: int(budget) for fault, budget in faults.items()}}
