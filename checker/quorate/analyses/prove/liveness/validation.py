"""Compare enabledness with native Python, in both directions, before a liveness proof is reported.

The validation of invariant proofs only tests that every real step is encoded. A liveness proof also needs the converse.
"""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Sequence

from quorate.analyses.prove.liveness.fair_actions import FairStep
from quorate.analyses.prove.liveness.solver import LivenessSolver
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom, InstanceSampler, instance_of_size
from quorate.analyses.prove.parameterized.validation.validate import STEP_ATTEMPTS, WORK_BUDGET, EncodingValidator
from quorate.analyses.prove.parameterized.values import exists, free_variables
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.smt.terms import BoolTerm

ROUND_SIZES = (2, 3, 1, 4, 5)
"""The node count of each round. The first `REQUIRED_ROUNDS` always run, the rest while the work budget lasts."""
REQUIRED_ROUNDS = 2
STATES_PER_ACTION, STEPS_PER_STATE = 8, 3
MAX_ARGUMENTS = 500
"""The most argument combinations that Python tries in order to find out whether an action is enabled at all."""


def validate_enabledness(
    solver: LivenessSolver, model: Model, fair_steps: Sequence[FairStep], *, seed: int = 0, budget: int = WORK_BUDGET
) -> Counter[str]:
    """Test that the `fair_steps` are enabled, and stutter, exactly where they do in Python, and that every pruned step
    is encoded as pruned. Raises InternalError on a mismatch. Returns the number of comparisons for each subject."""
    validator = _EnablednessValidator(solver, (), BiasedRandom(seed), budget, None)
    free = list(solver.theory.params.symbols)
    for number, size in enumerate(ROUND_SIZES):
        if number >= REQUIRED_ROUNDS and validator.structure.work > budget:
            break
        validator.check_instance(instance_of_size(model, free, size, validator.random) or model, fair_steps)
    return validator.counts


class _EnablednessValidator(EncodingValidator):
    solver: LivenessSolver

    def check_instance(self, model: Model, fair_steps: Sequence[FairStep]) -> None:
        self.model = model
        self.structure.set_instance(model, self._types())
        samples = InstanceSampler(model, self.random)
        fair_numbers = {fair.number for fair in fair_steps}
        for number, action in enumerate(self.solver.system.actions):
            if number not in fair_numbers and self.solver.transition(number).pruned is False:
                continue
            # Random states rarely enable an action, so add the states around one of its steps.
            found = samples.sample_step(action, STEP_ATTEMPTS)
            states = [samples.sample_state() for _ in range(STATES_PER_ACTION)]
            for state in (*samples.states[-2:], *states) if found else states:
                for arguments in itertools.islice(samples._arguments(action, state), STEPS_PER_STATE):
                    step = samples._run_action(action, arguments, state)
                    self._load_state(state)
                    self._assign_arguments(action, number, step or Transition(action.name, arguments, None))
                    self._compare_guard(number, state, step, is_fair=number in fair_numbers)
                if number in fair_numbers:
                    self._compare_idleness([fair for fair in fair_steps if fair.name == action.name], state)
        self.structure.work += samples.work

    def _compare_guard(self, number: int, state: State, step: Transition | None, *, is_fair: bool) -> None:
        """Compare the loaded step of an action. `step` is None if Python finds it disabled."""
        solver, name = self.solver, self.solver.system.actions[number].name
        encoded = solver.transition(number)
        if step is not None and step.cut:
            with self._count_comparison(f"pruned {name}"):
                pruned = exists(free_variables(encoded.pruned), encoded.pruned)
                if not any(self._is_true(pruned) for _ in self.structure.each_truth_assignment()):
                    self._raise_mismatch(f"`within` prunes {name} in Python, but not in the encoding", state)
        elif is_fair and step is None:
            with self._count_comparison(f"disabled {name}"):
                if all(self._is_true(encoded.enabled) for _ in self.structure.each_truth_assignment()):
                    self._raise_mismatch(f"{name} is disabled in Python, but not in the encoding", state)
        elif is_fair and step is not None and step.state is not None:
            with self._count_comparison(f"enabled {name}"):
                if (difference := self._compare_step(encoded, state, step)) is not None:
                    self._raise_mismatch(f"the step {name}{dict(step.arguments)} {difference}", state)

    def _compare_idleness(self, parts: Sequence[FairStep], state: State) -> None:
        """Compare whether any step of an action changes the state, which tests the quantifier over its arguments. A
        handler has one of the `parts` for each message type and network."""
        name = parts[0].name
        [action] = [action for action in self.model._meta.actions if action.name == name]
        if math.prod(kind.cardinality for kind in action.arguments.values()) > MAX_ARGUMENTS:
            return
        steps = list(self.model._interpreter.transitions(state, only=name))
        if any(step.state is None for step in steps):
            # A proof does not cover states in which a step fails or is pruned.
            return
        is_idle = all(step.state == state for step in steps)
        is_whole = len(parts) == sum(other.name == name for other in self.solver.system.actions)
        self._load_state(state)
        with self._count_comparison(f"{'idle' if is_idle else 'moving'} {name}"):
            # The encoding may leave open which element wins a tie, and Python's choice need only be among them.
            agrees = any(
                all(self._is_true(part.only_stutters) for part in parts) == is_idle
                for _ in self.structure.each_truth_assignment()
            )
            if not agrees and (is_idle or is_whole):
                outcome = "cannot" if is_idle else "can"
                self._raise_mismatch(f"{name} {outcome} change the state in Python, unlike in the encoding", state)

    def _is_true(self, formula: BoolTerm) -> bool:
        term = self.structure.converter.convert(formula)
        self.structure.load_definitions()
        return bool(self.structure.evaluate(term))
