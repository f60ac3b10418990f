"""The proof obligation that no step fails.

The induction only covers steps that succeed. A failing `assert`, a value out of range or a bad index would otherwise
be an unstated assumption.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.analyses.prove.assumptions import possible_failure
from quorate.analyses.prove.induction import Prover, SolverPool
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler import ir
from quorate.data.results import PossibleFailure


@dataclass(frozen=True)
class NoFailureProof:
    """The outcome of proving that no step fails. `failures` is empty on success, or else holds the first failure that
    may occur. `lemmas` names the properties that the proof uses, and `clauses` indexes the constraint clauses it
    uses."""

    failures: tuple[PossibleFailure, ...] = ()
    lemmas: frozenset[str] = frozenset()
    clauses: frozenset[int] = frozenset()


def prove_no_failure(prover: Prover, pool: SolverPool, system: ir.System) -> NoFailureProof:
    """Prove that no step fails from a state that satisfies the proved invariants. If the proof relies on a lemma that
    has not been proved yet, prove that lemma too."""
    invariants = {index for index in prover.indices if prover.properties[index].kind == "invariant"}
    core = set[int]()
    for action in prover.actions:
        answer = _query_no_failure(prover, pool, action, invariants & prover.proved_properties())
        if answer.status != "yes" and (untried := invariants - set(prover.base_cases)):
            retry = _query_no_failure(prover, pool, action, invariants & prover.proved_properties() | untried)
            needed = {index for index in retry.core if index >= 0}
            if retry.status == "yes":
                prover.run(pool, needed, 1)
                answer = retry if needed <= prover.proved_properties() else answer
        if answer.status != "yes":
            return NoFailureProof((possible_failure(system, prover.action_names[action], answer.site),))
        core.update(answer.core)
    used = [index for index in core if index >= 0]
    lemmas = frozenset(name for index in used for name in (prover.properties[index].name, *prover.lemmas_used(index)))
    return NoFailureProof((), lemmas, frozenset(~index for index in core if index < 0))


def _query_no_failure(prover: Prover, pool: SolverPool, action: int, hypotheses: set[int]) -> QueryAnswer:
    query = Query("no failure", -1, action, tuple(sorted(hypotheses)), seconds=prover.query_time)
    [(_, answer)] = pool.answers([query], prover.stopped)
    return answer
