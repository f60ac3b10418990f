"""The rule that a proof with history variables counts only if no history update can fail.

Induction covers the steps that succeed. An ordinary failure ends the execution, so a proof may state it as an
assumption. A failing history update ends nothing in the model without history, whose later states would be unproved.
"""

from __future__ import annotations

from dataclasses import replace

from quorate.data.reasons.unproved import HistoryMayFail
from quorate.data.results import ProofResult, PropertyResult, PropertyResults
from quorate.data.verdict import Inconclusive, Proof, Proved
from quorate.language.history.effects import history_variables
from quorate.language.model import Model


def require_total_history(model: Model, result: ProofResult) -> ProofResult:
    """Return the result with its proofs made inconclusive if a history update may fail."""
    history = history_variables(type(model))
    ordinary = [name for name in model.variables if name not in history]
    # The prover stops at the first failure that it cannot exclude, so an ordinary one may hide another.
    if not history or all(failure.variable in ordinary for failure in result.possible_failures):
        return result
    verdict = Inconclusive(HistoryMayFail())

    def withdraw(item: PropertyResult) -> PropertyResult:
        is_proved = isinstance(item.verdict, Proved)
        return replace(item, verdict=verdict, proof=Proof("unknown", why=HistoryMayFail())) if is_proved else item

    return replace(
        result,
        verdict=verdict if isinstance(result.verdict, Proved) else result.verdict,
        properties=PropertyResults(tuple(map(withdraw, result.properties))),
        lemmas=tuple(map(withdraw, result.lemmas)),
    )
