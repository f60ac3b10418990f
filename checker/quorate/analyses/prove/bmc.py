"""Bounded search: the shortest violation within some steps, by unrolling the transition relation.

Biere, Cimatti, Clarke & Zhu, "Symbolic model checking without BDDs", TACAS 1999. For models whose states are too many
to go through one by one.
"""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from typing import Any

from quorate.analyses.prove.assumptions import unchecked_assumptions
from quorate.analyses.prove.cti import replayed
from quorate.analyses.prove.induction import Prover
from quorate.analyses.prove.workers import Here
from quorate.compiler.build import Build
from quorate.data.errors import REPORT, InternalError, QuorateError, UsageError
from quorate.data.reasons.inconclusive import Interrupted, LimitReached, SolverStopped, StoppedAtViolation, WhyUnknown
from quorate.data.reasons.unproved import LongerRuns, NumberMayOverflow, SolverDied, SolverSaid
from quorate.data.results import CheckResult, PropertyResult, PropertyResults, Seconds, States
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, Inconclusive, Proof, Proved, Verdict, Violated, worst
from quorate.host.interrupt import Interrupt
from quorate.host.processes import is_readable, start, stop
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model, instance
from quorate.language.properties.base import Property
from quorate.search.replay import step_fault
from quorate.smt.terms import Truth, and_, not_, or_

TIMED_OUT = ("timeout", "canceled")
POLL_SECONDS = 0.1
GRACE_SECONDS = 1.0
"""What the process that searches may take beyond the time limit, to say what it has found."""
# for one question, and for all, about which invariants are inductive
QUERY_SECONDS, PROVING_SECONDS = 5.0, 60.0


def bounded_check(
    model: Model | type[Model],
    *,
    max_depth: int,
    properties: Sequence[str] | None = None,
    max_time: float | None = None,
    on_progress: Callable[[int], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
) -> CheckResult:
    """Look for a violation among the runs of at most `max_depth` states, with z3; the one found is a shortest one.

    `properties` names those to look at (all by default): invariants, step invariants and `@reachable` ones; faults and
    assertions are looked for in any case. `on_progress` is told each depth that is done. The verdict is *violated*, or
    inconclusive: nothing is known of longer runs. `max_time` is in seconds. The invariants and lemmas of the model that
    are inductive are proved first, and then known of every state of a run.

    Raises LoadError for a model that has no formula, ParameterError for an unknown property, UsageError for a depth
    below 1, InternalError when z3 and native Python disagree.
    """
    if max_depth < 1:
        raise UsageError(f"max-depth must be positive, not {max_depth}")
    began, model = time.perf_counter(), instance(model)
    chosen = chosen_properties(model, properties, temporal=False)
    with Interrupt() if interrupted is None else nullcontext(interrupted) as asked:
        process, pipe = start(_search, model, chosen, max_depth, max_time)
        try:
            found, made = _followed(pipe, began, max_time, asked, on_progress or (lambda depth: None))
        finally:
            stop(process, pipe)
    ended = time.perf_counter()
    results = tuple(found.results(chosen, max_depth))
    violated = [result.verdict for result in results if isinstance(result.verdict, Violated)]
    return CheckResult(
        model=type(model).__name__,
        parameters=model.parameter_values,
        verdict=worst((*violated, Inconclusive(found.why(max_depth)))),
        states=States(0, 0, 0, found.depth, 0, 0),
        seconds=Seconds(ended - began, 0.0, made - began, ended - made),
        memory_bytes=0,
        actions=(),
        properties=PropertyResults(results),
    )


@dataclass
class _BoundedRuns:
    """What a bounded search has found: of the runs of at most `depth` states all is known."""

    depth: int = 0
    proved: dict[str, Proof] = field(default_factory=dict)
    traces: dict[str, Trace] = field(default_factory=dict)
    fault: Trace | None = None
    stopped: WhyUnknown | None = None
    ended: bool = False

    def why(self, most: int) -> WhyUnknown:
        """Why nothing more is known."""
        if self.fault is not None or any(trace.kind != "reachable" for trace in self.traces.values()):
            return StoppedAtViolation()
        return LongerRuns(most) if self.stopped is None else SolverStopped(self.stopped, self.depth)

    def results(self, chosen: Sequence[Property], most: int) -> Iterator[PropertyResult]:
        """What was found of each property."""
        for prop in chosen:
            yield self._result(prop, most)
        if self.fault is not None and self.fault.fault is not None:
            doc = "No step fails, and every assert in a step holds."
            yield PropertyResult("assertions", "assertions", Violated(self.fault), doc)

    def _result(self, prop: Property, most: int) -> PropertyResult:
        # every proof assumes that no step fails
        trace, proof = self.traces.get(prop.name), self.proved.get(prop.name) if self.fault is None else None
        verdict: Verdict = Inconclusive(self.why(most)) if proof is None else Proved(proof.lemmas)
        if trace is not None:
            verdict = Holds() if prop.kind == "reachable" else Violated(trace)
        reached = trace if prop.kind == "reachable" else None
        return PropertyResult(prop.name, prop.kind, verdict, prop.doc, witness=reached, proof=proof)


def _search(model: Model, chosen: Sequence[Property], most: int, seconds: float | None, pipe: Connection) -> None:
    """What the process does that searches: say what is found, after each depth."""
    search = _Unrolling(model, chosen, seconds)
    pipe.send(search.found)
    search.run(most, lambda: pipe.send(search.found))
    search.found.ended = True
    pipe.send(search.found)


def _followed(
    pipe: Connection,
    began: float,
    seconds: float | None,
    interrupted: Callable[[], bool],
    told: Callable[[int], None],
) -> tuple[_BoundedRuns, float]:
    """What the process has found when it ends, or must; and when it had made the first formulas."""
    found, made = _BoundedRuns(), None
    while not found.ended:
        if is_readable(pipe, POLL_SECONDS):
            try:
                said = pipe.recv()
            except (EOFError, OSError):
                found.stopped = SolverDied()
                break
            if isinstance(said, QuorateError):
                raise said
            if said.depth > found.depth:
                told(said.depth)
            found, made = said, made or time.perf_counter()
        elif interrupted():
            found.stopped = Interrupted()
            break
        elif seconds is not None and time.perf_counter() > began + seconds + GRACE_SECONDS:
            found.stopped = LimitReached("time", seconds)
            break
    return found, made or time.perf_counter()


class _Unrolling:
    """The states of a run one after the other, and what is asked about the last of them."""

    def __init__(self, model: Model, chosen: Sequence[Property], seconds: float | None) -> None:
        self.model, self.chosen, self.seconds = model, chosen, seconds
        self.deadline = None if seconds is None else time.perf_counter() + seconds
        invariants = [prop for prop in model.model_properties() if prop.kind == "invariant"]
        everything = list(dict.fromkeys([*chosen, *invariants, *model.model_lemmas()]))
        prover = Prover(Build(model), everything, QUERY_SECONDS, self._give_up_proving, lambda line: None, spare=False)
        self.asker = prover.asker()
        self._until = time.perf_counter() + PROVING_SECONDS
        prover.run(Here(self.asker), (n for n in prover.numbers if everything[n].kind == "invariant"), 1)
        # what is proved of all reachable states is said of each: it spares the solver most of the work
        self.known = sorted(prover.proved())
        assumptions = unchecked_assumptions(model, self.asker.encoding.system, self.asker.encoding.first_steps)
        proofs = {everything[number].name: assumptions.qualify(prover.proof_alone(number)) for number in self.known}
        self.found = _BoundedRuns(proved=proofs)

    def _give_up_proving(self) -> bool:
        now = time.perf_counter()
        return now > self._until or (self.deadline is not None and now > self.deadline)

    def run(self, most: int, told: Callable[[], None]) -> None:
        """Unroll until something is violated, or so many states."""
        import z3

        asker, solver = self.asker, z3.SolverFor("QF_FD")
        start = asker.state(0)
        asker.add(solver, start.typed, asker.encoding.is_one_of(start.values, asker.initial))
        for depth in range(most):
            if depth:
                # a shortest run never stays where it is
                same = asker.encoding.equal(asker.state(depth - 1).values, asker.state(depth).values)
                asker.add(solver, asker.moves(depth - 1), not_(same))
            asker.add(solver, *(asker.holds(number, depth) for number in self.known))
            if self._look(solver, depth, last=depth + 1 == most):
                return
            self.found.depth = depth + 1
            told()

    def _look(self, solver: Any, depth: int, *, last: bool) -> bool:
        """Ask about the state at a depth, and about the steps from it. Whether the search ends."""
        for number, prop in enumerate(self.chosen):
            if prop.kind == "step_invariant" or prop.name in self.found.traces or number in self.known:
                continue
            holds = self.asker.holds(number, depth)
            solution = self._ask(solver, holds if prop.kind == "reachable" else not_(holds))
            if solution is not None:
                run = self.asker.run(solution, depth)
                self.found.traces[prop.name] = replayed(self.model, prop, None, run)
            if self.found.stopped or (solution is not None and prop.kind != "reachable"):
                return True
        if last:
            return False
        return self._look_at_steps(solver, depth)

    def _look_at_steps(self, solver: Any, depth: int) -> bool:
        asker = self.asker
        for action in range(len(asker.encoding.system.actions)):
            step = asker.step(action, depth)
            for number, prop in enumerate(self.chosen):
                if prop.kind == "step_invariant":
                    solution = self._ask(solver, and_(step.enabled, not_(asker.after(number, action, depth))))
                    if solution is not None:
                        run = (*asker.run(solution, depth), asker.data(step.after, solution))
                        self.found.traces[prop.name] = replayed(self.model, prop, None, run)
                    if solution is not None or self.found.stopped:
                        return True
            if self._ask(solver, asker.encoding.overflows(step)) is not None:
                self.found.stopped = NumberMayOverflow()
            solution = self._ask(solver, or_(*(fails for _, fails in step.faults)))
            if solution is not None:
                self.found.fault = self._failing(step.action.name, asker.run(solution, depth))
            if solution is not None or self.found.stopped:
                return True
        return False

    def _ask(self, solver: Any, condition: Truth) -> Any:
        """A solution with the condition, or None."""
        import z3

        if condition is False or self.found.stopped:
            return None
        solver.push()
        self.asker.add(solver, condition)
        try:
            if self.deadline is not None:
                solver.set("timeout", max(1, int((self.deadline - time.perf_counter()) * 1000)))
            status = solver.check()
            if status == z3.unknown:
                said = solver.reason_unknown()
                timed_out = None if said not in TIMED_OUT else self.seconds
                self.found.stopped = SolverSaid(said) if timed_out is None else LimitReached("time", timed_out)
            return solver.model() if status == z3.sat else None
        finally:
            solver.pop()

    def _failing(self, name: str, run: Sequence[Any]) -> Trace:
        """The trace to a state in which a step by an action fails natively."""
        fault = step_fault(self.model, name, self.model.state_from_data(dict(run[-1])))
        if fault is None:
            raise InternalError("native Python takes the step at which z3 finds a fault", hint=REPORT)
        return dataclasses.replace(self._plain(run), kind="fault", property=None, fault=fault)

    def _plain(self, run: Sequence[Any]) -> Trace:
        never = Property("invariant", _never)
        return dataclasses.replace(replayed(self.model, never, None, run), reasons=(), decided_by=())


def _never(model: Any) -> bool:
    """False of every state."""
    return False
