"""Answers the questions of a proof for any number of nodes."""

from __future__ import annotations

import copy
import dataclasses
import functools
import itertools
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, assert_never

import z3

from quorate.analyses.prove.assumptions import constraint_clauses
from quorate.analyses.prove.parameterized import instantiation_hints
from quorate.analyses.prove.parameterized.expressions import AnyEvaluator
from quorate.analyses.prove.parameterized.hypothesis_selection import FewHypotheses
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.statements import AnyStep, step
from quorate.analyses.prove.parameterized.symbolic_parameters import opened
from quorate.analyses.prove.parameterized.values import Value, exists, open_variables
from quorate.analyses.prove.queries import Query, QueryAnswer, reason_of, word
from quorate.compiler.build import Build
from quorate.compiler.compile import compile_inits
from quorate.data.errors import Diagnostic
from quorate.data.reasons.unproved import MayBeBroken, NoFormula, QueryTimedOut, SolverSaid
from quorate.language.properties.base import Property
from quorate.smt.encoding import no_formula
from quorate.smt.terms import Truth, and_, not_, or_, truth
from quorate.smt.values import CannotEncode

STEPS = 150_000
"""How many steps of its own, for each second that a question may take, z3 is given before it is asked in another way.
It takes a million in about a second on a machine with nothing else to do.

A limit in steps does not depend on how busy the machine is, so what is proved once is proved each time."""
MOST_SECONDS = 20.0
"""What z3 shows at all for any number of nodes, it shows in a few seconds."""
BUDGETS = (0.2, 1.0)
"""The fractions of the step limit for successive rounds of all strategies. One strategy often succeeds at once where
another uses up its whole limit, so each gets a short try first."""
FAILURE_SHARE = 0.03
"""The fraction of the step limit for showing that an action cannot fail."""
AGAIN: tuple[tuple[bool, float, Mapping[str, int]], ...] = (
    (True, 1.0, {}),
    (False, 0.25, {"relevancy": 0, "case_split": 1}),
    (True, 0.25, {"random_seed": 1}),
    (False, 0.25, {"random_seed": 2}),
)
"""z3 finds a proof soon or never, so several short tries bring more than a long one. For each: whether it gets only the
hypotheses that a proof at the model's own numbers needs, its share of the steps, and its options."""


class AnyAsker:
    """Answers queries about a model whose `free` parameters have no value. Only a "yes" means anything: a "no" is
    "unknown".

    Raises LoadError for declarations that have no formula then, ParameterError for a name that is no number.
    """

    def __init__(self, build: Build, properties: Sequence[Property], free: Sequence[str]) -> None:
        self.build, sizes = build.once(opened, tuple(free))
        self.model, self.properties = self.build.model, tuple(properties)
        self.system = self.build.system(properties)
        self.few = FewHypotheses(build, self.properties)
        self.world = World(sizes)
        self.before = [self.world.of(kind).unknown(name) for name, kind in self.system.variables]
        self.most_seconds = MOST_SECONDS
        """z3 gets the steps of so many seconds at most. The rest of a question's time is for a busy machine."""
        self.spent = 0
        """The steps that z3 has taken for all questions so far."""
        self._steps: dict[int, AnyStep] = {}
        self._holds: dict[int, Truth] = {}
        self._leads: dict[int, tuple[Any, Any]] = {}
        self._followed: dict[tuple[int, tuple[int, ...]], QueryAnswer] = {}

    def only(self, numbers: Sequence[int]) -> AnyAsker:
        """The same with some of the properties only."""
        made = copy.copy(self)
        made.properties = tuple(self.properties[number] for number in numbers)
        made.system = dataclasses.replace(self.system, properties=tuple(self.system.properties[n] for n in numbers))
        made._holds = {new: self.assumed(old) for new, old in enumerate(numbers)}
        made._followed, made.few = {}, FewHypotheses(self.few.build, made.properties)
        return made

    # -- what has no formula

    def without_formula(self) -> Iterator[Diagnostic]:
        """The parts of actions and initial states without a formula, with their places."""
        for number, action in enumerate(self.system.actions):
            if (refusal := _refusal(partial(self.step, number))) is not None:
                yield no_formula(refusal, self.system, action)
        if (refusal := _refusal(lambda: self.beginnings)) is not None:
            yield Diagnostic("Q801", f"the initial states have no formula: {refusal}")

    def refused(self, goal: int) -> Diagnostic | None:
        """The reason if a property has no formula."""
        refusal = _refusal(partial(self.assumed, goal))
        return None if refusal is None else no_formula(refusal, self.system, self.system.properties[goal])

    # -- formulas

    def holds(self, goal: int, state: list[Value], old: list[Value] | None = None) -> Truth:
        """Whether a property holds of a state without failing."""
        formulas = AnyEvaluator(self.world, self.system, [state, state if old is None else old])
        value = formulas.value(self.system.properties[goal].condition)
        return and_(value, *(not_(fails) for _, fails in formulas.faults))

    def assumed(self, goal: int) -> Truth:
        """A property of the state before a step."""
        if goal not in self._holds:
            self._holds[goal] = self.holds(goal, self.before)
        return self._holds[goal]

    def step(self, action: int) -> AnyStep:
        """A step by an action."""
        if action not in self._steps:
            self._steps[action] = step(self.world, self.system, action, self.before)
        return self._steps[action]

    @functools.cached_property
    def beginnings(self) -> tuple[AnyStep, ...]:
        """The initial states: as declared, or as the `@init` methods make them."""
        declared = [self._declared(name) for name in self.model.variables]
        inits = compile_inits(self.model)
        if not inits.actions:
            return (AnyStep(True, declared),)
        return tuple(step(self.world, inits, number, declared) for number in range(len(inits.actions)))

    def _declared(self, name: str) -> Value:
        """The value that a variable is declared with; an unknown one, if it is left to an `@init` method."""
        kind, init = self.world.of(dict(self.system.variables)[name]), self.model._declared[name].init
        return kind.unknown(f"unset {name}") if init is ... else kind.initial(init)

    # -- answers

    def answer(self, query: Query) -> QueryAnswer:
        """Answer a query. What has no formula, and what z3 itself cannot do, is unknown."""
        began = time.perf_counter()
        try:
            match query.kind:
                case "trivial":
                    return self._trivial(query, began)
                case "first":
                    return self._first(query, began)
                case "idle":
                    assumed = {number: self.assumed(number) for number in query.hypotheses}
                    enabled = self.step(query.action).enabled
                    return self._ask([enabled], assumed, query, began, briefly=True)
                case "step":
                    return self._step(query, began)
                case "no failure":
                    return self._no_failure(query, began)
                case _:
                    assert_never(query.kind)
        except CannotEncode as refusal:
            return QueryAnswer("unknown", time.perf_counter() - began, why=NoFormula(str(refusal)))
        except z3.Z3Exception as error:
            return QueryAnswer("unknown", time.perf_counter() - began, why=SolverSaid(str(error)))

    def _trivial(self, query: Query, began: float) -> QueryAnswer:
        """Whether a property holds of every state of the types."""
        if self.properties[query.goal].kind == "step_invariant":
            return QueryAnswer("no", 0.0)
        return self._ask([not_(self.assumed(query.goal))], {}, query, began, briefly=True)

    def _first(self, query: Query, began: float) -> QueryAnswer:
        """Whether a property holds of all initial states."""
        if self.properties[query.goal].kind == "step_invariant":
            return QueryAnswer("yes", 0.0)
        for first in self.beginnings:
            answer = self._ask([first.enabled, not_(self.holds(query.goal, first.after))], {}, query, began)
            if answer.status != "yes":
                return answer
        return QueryAnswer("yes", time.perf_counter() - began)

    def _step(self, query: Query, began: float) -> QueryAnswer:
        """Whether a property holds after a step from a state in which the hypotheses do."""
        assumed = {number: self.assumed(number) for number in query.hypotheses}
        is_step_invariant = self.properties[query.goal].kind == "step_invariant"
        if not is_step_invariant:
            follows = self._follows(query, {number: claim for number, claim in assumed.items() if number > query.goal})
            if follows.status == "yes":
                return follows
        taken = self.step(query.action)
        broken = not_(self.holds(query.goal, taken.after, self.before if is_step_invariant else None))
        has_full_budget = min(query.seconds, self.most_seconds) >= MOST_SECONDS
        for budget, way in itertools.product(BUDGETS if has_full_budget else (1.0,), query.ways):
            one_way = dataclasses.replace(query, ways=(way,))
            answer = self._insisting([taken.enabled, broken], assumed, one_way, began, budget)
            if answer.status == "yes":
                break
        return answer

    def _insisting(
        self, claims: list[Truth], assumed: Mapping[int, Truth], query: Query, began: float, budget: float
    ) -> QueryAnswer:
        """Ask about a step. Where z3 goes astray, and there is a proof at the model's own numbers, ask `AGAIN`."""
        answer = self._ask(claims, assumed, query, began, share=budget)
        is_astray = isinstance(answer.why, QueryTimedOut)
        if is_astray and (few := self.few.needed(query.goal, query.action, query.hypotheses)) is not None:
            for is_few, share, options in AGAIN:
                told = {number: assumed[number] for number in few} if is_few else assumed
                again = self._ask(claims, told, query, began, share=budget * share, options=options)
                if again.status == "yes":
                    return again
        return dataclasses.replace(answer, seconds=time.perf_counter() - began)

    def _no_failure(self, query: Query, began: float) -> QueryAnswer:
        """Ask whether an action cannot fail where the hypotheses and constraints hold; if it may, find the site."""
        failures = self._failures(query.action)
        if not failures:
            return QueryAnswer("yes", 0.0)
        assumed = {number: self.assumed(number) for number in query.hypotheses} | self._constraints
        answer = self._ask([or_(*failures.values())], assumed, query, began, share=FAILURE_SHARE)
        if answer.status == "yes" or len(failures) == 1:
            return dataclasses.replace(answer, site=next(iter(failures)))
        core = set[int]()
        for site, fails in failures.items():
            answer = self._ask([fails], assumed, query, began, share=FAILURE_SHARE)
            if answer.status != "yes":
                return dataclasses.replace(answer, site=site)
            core.update(answer.core)
        return dataclasses.replace(answer, core=tuple(sorted(core)))

    def _failures(self, action: int) -> dict[int | None, Truth]:
        """Return the conditions under which an action, or a constraint on its successor, may fail, by site."""
        taken, by_site = self.step(action), dict[int | None, Truth]()
        evaluator = AnyEvaluator(self.world, self.system, [taken.after, taken.after])
        for constraint in self.system.constraints:
            evaluator.value(constraint.condition)
        for site, fails in (*taken.failures, *((site, and_(taken.enabled, one)) for site, one in evaluator.faults)):
            if fails is not False:
                by_site[site] = or_(by_site.get(site, False), exists(open_variables(fails), fails))
        return by_site

    @functools.cached_property
    def _constraints(self) -> dict[int, Truth]:
        """The constraint clauses in the state before a step. Clause `n` has the key `~n`."""
        evaluator = AnyEvaluator(self.world, self.system, [self.before, self.before])
        return {~n: evaluator.value(clause.condition) for n, clause in enumerate(constraint_clauses(self.system))}

    def _follows(self, query: Query, later: Mapping[int, Truth]) -> QueryAnswer:
        """Whether a property is true wherever those listed after it are: then it is after each step, as they are.

        It may rest on later ones only, for else two could rest on each other in one and the same state.
        """
        key = query.goal, tuple(later)
        if key not in self._followed:
            broken = not_(self.assumed(query.goal))
            began = time.perf_counter()
            self._followed[key] = self._ask([broken], later, query, began, briefly=True)
            return self._followed[key]
        return dataclasses.replace(self._followed[key], seconds=0.0)

    def _ask(
        self,
        claims: list[Truth],
        assumed: Mapping[int, Truth],
        query: Query,
        began: float,
        *,
        briefly: bool = False,
        share: float = 1.0,
        options: Mapping[str, int] | None = None,
    ) -> QueryAnswer:
        """Whether the claims contradict each other where the hypotheses hold: "yes" or "unknown".

        z3 is asked in the ways of the query, each time first with only those hypotheses that speak of nothing else than
        the claims do. A proof can do without what is asked `briefly`: by matching patterns, with a tenth of the steps.
        Else z3 gets a `share` of them.
        """
        steps = max(1, int(share * min(query.seconds, self.most_seconds) * STEPS / (10 if briefly else 1)))
        # in a context of its own z3 takes the same steps, whatever it was asked before
        asked, own = self.world.names(claims), z3.Context()
        close = {number: claim for number, claim in assumed.items() if self.world.mentioned(claim).names <= asked}
        spent = self.spent
        for matching in (True,) if briefly else query.ways:
            for told in (close, assumed) if len(close) < len(assumed) else (assumed,):
                facts = self.world.facts([*claims, *told.values()], counted=not matching)
                asked_now, assumed_now = list(map(truth, claims)), {n: truth(one) for n, one in told.items()}
                if matching:
                    asked_now, known = instantiation_hints.opened(asked_now)
                    facts += known
                    assumed_now = {number: self._led(one) for number, one in assumed_now.items()}
                labels = {f"hypothesis {number}": number for number in told}
                implied = [z3.Implies(z3.Bool(label), assumed_now[number]) for label, number in labels.items()]
                solver = self._solver(own, matching, steps, began + query.seconds - time.perf_counter())
                solver.set(**options or {})
                solver.add(*(formula.translate(own) for formula in (*facts, *asked_now, *implied)))
                status = word(solver.check(*(z3.Bool(label, own) for label in labels)))
                # all solvers of a context share the number
                self.spent = spent + solver.statistics().get_key_value("rlimit count")
                if status == "yes":
                    core = tuple(sorted(labels[str(label)] for label in solver.unsat_core()))
                    return QueryAnswer("yes", time.perf_counter() - began, core=core)
                why = reason_of(solver, status) or MayBeBroken()
        return QueryAnswer("unknown", time.perf_counter() - began, why=why)

    def _led(self, formula: Any) -> Any:
        """A hypothesis as z3 gets along with it by matching patterns."""
        number = formula.get_id()
        if number not in self._leads:
            # the formula is kept, so that no other gets its number
            self._leads[number] = formula, instantiation_hints.led(formula)
        return self._leads[number][1]

    @staticmethod
    def _solver(context: Any, matching: bool, steps: int, seconds: float) -> Any:
        """A solver with so many steps, and some seconds at most; one that matches patterns alone finds proofs only."""
        made = z3.SimpleSolver(ctx=context) if matching else z3.Solver(ctx=context)
        made.set("rlimit", steps)
        made.set("timeout", max(1, int(seconds * 1000)))
        if matching:
            # cases are split in the order of the formula, as Boogie has it done
            made.set(mbqi=False, auto_config=False, case_split=3)
        return made


def _refusal(formula: Callable[[], Any]) -> CannotEncode | None:
    """The reason if there is no formula."""
    try:
        formula()
    except CannotEncode as refusal:
        return refusal
    except z3.Z3Exception as error:
        return CannotEncode(f"z3 says: {error}")
    return None
