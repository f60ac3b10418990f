"""Detection of counterexamples that depend on a copy which compiled code makes and plain Python does not."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, TypeVar

from quorate.data.results import CheckResult, PropertyResults
from quorate.data.trace import Trace
from quorate.data.verdict import Verdict, Violated
from quorate.execution.trace_model import model_for_trace
from quorate.host.bug_log import SuppressQuorateError
from quorate.language.model import Model

if TYPE_CHECKING:
    from quorate.data.proof_results import ProofResult

Result = TypeVar("Result", CheckResult, "ProofResult")


def with_compiled_only_marks(result: Result, model: Model) -> Result:
    """Mark each counterexample of a result that does not occur in plain Python."""
    if not model._object_findings.warned_actions:
        return result
    marked: dict[int, Verdict] = {}

    def mark(verdict: Verdict) -> Verdict:
        if not isinstance(verdict, Violated) or verdict.trace.only_in:
            return verdict
        if id(verdict.trace) not in marked:
            is_spurious = _is_absent_from_python(model, verdict.trace)
            marked[id(verdict.trace)] = Violated(replace(verdict.trace, only_in="compiled")) if is_spurious else verdict
        return marked[id(verdict.trace)]

    properties = PropertyResults(replace(item, verdict=mark(item.verdict)) for item in result.properties)
    return replace(result, verdict=mark(result.verdict), properties=properties)


def _is_absent_from_python(model: Model, trace: Trace) -> bool:
    # Imported lazily, because most models have no warning.
    from quorate.execution.plain_python import fixed_set_order, in_plain_python
    from quorate.execution.rerun import replay_trace
    from quorate.execution.rerun_outcome import Blocked, Gone

    with SuppressQuorateError():
        if trace.parameters != model._meta.parameter_values:
            # A proof reports a violation in the smallest instance that has one.
            model = type(model)(**trace.parameters)
        plain = in_plain_python(model_for_trace(model, trace))
        if isinstance(replay_trace(plain, trace).outcome, Blocked | Gone):
            with fixed_set_order(plain):
                return isinstance(replay_trace(plain, trace).outcome, Blocked | Gone)
    return False
