"""Rounds of random samples from instances of many sizes, which are compared with CPython.

They cover the axioms, the initial states and the instances that are too large for the solver.
"""

import itertools
from collections.abc import Mapping, Sequence

from quorate.analyses.prove.assumptions import ProofAssumptions
from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.evaluator import MAX_INTERVAL_LENGTH
from quorate.analyses.prove.parameterized.validation.large_instances import (
    MAX_COST,
    BoundaryRandom,
    large_assignments,
    large_instance,
)
from quorate.analyses.prove.parameterized.validation.samples import InstanceSampler, instance_of_size
from quorate.analyses.prove.parameterized.validation.subjects import (
    ActionSubject,
    EncodingMismatch,
    PropertySubject,
    Subject,
)
from quorate.language.model import Model
from quorate.language.state import State, Transition

ROUND_SIZES = (3, 5, 2, 4, 1, 7, 5, 3, 6, 4)
"""The node count of each round. The first `REQUIRED_ROUNDS` always run, the rest while the work budget lasts."""
REQUIRED_ROUNDS = 2
RETRY_SIZES = (3, 2, 1)
"""The node counts at which actions and invariants that were never compared are retried."""
WORK_BUDGET = 60_000
"""The budget in evaluation steps. Counting steps makes every run check the same samples."""
LARGE_WORK_BUDGET = 600_000
"""The further budget for large instances, which a model without large constants does not use."""
LARGE_STARTS = 12
"""The number of initial states to try in a large instance. Only a few are compared with the encoding."""
AXIOM_BUDGET = 60_000
"""The further budget for the axioms that only queries need."""
AXIOMS_PER_STEP = 8
"""The most counting axioms, and the most other such axioms, that are tested on one step."""
STATES_PER_ROUND = 8
STEP_ATTEMPTS, RETRY_ATTEMPTS = 12, 30
"""The number of states that a round tries when searching for an enabled step of an action."""


class SamplingRounds:
    """A sampler of the initial states, the axioms and some `subjects` of a model.

    The `assumptions` that a proof reports, if given, must account for every sampled instance that does not load or
    whose `@init` fails.
    """

    def __init__(
        self,
        comparison: PythonComparison,
        subjects: Sequence[Subject],
        assumptions: ProofAssumptions | None,
        budget: int,
    ) -> None:
        self.comparison = comparison
        self.solver = comparison.solver
        self.structure = comparison.structure
        self.assumptions = assumptions
        self.budget = budget
        self._actions = [subject for subject in subjects if isinstance(subject, ActionSubject)]
        properties = [subject for subject in subjects if isinstance(subject, PropertySubject)]
        self._step_invariants = [prop for prop in properties if prop.code.is_step_invariant]
        self._invariants = [prop for prop in properties if not prop.code.is_step_invariant]
        self._next_invariant = itertools.cycle(self._invariants)
        self._initial_axioms = {id(axiom) for _, axiom in self.solver.theory.all_axioms()}

    def run(self, model: Model, seed: int) -> None:
        """Sample small instances, and then large ones. Raises EncodingMismatch."""
        free = list(self.solver.theory.params.symbols)
        random = self.comparison.random
        rounds = 0
        for size in ROUND_SIZES * max(1, self.budget // WORK_BUDGET):
            if rounds >= REQUIRED_ROUNDS and self.structure.work > self.budget:
                break
            if (instance := instance_of_size(model, free, size, random)) is not None:
                self._run_round(instance)
                rounds += 1
        if not rounds:
            self._run_round(model)
        for size in RETRY_SIZES:
            is_complete = not self._uncompared_actions() and not self._uncompared_invariants()
            if not is_complete and (instance := instance_of_size(model, free, size, random)) is not None:
                self._retry_uncompared(instance)
        large_random = self.comparison.random = BoundaryRandom(seed)
        self._run_large_rounds(model, large_random)
        self.comparison.random = random

    def sample_query_axioms(self, model: Model, subjects: Sequence[Subject]) -> None:
        """Sample the axioms that only queries need. A worker keeps those that it builds, so they are built again here,
        for each pair of `subjects` of which one is to be sampled. Raises EncodingMismatch."""
        random = self.comparison.random
        actions = [subject for subject in subjects if isinstance(subject, ActionSubject)]
        all_goals = [subject.index for subject in subjects if isinstance(subject, PropertySubject)]
        goals = [prop.index for prop in (*self._invariants, *self._step_invariants)]
        self.solver.encode_obligations(goals, None)
        # A liveness proof has no workers.
        for action in (action for action in actions if not action.is_for_liveness):
            if self.comparison.interrupted():
                raise KeyboardInterrupt
            self.solver.encode_obligations(all_goals if action in self._actions else goals, action.index)
        counting = [(frozenset[str](), axiom) for axiom in self.solver.theory.all_counting_axioms()]
        others = [entry for entry in self.solver.theory.all_axioms() if id(entry[1]) not in self._initial_axioms]
        limit = self.structure.work + AXIOM_BUDGET
        for number, size in enumerate(ROUND_SIZES if counting or others else ()):
            if number >= REQUIRED_ROUNDS and self.structure.work > limit:
                return
            instance = instance_of_size(model, list(self.solver.theory.params.symbols), size, random)
            sampler = InstanceSampler(instance or model, random)
            self.comparison.use(sampler)
            for action in actions:
                # An axiom about a property after a step mentions the step's arguments.
                if (sample := sampler.sample_step(action.code, STEP_ATTEMPTS)) is not None:
                    self.comparison.load_step(action.index, *sample)
                    for axioms in filter(None, (counting, others)):
                        chosen = random.sample(axioms, min(len(axioms), AXIOMS_PER_STEP))
                        self.comparison.compare_axioms(sample[0], chosen)
            self.structure.work += sampler.work

    def _run_large_rounds(self, model: Model, random: BoundaryRandom) -> None:
        """Run a round just beyond each constant of the model, while the budget for large instances lasts."""
        self.budget = self.structure.work + LARGE_WORK_BUDGET
        systems = (self.solver.system, self.solver.inits)
        for size, values in large_assignments(model, systems, self.solver.theory.params.resolver):
            if self.structure.work > self.budget:
                return
            instance = large_instance(model, values)
            if instance is None:
                self._check_excluded(model, values)
                continue
            random.size = size
            self.structure.max_interval_length = MAX_INTERVAL_LENGTH + min(size, MAX_COST)
            self._run_round(instance, starts=LARGE_STARTS)

    def _check_excluded(self, model: Model, values: Mapping[str, int]) -> None:
        """Check that the reported scope does not cover parameter values at which the model does not load."""
        if self.assumptions is None or self.assumptions.scope.conditions:
            return
        ranges = {entry.name: entry for entry in self.assumptions.scope.free}
        if all(name in ranges and value in ranges[name] for name, value in values.items()):
            detail = f"the scope of a proof includes {values}, where {type(model).__name__} does not load"
            raise EncodingMismatch("the parameter ranges", detail)

    def _run_round(self, model: Model, starts: int = 4) -> None:
        """Check the initial states, one step of each action, and the properties and axioms in sampled states."""
        sampler = InstanceSampler(model, self.comparison.random, starts)
        if sampler.init_failure is not None and self.assumptions is not None and not self.assumptions.failures:
            detail = f"in {model}, {sampler.init_failure}, although no step was found to fail"
            raise EncodingMismatch("the initial states", detail)
        self.comparison.use(sampler)
        for start in sampler.initial_steps[:4]:
            self.comparison.compare_initial_step(start)
        for action in self._actions:
            if (sample := sampler.sample_step(action.code, STEP_ATTEMPTS)) is not None:
                self._check_step(action.index, *sample)
            if id(action.code) in sampler.failing_steps:
                self.comparison.compare_failure(action.index, *sampler.failing_steps[id(action.code)])
        self._check_states(sampler, self._invariants)
        self.structure.work += sampler.work

    def _retry_uncompared(self, model: Model) -> None:
        sampler = InstanceSampler(model, self.comparison.random)
        self.comparison.use(sampler)
        for action in self._uncompared_actions():
            if (sample := sampler.sample_step(action.code, RETRY_ATTEMPTS)) is not None:
                self._check_step(action.index, *sample)
        self._check_states(sampler, self._uncompared_invariants())

    def _uncompared_actions(self) -> list[ActionSubject]:
        uncompared = (action for action in self._actions if not self.comparison.counts[action.label])
        return [action for action in uncompared if self.solver.transition(action.index).enabled is not False]

    def _uncompared_invariants(self) -> list[PropertySubject]:
        return [prop for prop in self._invariants if not self.comparison.counts[prop.label]]

    def _check_states(self, sampler: InstanceSampler, invariants: Sequence[PropertySubject]) -> None:
        for number in range(STATES_PER_ROUND if invariants else 0):
            state = sampler.sample_state() if number else sampler.states[0]
            self.comparison.load_state(state)
            for prop in invariants:
                self.comparison.compare_loaded_property(prop.index, None, state, state)
            if number < 2:
                self.comparison.compare_axioms(state)

    def _check_step(self, index: int, state: State, step: Transition) -> None:
        """Compare a successful step, some properties after it, and the axioms."""
        assert step.state is not None
        self.comparison.load_step(index, state, step)
        self.comparison.compare_loaded_step(index, state, step)
        # Encoding a property after a step is costly, so the invariants take turns, one per step.
        invariants = itertools.islice(self._next_invariant, 1 if self.structure.work < self.budget else 0)
        for prop in (*invariants, *self._step_invariants):
            self.comparison.compare_loaded_property(prop.index, index, state, step.state)
        self.comparison.compare_axioms(state)
        self.comparison.compare_parts(index, state, step)
