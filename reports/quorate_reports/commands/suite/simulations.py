"""Execution of a suite's simulations: seeded random walks, whose clean run is evidence but not a verification."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import quorate
from quorate.data.errors import Exit
from quorate.data.results import PropertyResults
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Inconclusive
from quorate.language.model import Model
from quorate_reports.commands.suite.config import SuiteEntry
from quorate_reports.commands.suite.config_schema import SAMPLED
from quorate_reports.commands.suite.model_facts import describe_model
from quorate_reports.commands.suite.outcome import EntryOutcome, build_outcome


def run_simulation(
    entry: SuiteEntry, model: Model, interrupted: Callable[[], bool] | None, threads: int | None
) -> EntryOutcome:
    """Take the entry's random walks. A simulation that `max_time` or Ctrl-C cuts short stays inconclusive."""
    sampling = entry.sampling
    assert sampling is not None
    result = quorate.simulate(
        model,
        properties=entry.properties or None,
        seed=sampling.seed,
        depth=sampling.depth,
        walks=sampling.walks,
        max_time=entry.limits.get("max_time"),
        deadlock=entry.deadlock,
        interrupted=interrupted,
        threads=threads,
    )
    assert result.walks is not None
    # Walks do not check temporal properties, so the summary must not count them.
    checked = PropertyResults(item for item in result.properties if item.kind not in TEMPORAL_KINDS)
    outcome = build_outcome(entry, replace(result, properties=checked), None, describe_model(entry, model))
    outcome = replace(outcome, walks=result.walks)
    is_clean = isinstance(result.verdict, Inconclusive) and result.verdict.cause == "walks"
    if not is_clean or result.walks.count < sampling.walks:
        return outcome
    problems = () if entry.verdict in (None, SAMPLED) else (f"{SAMPLED} (expected: {entry.verdict})",)
    return replace(outcome, verdict=SAMPLED, exit_code=Exit.HOLDS, problems=problems)
