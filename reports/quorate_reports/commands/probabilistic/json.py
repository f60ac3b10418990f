"""Answers to questions of chance as JSON."""

from __future__ import annotations

import math
from typing import Any

from quorate.analyses.probabilistic.results import ChanceResult, Estimate
from quorate.data.errors import Exit
from quorate.data.trace import Trace
from quorate_reports.formats.trace_file import trace_to_data


def chance_to_data(result: ChanceResult, *, reproduce: str, exit_code: Exit) -> dict[str, Any]:
    """The answers and what they rest on, with the keys of the schema `chance`."""
    return {
        "model": result.model,
        "parameters": dict(result.parameters),
        "schedule": result.schedule,
        "answers": [
            {
                "name": answer.name,
                "kind": answer.kind,
                "doc": answer.doc,
                "counted": answer.counted or None,
                "within": answer.within,
                "least": _estimate(answer.least),
                "greatest": _estimate(answer.greatest),
                "never": answer.never,
                "curve": [
                    {"least": _estimate(least), "greatest": _estimate(greatest)} for least, greatest in answer.curve
                ],
                "run": None if answer.run is None else _run(*answer.run),
            }
            for answer in result.answers
        ],
        "states": result.states,
        "steps": result.steps,
        "bounds": [cut.condition for cut in result.cuts],
        "stopped": None if result.stopped is None else result.stopped.reason,
        "seconds": result.seconds,
        "exit_code": int(exit_code),
        "reproduce": reproduce,
    }


def _run(trace: Trace, chance: float) -> dict[str, Any]:
    return {"chance": chance, "trace": trace_to_data(trace)}


def _estimate(estimate: Estimate) -> dict[str, Any]:
    # JSON has no infinity
    low, high = (None if number == math.inf else number for number in (estimate.low, estimate.high))
    return {"low": low, "high": high, "exact": None if estimate.exact is None else str(estimate.exact)}
