"""The answers of earlier proofs, so that a proof after an edit repeats only the obligations that the edit touches.

A stored fact is "this action preserves this goal, given these hypotheses". It applies to any query that offers those
hypotheses. Whether they hold is not stored: the Houdini loop decides that again in every proof.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import Any

from quorate.analyses.prove.induction import SolverPool
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler.ir_digest import StableDigester
from quorate.data.reasons.unproved import StepLimitReached
from quorate.host.cache import CacheEntry, ResultStore
from quorate.host.digest import digest
from quorate.host.question import UndescribableError
from quorate.smt.cache_key import z3_version
from quorate.smt.terms import to_z3_bool

ANY_STATE = "any state"
"""The subject of the queries that involve no action."""


class ProofDigests:
    """The digests of a parameterized model's parts, and of the `context` in which all its formulas are interpreted.

    Raises UndescribableError.
    """

    def __init__(self, solver: ParameterizedSolver) -> None:
        model = solver.model
        meta = model._meta
        params = solver.theory.params
        # Whether a guard on a network's size is assumed depends on all properties.
        digester = StableDigester(solver.system, meta.variables, solver.network_limits)
        self.properties = [digester.digest(prop) for prop in solver.system.properties]
        self.actions = [digester.digest(action) for action in solver.system.actions]

        conditions = sorted({to_z3_bool(condition).sexpr() for condition in params.assumptions})
        values = sorted(params.symbols), meta.parameter_values
        self.context = digester.digest((z3_version(), conditions, values, solver.system.constraints))

        declared = [model._declared[name].init for name in meta.variables]
        inits = StableDigester(solver.inits, meta.variables)
        self.start = inits.digest((solver.inits.actions, inits.variables, declared))


class ReusingPool:
    """A pool that passes on only the queries without a stored answer. Call `save` to store the new answers."""

    def __init__(
        self, pool: SolverPool, solver: ParameterizedSolver, digests: ProofDigests, store: ResultStore
    ) -> None:
        self._pool = pool
        self._digests = digests
        self._store = store
        # z3 may fail with other `uses`, and a proof must not pass only because an earlier one did.
        pairs = zip(digests.properties, solver.properties, strict=True)
        self._goals = [digest(f"{code} {prop.used_names}") for code, prop in pairs]
        self._tables: dict[str, dict[str, Any]] = {}
        self._changed: set[str] = set()

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        unknown = {}
        for query in queries:
            if (answer := self._find(query)) is None:
                unknown[replace(query, may_be_implied=self._may_be_implied(query))] = query
            else:
                yield query, answer
        for asked, answer in self._pool.answers(list(unknown), stopped):
            query = unknown[asked]
            self._record(query, answer)
            yield query, answer

    def save(self) -> None:
        for subject in self._changed:
            self._entry(subject).write_json(self._tables[subject])

    def _find(self, query: Query) -> QueryAnswer | None:
        table = self._table(self._subject(query))
        offered = {self._digests.properties[number]: number for number in (*query.hypotheses, *query.spare)}
        answers = (*table.get(self._question(query), ()), *(table.get(self._whole_question(query)) or ()))
        for names, clauses, is_implication in answers:
            if not offered.keys() >= set(names):
                continue
            core = [offered[name] for name in names]
            # Two false invariants can imply each other. Only the order of the properties prevents that circle.
            if not is_implication or all(number > query.goal for number in core):
                return QueryAnswer("yes", 0.0, tuple(sorted([*core, *clauses])), is_implication=is_implication)
        if _may_stay_open(query) and self._whole_question(query) in table:
            return QueryAnswer("unknown", 0.0, why=StepLimitReached())
        return None

    def _may_be_implied(self, query: Query) -> bool:
        """Return False if the same goal and hypotheses needed a proof for another action. Trying to do without one
        costs as much as most proofs, and does not depend on the action."""
        return query.kind != "step" or self._implication(query) not in self._table(ANY_STATE)

    def _record(self, query: Query, answer: QueryAnswer) -> None:
        table = self._table(self._subject(query))
        if answer.status == "yes":
            if answer.is_not_implied and self._may_be_implied(query):
                self._table(ANY_STATE)[self._implication(query)] = None
                self._changed.add(ANY_STATE)
            names = [self._digests.properties[number] for number in answer.core if number >= 0]
            clauses = [number for number in answer.core if number < 0]
            # A constraint in the core narrows the claim, and other hypotheses might make it unnecessary.
            key = self._whole_question(query) if clauses else self._question(query)
            table[key] = [*(table.get(key) or ()), (names, clauses, answer.is_implication)]
        elif _may_stay_open(query) and answer.would_repeat:
            table[self._whole_question(query)] = None
        else:
            return
        self._changed.add(self._subject(query))

    def _question(self, query: Query) -> str:
        goal = self._goals[query.goal] if query.goal >= 0 else ""
        return f"{query.kind} {goal} {query.seconds} {query.is_exact} {query.is_retry}"

    def _whole_question(self, query: Query) -> str:
        hypotheses = [(self._digests.properties[n], n > query.goal) for n in (*query.hypotheses, *query.spare)]
        return digest(f"{self._question(query)} {hypotheses}")

    def _implication(self, query: Query) -> str:
        return self._whole_question(replace(query, spare=()))

    def _subject(self, query: Query) -> str:
        if query.kind == "first":
            return self._digests.start
        return self._digests.actions[query.action] if query.action >= 0 else ANY_STATE

    def _table(self, subject: str) -> dict[str, Any]:
        if subject not in self._tables:
            self._tables[subject] = self._entry(subject).read_json() or {}
        return self._tables[subject]

    def _entry(self, subject: str) -> CacheEntry:
        return self._store.entry("obligations", self._digests.context, subject)


def _may_stay_open(query: Query) -> bool:
    """Return True if a query is optional, or is followed by one with more hypotheses if it has no proof."""
    return query.kind in ("trivial", "idle") or query.is_exact


def proof_digests(solver: ParameterizedSolver, store: ResultStore) -> ProofDigests | None:
    """Return the digests of a proof's parts, or None if it cannot reuse results."""
    with suppress(UndescribableError):
        return None if store.folder is None else ProofDigests(solver)
    return None


@contextmanager
def reusing_answers(
    pool: SolverPool, solver: ParameterizedSolver, digests: ProofDigests | None, store: ResultStore
) -> Iterator[SolverPool]:
    """Wrap a pool. The answers are stored even if the proof fails, because the next edit will need most of them."""
    if digests is None:
        yield pool
        return
    reusing = ReusingPool(pool, solver, digests, store)
    try:
        yield reusing
    finally:
        reusing.save()
