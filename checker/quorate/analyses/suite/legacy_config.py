"""Migration of suites and baselines from the format of the first release.

That format counted a counterexample's states (`trace`) instead of its `steps`, and called `--only` `--invariant`.
"""

import shlex
from collections.abc import Mapping
from typing import Any


def upgrade_check(check: Mapping[str, Any]) -> Mapping[str, Any]:
    """Replace a check's legacy `trace` key, a number of states, with the equivalent `steps`."""
    states = check.get("trace")
    if not isinstance(states, int) or isinstance(states, bool):
        return check
    return {("steps" if key == "trace" else key): (states - 1 if key == "trace" else val) for key, val in check.items()}


def upgrade_baseline_entry(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """Convert a check from a version 2 baseline to the current format.

    The digest is dropped: it hashed packed states instead of their values, so it is not comparable.
    """
    args = ["--only" if arg == "--invariant" else arg for arg in shlex.split(entry["name"])]
    # Drop each action's count of new states, which depends on the search order.
    actions = {name: (enabled, generated) for name, (enabled, generated, _) in entry["actions"].items()}
    return {**upgrade_check(entry), "name": shlex.join(args), "actions": actions, "digest": ""}
