"""A second opinion on a search, by other means: native Python takes each step of its states and evaluates each property
in them, and z3, through its own encoding, finds no state among them that violates what the search says holds."""

from __future__ import annotations

import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NoReturn

from quorate.compiler.build import Build
from quorate.data.errors import REPORT, InternalError
from quorate.data.results import Audit
from quorate.host.deadline import OutOfPatience, Patience
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.search.bfs import ROOT, Search

MOST_STATES = 4096
BATCH = 128
SEED = 0


def audit(
    build: Build, search: Search, properties: Sequence[Property], holding: Sequence[str], patience: Patience
) -> tuple[Audit, bool]:
    """Look again at the states that a search has expanded: all up to `MOST_STATES`, a seeded sample of so many beyond.
    With what was found, whether that came to its end, or to the end of somebody's `patience`.

    `properties` are those that were checked, in order, `holding` the names of those that the search found no violation
    of. Raises InternalError for any disagreement.
    """
    began = time.perf_counter()
    count = search.tally.expanded
    numbers: Sequence[int] = range(count)
    if count > MOST_STATES:
        numbers = sorted(random.Random(SEED).sample(range(count), MOST_STATES))
    native = _SecondOpinion(build.model, search)
    held = {number: prop for number, prop in enumerate(properties) if prop.name in holding}
    looked_at: list[int] = []
    confirmed: list[int] = []
    has_ended = False
    with suppress(OutOfPatience, KeyboardInterrupt), patience.over():
        for number in numbers:
            patience.check()
            native.compare_steps(number)
            native.compare_values(number, held)
            looked_at.append(number)
        if count <= MOST_STATES and search.finished:
            native.compare_counts()
        invariants = [number for number, prop in held.items() if prop.kind == "invariant"]
        confirmed.extend(_confirmed(build, properties, invariants, list(map(native.state, numbers)), patience))
        has_ended = True
    steps = sum(len(native.successors(number)) for number in looked_at)
    seconds = time.perf_counter() - began
    whole = len(looked_at) == count
    return Audit(len(looked_at), whole, steps, native.values, len(confirmed), sum(confirmed), seconds), has_ended


class _SecondOpinion:
    """The states of a search as native Python sees them. Each comparison raises InternalError if it disagrees."""

    def __init__(self, model: Model, search: Search) -> None:
        self.model, self.search = model, search
        self.values = 0
        self._steps: dict[int, list[Transition]] = {}

    def state(self, number: int) -> State:
        return self.search.kernel.codec.decode(self.search.store.state(number), self.model.variables)

    def steps(self, number: int) -> list[Transition]:
        """All steps from a state, also those that are cut or fail."""
        if number not in self._steps:
            self._steps[number] = list(self.model.transitions(self.state(number)))
        return self._steps[number]

    def successors(self, number: int) -> list[Transition]:
        return [step for step in self.steps(number) if step.state is not None]

    def compare_steps(self, number: int) -> None:
        """Each step must lead to a state of the search, or one that a constraint drops, and some step to this state."""
        store, codec = self.search.store, self.search.kernel.codec
        for step in self.steps(number):
            if step.fault is not None:
                self._disagree(f"{step.action} fails there ({step.fault.message})", number)
        for new in self._kept(number):
            if store.find(codec.encode(new)) < 0:
                self._disagree(f"a step leads from there to this state, which the search has not:\n{new}", number)
        parent, state = store.parent(number), self.state(number)
        if parent != ROOT and state not in self._kept(parent):
            self._disagree("no step leads there from the state before", number)

    def compare_values(self, number: int, held: dict[int, Property]) -> None:
        """Each property must have the value that the search says."""
        state = self.state(number)
        for position, prop in held.items():
            if prop.kind == "invariant" and not self._value(prop, number, state):
                self._disagree(f"it violates {prop.name}", number)
            unwitnessed = prop.kind == "reachable" and position not in self.search.tally.witnesses
            if unwitnessed and self._value(prop, number, state):
                self._disagree(f"it satisfies {prop.name}", number)
            if prop.kind == "step_invariant":
                for new in self._kept(number):
                    if not self._value(prop, number, state, new):
                        self._disagree(f"the step from there to this state violates {prop.name}:\n{new}", number)

    def _kept(self, number: int) -> list[State]:
        """Where the steps from a state lead, without the states that a constraint drops."""
        found = [step.state for step in self.successors(number) if step.state is not None]
        constraints = self.model.constraints()
        return [state for state in found if all(self._value(prop, number, state) for prop in constraints)]

    def _value(self, prop: Property, number: int, *states: State) -> bool:
        self.values += 1
        try:
            return bool(prop(*map(self.model.at, states)))
        except Exception as error:  # noqa: BLE001 - whatever the model's text raises is what is reported
            self._disagree(f"{prop.name} fails there ({type(error).__name__}: {error})", number)

    def compare_counts(self) -> None:
        """Each action must have as many steps, and as many that a bound cuts, as the search has counted."""
        tally, system = self.search.tally, self.search.kernel.system
        counted: Counter[str] = Counter()
        for action, generated in zip(system.actions, tally.generated, strict=True):
            counted[action.name] += generated
        steps = [step for number in range(self.search.store.count) for step in self.steps(number)]
        native = Counter(step.action for step in steps if step.state is not None)
        for name in counted:
            if native[name] != counted[name]:
                self._disagree(f"{name} has {native[name]:,} steps, and {counted[name]:,} in the search")
        cuts = sum(step.cut for step in steps)
        if cuts != sum(tally.cuts):
            self._disagree(f"bounds cut {cuts:,} steps, and {sum(tally.cuts):,} in the search")

    def _disagree(self, what: str, number: int | None = None) -> NoReturn:
        where = "" if number is None else f" of the state\n{self.state(number)}\n"
        raise InternalError(
            f"the audit disagrees with the search: native Python says{where or ' '}that {what}", hint=REPORT
        )


def _confirmed(
    build: Build, properties: Sequence[Property], invariants: Sequence[int], states: Sequence[State], patience: Patience
) -> Iterator[int]:
    """Ask z3 about batches of states, whether one of them violates an invariant: the sizes of those where none does."""
    import z3

    from quorate.smt.encoding import Encoding
    from quorate.smt.solving import answer_of
    from quorate.smt.terms import and_, not_, truth

    if not invariants or not states:
        return
    encoding = Encoding(build, properties)
    unknown = encoding.first
    solver = z3.SolverFor("QF_FD")
    solver.add(truth(unknown.typed), truth(not_(and_(*(encoding.first_holds[k] for k in invariants)))))
    for start in range(0, len(states), BATCH):
        batch = states[start : start + BATCH]
        solver.push()
        solver.add(truth(encoding.is_one_of(unknown.values, batch)))
        status = answer_of(solver, patience)
        if status != z3.unsat:
            found = "finds a state that violates an invariant" if status == z3.sat else "does not know"
            raise InternalError(f"the audit disagrees with the search: z3 {found} among its states", hint=REPORT)
        solver.pop()
        yield len(batch)
