"""`how_likely`: reachability probabilities and expected step counts for a model's probabilistic properties."""

import math
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from pathlib import Path

import numpy as np

from quorate.codegen.batch_predicates import BatchPredicates
from quorate.compiler.build import ModelBuild, as_build
from quorate.compiler.pick_refusal import refuse_picks
from quorate.data.errors import (
    BUG_REPORT_HINT,
    InternalError,
    NothingCheckedError,
    ParameterError,
    UsageError,
    did_you_mean,
)
from quorate.data.trace import Trace
from quorate.extensions.probabilistic import require_scipy
from quorate.extensions.probabilistic.end_components import collapse_unfair_end_components
from quorate.extensions.probabilistic.mdp import Mask, MdpScheduler, SparseMdp
from quorate.extensions.probabilistic.mdp_builder import ExploredMdp
from quorate.extensions.probabilistic.most_probable_path import most_probable_path
from quorate.extensions.probabilistic.reachability_and_rewards import (
    ValueBounds,
    bounded_reach,
    expected_reward,
    reach_probability,
)
from quorate.extensions.probabilistic.results import Answer, ChanceResult, Estimate
from quorate.host.interrupt import stop_signal
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.model import Model
from quorate.language.params import evaluate_constant
from quorate.language.properties.base import Property
from quorate.language.properties.probabilistic import MdpQuery
from quorate.language.types import version_types
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.replay import TraceReplayer
from quorate.search.verdicts import collect_cuts

SCHEDULERS = {"free": (MdpScheduler.MIN, MdpScheduler.MAX), "uniform": (MdpScheduler.UNIFORM,)}
MAX_CURVE_CHOICES = 200_000
"""The maximum number of MDP choices for which the distribution curve is computed without `within=`."""
MAX_CURVE_POINTS = 100
CURVE_END_PROBABILITY = 0.999
MAX_RATE_DENOMINATOR = 1000
"""The largest denominator used to approximate a measured rate, relative to the smallest rate."""


def how_likely(
    model: Model | type[Model],
    *,
    questions: Sequence[str] | None = None,
    schedule: str = "free",
    rates: Mapping[str, float | Fraction] | None = None,
    runs: bool = False,
    max_states: int | None = None,
    max_time: float | None = None,
    max_memory: int | None = None,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] | None = None,
    threads: int | None = None,
) -> ChanceResult:
    """Compute a model's `@chance` probabilities and `@expected` step counts.

    `Random` arguments are probabilistic. By default the choice of the next action is nondeterministic, so each answer
    has a minimum and a maximum over all schedulers. With `schedule="uniform"` that choice is random too, weighted by
    each action's `rate`; `rates` overrides these weights by action name, for example with measured values.

    `questions` names the properties to compute (default: all). With `runs`, each answer includes the most probable
    trace to its goal. The other arguments are as in `check`; states beyond a limit widen the bounds of the answers.

    Raises NothingCheckedError if the model has no probabilistic property, ParameterError for an unknown name, LoadError
    as `check` does, and UsageError if a step of the model fails or the model uses versions.
    """
    require_scipy()
    build = as_build(model, cache_dir)
    model = build.model
    if schedule not in SCHEDULERS:
        raise UsageError(f"unknown schedule {schedule}", hint=f"use {' or '.join(SCHEDULERS)}")
    exact_rates = _normalize_rates(model, rates or {}, schedule)
    selected = _select_properties(model, questions)
    for kind in (version for declared in model._meta.variables.values() for version in version_types(declared)):
        # A step that only creates a version leads back to an equal state, so it would not be counted.
        hint = "declare it as Int(0, limit), with a Bound that limits the search"
        raise UsageError(f"cannot compute probabilities with {kind.noun_phrase()}, which is unbounded", hint=hint)
    if model._meta.fairness and (networks := implicitly_lossy_networks(model)):
        hint = "declare loss=True if only a message that is sent again and again must arrive, or else loss=False"
        raise UsageError(f"a fair scheduler needs to know whether {networks[0]} loses messages", hint=hint)
    started = time.perf_counter()
    conditions = _ConditionEvaluator(build, selected)
    limits = Limits(max_states, None, max_time, default_memory_limit() if max_memory is None else max_memory)
    with (
        stop_signal(interrupted) as stop,
        Exploration(build, (), SearchOptions(limits, stop, threads=threads)) as run,
    ):
        stopped = run.run()
        if run.search.stats.violations:
            TraceReplayer(model, run.kernel, run.search, ()).confirm_faults()
            hint = "run `quorate check` to see the failing step, and fix it first"
            raise UsageError(f"a step of {type(model).__name__} raises an error", hint=hint)
        explored = ExploredMdp(run, build.cache_dir, self_loops=schedule == "uniform", rates=exact_rates)
        solver = _MdpPropertySolver(explored, conditions.evaluate(run), SCHEDULERS[schedule], runs=runs)
        return ChanceResult(
            model=type(model).__name__,
            parameters=model._meta.parameter_values,
            schedule=schedule,
            answers=tuple(solver.solve(prop) for prop in selected),
            states=run.search.store.count,
            steps=explored.graph.edge_count,
            cuts=collect_cuts(model, run.kernel, run.search, run.initial.cuts),
            stopped=stopped,
            seconds=time.perf_counter() - started,
        )


def _normalize_rates(model: Model, rates: Mapping[str, float | Fraction], schedule: str) -> dict[str, Fraction]:
    """Return the rates as simple fractions of the smallest. Raises ParameterError for an invalid action or rate."""
    if rates and schedule != "uniform":
        raise UsageError("rates apply only to the uniform schedule", hint='add schedule="uniform"')
    actions = [action.name for action in model._meta.actions]
    for name, rate in rates.items():
        if name not in actions:
            raise ParameterError(f"{type(model).__name__} has no action {name}", hint=did_you_mean(name, actions))
        if not 0 < rate < float("inf"):
            raise ParameterError(f"the rate of {name} is {rate}", hint="use a finite rate greater than 0")
    smallest = min(rates.values(), default=1)
    return {name: Fraction(rate / smallest).limit_denominator(MAX_RATE_DENOMINATOR) for name, rate in rates.items()}


def _select_properties(model: Model, names: Sequence[str] | None) -> tuple[MdpQuery, ...]:
    """Return the named probabilistic properties, or all. Raises an error if a name is unknown or none exist."""
    declared = {prop.name: prop for prop in model._meta.probabilistic_queries()}
    if not declared:
        hint = "add @chance to a method that returns True in the goal states"
        raise NothingCheckedError(f"{type(model).__name__} has no @chance or @expected property", hint=hint)
    for name in names or ():
        if name not in declared:
            hint = did_you_mean(name, declared) or f"choose from {', '.join(declared)}"
            raise ParameterError(f"{type(model).__name__} has no probabilistic property {name}", hint=hint)
    chosen = tuple(prop for name, prop in declared.items() if names is None or name in names)
    actions = [action.name for action in model._meta.actions if action.kind != "init"]
    for prop in chosen:
        if isinstance(prop.reward, str) and prop.reward not in actions:
            hint = did_you_mean(prop.reward, actions) or f"choose from {', '.join(actions)}"
            message = f"{prop.name} counts steps of {prop.reward}, which is not an action"
            raise ParameterError(message, hint=hint)
    return chosen


class _ConditionEvaluator:
    """The compiled goal and reward conditions of probabilistic properties. Raises LoadError with all diagnostics."""

    def __init__(self, build: ModelBuild, properties: Sequence[MdpQuery]) -> None:
        functions = [prop.predicate for prop in properties]
        functions += [prop.reward for prop in properties if callable(prop.reward)]
        self.functions = tuple(dict.fromkeys(functions))
        system = build.system([Property("reachable", function) for function in self.functions])
        refuse_picks(system, "a probabilistic analysis")
        self.evaluator = BatchPredicates(replace(system, actions=(), constraints=()), build.cache_dir)

    def evaluate(self, run: Exploration) -> dict[Callable[..., bool], Mask]:
        """Return the states that satisfy each condition. The two synthetic states of `ExploredMdp` satisfy none."""
        store, result = run.search.store, {}
        for number, function in enumerate(self.functions):
            values = np.frombuffer(self.evaluator.evaluate(number, store.states_address, store.count), bool)
            if len(values) < store.count:
                hint = "mark it @invariant and run `quorate check` to find that state"
                raise UsageError(f"{function.__name__} raises an error in a reachable state", hint=hint)
            result[function] = np.append(values, [False, False])
        return result


class _MdpPropertySolver:
    """A solver for the probabilistic properties of one MDP, under each of the given schedulers."""

    def __init__(
        self,
        explored: ExploredMdp,
        conditions: dict[Callable[..., bool], Mask],
        schedulers: tuple[MdpScheduler, ...],
        *,
        runs: bool,
    ) -> None:
        self.explored, self.conditions, self.schedulers, self.runs = explored, conditions, schedulers, runs

    def solve(self, prop: MdpQuery) -> Answer:
        goal = self.conditions[prop.predicate]
        horizon = (
            None if prop.within is None else evaluate_constant(prop.within, self.explored.model._meta.parameters_in_use)
        )
        curve = tuple(self._cumulative_curve(prop, goal, horizon))
        extremes = curve[-1] if horizon is not None else [self._solve_unbounded(prop, goal, s) for s in self.schedulers]
        return Answer(
            name=prop.name,
            kind=prop.kind,
            doc=prop.doc,
            counted=prop.reward_name,
            within=horizon,
            least=extremes[0],
            greatest=extremes[-1],
            never=not goal.any(),
            curve=curve,
            run=self._most_probable_trace(prop, goal) if self.runs else None,
        )

    def _most_probable_trace(self, prop: MdpQuery, goal: Mask) -> tuple[Trace, float] | None:
        """Return the most probable trace to the goal, replayed in native Python, and its probability."""
        explored = self.explored
        best = most_probable_path(explored.mdp, explored.start, goal, self.schedulers[-1])
        if best is None:
            return None
        path, probability = best
        search = explored.run.search
        replay = TraceReplayer(explored.model, explored.run.kernel, search, ())
        # Skip the synthetic start state.
        states = [replay.decode(search.store.state(number)) for number in path[1:]]
        return replay.build_trace("reachable", prop.name, states), probability

    def _solve_unbounded(self, prop: MdpQuery, goal: Mask, scheduler: MdpScheduler) -> Estimate:
        if prop.kind == "expected":
            mdp, goal, unknown, counted, start = self._fair_mdp(prop, goal, scheduler, MdpScheduler.MAX)
            return _estimate_for_state(expected_reward(mdp, goal, unknown, counted, scheduler), start)
        mdp, goal, unknown, _, start = self._fair_mdp(prop, goal, scheduler, MdpScheduler.MIN, strict=True)
        return _estimate_for_state(reach_probability(mdp, goal, unknown, scheduler), start)

    def _fair_mdp(
        self, prop: MdpQuery, goal: Mask, scheduler: MdpScheduler, adversary: MdpScheduler, *, strict: bool = False
    ) -> tuple[SparseMdp, Mask, Mask, Mask, int]:
        """Return (MDP, goal states, unexplored states, rewarded choices, start state) with fairness enforced.

        If `scheduler` is the `adversary`, which delays the goal, unfair end components are collapsed. Unless `strict`,
        only those without rewards are collapsed.
        """
        explored, counted = self.explored, self._rewarded_choices(prop)
        unknown = explored.unknown & ~goal
        if scheduler is not adversary or not explored.mdp.groups.any():
            return explored.mdp, goal, unknown, counted, explored.start
        mdp, state_map, order = collapse_unfair_end_components(explored.mdp, ~goal, ~counted | strict)
        goal, unknown = (np.bincount(state_map, mask, mdp.state_count) > 0 for mask in (goal, unknown))
        return mdp, goal, unknown, counted[order], int(state_map[explored.start])

    def _cumulative_curve(self, prop: MdpQuery, goal: Mask, horizon: int | None) -> Iterator[tuple[Estimate, Estimate]]:
        """Yield the minimum and maximum probability of reaching the goal within 0, 1, 2, ... counted steps. Stop at
        `horizon`. Without one, stop at near certainty, and yield nothing for `@chance` or a large model."""
        if horizon is None and (prop.kind == "chance" or len(self.explored.choice_actions) > MAX_CURVE_CHOICES):
            return
        series = [self._bounded_estimates(prop, goal, scheduler) for scheduler in self.schedulers]
        for _ in range(MAX_CURVE_POINTS if horizon is None else horizon + 1):
            extremes = [next(estimates) for estimates in series]
            yield extremes[0], extremes[-1]
            if horizon is None and extremes[0].low >= CURVE_END_PROBABILITY:
                return

    def _bounded_estimates(self, prop: MdpQuery, goal: Mask, scheduler: MdpScheduler) -> Iterator[Estimate]:
        mdp, goal, unknown, counted, start = self._fair_mdp(prop, goal, scheduler, MdpScheduler.MIN)
        return (_estimate_for_state(level, start) for level in bounded_reach(mdp, goal, unknown, counted, scheduler))

    def _rewarded_choices(self, prop: MdpQuery) -> Mask:
        if isinstance(prop.reward, str):
            numbers = [n for n, action in enumerate(self.explored.system.actions) if action.name == prop.reward]
            return np.isin(self.explored.choice_actions, numbers)
        if prop.reward is None:
            return self.explored.choice_actions >= 0
        return self.conditions[prop.reward][self.explored.mdp.owner]


def _estimate_for_state(bounds: ValueBounds, state: int) -> Estimate:
    low, high, exact = float(bounds.low[state]), float(bounds.high[state]), bounds.exact.get(state)
    if exact is None and low == high < math.inf:
        exact = Fraction(low)
    if exact is not None and not low <= exact <= high:
        raise InternalError(f"the exact value {exact} is outside its bounds [{low}, {high}]", hint=BUG_REPORT_HINT)
    return Estimate(low, high, exact)
