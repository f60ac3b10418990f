"""Inductive proofs of the invariants in a separate process, during or after an explicit-state search."""

import dataclasses
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from quorate.analyses.prove.proof_cache import ProofCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError, QuorateError
from quorate.data.reasons.inconclusive import SendAlwaysPruned
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.verdict import PROVED_STATUSES, Inconclusive, Induction, Proof, Proved, Violated
from quorate.host.deadline import Deadline
from quorate.host.processes import lower_priority
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, report_ready
from quorate.language.loading.property_selection import non_temporal_properties, usable_lemmas
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.engine import SearchEngine

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

QUERY_SECONDS = 20.0
MIN_WAIT_SECONDS = 1.0
SHORT_WAIT_SECONDS = 2.0
STARTUP_SECONDS = 10.0
"""The longest wait for a spawned process to start and compile the model. It does not count as proof time."""


class BackgroundProver:
    """A child process that proves a model's invariants. It is launched by `start`, or lazily by `wait_for_proofs`.

    `started` is the start time of the enclosing check (default: now). Results of earlier checks come from the cache.
    """

    def __init__(self, build: ModelBuild, properties: Sequence[Property], started: float | None = None) -> None:
        self.build = build
        self.goals = [prop for prop in non_temporal_properties(properties) if prop.kind != "reachable"]
        self.started = time.perf_counter() if started is None else started
        self._process: SupervisedChild | None = None
        self._crashed = False
        self._cache = ProofCache(build, properties)
        self._cached = self._cache.read()
        self._unsettled = [prop.name for prop in self.goals if self._cached.may_need_more_time(prop.name)]

    def start(self) -> None:
        """Launch the process if it is not running and goals remain. This may fork, so no other thread may be active."""
        if self._process is None and self._unsettled and self._cached.refused is None:
            self._process = SupervisedChild(_prover_main, self.build, self.goals, self._unsettled)

    def wait_for_proofs(self, seconds: float, deadline: Deadline | None = None) -> Mapping[str, Proof]:
        """Wait at most `seconds` for the proofs, or until the `deadline`, and return them by property name.

        A wait of up to `SHORT_WAIT_SECONDS` is also capped at the time elapsed so far (at least one second), so that a
        small check stays fast. There is no wait if the previous check waited as long and settled nothing.

        Raises InternalError if z3 and native Python disagree.
        """
        deadline = deadline or Deadline()
        timeout = seconds
        if seconds <= SHORT_WAIT_SECONDS:
            timeout = min(seconds, max(MIN_WAIT_SECONDS, time.perf_counter() - self.started))
        if timeout > self._cached.waited and not deadline.is_over():
            self.start()
        if self._process is not None:
            self._process.deadline = deadline
            waited = self._cached.waited
            try:
                self._receive_proofs(timeout)
            finally:
                self.close()
            if deadline.is_over():
                # A wait that was cut short does not show that the next one is useless.
                self._cached.waited = min(waited, self._cached.waited)
            self._cache.write(self._cached)
        return {prop.name: self._cached.proofs.get(prop.name) or self._missing_proof() for prop in self.goals}

    def _missing_proof(self) -> Proof:
        # Imported lazily here and below, because most checks need none of these reasons.
        from quorate.data.reasons.unproved import BackgroundProofTimedOut, NotEncodable, SolverDied

        error = self._cached.refused
        unanswered = SolverDied() if self._crashed else BackgroundProofTimedOut()
        return Proof("unknown", why=unanswered if error is None else NotEncodable(error))

    def _receive_proofs(self, timeout: float) -> None:
        """Record the results that the child process sends within `timeout` seconds."""
        assert self._process is not None
        cached, pending = self._cached, set(self._unsettled)
        wait = timeout if timeout > cached.waited else 0.0
        if wait:
            self._process.wait_for_startup(STARTUP_SECONDS)
        deadline = time.perf_counter() + wait
        while True:
            try:
                message = self._process.receive(max(0.0, deadline - time.perf_counter()))
            except ChildExitedError:
                self._crashed = bool(pending)
                break
            if message is NO_MESSAGE:
                break
            if isinstance(message, str):
                cached.refused = message
                break
            name, proof = message
            cached.proofs[name] = proof
            pending.discard(name)
        if any(not cached.may_need_more_time(name) for name in self._unsettled):
            cached.waited = 0.0
        elif wait and not self._crashed:
            cached.waited = wait

    def close(self) -> None:
        if self._process is not None:
            self._process.stop()
            self._process = None


def _prover_main(build: ModelBuild, goals: Sequence[Property], names: Sequence[str], pipe: Connection) -> None:
    """Run in the child process: send each (name, proof) when it is ready, or an error message if proving fails."""
    # Leave the CPU to the search.
    lower_priority()
    try:
        # Compilation is part of the start-up. A forked process inherits the compiled model.
        build.system(goals)
        report_ready(pipe)
        for named_proof in _prove_each(build, goals, names):
            pipe.send(named_proof)
    except InternalError:
        raise
    except QuorateError as error:
        pipe.send(str(error))


def _prove_each(build: ModelBuild, goals: Sequence[Property], names: Sequence[str]) -> Iterator[tuple[str, Proof]]:
    """Prove the named goals one at a time, yielding (name, proof)."""
    from quorate.analyses.prove.assumptions import unchecked_assumptions
    from quorate.analyses.prove.induction import Prover
    from quorate.analyses.prove.workers import InProcessPool
    from quorate.data.reasons.unproved import HistoryMayFail

    lemmas = [lemma for lemma in usable_lemmas(build.model) if lemma not in goals]
    prover = Prover(build, [*goals, *lemmas], QUERY_SECONDS, lambda: False, lambda line: None, minimize_core=False)
    solver = prover.make_solver()
    assumptions = unchecked_assumptions(build.model, solver.encoding.system, solver.encoding.action_steps)
    indices = {prop.name: index for index, prop in enumerate(goals)}
    for name in names:
        prover.run(InProcessPool(solver), [indices[name]], 1)
        proof = assumptions.annotate(prover.proof_of(indices[name]))
        is_unsound = build.model._has_history and build.model._keeps_history and proof.possible_failures
        yield name, Proof("unknown", why=HistoryMayFail()) if is_unsound else proof


def attach_proofs(result: CheckResult, proofs: Mapping[str, Proof], model: Model, search: SearchEngine) -> CheckResult:
    """Add proofs to a search result: look up each CTI among the visited states, and upgrade inconclusive properties
    that z3 proved to *proved*."""
    if any(prop.kind == "fault" and isinstance(prop.verdict, Violated) for prop in result.properties):
        from quorate.data.reasons.unproved import ReachableFailure

        # Every proof assumes that no step fails.
        proofs = {
            name: Proof("unknown", why=ReachableFailure()) if proof.status in PROVED_STATUSES else proof
            for name, proof in proofs.items()
        }
    elif search.is_fully_expanded and not isinstance(result.verdict, Inconclusive):
        proofs = {name: _discharge_assumptions(proof, was_pruned=bool(result.cuts)) for name, proof in proofs.items()}
    properties = (_attach_proof(prop, proofs.get(prop.name), model, search) for prop in result.properties)
    return dataclasses.replace(result, properties=PropertyResults(properties))


def _discharge_assumptions(proof: Proof, *, was_pruned: bool) -> Proof:
    """Drop the assumptions of a fixed-size proof that an exhaustive search has confirmed."""
    if proof.scope.free:
        return proof
    return dataclasses.replace(proof, bounds=proof.bounds if was_pruned else (), possible_failures=())


def _attach_proof(prop: PropertyResult, proof: Proof | None, model: Model, search: SearchEngine) -> PropertyResult:
    # No lemma can prove a violated property, so its CTI is of no use.
    if proof is None or isinstance(prop.verdict, Violated):
        return prop
    # A proof within the same capacity misses the same steps.
    if isinstance(getattr(prop.verdict, "why", None), SendAlwaysPruned) and not proof.scope.free:
        return prop
    if proof.cti is not None:
        proof = dataclasses.replace(proof, cti=_mark_reachability(proof.cti, model, search))
    proved = proof.status in PROVED_STATUSES
    verdict = Proved(proof.lemmas) if proved and isinstance(prop.verdict, Inconclusive) else prop.verdict
    return dataclasses.replace(prop, proof=proof, verdict=verdict)


def _mark_reachability(cti: Induction, model: Model, search: SearchEngine) -> Induction:
    pre_state = model._interpreter.state_from_data(dict(cti.trace.steps[0].state))
    reachable: bool | None = search.has_state(search.kernel.codec.encode(pre_state))
    bound = model._meta.late_bound
    # The search need not store transient states.
    if not reachable and (not search.is_fully_expanded or (bound is not None and bound.is_transient(pre_state))):
        reachable = None
    return dataclasses.replace(cti, reachable=reachable)
