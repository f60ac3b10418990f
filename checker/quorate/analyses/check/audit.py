"""An independent cross-check of a search (`--audit`). CPython recomputes the steps and properties of the explored
states, and z3 confirms through the SMT encoding that none of them violates an invariant reported to hold."""

import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NoReturn

from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.data.property_kinds import state_count
from quorate.data.search_statistics import Audit
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.search.bfs import NO_PARENT, BreadthFirstSearch

MAX_AUDITED_STATES = 4096
STATES_PER_QUERY = 128
SEED = 0


def audit_search(
    build: ModelBuild,
    search: BreadthFirstSearch,
    properties: Sequence[Property],
    passed: Sequence[str],
    deadline: Deadline,
) -> tuple[Audit, bool]:
    """Cross-check the expanded states: all of them up to `MAX_AUDITED_STATES`, otherwise a seeded sample of that size.

    `properties` are the checked properties in order, and `passed` names those without a violation. Return the report
    and whether the audit finished before the deadline. Raises InternalError on any disagreement.
    """
    start = time.perf_counter()
    count = search.stats.expanded
    ids: Sequence[int] = range(count)
    if count > MAX_AUDITED_STATES:
        ids = sorted(random.Random(SEED).sample(range(count), MAX_AUDITED_STATES))
    auditor = _InterpreterAuditor(build.model, search)
    claimed = {i: prop for i, prop in enumerate(properties) if prop.name in passed}
    audited: list[int] = []
    confirmed: list[int] = []
    finished = False
    with suppress(DeadlineExceeded, KeyboardInterrupt), deadline.activate():
        for i in ids:
            deadline.check()
            auditor.compare_steps(i)
            auditor.compare_properties(i, claimed)
            audited.append(i)
        if count <= MAX_AUDITED_STATES and search.is_fully_expanded:
            auditor.compare_counts()
        invariants = [i for i, prop in claimed.items() if prop.kind == "invariant"]
        confirmed.extend(_confirm_with_z3(build, properties, invariants, list(map(auditor.state, ids)), deadline))
        finished = True
    steps = sum(len(auditor.completed_steps(i)) for i in audited)
    seconds = time.perf_counter() - start
    full = len(audited) == count
    return Audit(len(audited), full, steps, auditor.evaluations, len(confirmed), sum(confirmed), seconds), finished


class _InterpreterAuditor:
    """A comparison of a search's results with CPython's. Each `compare_` method raises InternalError on a mismatch."""

    def __init__(self, model: Model, search: BreadthFirstSearch) -> None:
        self.model, self.search = model, search
        self.evaluations = 0
        self._steps: dict[int, list[Transition]] = {}

    def state(self, state_id: int) -> State:
        return self.search.kernel.codec.decode(self.search.store.state(state_id), self.model._meta.variables)

    def all_steps(self, state_id: int) -> list[Transition]:
        """Return every step from a state, including pruned and failing ones."""
        if state_id not in self._steps:
            self._steps[state_id] = list(self.model._interpreter.transitions(self.state(state_id)))
        return self._steps[state_id]

    def completed_steps(self, state_id: int) -> list[Transition]:
        return [step for step in self.all_steps(state_id) if step.state is not None]

    def compare_steps(self, state_id: int) -> None:
        """Check that no step from a state fails, its allowed successors were visited, and its parent leads to it."""
        store, codec = self.search.store, self.search.kernel.codec
        for step in self.all_steps(state_id):
            if step.fault is not None:
                self._raise_mismatch(f"{step.action} fails ({step.fault.message})", state_id)
        for new in self._allowed_successors(state_id):
            if store.find(codec.encode(new)) < 0:
                self._raise_mismatch(f"there is a step whose successor is missing from the search:\n{new}", state_id)
        parent, state = store.parent(state_id), self.state(state_id)
        if parent != NO_PARENT and state not in self._allowed_successors(parent):
            self._raise_mismatch("no step leads to the state from its recorded parent", state_id)

    def compare_properties(self, state_id: int, claimed: dict[int, Property]) -> None:
        """Check that each property has the value in this state that the search reported."""
        state = self.state(state_id)
        for position, prop in claimed.items():
            if prop.kind == "invariant" and not self._evaluate(prop, state_id, state):
                self._raise_mismatch(f"{prop.name} is violated", state_id)
            unwitnessed = prop.kind == "reachable" and position not in self.search.stats.witnesses
            if unwitnessed and self._evaluate(prop, state_id, state):
                self._raise_mismatch(f"{prop.name} is reached", state_id)
            if prop.is_step_invariant or (prop.kind == "invariant" and self.model._meta.constraints()):
                for new in self._successors(state_id):
                    if not self._evaluate(prop, state_id, *(state, new)[-state_count(prop.kind) :]):
                        self._raise_mismatch(f"{prop.name} is violated by the step to this successor:\n{new}", state_id)

    def _successors(self, state_id: int) -> list[State]:
        return [step.state for step in self.all_steps(state_id) if step.state is not None]

    def _allowed_successors(self, state_id: int) -> list[State]:
        """Return the successors of a state that satisfy all constraints."""
        successors = self._successors(state_id)
        constraints = self.model._meta.constraints()
        return [state for state in successors if all(self._evaluate(prop, state_id, state) for prop in constraints)]

    def _evaluate(self, prop: Property, state_id: int, *states: State) -> bool:
        self.evaluations += 1
        try:
            return condition_holds(prop, *map(self.model._interpreter.at, states))
        except ConditionError as error:
            self._raise_mismatch(f"{prop.name} fails{error.detail}", state_id)

    def compare_counts(self) -> None:
        """Check the search's step count for each action, and its total of pruned steps."""
        stats, system = self.search.stats, self.search.kernel.system
        reported: Counter[str] = Counter()
        for action, generated in zip(system.actions, stats.generated, strict=True):
            reported[action.name] += generated
        steps = [step for i in range(self.search.store.count) for step in self.all_steps(i)]
        native = Counter(step.action for step in steps if step.state is not None)
        for name in reported:
            if native[name] != reported[name]:
                self._raise_mismatch(f"{name} has {native[name]:,} steps, but {reported[name]:,} in the search")
        cuts = sum(step.cut for step in steps)
        # CPython counts one step if the candidates of a pick meet one `within` through different calls.
        may_merge = any(action.picks for action in system.actions) and 0 < cuts < sum(stats.cuts)
        if cuts != sum(stats.cuts) and not may_merge:
            self._raise_mismatch(f"bounds prune {cuts:,} steps, but {sum(stats.cuts):,} in the search")

    def _raise_mismatch(self, detail: str, state_id: int | None = None) -> NoReturn:
        where = "" if state_id is None else f"\nin the state:\n{self.state(state_id)}"
        raise InternalError(f"the audit disagrees with the search: in CPython, {detail}{where}", hint=BUG_REPORT_HINT)


def _confirm_with_z3(
    build: ModelBuild,
    properties: Sequence[Property],
    invariants: Sequence[int],
    states: Sequence[State],
    deadline: Deadline,
) -> Iterator[int]:
    """Confirm with z3 that states satisfy the invariants, yielding each batch's size. Raises InternalError if not."""
    import z3

    from quorate.smt.encoding import ModelEncoding
    from quorate.smt.solving import check_sat
    from quorate.smt.terms import and_, not_, to_z3_bool

    if not invariants or not states:
        return
    encoding = ModelEncoding(build, properties)
    symbolic = encoding.pre_state
    solver = z3.SolverFor("QF_FD")
    solver.add(
        to_z3_bool(symbolic.well_typed), to_z3_bool(not_(and_(*(encoding.property_terms[k] for k in invariants))))
    )
    for start in range(0, len(states), STATES_PER_QUERY):
        batch = states[start : start + STATES_PER_QUERY]
        solver.push()
        solver.add(to_z3_bool(encoding.is_one_of(symbolic.values, batch)))
        status = check_sat(solver, deadline)
        if status != z3.unsat:
            message = "the audit disagrees with the search: z3 finds an explored state that violates an invariant"
            if status != z3.sat:
                message = "the audit failed: z3 cannot decide whether the explored states satisfy the invariants"
            raise InternalError(message, hint=BUG_REPORT_HINT)
        solver.pop()
        yield len(batch)
