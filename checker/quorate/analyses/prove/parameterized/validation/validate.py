"""Compare the formulas of a parameterized proof with native Python before the proof is reported.

The proof is sound if every real state satisfies the axioms, every real step satisfies the encoded transition, and an
encoded property implies the real one. These conditions are tested on samples: a strong test, not a guarantee.
"""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NoReturn

from quorate.analyses.prove.parameterized.expressions import AnyEvaluator
from quorate.analyses.prove.parameterized.query_solver import AnyAsker
from quorate.analyses.prove.parameterized.statements import AnyStep
from quorate.analyses.prove.parameterized.validation.evaluator import SampleUndecided
from quorate.analyses.prove.parameterized.validation.samples import InstanceSamples, Skewed, instance_of_size
from quorate.analyses.prove.parameterized.validation.structure import Structure
from quorate.analyses.prove.parameterized.validation.terms import PlainTerm
from quorate.analyses.prove.parameterized.validation.value_correspondence import ValueView
from quorate.analyses.prove.parameterized.values import exists, open_variables
from quorate.compiler import ir
from quorate.compiler.compile import compile_inits
from quorate.compiler.lowering.bodies import packed_variables
from quorate.data.errors import REPORT, InternalError
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import BagValue, Compound, SetValue, Type
from quorate.smt.terms import or_
from quorate.smt.values import CannotEncode

SIZES = (3, 5, 2, 4, 1, 7, 5, 3, 6, 4)
"""The numbers of nodes, one round each. The first `REQUIRED_ROUNDS` always run, the others while `WORK` lasts."""
REQUIRED_ROUNDS = 2
RETRY_SIZES = (3, 2, 1)
"""The sizes at which actions and invariants without any comparison are tried again."""
WORK = 60_000
"""The budget in evaluation steps, about 0.1 s. It is not in seconds, so that each run checks the same samples."""
WORK_PER_CHECK = 20_000
STATES_PER_ROUND = 8
ATTEMPTS, RETRY_ATTEMPTS = 12, 30
"""How many states a round tries to find an enabled step of an action in."""
AXIOM_INSTANCES = 6
MAX_PROBES = 32
"""A set or bag with at most this many possible elements is compared at all of them."""


def validate(asker: AnyAsker, model: Model, goals: Sequence[int], *, seed: int = 0, work: int = WORK) -> Counter[str]:
    """Test the encoding of `model` and of the properties numbered `goals`. Raises InternalError for a mismatch.

    Returns the number of comparisons for each subject, such as "action send" or "axioms".
    """
    validator = Validator(asker, goals, Skewed(seed), work)
    free, rounds = list(asker.world.sizes.symbols), 0
    for size in itertools.chain.from_iterable(itertools.repeat(SIZES, max(1, work // WORK))):
        if rounds >= REQUIRED_ROUNDS and validator.structure.work > work:
            break
        if (instance := instance_of_size(model, free, size, validator.random)) is not None:
            validator.round(instance)
            rounds += 1
    if not rounds:
        validator.round(model)
    for size in RETRY_SIZES:
        if (
            not validator.is_complete()
            and (instance := instance_of_size(model, free, size, validator.random)) is not None
        ):
            validator.complete(instance)
    return validator.checked


class Validator:
    """Compares one encoding with instances of its model."""

    model: Model

    def __init__(self, asker: AnyAsker, goals: Sequence[int], random: Skewed, budget: int) -> None:
        self.asker, self.goals, self.random, self.budget = asker, goals, random, budget
        self.world, self.structure = asker.world, Structure(asker.world)
        self.checked: Counter[str] = Counter()
        self._kinds = [kind for _, kind in asker.system.variables]
        self._before = list(map(self.structure.unknown, self._kinds, asker.before))
        self._inits = compile_inits(asker.model).actions
        self._cache: dict[Any, Any] = {}
        self._invariants = [goal for goal in goals if asker.properties[goal].kind == "invariant"]
        self._next_invariant = itertools.cycle(self._invariants)

    def round(self, model: Model) -> None:
        """Check the initial states, one step of each action, and the properties and axioms in some states."""
        self.model, samples = model, InstanceSamples(model, self.random)
        self.structure.resize(model, self._types())
        for start in samples.starts:
            self._check_start(start)
        for number, action in enumerate(self.asker.system.actions):
            if (found := samples.step(action, ATTEMPTS)) is not None:
                self._check_step(number, *found)
            if id(action) in samples.failing:
                self._check_failure(number, *samples.failing[id(action)])
        self._check_states(samples, self._invariants)
        self.structure.work += samples.work

    def is_complete(self) -> bool:
        """Return whether each action and invariant has been compared at least once."""
        return not self._missing_actions() and not self._missing_invariants()

    def complete(self, model: Model) -> None:
        """Check the actions and invariants that have not been compared yet."""
        self.model, samples = model, InstanceSamples(model, self.random)
        self.structure.resize(model, self._types())
        for number in self._missing_actions():
            found = samples.step(self.asker.system.actions[number], RETRY_ATTEMPTS) or samples.solved_step(number)
            if found is not None:
                self._check_step(number, *found)
        self._check_states(samples, self._missing_invariants())

    def _missing_actions(self) -> list[int]:
        return [number for number, action in enumerate(self.asker.system.actions) if not self.checked[_subject(action)]]

    def _missing_invariants(self) -> list[int]:
        return [goal for goal in self._invariants if not self.checked[f"property {self.asker.properties[goal].name}"]]

    def _check_states(self, samples: InstanceSamples, invariants: Sequence[int]) -> None:
        for number in range(STATES_PER_ROUND if invariants else 0):
            state = samples.state() if number else samples.states[0]
            self._load(state)
            for goal in invariants:
                self._check_property(goal, None, state, state)
            if number < 2:
                self._check_axioms(state)

    def _types(self) -> Iterator[tuple[Type, Type]]:
        general, concrete = self.asker.model, self.model
        yield from zip(self._kinds, (kind for _, kind in packed_variables(concrete)), strict=True)
        yield from zip(general.types.values(), concrete.types.values(), strict=True)
        for one, other in zip(general.actions, concrete.actions, strict=True):
            yield from zip(one.arguments.values(), other.arguments.values(), strict=True)

    def _cached(self, key: Any, make: Callable[[], Any]) -> Any:
        if key not in self._cache:
            size = len(self.structure.terms)
            self._cache[key] = make()
            self.structure.define()
            self.structure.work += 10 * (len(self.structure.terms) - size)
        return self._cache[key]

    def _load(self, state: State | None) -> None:
        self.structure.limit = float("inf")
        self.structure.define()
        self.structure.clear()
        for view, native in zip(self._before, state._values, strict=True) if state is not None else ():
            self.structure.assign(view, native)

    @contextmanager
    def _checking(self, subject: str) -> Iterator[None]:
        """Count a comparison, or skip it if the evaluator cannot decide it."""
        self.structure.limit = self.structure.work + WORK_PER_CHECK
        try:
            yield
        except (SampleUndecided, CannotEncode):
            self.checked[f"undecided {subject}"] += 1
        else:
            self.checked[subject] += 1
        self.structure.limit = float("inf")

    def _mismatch(self, what: str, state: State | None) -> NoReturn:
        message = f"the encoding for any number disagrees with Python on {self.model}: {what}, in the state {state!r}"
        raise InternalError(message, hint=REPORT)

    # -- steps

    def _check_start(self, start: Transition) -> None:
        number = next((number for number, init in enumerate(self._inits) if init.name == start.action), 0)
        self._load(None)
        with self._checking("initial states"):
            if self._inits:
                self._assign_arguments(self._inits[number], number, start)
            if (difference := self._difference(self.asker.beginnings[number], None, start)) is not None:
                self._mismatch(f"the initial condition {difference}", start.state)

    def _check_step(self, number: int, state: State, step: Transition) -> None:
        assert step.state is not None
        action = self.asker.system.actions[number]
        self._load(state)
        self._assign_arguments(action, number, step)
        with self._checking(_subject(action)):
            if (difference := self._difference(self.asker.step(number), state, step)) is not None:
                self._mismatch(f"the step {step.action}{dict(step.arguments)} {difference}", state)
            # Encoding a property after a step is costly, so each step gets one invariant in turn.
            invariant = next(self._next_invariant, None) if self.structure.work < self.budget else None
            for goal in self.goals:
                if goal == invariant or self.asker.properties[goal].kind == "step_invariant":
                    self._check_property(goal, number, state, step.state)
            self._check_axioms(state)

    def _check_failure(self, number: int, state: State, step: Transition) -> None:
        """Check that a failing native step satisfies one of the action's failure conditions."""
        structure, failures = self.structure, self.asker.step(number).failures
        self._load(state)
        self._assign_arguments(self.asker.system.actions[number], number, step)
        with self._checking("failures"):
            fails = self._cached(
                ("failures", number),
                lambda: structure.terms.of(or_(*(exists(open_variables(when), when) for _, when in failures))),
            )
            if not any(structure.value(fails) for _ in structure.each_guess()):
                self._mismatch(f"the step {step.action}{dict(step.arguments)} fails, but not in its formula", state)

    def _assign_arguments(self, action: ir.ActionIR, number: int, step: Transition) -> None:
        for choice in action.choices:
            kind, name = choice.domain.type, f"{action.name} {number}.{choice.name}"
            if name not in self._cache:
                self._cache[name] = self.structure.unknown(kind, self.world.of(kind).unknown(name))
                self.structure.define()
            self.structure.assign(self._cache[name], step.arguments[choice.name])

    def _difference(self, encoded: AnyStep, state: State | None, step: Transition) -> str | None:
        """Describe how an encoded step differs from a native one. Return None if it matches for some guesses."""
        structure, difference = self.structure, None
        enabled = self._cached((id(encoded), "enabled"), lambda: structure.terms.of(encoded.enabled))
        expected = list(self._expected(encoded, state, step))
        for _ in structure.each_guess():
            wrong = (name for name, term, env, value in expected if structure.value(term, env) != value)
            if not structure.value(enabled):
                difference = "is disabled"
            elif (variable := next(wrong, None)) is not None:
                difference = f"gives {variable} a different value"
            else:
                return None
        return difference

    def _expected(
        self, encoded: AnyStep, state: State | None, step: Transition
    ) -> Iterator[tuple[str, PlainTerm, Any, Any]]:
        """Yield the variable, term, environment and native value of each scalar in the successor state."""
        assert step.state is not None
        for index, (name, native) in enumerate(zip(self.model.variables, step.state._values, strict=True)):
            symbolic, old = encoded.after[index], None if state is None else state._values[index]
            if symbolic is self.asker.before[index] and native == old:
                continue
            view = self._cached(
                (id(encoded), index),
                lambda: ValueView(self.world, self.structure.terms, self._kinds[index], symbolic),  # noqa: B023
            )
            others = [*_elements(old), *_elements(native), *step.arguments.values()]
            for scalar in view.scalars(native, lambda kind: self._probes(kind, others), self.structure.collection):  # noqa: B023
                self.structure.work += 8
                yield name, *scalar

    def _probes(self, kind: Type, others: list[Any]) -> list[Any]:
        """Return the elements at which a set or bag is compared, besides those that it has."""
        if kind.cardinality <= MAX_PROBES and kind.is_scalar:
            return list(kind.values())
        return [*(kind.check(value) for value in others if value in kind), *(self.random.value(kind) for _ in range(4))]

    # -- properties and axioms

    def _check_property(self, goal: int, action: int | None, old: State, new: State) -> None:
        """Compare a property in the loaded state `old`, or after the step of `action` to `new`."""
        prop, asker, structure = self.asker.properties[goal], self.asker, self.structure
        is_step = prop.kind == "step_invariant"
        after = asker.before if action is None else asker.step(action).after
        try:
            native = bool(prop(self.model.at(old), self.model.at(new)) if is_step else prop(self.model.at(new)))
        except Exception:  # noqa: BLE001 - a property that fails does not hold
            native = False

        def encode() -> PlainTerm:
            holds = (
                asker.assumed(goal) if action is None else asker.holds(goal, after, asker.before if is_step else None)
            )
            return structure.terms.of(holds)

        def faults() -> list[PlainTerm]:
            evaluator = AnyEvaluator(self.world, asker.system, [after, asker.before if is_step else after])
            evaluator.value(asker.system.properties[goal].condition)
            return [structure.terms.of(condition) for _, condition in evaluator.faults]

        with self._checking(f"property {prop.name}"):
            encoded = structure.value(self._cached((goal, action), encode))
            # the formula is false if any element of a comprehension fails, even one that Python does not reach
            if encoded != native and (
                encoded or not any(map(structure.value, self._cached((goal, action, 0), faults)))
            ):
                self._mismatch(f"{prop.name} is {native}, but its formula is {encoded}", new)

    def _check_axioms(self, state: State) -> None:
        """Evaluate the axioms about the symbols that the current sample interprets."""
        structure = self.structure
        for about, axiom in self.world.axioms():
            if all(map(structure.interprets, about)):
                with self._checking("axioms"):
                    term = self._cached(("axiom", id(axiom)), lambda: structure.terms.of(axiom))  # noqa: B023
                    if not self._holds_for_samples(term):
                        self._mismatch(f"the axiom {axiom} is false", state)

    def _holds_for_samples(self, axiom: PlainTerm) -> bool:
        """Evaluate an axiom; a universal one for a few values of its variables."""
        if axiom.op != "forall":
            return bool(self.structure.value(axiom))
        domains = [list(self.structure.domain(sort)[0]) for sort in axiom.data]
        instances = {tuple(map(self.random.choice, domains)): None for _ in range(AXIOM_INSTANCES) if all(domains)}
        return all(self.structure.value(axiom.args[0], env) for env in instances)


def _subject(action: ir.ActionIR) -> str:
    message = "" if action.receives is None else f" of {action.choices[0].domain.type.name} from {action.receives}"
    return f"action {action.name}{message}"


def _elements(value: Any) -> Iterator[Any]:
    """Yield the elements of all sets and bags in a native value."""
    if isinstance(value, SetValue | BagValue):
        yield from value
    elif isinstance(value, Compound):
        for part in value._items:
            yield from _elements(part)
