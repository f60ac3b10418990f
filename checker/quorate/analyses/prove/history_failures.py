"""The rule that a proof with history variables counts only if no history update can fail.

Induction covers the steps that succeed. An ordinary failure ends the execution, so a proof may state it as an
assumption. A failing history update ends nothing in the model without history, whose later states would be unproved.
"""

from dataclasses import replace

from quorate.data.proof_results import ProofResult
from quorate.data.reasons.unproved import HistoryMayFail
from quorate.data.results import PropertyResult, PropertyResults
from quorate.data.verdict import Inconclusive, Proof, Proved
from quorate.language.model import Model


def require_total_history(model: Model, result: ProofResult) -> ProofResult:
    """Return the result with its proofs made inconclusive if a history update may fail."""
    if not model._has_history or not any(failure.in_history for failure in result.possible_failures):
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
