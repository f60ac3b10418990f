"""Bounded model checking: find a shortest violation by unrolling the transition relation.

It suits models whose state space is too large to enumerate. See Biere, Cimatti, Clarke & Zhu, "Symbolic model checking
without BDDs", TACAS 1999.
"""

import dataclasses
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from typing import Any

from quorate.analyses.prove.assumptions import unchecked_assumptions
from quorate.analyses.prove.cti import refuse_none_in_extremum, replay_trace
from quorate.analyses.prove.goals import usable_hypotheses
from quorate.analyses.prove.induction import Prover
from quorate.analyses.prove.queries import unknown_reason
from quorate.analyses.prove.workers import InProcessPool
from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError, UsageError
from quorate.data.reasons.inconclusive import (
    InconclusiveReason,
    Interrupted,
    LimitReached,
    SolverStopped,
    StoppedAtViolation,
)
from quorate.data.reasons.unproved import DepthBoundReached, NumberMayOverflow, QueryTimedOut, SolverDied
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.search_statistics import Seconds, States
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, Inconclusive, Proof, Proved, Verdict, Violated, worst_verdict
from quorate.host.deadline import Deadline
from quorate.host.interrupt import stop_signal
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild
from quorate.language.inspection.scope_limits import instance_scope
from quorate.language.loading.property_selection import select_properties, usable_lemmas
from quorate.language.model import Model, as_model_instance
from quorate.language.properties.base import Property
from quorate.search.replay import find_step_fault
from quorate.search.transient_overflow import raise_transient_overflow
from quorate.smt.terms import BoolTerm, and_, not_, or_
from quorate.smt.turns import taking_turns

POLL_SECONDS = 0.1
GRACE_SECONDS = 1.0
"""The time that the solver process gets after the time limit to report its results."""
# Time limits for proving invariants inductive before unrolling: per query, and in total.
QUERY_SECONDS, PROVING_SECONDS = 5.0, 60.0


@taking_turns()
def bounded_check(
    model: Model | type[Model],
    *,
    max_depth: int,
    properties: Sequence[str] | None = None,
    max_time: float | None = None,
    on_progress: Callable[[int], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
) -> CheckResult:
    """Search all executions of at most `max_depth` states with z3, and report a shortest violation.

    `properties` names the invariants, step invariants and `@reachable` properties to check (all by default); runtime
    errors and assertions are always checked. `max_time` is in seconds. `on_progress` is called with each completed
    depth, and the search stops when `interrupted` returns True. Inductive invariants and lemmas are proved first and
    then assumed in every state. The verdict is *violated* or inconclusive, since longer executions are not examined.

    Raises LoadError if the model cannot be encoded, ParameterError for an unknown property, UsageError for a depth
    below 1, and InternalError if z3 and native Python disagree.
    """
    if max_depth < 1:
        raise UsageError(f"max-depth must be positive, not {max_depth}")
    started, model = time.perf_counter(), as_model_instance(model)
    selected = select_properties(model, properties, temporal=False)
    with stop_signal(interrupted) as stopped:
        child = SupervisedChild(_bmc_main, model, selected, max_depth, max_time)
        with child:
            deadline = Deadline(None if max_time is None else max_time + GRACE_SECONDS, stopped)
            progress, encoded_at = _await_results(child, deadline, on_progress or (lambda _: None))
        interrupted_early = stopped() and not progress.depth
    if max_time is not None and not progress.finished and progress.stop_reason is None:
        progress.stop_reason = LimitReached("time", max_time)
    ended = time.perf_counter()
    results = tuple(progress.results(selected, max_depth))
    violated = [result.verdict for result in results if isinstance(result.verdict, Violated)]
    return CheckResult(
        model=type(model).__name__,
        parameters=model._meta.parameter_values,
        verdict=worst_verdict((*violated, Inconclusive(progress.inconclusive_reason(max_depth)))),
        states=States(0, 0, 0, progress.depth, 0, 0),
        seconds=Seconds(ended - started, 0.0, encoded_at - started, ended - encoded_at),
        memory_bytes=0,
        actions=(),
        properties=PropertyResults(results),
        # After Ctrl-C, do not compile a model that the solver process may not have got to.
        suspicions=() if interrupted_early else ModelBuild(model).object_warnings(),
        scope=instance_scope(model),
        counted="no states",
    )


@dataclass
class _BmcProgress:
    """The results of bounded model checking so far. All executions of at most `depth` states have been checked."""

    depth: int = 0
    proofs: dict[str, Proof] = field(default_factory=dict)
    traces: dict[str, Trace] = field(default_factory=dict)
    fault: Trace | None = None
    stop_reason: InconclusiveReason | None = None
    finished: bool = False

    def inconclusive_reason(self, max_depth: int) -> InconclusiveReason:
        if self.fault is not None or any(trace.kind != "reachable" for trace in self.traces.values()):
            return StoppedAtViolation()
        return DepthBoundReached(max_depth) if self.stop_reason is None else SolverStopped(self.stop_reason, self.depth)

    def results(self, properties: Sequence[Property], max_depth: int) -> Iterator[PropertyResult]:
        for prop in properties:
            yield self._property_result(prop, max_depth)
        if self.fault is not None and self.fault.fault is not None:
            doc = "No step fails, and every assert in a step holds."
            yield PropertyResult("assertions", "assertions", Violated(self.fault), doc)

    def _property_result(self, prop: Property, max_depth: int) -> PropertyResult:
        # Every proof assumes that no step fails.
        trace, proof = self.traces.get(prop.name), self.proofs.get(prop.name) if self.fault is None else None
        verdict: Verdict = Inconclusive(self.inconclusive_reason(max_depth)) if proof is None else Proved(proof.lemmas)
        if trace is not None:
            verdict = Holds() if prop.kind == "reachable" else Violated(trace)
        witness = trace if prop.kind == "reachable" else None
        return PropertyResult(prop.name, prop.kind, verdict, prop.doc, witness=witness, proof=proof)


def _bmc_main(model: Model, goals: Sequence[Property], max_depth: int, seconds: float | None, pipe: Connection) -> None:
    """Run in the child process: unroll the model and send the results after each depth."""
    search = _BmcUnroller(model, goals, seconds)
    pipe.send(search.progress)
    search.run(max_depth, lambda: pipe.send(search.progress))
    search.progress.finished = True
    pipe.send(search.progress)


def _await_results(
    child: SupervisedChild, deadline: Deadline, on_progress: Callable[[int], None]
) -> tuple[_BmcProgress, float]:
    """Receive results until the child process ends or must stop. Return them and the time when encoding finished."""
    progress, encoded_at = _BmcProgress(), None
    while not progress.finished:
        try:
            message = child.receive(POLL_SECONDS)
        except ChildExitedError:
            progress.stop_reason = SolverDied()
            break
        if message is not NO_MESSAGE:
            if message.depth > progress.depth:
                on_progress(message.depth)
            progress, encoded_at = message, encoded_at or time.perf_counter()
        elif deadline.interrupted():
            progress.stop_reason = Interrupted()
            break
        elif deadline.is_expired:
            break
    return progress, encoded_at or time.perf_counter()


class _BmcUnroller:
    """An incremental unrolling of the transition relation that checks the properties at each new depth."""

    def __init__(self, model: Model, goals: Sequence[Property], seconds: float | None) -> None:
        self.model, self.goals, self.seconds = model, goals, seconds
        self.deadline = Deadline(seconds)
        build = ModelBuild(model)
        invariants = [prop for prop in model._meta.model_properties() if prop.kind == "invariant"]
        props = usable_hypotheses(build, list(dict.fromkeys([*goals, *invariants, *usable_lemmas(model)])), goals)
        prover = Prover(build, props, QUERY_SECONDS, self.deadline, lambda line: None, minimize_core=False)
        self.queries = prover.make_solver()
        prover.stopped = self.deadline.within_cpu(PROVING_SECONDS)
        prover.run(InProcessPool(self.queries), (n for n in prover.indices if props[n].kind == "invariant"), 1)
        # Asserting the proved invariants in every unrolled state saves the solver most of its work.
        self.proved = sorted(prover.proved_properties())
        assumptions = unchecked_assumptions(model, self.queries.encoding.system, self.queries.encoding.action_steps)
        proofs = {props[index].name: assumptions.annotate(prover.proof_of(index)) for index in self.proved}
        self.progress = _BmcProgress(proofs=proofs)

    def run(self, max_depth: int, on_depth: Callable[[], None]) -> None:
        """Unroll until a violation is found or the executions have `max_depth` states."""
        import z3

        queries, solver = self.queries, z3.SolverFor("QF_FD")
        start = queries.state_at(0)
        queries.add(solver, start.well_typed, queries.encoding.is_one_of(start.values, queries.initial_states))
        for depth in range(max_depth):
            if depth:
                # A shortest counterexample has no stuttering steps.
                stutter = queries.encoding.equal(queries.state_at(depth - 1).values, queries.state_at(depth).values)
                queries.add(solver, queries.transition(depth - 1), not_(stutter))
            queries.add(solver, *(queries.holds_at(goal, depth) for goal in self.proved))
            if self._check_depth(solver, depth, is_last=depth + 1 == max_depth):
                return
            self.progress.depth = depth + 1
            on_depth()

    def _check_depth(self, solver: Any, depth: int, *, is_last: bool) -> bool:
        """Check the state at `depth` and the steps from it. Return True if the search should stop."""
        is_explored = self.queries.is_within_constraints(depth)
        for goal, prop in enumerate(self.goals):
            if prop.is_step_invariant or prop.name in self.progress.traces or goal in self.proved:
                continue
            holds = self.queries.holds_at(goal, depth)
            solution = self._solve(solver, and_(is_explored, holds) if prop.kind == "reachable" else not_(holds))
            if solution is not None:
                states = self.queries.decode_path(solution, depth)
                self.progress.traces[prop.name] = replay_trace(self.model, prop, None, states)
            if self.progress.stop_reason or (solution is not None and prop.kind != "reachable"):
                return True
        # A state that a constraint drops has no steps.
        self.queries.add(solver, is_explored)
        return not is_last and self._check_steps(solver, depth)

    def _check_steps(self, solver: Any, depth: int) -> bool:
        queries = self.queries
        for action in range(len(queries.encoding.system.actions)):
            step = queries.step_at(action, depth)
            for goal, prop in enumerate(self.goals):
                if prop.is_step_invariant:
                    solution = self._solve(solver, and_(step.enabled, not_(queries.holds_after(goal, action, depth))))
                    if solution is not None:
                        states = (*queries.decode_path(solution, depth), queries.state_data(step.after, solution))
                        self.progress.traces[prop.name] = replay_trace(self.model, prop, None, states)
                    if solution is not None or self.progress.stop_reason:
                        return True
            if self._solve(solver, queries.encoding.overflow_condition(step)) is not None:
                self.progress.stop_reason = NumberMayOverflow()
            solution = self._solve(solver, or_(*(fails for _, fails in step.faults)))
            if solution is not None:
                self.progress.fault = self._fault_trace(step.action.name, queries.decode_path(solution, depth))
            if solution is not None or self.progress.stop_reason:
                return True
        return False

    def _solve(self, solver: Any, condition: BoolTerm) -> Any:
        """Return a z3 model of the unrolling that satisfies `condition`, or None. Record the reason if z3 gives up."""
        import z3

        if condition is False or self.progress.stop_reason:
            return None
        solver.push()
        self.queries.add(solver, condition)
        try:
            if self.seconds is not None:
                solver.set("timeout", max(1, int(self.deadline.seconds_left * 1000)))
            status = solver.check()
            if status == z3.unknown:
                reason = unknown_reason(solver, "unknown")
                if isinstance(reason, QueryTimedOut) and self.seconds is not None:
                    reason = LimitReached("time", self.seconds)
                self.progress.stop_reason = reason
            return solver.model() if status == z3.sat else None
        finally:
            solver.pop()

    def _fault_trace(self, action: str, states: Sequence[Any]) -> Trace:
        """Return the trace through `states`, after confirming natively that `action` fails in the last one."""
        state = self.model._interpreter.state_from_data(dict(states[-1]))
        fault = find_step_fault(self.model, action, state)
        if fault is None:
            raise_transient_overflow(self.model, action, state)
            refuse_none_in_extremum(self.model, action)
            raise InternalError("z3 found a failing step that succeeds in native Python", hint=BUG_REPORT_HINT)
        trace = replay_trace(self.model, Property("invariant", _always_false), None, states)
        return dataclasses.replace(trace, kind="fault", property=None, fault=fault, reasons=(), decided_by=())


def _always_false(model: Any) -> bool:
    return False
