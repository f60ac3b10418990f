"""A second induction, which proves the invariants of a proof for any size again in a few instances.

The fixed-size encoding needs no axiom, Skolem function or stored answer, and one query covers all invariants, so the
Houdini loop is not involved either. The first proof assumes no constraint, and its invariants are inductive together.
If it is correct, no instance therefore has a counterexample to induction (CTI), not even an unreachable one.
"""

import itertools
from collections.abc import Sequence
from contextlib import suppress

from quorate.analyses.prove.cti import holds_natively
from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.equivalence.reference import FixedSizeReference
from quorate.analyses.prove.parameterized.validation.equivalence.sat import find_model
from quorate.analyses.prove.parameterized.validation.evaluator import SampleUndecided
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom, InstanceSampler
from quorate.analyses.prove.parameterized.validation.small_instances import growing_instances, node_count
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch, PropertySubject
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir, write_set
from quorate.data.errors import LoadError
from quorate.data.validation import InductionReach
from quorate.host.deadline import WorkLimit, WorkLimitExceeded
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.search.initial_states import count_initial_choices
from quorate.smt.encoding import symbolic_state
from quorate.smt.terms import and_, not_, or_
from quorate.smt.values import CannotEncode

INDUCTION_BUDGET = 120_000
"""The work for all instances together, in terms of the fixed-size encoding."""
RLIMIT_PER_TERM = 40
"""The z3 resources that take as long as building one term."""
QUERY_WORK = 500
COMPILE_WORK = 5
"""The work of compiling one IR node."""
ENCODING_WORK = 3
"""The estimated terms for each IR node and pair of nodes."""
MAX_INITIAL_CHOICES = 64
"""With more choices of `@init` arguments, this many are drawn at random."""


class SecondInduction:
    """A check, within a `budget` of work, that the properties `goals` are inductive together."""

    def __init__(self, comparison: PythonComparison, goals: Sequence[PropertySubject], budget: int) -> None:
        self._comparison = comparison
        self._properties = comparison.solver.properties
        self._goals = goals
        self._invariants = [goal for goal in goals if not goal.code.is_step_invariant]
        self._work = WorkLimit(budget, comparison.interrupted)

    def run(self, build: ModelBuild, free: Sequence[str]) -> InductionReach:
        """Grow the parameters `free`, and return the last instance that passed. Raises EncodingMismatch."""
        code = (*self._comparison.solver.system.actions, *(goal.code for goal in self._goals))
        code_size = sum(1 for _ in walk_ir(code))
        reach = InductionReach()
        previous_work = 0
        with suppress(WorkLimitExceeded, SampleUndecided, CannotEncode, LoadError):
            for instance in growing_instances(build, free):
                nodes = node_count(instance.model)
                # An unfinished instance counts for nothing, so do not compile one that is unlikely to fit.
                available = self._work.steps_left
                if (previous_work or ENCODING_WORK * code_size * max(1, nodes) ** 2) > available:
                    break
                self._spend(COMPILE_WORK * code_size)
                has_all_initial_states = self._check_initiation(instance.model)
                self._check_consecution(instance)
                reach = InductionReach(str(instance.model), nodes, has_all_initial_states)
                previous_work = available - self._work.steps_left
        return reach

    def _spend(self, work: int) -> None:
        if self._comparison.interrupted():
            raise KeyboardInterrupt
        self._work.steps_left -= work
        self._work.check()

    def _check_initiation(self, model: Model) -> bool:
        """Evaluate the invariants on initial states in Python. Return True if those were all initial states."""
        is_exhaustive = count_initial_choices(model) <= MAX_INITIAL_CHOICES
        steps = model._interpreter.initial_transitions(None if is_exhaustive else BiasedRandom(0))
        work = sum(1 for goal in self._invariants for _ in walk_ir(goal.code))
        for step in itertools.islice(steps, MAX_INITIAL_CHOICES):
            self._spend(work)
            if step.state is None:
                continue
            if name := self._first_false(model, self._invariants, step.state, step.state):
                detail = f"in {model}, {name} is false in the initial state {step.state!r}"
                raise EncodingMismatch(f"the base case of {name}", detail)
        return is_exhaustive

    def _check_consecution(self, instance: ModelBuild) -> None:
        """Show that each action preserves the properties, in all states. Raises SampleUndecided if z3 cannot tell."""
        reference = FixedSizeReference(instance, self._properties)
        with self._work.activate():
            before = symbolic_state(instance.model, reference.system, "before.")
            hypotheses = [reference.holds(goal.index, before.values, before.values)[0] for goal in self._invariants]
        for index, action in enumerate(reference.system.actions):
            written = write_set(action) | {action.receives}
            affected = [goal for goal in self._goals if goal.code.is_step_invariant or goal.variables & written]
            with self._work.activate():
                step, _ = reference.step(index, before.values)
                # The first proof has no limits on collections and integers, so exceeding one does not refute it.
                outcomes = [reference.holds(goal.index, step.after, before.values) for goal in affected]
                is_violated = or_(*(not_(or_(holds, exceeds_limit)) for holds, exceeds_limit in outcomes))
                is_cti = and_(before.well_typed, *hypotheses, step.enabled, is_violated)
            self._spend(QUERY_WORK)
            solution, rlimit = find_model(is_cti, RLIMIT_PER_TERM * (self._work.steps_left + 1))
            if solution is not None:
                sampler = InstanceSampler(instance.model, BiasedRandom(0), starts=0)
                state = reference.decode(before.values, solution, sampler.states[0])
                for outcome in sampler.outcomes(action, reference.decode_arguments(step, solution), state):
                    self._replay(sampler, outcome, state)
                raise SampleUndecided
            self._work.steps_left -= rlimit // RLIMIT_PER_TERM

    def _replay(self, sampler: InstanceSampler, step: Transition | None, old: State) -> None:
        """Raise EncodingMismatch if Python confirms a CTI, and the first proof claims to cover its state."""
        model = sampler.model
        if step is None or step.state is None or self._first_false(model, self._invariants, old, old):
            return
        # The first proof's invariants are false if any element of a comprehension fails, even one that Python skips.
        comparison = self._comparison
        comparison.use(sampler)
        failures = [comparison.terms.property_fails(goal.index) for goal in self._invariants]
        comparison.load_state(old)
        if any(comparison.can_be(fails, True) for fails in failures):
            return
        if name := self._first_false(model, self._goals, old, step.state):
            call = f"{step.action}{dict(step.arguments)}"
            detail = f"in {model}, {call} violates {name}, although all invariants hold in {old!r}"
            raise EncodingMismatch(f"the inductive step of {name}", detail)

    def _first_false(self, model: Model, goals: Sequence[PropertySubject], old: State, new: State) -> str | None:
        """Return the name of the first property that Python finds false. Only a step invariant reads `old`."""
        for goal in goals:
            states = (old, new) if goal.code.is_step_invariant else (new,)
            if not holds_natively(self._properties[goal.index], *map(model._interpreter.at, states)):
                return goal.code.name
        return None
