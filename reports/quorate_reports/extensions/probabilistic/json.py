"""The JSON report of `chance`."""

import math
from typing import Any

from quorate.data.errors import Exit
from quorate.data.trace import Trace
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate.extensions.probabilistic.results import ChanceResult, Estimate


def chance_to_data(result: ChanceResult, *, reproduce: str, exit_code: Exit) -> dict[str, Any]:
    """Convert a probabilistic result to JSON-compatible data that follows the `chance` schema."""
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
                "least": _estimate_to_data(answer.least),
                "greatest": _estimate_to_data(answer.greatest),
                "never": answer.never,
                "curve": [
                    {"least": _estimate_to_data(low), "greatest": _estimate_to_data(high)} for low, high in answer.curve
                ],
                "run": None if answer.run is None else _execution_to_data(*answer.run),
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


def _execution_to_data(trace: Trace, probability: float) -> dict[str, Any]:
    return {"chance": probability, "trace": trace_to_data(trace)}


def _estimate_to_data(estimate: Estimate) -> dict[str, Any]:
    # JSON cannot represent infinity.
    low, high = (None if number == math.inf else number for number in (estimate.low, estimate.high))
    return {"low": low, "high": high, "exact": None if estimate.exact is None else str(estimate.exact)}
