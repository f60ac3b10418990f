"""Migration of the metadata of trace files of version 1.

The first release wrote one `explanation` string instead of the list `reasons`, and no `source`, which is recovered from
the `reproduce` command. Some releases wrote an incorrect heading among the reasons.
"""

import shlex
from collections.abc import Mapping
from typing import Any

from quorate.data.trace import VIOLATED_HEADING
from quorate.language.loading.finder import split_spec


def upgrade_legacy_metadata(metadata: Mapping[str, Any]) -> Mapping[str, Any]:
    """Convert legacy trace metadata to the current keys. Current or malformed values pass through unchanged."""
    metadata = _with_current_keys(metadata)
    reasons = metadata.get("reasons")
    if not isinstance(reasons, list):
        return metadata
    return {**metadata, "reasons": [_fix_heading(item) if isinstance(item, str) else item for item in reasons]}


def _with_current_keys(metadata: Mapping[str, Any]) -> Mapping[str, Any]:
    if "explanation" not in metadata or "reasons" in metadata:
        return metadata
    explanation, command = metadata["explanation"], metadata.get("reproduce")
    reasons = explanation.split("\n") if isinstance(explanation, str) and explanation else explanation
    return {**metadata, "reasons": reasons or [], "source": _parse_source(command if isinstance(command, str) else "")}


def _parse_source(command: str) -> dict[str, Any] | None:
    """Extract the model source from a command like `quorate check lock.py:Lock --faults crash=1`, or return None."""
    try:
        words = shlex.split(command)
    except ValueError:
        return None
    if len(words) < 3 or words[0] != "quorate" or words[2].startswith("-"):
        return None
    location, name = split_spec(words[2])
    fault_options = words[words.index("--faults") + 1 :][:1] if "--faults" in words else []
    budgets = [part.partition("=") for text in fault_options for part in text.split(",")]
    faults = {fault.strip(): budget.strip() or "1" for fault, _, budget in budgets}
    if not all(budget.isascii() and budget.isdigit() for budget in faults.values()):
        return None
    return {"place": location, "name": name, "faults": {fault: int(budget) for fault, budget in faults.items()}}


def _fix_heading(reason: str) -> str:
    """Replace the incorrect heading "not all of these hold:" that earlier releases saved in a trace's explanation."""
    bindings, heading, _ = reason.partition("not all of these hold:")
    if not heading:
        return reason
    qualifier = f" for {bindings.removesuffix(': ')}," if bindings else ""
    return f"{VIOLATED_HEADING}{qualifier} because all of these hold:"
