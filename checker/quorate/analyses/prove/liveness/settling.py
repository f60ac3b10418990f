"""The proof rule: every fair run that violates the property settles, and then its goal must hold after all.

Take a fair run that violates the property, and collect *facts*, which hold in all of its states from some point on. A
*late step* starts in such a state, and changes nothing that has settled. Repeat:

1. Settle. A measure that late steps move in only one direction stops changing, because it is finite.
2. Drain. A fair step is *useful* if it is enabled and would change something that has settled. If fairness would force
   such a step, it is a fact that none is useful. That requires:
   (a) while the step is useful, no late step that changes the state counts toward the same fairness
       constraint, and
   (b) late steps keep it useful. Strong fairness does not need (b) if (a) also holds while the step
       is not useful. A loss does not excuse a weak handler, so for one, (b) ignores whether its message is present.
3. Conclude if the facts imply the goal, which contradicts the violation.

The first facts are the invariants, "the goal is false", and the premise of a `leads_to` if every step
that leaves the goal false preserves it. The goal of `eventually_always` may be true again and again,
so it is a measure, and is known to be false only once it has settled.

Soundness. Fix the parameters. A measure has finitely many cells and values, so it moves in one
direction only finitely often. All steps are therefore eventually late, and the order in which the
measures settle is a lexicographic ranking function. If a fair action were useful infinitely often, so
would be one of its finitely many steps. By (b) that step stays enabled, so fairness forces a step that
contradicts (a). If the facts imply the goal, it holds from some point on, which satisfies each of the
four kinds of property.

z3 decides each premise for all parameter values. These side conditions cover what it does not see:

* An extra encoded step would prove progress that never happens. An action's fairness is used only if
  its guards and arguments have an exact encoding, which validation compares in both directions.
* A bound makes any counter settle. No `within` may prune a step of the run, and the model
  may have no constraint.
* So does a type's limit. A number settles only if no late step overflows it, a sequence may grow only
  within its maximum length, and a bag may only shrink. Unbounded integers are not measures.
* A step that changes only history would count as taken, so the proof uses the model without history.
* A `leads_to` is true if its premise never holds, so it is vacuous unless a search reaches the premise.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from quorate.analyses.prove.liveness.fair_actions import FairStep
from quorate.analyses.prove.liveness.measures import Direction, Measure, variable_measures
from quorate.analyses.prove.liveness.solver import LivenessSolver
from quorate.analyses.prove.parameterized.values import Value
from quorate.data.liveness_proof import SettledVariable, Trend
from quorate.smt.terms import BoolTerm, and_, not_
from quorate.smt.values import CannotEncode

GUESS_SHARE, GOAL_SHARE = 0.03, 0.3
"""The shares of an induction step's resource limit for a guess, most of which are wrong, and for a query that the
proof cannot do without."""
OVERFLOW_KINDS = ("range", "capacity", "overflow")
"""The kinds of failure by which a number or a length leaves its type."""
Support = frozenset[int]
"""The indices of the facts from which something was proved."""


@dataclass(frozen=True)
class Fact:
    """A formula about the state `solver.before`. It is the solver's property `invariant`, or states that the `fair`
    step is never useful, or follows from the violation. `support` is what its own proof used."""

    formula: BoolTerm
    invariant: int | None = None
    fair: FairStep | None = None
    support: Support = frozenset()


class SettlingArgument:
    """One application of the rule. It assumes the `invariants`, so the caller must prove those that it uses."""

    def __init__(self, solver: LivenessSolver, invariants: Iterable[int], fair_steps: Sequence[FairStep]) -> None:
        self.solver = solver
        self.state = solver.before
        self.fair_steps = fair_steps
        self.facts = [Fact(solver.hypothesis(number), invariant=number) for number in invariants]
        self.assumes_premise = False
        self.may_be_cut_after_goal = False
        self._superseded = set[int]()
        self._support = set[int]()
        """The facts that the proof has relied on so far."""
        self._settled: dict[Measure, Direction] = {}
        self._frozen: list[int] = []
        """The variables that have stopped changing altogether, in order."""
        self._goal = Measure(partial(solver.holds, solver.goal))
        self._misses_goal = not_(solver.holds(solver.goal, self.state))
        self._measures = [
            variable_measures(solver.theory, variable, kind)
            for variable, (_, kind) in enumerate(solver.system.variables)
        ]

    def run(self) -> bool:
        """Return True if the property holds. Raises CannotEncode if the model is outside the rule."""
        self._require_total_conditions()
        self._require_uncut_runs()
        if self.solver.claim.shape != "eventually_always":
            # The run misses the goal from some point on.
            self._settle_goal()
        self._assume_premise()
        if self._conclude(GUESS_SHARE):
            return True
        is_first_round = True
        while self._settle() or is_first_round:
            is_first_round = False
            self._drain()
            if self._conclude(GOAL_SHARE):
                return True
        return False

    # -- what the rule needs of the model

    def _require_total_conditions(self) -> None:
        for atom in self.solver.atoms:
            if not self._rely_on(self._refute([self.solver.may_fail(atom)], GOAL_SHARE)):
                raise CannotEncode(f"evaluating {self.solver.properties[atom].name} may raise an error")

    def _require_uncut_runs(self) -> None:
        """Raise CannotEncode unless no `within` prunes a step. A bound would make any counter settle."""
        solver = self.solver
        for init, step in zip(solver.inits.actions, solver.initial_steps, strict=False):
            if solver.refute([step.pruned], {}, GOAL_SHARE) is None:
                raise CannotEncode(f"`within` may prune initial states in {init.name}")
        for number, action in enumerate(solver.system.actions):
            pruned = solver.transition(number).pruned
            if self._rely_on(self._refute([pruned], GOAL_SHARE)):
                continue
            # A run that has reached the goal of `eventually` satisfies it, however it continues.
            is_final = solver.claim.shape == "eventually"
            if not is_final or not self._rely_on(self._refute([pruned, self._misses_goal], GOAL_SHARE)):
                raise CannotEncode(f"`within` may cut runs off in {action.name}; a liveness proof needs `require`")
            self.may_be_cut_after_goal = True

    def _assume_premise(self) -> None:
        """Make a fact of the premise, if it stays true while the goal is missed.

        This must precede all settling: the premise has to last from the moment at which it holds, however early.
        """
        if self.solver.premise is not None:
            holds = partial(self.solver.holds, self.solver.premise)
            self.assumes_premise = self._rely_on(self._late_steps_ensure(holds, [holds(self.state)]))
            if self.assumes_premise:
                self.facts.append(Fact(holds(self.state)))

    # -- settle

    def _settle(self) -> bool:
        """Settle as many measures and variables as possible. Return True if there are new ones."""
        count = len(self._settled) + len(self._frozen)
        for variable in self._moving_variables():
            if not self._freeze(variable):
                newly_settled = [measure for measure in self._measures[variable] if self._settle_measure(measure)]
                if newly_settled:
                    self._freeze(variable)
        if self._goal not in self._settled and self._settle_measure(self._goal):
            # The goal is constant from some point on, and false again and again.
            self._settle_goal()
        if len(self._settled) + len(self._frozen) == count:
            return False
        self._settle()
        return True

    def _settle_goal(self) -> None:
        self._settled[self._goal] = "shrinks"
        self.facts.append(Fact(self._misses_goal))

    def _settle_measure(self, measure: Measure) -> bool:
        for direction in measure.directions if measure not in self._settled else ():
            is_monotone = partial(measure.only_moves, direction, self.state)
            support = self._late_steps_ensure(is_monotone, variable=measure.variable)
            if support is not None and self._rely_on(self._never_overflows(measure)):
                self._settled[measure] = direction
                return self._rely_on(support)
        return False

    def _never_overflows(self, measure: Measure) -> Support | None:
        """Prove that a number stops by itself. The encoding omits failing steps, so a counter that runs into the end of
        its type would otherwise seem to settle."""
        if not measure.is_number or measure.variable is None:
            return frozenset()
        sites = self.solver.system.sites
        return self._refute_each(
            [fails]
            for action in self.solver.actions
            if self._writes(action, measure.variable)
            for site, fails in self.solver.transition(action).failures
            if site is not None and sites[site].kind in OVERFLOW_KINDS
        )

    def _freeze(self, variable: int) -> bool:
        is_unchanged = partial(self.solver.is_unchanged, variable, self.state)
        is_frozen = self._rely_on(self._late_steps_ensure(is_unchanged, variable=variable))
        if is_frozen:
            self._frozen.append(variable)
        return is_frozen

    def _moving_variables(self) -> list[int]:
        return [variable for variable in range(len(self.state)) if variable not in self._frozen]

    # -- drain

    def _drain(self) -> None:
        for fair in self.fair_steps:
            # The step has an exact encoding in the state before it, but may have none after another step.
            with suppress(CannotEncode):
                if (support := self._is_forced(fair)) is not None:
                    fact = Fact(fair.is_idle(self._is_quiet, self._frozen), fair=fair, support=support)
                    # More has settled since an earlier round, so the new fact implies the old one.
                    self._superseded.update(index for index, old in enumerate(self.facts) if old.fair is fair)
                    self.facts.append(fact)

    def _is_forced(self, fair: FairStep) -> Support | None:
        """Prove that fairness would force a step that no late step can be, if `fair` were useful again and again."""
        if not self._moving_variables():
            # The run stutters forever, which no fairness allows while a step is enabled.
            return frozenset()
        if fair.fairness.strength == "strong" and (support := self._has_no_rival(fair, [])) is not None:
            return support
        is_useful = partial(fair.is_useful, is_quiet=self._is_quiet)
        given = [is_useful(self.state)]
        if (support := self._has_no_rival(fair, given)) is None:
            return None
        stays_useful = self._late_steps_ensure(is_useful, given)
        return None if stays_useful is None else support | stays_useful

    def _has_no_rival(self, fair: FairStep, given: Sequence[BoolTerm]) -> Support | None:
        """Prove that no late step counts as taking `fair`. One that changes only unsettled variables would."""

        def counts(rival: int) -> list[BoolTerm]:
            moves = not_(self.solver.stutters(self.state, self._late_successor(rival)))
            return [*given, fair.shares_instance_with(rival), self._is_late(rival), moves]

        return self._refute_each(map(counts, fair.rivals))

    # -- conclude

    def _conclude(self, share: float) -> bool:
        support = self._refute([self._misses_goal], share)
        if support is None:
            return False
        # z3's core is not minimal, and each fair action in it would be reported as needed.
        for index in sorted(support, reverse=True):
            if index in support and self.facts[index].fair is not None:
                others = {other: self.facts[other].formula for other in support - {index}}
                smaller = self.solver.refute([self._misses_goal], others, GUESS_SHARE)
                support = support if smaller is None else smaller
        return self._rely_on(support)

    # -- late steps

    def _is_quiet(self, old: list[Value], new: list[Value]) -> BoolTerm:
        """Return the condition that a step changes nothing that has settled."""
        unchanged = [self.solver.is_unchanged(variable, old, new) for variable in self._frozen]
        if self._moving_variables():
            unchanged += [each.is_unchanged(old, new) for each in self._settled if each.variable not in self._frozen]
        return and_(*unchanged)

    def _is_late(self, action: int) -> BoolTerm:
        """Return a condition that holds if a late step is one of `action`."""
        step = self.solver.transition(action)
        return and_(step.enabled, self._is_quiet(self.state, step.after))

    def _late_successor(self, action: int) -> list[Value]:
        """Return the state after a late step of `action`."""
        after = self.solver.transition(action).after
        return [self.state[variable] if variable in self._frozen else new for variable, new in enumerate(after)]

    def _late_steps_ensure(
        self, claim: Callable[[list[Value]], BoolTerm], given: Sequence[BoolTerm] = (), variable: int | None = None
    ) -> Support | None:
        """Prove `claim` of the state after every late step from a state that satisfies `given`.

        The claim must follow from `given` for a step that leaves `variable`, or else all variables, unchanged.
        """

        def counterexamples() -> Iterator[list[BoolTerm]]:
            relevant = self._moving_variables() if variable is None else [variable]
            for action in self.solver.actions:
                is_relevant = any(self._writes(action, other) for other in relevant)
                if is_relevant and (holds := claim(self._late_successor(action))) is not True:
                    yield [*given, self._is_late(action), not_(holds)]

        return self._refute_each(counterexamples())

    def _writes(self, action: int, variable: int) -> bool:
        return self.solver.transition(action).after[variable] is not self.state[variable]

    # -- queries

    def _refute(self, claims: Sequence[BoolTerm], share: float) -> Support | None:
        current = {index: fact.formula for index, fact in enumerate(self.facts) if index not in self._superseded}
        return self.solver.refute(claims, current, share)

    def _refute_each(self, cases: Iterable[Sequence[BoolTerm]]) -> Support | None:
        support: Support = frozenset()
        for claims in cases:
            if (core := self._refute(claims, GUESS_SHARE)) is None:
                return None
            support |= core
        return support

    def _rely_on(self, support: Support | None) -> bool:
        """Record the facts of a successful proof as used. Return False if there was no proof."""
        for index in support or ():
            if index not in self._support:
                self._support.add(index)
                self._rely_on(self.facts[index].support)
        return support is not None

    # -- the outcome

    @property
    def used_invariants(self) -> set[int]:
        return {number for index in self._support if (number := self.facts[index].invariant) is not None}

    @property
    def used_fair_steps(self) -> list[FairStep]:
        return [fair for fair in self.fair_steps if any(self.facts[index].fair is fair for index in self._support)]

    @property
    def unsettled(self) -> tuple[str, ...]:
        """The names of the variables that may keep changing."""
        return tuple(self.solver.system.variables[variable][0] for variable in self._moving_variables())

    @property
    def settled(self) -> tuple[SettledVariable, ...]:
        """The variables that stop changing, in that order, followed by those that do so in part."""
        partly = (measure.variable for measure in self._settled if measure.variable is not None)
        variables = dict.fromkeys([*self._frozen, *partly])
        return tuple(
            SettledVariable(
                self.solver.system.variables[variable][0], self._trend(variable), variable not in self._frozen
            )
            for variable in variables
            if any(self._writes(action, variable) for action in self.solver.actions)
        )

    def _trend(self, variable: int) -> Trend:
        measures = [measure for measure in self._settled if measure.variable == variable]
        trends: set[Trend] = {self._settled[measure] if measure.is_ordered else "monotone" for measure in measures}
        return "monotone" if len(trends) > 1 else next(iter(trends), "follows")
