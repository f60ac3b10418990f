"""Compare the formulas of a parameterized proof with native Python before the proof is reported.

The proof is sound if every real state satisfies the axioms, every real step satisfies the encoded transition, and an
encoded property implies the real one. These conditions are tested on samples: a strong test, not a guarantee.
"""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable, Collection, Container, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, NoReturn

from quorate.analyses.prove.assumptions import ProofAssumptions
from quorate.analyses.prove.cti import holds_natively
from quorate.analyses.prove.parameterized.expressions import ParameterizedEvaluator
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.statements import ParameterizedStep
from quorate.analyses.prove.parameterized.validation.evaluator import MAX_INTERVAL_LENGTH, SampleUndecided
from quorate.analyses.prove.parameterized.validation.large_instances import (
    MAX_COST,
    BoundaryRandom,
    large_assignments,
    large_instance,
)
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom, InstanceSampler, instance_of_size
from quorate.analyses.prove.parameterized.validation.structure import FiniteStructure
from quorate.analyses.prove.parameterized.validation.terms import TermNode
from quorate.analyses.prove.parameterized.validation.value_correspondence import ValueView
from quorate.analyses.prove.parameterized.values import exists, free_variables
from quorate.compiler import ir
from quorate.compiler.lowering.bodies import stored_variable_types
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import BagValue, Compound, SetValue, Type
from quorate.smt.terms import or_
from quorate.smt.values import CannotEncode

ROUND_SIZES = (3, 5, 2, 4, 1, 7, 5, 3, 6, 4)
"""The node count of each round. The first `REQUIRED_ROUNDS` always run, the rest while the work budget lasts."""
REQUIRED_ROUNDS = 2
RETRY_SIZES = (3, 2, 1)
"""The node counts at which actions and invariants that were never compared are retried."""
WORK_BUDGET = 60_000
"""The budget in evaluation steps (about 0.1 s). Counting steps makes every run check the same samples."""
LARGE_WORK_BUDGET = 600_000
"""The further budget for large instances, which a model without large constants does not use."""
LARGE_STARTS = 12
"""The number of initial states to try in a large instance. Only a few are compared with the encoding."""
WORK_PER_CHECK = 20_000
STATES_PER_ROUND = 8
STEP_ATTEMPTS, RETRY_ATTEMPTS = 12, 30
"""The number of states that a round tries when searching for an enabled step of an action."""
AXIOM_INSTANCES = 6
MAX_OTHER_PROBES = 100
"""The most elements of the old and new value at which a large set or bag is compared."""
MAX_PROBES = 32
"""A set or bag with at most this many possible elements is compared at all of them."""


def validate_encoding(
    solver: ParameterizedSolver,
    model: Model,
    goals: Sequence[int],
    *,
    assumptions: ProofAssumptions | None = None,
    seed: int = 0,
    budget: int = WORK_BUDGET,
    compared: Collection[str] = (),
) -> Counter[str]:
    """Test the encoding of `model` and of the properties indexed by `goals`. Raises InternalError on a mismatch.

    The `assumptions` that a proof reports, if given, must account for every sampled instance that does not load or
    whose `@init` fails. Returns the number of comparisons for each subject, such as "action send" or "axioms".
    The subjects that are already `compared` count once, and are left out.
    """
    validator = EncodingValidator(solver, goals, BiasedRandom(seed), budget, assumptions)
    validator.leave_out(compared)
    free, rounds = list(solver.theory.params.symbols), 0
    for size in itertools.chain.from_iterable(itertools.repeat(ROUND_SIZES, max(1, budget // WORK_BUDGET))):
        if rounds >= REQUIRED_ROUNDS and validator.structure.work > budget:
            break
        if (instance := instance_of_size(model, free, size, validator.random)) is not None:
            validator.run_round(instance)
            rounds += 1
    if not rounds:
        validator.run_round(model)
    for size in RETRY_SIZES:
        if (
            not validator.is_complete()
            and (instance := instance_of_size(model, free, size, validator.random)) is not None
        ):
            validator.check_uncovered(instance, is_last_try=size == RETRY_SIZES[-1])
    validator.run_large_rounds(model, BoundaryRandom(seed))
    return validator.counts


def uncompared_actions(solver: ParameterizedSolver, counts: Counter[str], dead: Container[int] = ()) -> tuple[str, ...]:
    """Return the names of the actions that may be enabled, but of which validation compared no step."""
    missed = (index for index in _uncovered_actions(solver, counts) if index not in dead)
    return tuple(dict.fromkeys(solver.system.actions[index].name for index in missed))


def _uncovered_actions(solver: ParameterizedSolver, counts: Counter[str]) -> list[int]:
    return [
        index
        for index, action in enumerate(solver.system.actions)
        if not counts[action_label(action)] and solver.transition(index).enabled is not False
    ]


class EncodingValidator:
    """A differential tester of one parameterized encoding against concrete instances of its model."""

    model: Model

    def __init__(
        self,
        solver: ParameterizedSolver,
        goals: Sequence[int],
        random: BiasedRandom,
        budget: int,
        assumptions: ProofAssumptions | None,
    ) -> None:
        self.assumptions = assumptions
        self.solver, self.goals, self.random, self.budget = solver, goals, random, budget
        self.world, self.structure = solver.theory, FiniteStructure(solver.theory)
        self.counts: Counter[str] = Counter()
        self._kinds = [kind for _, kind in solver.system.variables]
        self._before = list(map(self.structure.declare, self._kinds, solver.before))
        self._inits = solver.inits.actions
        self._cache: dict[Any, Any] = {}
        self._invariants = [goal for goal in goals if solver.properties[goal].kind == "invariant"]
        self._next_invariant = itertools.cycle(self._invariants)
        self._actions = dict(enumerate(solver.system.actions))

    def leave_out(self, compared: Collection[str]) -> None:
        self.counts.update(compared)
        self._actions = {
            index: action for index, action in self._actions.items() if not self.counts[action_label(action)]
        }
        self._invariants = self._uncovered_invariants()

    def run_large_rounds(self, model: Model, random: BoundaryRandom) -> None:
        """Run a round just beyond each constant of the model, while the budget for large instances lasts."""
        self.random = random
        self.budget = self.structure.work + LARGE_WORK_BUDGET
        systems = (self.solver.system, self.solver.inits)
        for size, values in large_assignments(model, systems, self.world.params.resolver):
            if self.structure.work > self.budget:
                return
            instance = large_instance(model, values)
            if instance is None:
                self._check_excluded(model, values)
                continue
            random.size = size
            self.structure.max_interval_length = MAX_INTERVAL_LENGTH + min(size, MAX_COST)
            self.run_round(instance, starts=LARGE_STARTS)
            self.counts["large instances"] += 1

    def _check_excluded(self, model: Model, values: Mapping[str, int]) -> None:
        """Check that the reported scope does not cover parameter values at which the model does not load."""
        if self.assumptions is None or self.assumptions.scope.conditions:
            return
        ranges = {entry.name: entry for entry in self.assumptions.scope.free}
        if all(name in ranges and value in ranges[name] for name, value in values.items()):
            message = f"the scope of a proof includes {values}, where {type(model).__name__} does not load"
            raise InternalError(message, hint=BUG_REPORT_HINT)

    def run_round(self, model: Model, starts: int = 4) -> None:
        """Check the initial states, one step of each action, and the properties and axioms in sampled states."""
        self.model = model
        samples = InstanceSampler(model, self.random, starts)
        if samples.init_failure is not None and self.assumptions is not None and not self.assumptions.failures:
            self._raise_mismatch(f"{samples.init_failure}, although no step was found to fail", None)
        self.structure.set_instance(model, self._types())
        for start in samples.initial_steps[:4]:
            self._check_initial_step(start)
        for index, action in self._actions.items():
            if (sample := samples.sample_step(action, STEP_ATTEMPTS)) is not None:
                self._check_step(index, *sample)
            if id(action) in samples.failing_steps:
                self._check_failure(index, *samples.failing_steps[id(action)])
        self._check_states(samples, self._invariants)
        self.structure.work += samples.work

    def is_complete(self) -> bool:
        """Return True if every action and invariant has been compared at least once."""
        return not self._uncovered_actions() and not self._uncovered_invariants()

    def check_uncovered(self, model: Model, *, is_last_try: bool) -> None:
        """Check the actions and invariants that have not been compared yet."""
        self.model, samples = model, InstanceSampler(model, self.random)
        self.structure.set_instance(model, self._types())
        may_solve = is_last_try or not samples.is_costly_to_encode()
        for i in self._uncovered_actions():
            sample = samples.sample_step(self.solver.system.actions[i], RETRY_ATTEMPTS)
            if sample is None and may_solve:
                sample = samples.solve_step(i)
            if sample is not None:
                self._check_step(i, *sample)
        self._check_states(samples, self._uncovered_invariants())

    def _uncovered_actions(self) -> list[int]:
        return _uncovered_actions(self.solver, self.counts)

    def _uncovered_invariants(self) -> list[int]:
        return [goal for goal in self._invariants if not self.counts[f"property {self.solver.properties[goal].name}"]]

    def _check_states(self, samples: InstanceSampler, invariants: Sequence[int]) -> None:
        for index in range(STATES_PER_ROUND if invariants else 0):
            state = samples.sample_state() if index else samples.states[0]
            self._load_state(state)
            for goal in invariants:
                self._check_property(goal, None, state, state)
            if index < 2:
                self._check_axioms(state)

    def _types(self) -> Iterator[tuple[Type, Type]]:
        general, concrete = self.solver.model, self.model
        yield from zip(self._kinds, (kind for _, kind in stored_variable_types(concrete)), strict=True)
        yield from zip(general._meta.types.values(), concrete._meta.types.values(), strict=True)
        for action, concrete_action in zip(general._meta.actions, concrete._meta.actions, strict=True):
            yield from zip(action.arguments.values(), concrete_action.arguments.values(), strict=True)

    def _cached(self, key: Any, make: Callable[[], Any]) -> Any:
        if key not in self._cache:
            size = len(self.structure.converter)
            self._cache[key] = make()
            self.structure.load_definitions()
            self.structure.work += 10 * (len(self.structure.converter) - size)
        return self._cache[key]

    def _load_state(self, state: State | None) -> None:
        self.structure.work_limit = float("inf")
        self.structure.load_definitions()
        self.structure.clear()
        for view, native in zip(self._before, state._values, strict=True) if state is not None else ():
            self.structure.assign(view, native)

    @contextmanager
    def _count_comparison(self, subject: str) -> Iterator[None]:
        """Count the `with` body as one comparison of `subject`, or as undecided if its formulas cannot be evaluated."""
        self.structure.work_limit = self.structure.work + WORK_PER_CHECK
        try:
            yield
        except (SampleUndecided, CannotEncode):
            self.counts[f"undecided {subject}"] += 1
        else:
            self.counts[subject] += 1
        self.structure.work_limit = float("inf")

    def _raise_mismatch(self, detail: str, state: State | None) -> NoReturn:
        message = f"the parameterized encoding disagrees with Python on {self.model}: {detail}, in the state {state!r}"
        raise InternalError(message, hint=BUG_REPORT_HINT)

    def _check_initial_step(self, start: Transition) -> None:
        index = next((index for index, init in enumerate(self._inits) if init.name == start.action), 0)
        self._load_state(None)
        with self._count_comparison("initial states"):
            if self._inits:
                self._assign_arguments(self._inits[index], index, start)
            if (difference := self._compare_step(self.solver.initial_steps[index], None, start)) is not None:
                self._raise_mismatch(f"the initial condition {difference}", start.state)

    def _check_step(self, index: int, state: State, step: Transition) -> None:
        assert step.state is not None
        action = self.solver.system.actions[index]
        self._load_state(state)
        self._assign_arguments(action, index, step)
        with self._count_comparison(action_label(action)):
            if (difference := self._compare_step(self.solver.transition(index), state, step)) is not None:
                self._raise_mismatch(f"the step {step.action}{dict(step.arguments)} {difference}", state)
            # Encoding a property after a step is costly, so the invariants are checked round-robin, one per step.
            invariant = next(self._next_invariant, None) if self.structure.work < self.budget else None
            for goal in self.goals:
                if goal == invariant or self.solver.properties[goal].is_step_invariant:
                    self._check_property(goal, index, state, step.state)
            self._check_axioms(state)

    def _check_failure(self, index: int, state: State, step: Transition) -> None:
        """Check that a failing native step satisfies one of the action's failure conditions."""
        structure, failures = self.structure, self.solver.transition(index).failures
        self._load_state(state)
        self._assign_arguments(self.solver.system.actions[index], index, step)
        with self._count_comparison("failures"):
            fails = self._cached(
                ("failures", index),
                lambda: structure.converter.convert(or_(*(exists(free_variables(when), when) for _, when in failures))),
            )
            if not any(structure.evaluate(fails) for _ in structure.each_truth_assignment()):
                self._raise_mismatch(
                    f"the step {step.action}{dict(step.arguments)} fails in Python, but not in the encoding", state
                )

    def _assign_arguments(self, action: ir.ActionIR, index: int, step: Transition) -> None:
        for choice in action.choices:
            kind, name = choice.domain.type, f"{action.name} {index}.{choice.name}"
            if name not in self._cache:
                self._cache[name] = self.structure.declare(kind, self.world.encoding(kind).unknown(name))
                self.structure.load_definitions()
            self.structure.assign(self._cache[name], step.arguments[choice.name])

    def _compare_step(self, encoded: ParameterizedStep, state: State | None, step: Transition) -> str | None:
        """Describe how the encoded step differs from the native one, or return None if the encoding permits it."""
        structure, difference = self.structure, None
        enabled = self._cached((id(encoded), "enabled"), lambda: structure.converter.convert(encoded.enabled))
        expected = list(self._expected_scalars(encoded, state, step))
        for _ in structure.each_truth_assignment():
            differing = (name for name, term, env, value in expected if structure.evaluate(term, env) != value)
            if not structure.evaluate(enabled):
                difference = "is disabled"
            elif (variable := next(differing, None)) is not None:
                difference = f"gives {variable} a different value"
            else:
                return None
        return difference

    def _expected_scalars(
        self, encoded: ParameterizedStep, state: State | None, step: Transition
    ) -> Iterator[tuple[str, TermNode, Any, Any]]:
        """Yield the variable, term, environment and native value of each scalar in the successor state."""
        assert step.state is not None
        for index, (name, native) in enumerate(zip(self.model._meta.variables, step.state._values, strict=True)):
            symbolic, old = encoded.after[index], None if state is None else state._values[index]
            if symbolic is self.solver.before[index] and native == old:
                continue
            view = self._cached(
                (id(encoded), index),
                lambda: ValueView(self.world, self.structure.converter, self._kinds[index], symbolic),  # noqa: B023
            )
            others = [*_nested_elements(old), *_nested_elements(native), *step.arguments.values()]
            others = others[-MAX_OTHER_PROBES:]
            for scalar in view.scalars(native, lambda kind: self._probes(kind, others), self.structure.add_collection):  # noqa: B023
                self.structure.work += 8
                yield name, *scalar

    def _probes(self, kind: Type, others: list[Any]) -> list[Any]:
        """Return extra elements on which to compare the membership of a symbolic set or bag with the native one."""
        if kind.cardinality <= MAX_PROBES and kind.is_scalar:
            return list(kind.values())
        return [*(kind.check(value) for value in others if value in kind), *(self.random.draw(kind) for _ in range(4))]

    def _check_property(self, goal: int, action: int | None, old: State, new: State) -> None:
        """Compare a property with its encoding in the loaded state `old`, or after `action` leads to `new`."""
        prop, solver, structure = self.solver.properties[goal], self.solver, self.structure
        is_step = prop.is_step_invariant
        after = solver.before if action is None else solver.transition(action).after
        native = holds_natively(prop, *map(self.model._interpreter.at, (old, new) if is_step else (new,)))

        def encode() -> TermNode:
            holds = (
                solver.hypothesis(goal)
                if action is None
                else solver.encode_property(goal, after, solver.before if is_step else None)
            )
            return structure.converter.convert(holds)

        def encode_faults() -> list[TermNode]:
            evaluator = ParameterizedEvaluator(self.world, solver.system, [after, solver.before if is_step else after])
            evaluator.evaluate(solver.system.properties[goal].condition)
            return [structure.converter.convert(condition) for _, condition in evaluator.faults]

        def agrees() -> bool:
            encoded = structure.evaluate(self._cached((goal, action), encode))
            if encoded == native:
                return True
            # The formula is false if any element of a comprehension fails, even one that Python does not reach.
            return not encoded and any(map(structure.evaluate, self._cached((goal, action, 0), encode_faults)))

        with self._count_comparison(f"property {prop.name}"):
            if agrees():
                return
            # The encoding may leave open which element wins a tie, and Python's choice need only be among them.
            if not self.world.choice_definitions() or not any(agrees() for _ in structure.each_truth_assignment()):
                self._raise_mismatch(f"{prop.name} is {native}, but its encoding is {not native}", new)

    def _check_axioms(self, state: State) -> None:
        """Check the axioms whose symbols are all interpreted in the current sample."""
        structure = self.structure
        for symbols, axiom in self.world.all_axioms():
            if all(map(structure.is_interpreted, symbols)):
                with self._count_comparison("axioms"):
                    term = self._cached(("axiom", id(axiom)), lambda: structure.converter.convert(axiom))  # noqa: B023
                    if not self._holds_for_samples(term):
                        self._raise_mismatch(f"the axiom {axiom} is false", state)

    def _holds_for_samples(self, axiom: TermNode) -> bool:
        """Evaluate an axiom, instantiating a universal one with a few random values."""
        if axiom.op != "forall":
            return bool(self.structure.evaluate(axiom))
        domains = [list(self.structure.domain(sort)[0]) for sort in axiom.data]
        instances = {tuple(map(self.random.choice, domains)): None for _ in range(AXIOM_INSTANCES) if all(domains)}
        return all(self.structure.evaluate(axiom.args[0], env) for env in instances)


def action_label(action: ir.ActionIR) -> str:
    message = "" if action.receives is None else f" of {action.choices[0].domain.type.name} from {action.receives}"
    return f"action {action.name}{message}"


def _nested_elements(value: Any) -> Iterator[Any]:
    """Yield the elements of all sets and bags in a native value."""
    if isinstance(value, SetValue | BagValue):
        yield from value
    elif isinstance(value, Compound):
        for part in value._items:
            yield from _nested_elements(part)
