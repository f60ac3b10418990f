"""The proof obligation that no step fails.

The induction only covers steps that succeed. A failing `assert`, a value out of range or a bad index would otherwise
be an unstated assumption.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.analyses.prove.induction import Pool, Prover
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler import ir
from quorate.data.results import PossibleFailure


@dataclass(frozen=True)
class FailureProof:
    """The outcome of the obligation. `open` has the first failure that is not excluded, and is empty for a proof.
    The proof rests on the properties named in `lemmas`, and on the constraint clauses numbered in `clauses`."""

    open: tuple[PossibleFailure, ...] = ()
    lemmas: frozenset[str] = frozenset()
    clauses: frozenset[int] = frozenset()


def prove_no_failure(prover: Prover, pool: Pool, system: ir.System) -> FailureProof:
    """Prove that no step fails from a state that satisfies the proved invariants. A lemma that no goal needed is
    proved now if this obligation needs it."""
    invariants = {number for number in prover.numbers if prover.properties[number].kind == "invariant"}
    core = set[int]()
    for action in prover.actions:
        answer = _ask(prover, pool, action, invariants & prover.proved())
        if answer.status != "yes" and (untried := invariants - set(prover.first)):
            retry = _ask(prover, pool, action, invariants & prover.proved() | untried)
            needed = {number for number in retry.core if number >= 0}
            if retry.status == "yes":
                prover.run(pool, needed, 1)
                answer = retry if needed <= prover.proved() else answer
        if answer.status != "yes":
            site = None if answer.site is None else system.sites[answer.site]
            kind, span = ("unknown", None) if site is None else (site.kind, site.span)
            return FailureProof((PossibleFailure(prover.names[action], kind, span),))
        core.update(answer.core)
    used = [number for number in core if number >= 0]
    lemmas = frozenset(name for number in used for name in (prover.properties[number].name, *prover.lemmas(number)))
    return FailureProof((), lemmas, frozenset(~number for number in core if number < 0))


def _ask(prover: Prover, pool: Pool, action: int, hypotheses: set[int]) -> QueryAnswer:
    query = Query("no failure", -1, action, tuple(sorted(hypotheses)), seconds=prover.query_time)
    [(_, answer)] = pool.answers([query], prover.stopped)
    return answer
