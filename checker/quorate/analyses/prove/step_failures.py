"""The proof obligation that no step fails.

The induction only covers steps that succeed. A failing `assert`, a value out of range or a bad index would otherwise
be an unstated assumption.
"""

from dataclasses import dataclass, replace
from functools import partial

from quorate.analyses.prove.assumptions import possible_failure
from quorate.analyses.prove.induction import Prover, SolverPool
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler import ir
from quorate.data.proof_results import PossibleFailure


@dataclass(frozen=True)
class NoFailureProof:
    """The outcome of proving that no step fails. `failures` is empty on success, or else lists every failure that
    may occur. `lemmas` names the properties that the proof uses, and `clauses` indexes the constraint clauses it
    uses."""

    failures: tuple[PossibleFailure, ...] = ()
    lemmas: frozenset[str] = frozenset()
    clauses: frozenset[int] = frozenset()


def prove_no_failure(prover: Prover, pool: SolverPool, system: ir.System) -> NoFailureProof:
    """Prove that no step fails from a state that satisfies the proved invariants. If the proof relies on a lemma that
    has not been proved yet, prove that lemma too."""
    core = set[int]()
    failures: list[PossibleFailure] = []
    ask = partial(_rule_out_failures, prover, pool)
    for action, name in enumerate(prover.action_names):
        query = Query("no failure", -1, action, seconds=prover.query_time)
        answer = prover.retry_at_limit(query, ask(query), ask)
        core.update(answer.core)
        if answer.status != "yes":
            # A query that was cut short names no site.
            for site in answer.sites or (None,):
                failures.append(replace(possible_failure(system, name, site), is_at_limit=answer.is_at_limit))
    used = [index for index in core if index >= 0]
    lemmas = frozenset(name for index in used for name in (prover.properties[index].name, *prover.lemmas_used(index)))
    return NoFailureProof(tuple(dict.fromkeys(failures)), lemmas, frozenset(~index for index in core if index < 0))


def _rule_out_failures(prover: Prover, pool: SolverPool, query: Query) -> QueryAnswer:
    """Rule out as many failures of one action as possible. The answer's core has only proved invariants."""
    invariants = {index for index in prover.indices if prover.properties[index].kind == "invariant"}
    answer = _query_no_failure(prover, pool, query, invariants & prover.proved_properties())
    while answer.status != "yes" and (untried := invariants - set(prover.base_cases)):
        retry = _query_no_failure(prover, pool, query, invariants & prover.proved_properties() | untried)
        needed = {index for index in retry.core if index >= 0}
        is_better = retry.status == "yes" or set(retry.sites) < set(answer.sites)
        if not is_better or not needed:
            break
        prover.run(pool, needed, 1)
        if needed <= prover.proved_properties():
            return retry
        # Some of the needed lemmas failed. The others may still rule out a part of the failures.
        answer = _query_no_failure(prover, pool, query, invariants & prover.proved_properties())
    return answer


def _query_no_failure(prover: Prover, pool: SolverPool, query: Query, hypotheses: set[int]) -> QueryAnswer:
    [(_, answer)] = pool.answers([replace(query, hypotheses=tuple(sorted(hypotheses)))], prover.stopped)
    return answer
