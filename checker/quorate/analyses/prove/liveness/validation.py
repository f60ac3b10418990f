"""Compare with CPython whether a fair action can change the state, before a liveness proof is reported.

The solver compares guards for one arbitrary choice of arguments. These samples test the quantifier over all arguments,
and instances that are too large for the solver.
"""

import itertools
import math
from collections.abc import Sequence

from quorate.analyses.prove.liveness.fair_actions import FairStep
from quorate.analyses.prove.liveness.solver import LivenessSolver
from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.proof_terms import ProofTerms
from quorate.analyses.prove.parameterized.validation.rounds import STEP_ATTEMPTS, WORK_BUDGET
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom, InstanceSampler, instance_of_size
from quorate.analyses.prove.parameterized.validation.subjects import ActionSubject
from quorate.analyses.prove.parameterized.validation.terms import TermNode
from quorate.language.model import Model
from quorate.language.runtime.reruns import overflow_on_values
from quorate.language.state import State

ROUND_SIZES = (2, 3, 1, 4, 5)
"""The node count of each round. The first `REQUIRED_ROUNDS` always run, the rest while the work budget lasts."""
REQUIRED_ROUNDS = 2
STATES_PER_ACTION, STEPS_PER_STATE = 8, 3
MAX_ARGUMENTS = 500
"""The most argument combinations that Python tries in order to find out whether an action is enabled at all."""


def validate_idleness(solver: LivenessSolver, model: Model, fair_steps: Sequence[FairStep], *, seed: int = 0) -> None:
    """Test that the `fair_steps` can change the state exactly where they can in Python. Raises EncodingMismatch."""
    comparison = PythonComparison(ProofTerms(solver), BiasedRandom(seed))
    free = list(solver.theory.params.symbols)
    for number, size in enumerate(ROUND_SIZES):
        if number >= REQUIRED_ROUNDS and comparison.structure.work > WORK_BUDGET:
            break
        sampler = InstanceSampler(instance_of_size(model, free, size, comparison.random) or model, comparison.random)
        comparison.use(sampler)
        for index, guard in {fair.number: fair.guard for fair in fair_steps}.items():
            subject = ActionSubject(index, solver.system.actions[index], is_for_liveness=True, fair_guard=guard)
            parts = [fair for fair in fair_steps if fair.name == subject.code.name]
            # Random states rarely enable an action, so add the states around one of its steps.
            found = sampler.sample_step(subject.code, STEP_ATTEMPTS)
            states = [sampler.sample_state() for _ in range(STATES_PER_ACTION)]
            for state in (*sampler.states[-2:], *states) if found else states:
                for arguments in itertools.islice(sampler.draw_arguments(subject.code, state), STEPS_PER_STATE):
                    comparison.compare_outcome(subject, state, arguments)
                _compare_idleness(comparison, parts, state)
        comparison.structure.work += sampler.work


def _compare_idleness(comparison: PythonComparison, parts: Sequence[FairStep], state: State) -> None:
    """Compare whether any step of an action changes the state. A handler has one of the `parts` for each message type
    and network."""
    name = parts[0].name
    model = comparison.sampler.model
    [action] = [action for action in model._meta.actions if action.name == name]
    if math.prod(kind.cardinality for kind in action.arguments.values()) > MAX_ARGUMENTS:
        return
    interpreter = model._interpreter
    steps = list(interpreter.transitions(state, only=name))
    if any(step.state is None for step in steps) or overflow_on_values(interpreter, action, state):
        # A proof does not cover states in which a step fails or is pruned.
        return
    is_idle = all(step.state == state for step in steps)
    is_whole = len(parts) == sum(other.name == name for other in comparison.solver.system.actions)
    terms = [comparison.terms.convert(part.only_stutters) for part in parts]
    comparison.load_state(state)
    with comparison.counting(f"{'idle' if is_idle else 'moving'} {name}"):
        if not comparison.can_be(TermNode("and", tuple(terms)), is_idle) and (is_idle or is_whole):
            detail = f"it {'cannot' if is_idle else 'can'} change the state in Python, unlike in the encoding"
            raise comparison.mismatch(f"action {name}", detail, state)
