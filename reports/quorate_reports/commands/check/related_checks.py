"""What else verifies a model that passed its check: a subclass with liveness properties, and a shipped suite."""

from __future__ import annotations

import sys

from quorate.data.errors import LoadError, UsageError
from quorate.data.reasons.advice import Goal, NextStep
from quorate.host import shell
from quorate.language.loading.finder import file_meant, shipped_place, split_spec
from quorate.language.model import Model
from quorate_reports.text.properties import LIVENESS


def liveness_check(model: type[Model], spec: str) -> list[NextStep]:
    """Return the command that checks the liveness of a model without liveness properties, if a subclass has them."""
    subclass = _liveness_spec(model, spec)
    return [] if subclass is None else [NextStep("check liveness", shell.join(["quorate", "check", subclass]))]


def suite_run(model: type[Model], spec: str) -> list[NextStep]:
    """Return the command that runs the suite of a shipped protocol, if the protocol has a suite file of its own."""
    name = split_spec(spec)[0]
    if file_meant(name) or shipped_place(name) is None:
        return []
    # the reader of suites takes longer to load than most models take to check
    from quorate_reports.commands.suite.shipped import CATALOGUE, shipped_suite, shipped_suite_file

    try:
        if shipped_suite_file(name).name == CATALOGUE:
            return []
        models = {entry.model for entry in shipped_suite(name).entries}
    except UsageError:
        return []
    goal: Goal = "run suite with liveness" if _liveness_spec(model, spec) in models else "run suite"
    return [NextStep(goal, f"quorate test {name}")]


def _liveness_spec(model: type[Model], spec: str) -> str | None:
    """Return the command-line name of a correct subclass in the same file that adds the first liveness property."""
    place = split_spec(spec)[0]
    if _has_liveness(model) or not (file_meant(place) or shipped_place(place)):
        return None
    for name, other in getattr(sys.modules.get(model.__module__), "__dict__", {}).items():
        if isinstance(other, type) and issubclass(other, model) and other.expected is None and _has_liveness(other):
            return f"{place}:{name}"
    return None


def _has_liveness(model: type[Model]) -> bool:
    try:
        return any(prop.kind in LIVENESS for prop in model.model_properties())
    except LoadError:
        # a mistake in another class of the file must not fail this check
        return False
