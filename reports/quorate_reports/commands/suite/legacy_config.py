"""Suites and baselines as the first release had them, with the keys of today.

A counterexample was counted by its states, `trace`, where there are `steps` now; `--only` was called `--invariant`.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Any

VERSION = 2
"""The number in the baselines of that release."""


def with_steps(given: Mapping[str, Any]) -> Mapping[str, Any]:
    """A check with the `steps` of its counterexample in place of its states."""
    states = given.get("trace")
    if not isinstance(states, int) or isinstance(states, bool):
        return given
    return {("steps" if key == "trace" else key): (states - 1 if key == "trace" else one) for key, one in given.items()}


def in_todays_keys(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """What a baseline of version 2 has of a check.

    Its digest is left out, since it cannot be compared: it was one of packed states, and not of their values.
    """
    words = ["--only" if word == "--invariant" else word for word in shlex.split(entry["name"])]
    # the new states that an action found depend on the order of the search
    actions = {name: (enabled, generated) for name, (enabled, generated, _) in entry["actions"].items()}
    return {**with_steps(entry), "name": shlex.join(words), "actions": actions, "digest": ""}
