"""`how_likely`: how likely something is in a model, and how long it takes."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from fractions import Fraction
from pathlib import Path

import numpy as np

from quorate.analyses.probabilistic import ask_for_scipy
from quorate.analyses.probabilistic.end_components import without_unfair_traps
from quorate.analyses.probabilistic.mdp import DecisionProcess, Schedule, Subset
from quorate.analyses.probabilistic.mdp_builder import ExploredProcess
from quorate.analyses.probabilistic.most_probable_path import likeliest
from quorate.analyses.probabilistic.reachability_and_rewards import Bounds, ever, expected, within
from quorate.analyses.probabilistic.results import Answer, ChanceResult, Estimate
from quorate.codegen.batch_predicates import Bulk
from quorate.compiler.build import Build, build_of
from quorate.data.errors import REPORT, InternalError, NothingCheckedError, ParameterError, UsageError, nearest
from quorate.data.trace import Trace
from quorate.host.interrupt import Interrupt
from quorate.language.model import Model
from quorate.language.params import resolve
from quorate.language.properties.base import Property
from quorate.language.properties.probabilistic import Question
from quorate.language.types import versions_in
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, memory_to_use
from quorate.search.replay import Replay
from quorate.search.verdicts import cuts_of

SCHEDULES = {"free": (Schedule.LEAST, Schedule.GREATEST), "uniform": (Schedule.UNIFORM,)}
"""Who may decide about the next step, by the name of the schedule."""
MOST_CURVED = 200_000
"""The most choices of a model whose curve is drawn unasked."""
LONGEST_CURVE = 100
NEARLY_SURE = 0.999
FINEST_RATE = 1000
"""Of rates that were measured, the largest denominator beside the least of them."""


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
    """Answer what a model asks under `@chance` and `@expected`: how likely, how long.

    Arguments that are `Random` are drawn. Who acts next is free, so that an answer has a least and a greatest value;
    with `schedule="uniform"` that is chance too, and each step as likely as its action's `rate` says, or as
    `rates` say in its place, such as measured ones.
    `questions` names those to answer. With `runs` each answer has the likeliest run to what it is about. Limits are as
    of `check`: what lies behind them makes the answers less precise.

    Raises NothingCheckedError if there is no question, ParameterError for an unknown one, LoadError as `check` does,
    UsageError for a model whose steps fail, or that has versions.
    """
    ask_for_scipy()
    build = build_of(model, cache_dir)
    model = build.model
    if schedule not in SCHEDULES:
        raise UsageError(f"there is no schedule {schedule}", hint=f"it is {' or '.join(SCHEDULES)}")
    known = _known_rates(model, rates or {}, schedule)
    asked = _chosen(model, questions)
    for kind in (version for one in model.variables.values() for version in versions_in(one)):
        # a step that only makes a version leads back to a state that is equal, and would count as none
        hint = "declare it as an Int(0, most), with a Bound that limits the search"
        raise UsageError(f"there are no chances with {kind.in_words()}, which grows for ever", hint=hint)
    began = time.perf_counter()
    conditions = _Conditions(build, asked)
    limits = Limits(max_states, None, max_time, memory_to_use() if max_memory is None else max_memory)
    with (
        Interrupt() if interrupted is None else nullcontext(interrupted) as stop,
        Exploration(build, (), limits, stop, threads=threads) as run,
    ):
        stopped = run.run()
        if run.search.tally.violations:
            hint = "`quorate check` shows how; a model that fails has no chances"
            raise UsageError(f"a step of {type(model).__name__} fails", hint=hint)
        chain = ExploredProcess(run, build.cache_dir, idle=schedule == "uniform", rates=known)
        solver = _QuestionSolver(chain, conditions.values(run), SCHEDULES[schedule], runs=runs)
        return ChanceResult(
            model=type(model).__name__,
            parameters=model.parameter_values,
            schedule=schedule,
            answers=tuple(solver.answer(question) for question in asked),
            states=run.search.store.count,
            steps=chain.graph.edges,
            cuts=cuts_of(model, run.kernel, run.search, run.first.cuts),
            stopped=stopped,
            seconds=time.perf_counter() - began,
        )


def _known_rates(model: Model, rates: Mapping[str, float | Fraction], schedule: str) -> dict[str, Fraction]:
    """Rates as fractions that are easy to reckon with. Raises ParameterError for an action that there is not."""
    if rates and schedule != "uniform":
        raise UsageError("rates say who acts next, and that is free", hint='add schedule="uniform"')
    actions = [action.name for action in model.actions]
    for name, rate in rates.items():
        if name not in actions:
            raise ParameterError(f"{type(model).__name__} has no action {name}", hint=nearest(name, actions))
        if not 0 < rate < float("inf"):
            raise ParameterError(f"the rate of {name} is {rate}", hint="it is more than 0")
    least = min(rates.values(), default=1)
    return {name: Fraction(rate / least).limit_denominator(FINEST_RATE) for name, rate in rates.items()}


def _chosen(model: Model, names: Sequence[str] | None) -> tuple[Question, ...]:
    """The questions with these names, or all. Refuses those that nothing could answer."""
    asked = {question.name: question for question in model._chance_questions()}
    if not asked:
        hint = "write @chance above a method that says whether something has happened"
        raise NothingCheckedError(f"{type(model).__name__} asks for no chance", hint=hint)
    for name in names or ():
        if name not in asked:
            hint = nearest(name, asked) or f"it asks {', '.join(asked)}"
            raise ParameterError(f"{type(model).__name__} has no question {name}", hint=hint)
    chosen = tuple(question for name, question in asked.items() if names is None or name in names)
    actions = [action.name for action in model.actions if action.kind != "init"]
    for question in chosen:
        if isinstance(question.reward, str) and question.reward not in actions:
            hint = nearest(question.reward, actions) or f"its actions are {', '.join(actions)}"
            message = f"{question.name} counts steps of {question.reward}, and there is no such action"
            raise ParameterError(message, hint=hint)
    return chosen


class _Conditions:
    """The conditions that the questions are about, compiled. Raises LoadError with all their mistakes."""

    def __init__(self, build: Build, asked: Sequence[Question]) -> None:
        found = [question.predicate for question in asked]
        found += [question.reward for question in asked if callable(question.reward)]
        self.functions = tuple(dict.fromkeys(found))
        system = build.system([Property("reachable", function) for function in self.functions])
        self.bulk = Bulk(replace(system, actions=(), constraints=()), build.cache_dir)

    def values(self, run: Exploration) -> dict[Callable[..., bool], Subset]:
        """In which states each is true. The two states that a `ExploredProcess` adds have none of them."""
        store, result = run.search.store, {}
        for number, function in enumerate(self.functions):
            values = np.frombuffer(self.bulk.values(number, store.states_address, store.count), bool)
            if len(values) < store.count:
                hint = "write @invariant above it, and `quorate check` shows where"
                raise UsageError(f"{function.__name__} fails in some state", hint=hint)
            result[function] = np.append(values, [False, False])
        return result


class _QuestionSolver:
    """Answers questions about one chain, for each of the schedules."""

    def __init__(
        self,
        chain: ExploredProcess,
        conditions: dict[Callable[..., bool], Subset],
        schedules: tuple[Schedule, ...],
        *,
        runs: bool,
    ) -> None:
        self.chain, self.conditions, self.schedules, self.runs = chain, conditions, schedules, runs

    def answer(self, question: Question) -> Answer:
        """The answer to a question."""
        goal = self.conditions[question.predicate]
        most = None if question.within is None else resolve(question.within, self.chain.model.parameters_in_use)
        curve = tuple(self._curve(question, goal, most))
        ends = curve[-1] if most is not None else [self._estimated(question, goal, s) for s in self.schedules]
        return Answer(
            name=question.name,
            kind=question.kind,
            doc=question.doc,
            counted=question.counted,
            within=most,
            least=ends[0],
            greatest=ends[-1],
            never=not goal.any(),
            curve=curve,
            run=self._run(question, goal) if self.runs else None,
        )

    def _run(self, question: Question, goal: Subset) -> tuple[Trace, float] | None:
        """The likeliest run to the goal, replayed natively, and its chance."""
        chain = self.chain
        found = likeliest(chain.process, chain.start, goal, self.schedules[-1])
        if found is None:
            return None
        path, chance = found
        search = chain.run.search
        replay = Replay(chain.model, chain.run.kernel, search, ())
        # the first state stands for the choice among the initial ones
        states = [replay.decode(search.store.state(number)) for number in path[1:]]
        return replay.trace("reachable", question.name, states), chance

    def _estimated(self, question: Question, goal: Subset, schedule: Schedule) -> Estimate:
        if question.kind == "expected":
            process, goal, unknown, counted, start = self._fairly(question, goal, schedule, Schedule.GREATEST)
            return _estimate(expected(process, goal, unknown, counted, schedule), start)
        process, goal, unknown, _, start = self._fairly(question, goal, schedule, Schedule.LEAST, endless=True)
        return _estimate(ever(process, goal, unknown, schedule), start)

    def _fairly(
        self, question: Question, goal: Subset, schedule: Schedule, late: Schedule, *, endless: bool = False
    ) -> tuple[DecisionProcess, Subset, Subset, Subset, int]:
        """The process, its goal, its unknown states, the choices that count, and where it starts.

        Whoever wants the goal `late` must still be fair, so the traps that fairness forbids are taken out: those
        without a choice that counts, or all if they are to be `endless`.
        """
        chain, counted = self.chain, self._counted(question)
        unknown = chain.unknown & ~goal
        if schedule is not late or not chain.process.groups.any():
            return chain.process, goal, unknown, counted, chain.start
        process, places, order = without_unfair_traps(chain.process, ~goal, ~counted | endless)
        goal, unknown = (np.bincount(places, some, process.states) > 0 for some in (goal, unknown))
        return process, goal, unknown, counted[order], int(places[chain.start])

    def _curve(self, question: Question, goal: Subset, most: int | None) -> Iterator[tuple[Estimate, Estimate]]:
        """How likely it has happened after 0, 1, 2, ... steps that count: as many as asked for, or until it is nearly
        sure. A large model is asked for it only with `within=`."""
        if most is None and (question.kind == "chance" or len(self.chain.actions) > MOST_CURVED):
            return
        levels = [self._levels(question, goal, schedule) for schedule in self.schedules]
        for _ in range(LONGEST_CURVE if most is None else most + 1):
            ends = [next(level) for level in levels]
            yield ends[0], ends[-1]
            if most is None and ends[0].low >= NEARLY_SURE:
                return

    def _levels(self, question: Question, goal: Subset, schedule: Schedule) -> Iterator[Estimate]:
        process, goal, unknown, counted, start = self._fairly(question, goal, schedule, Schedule.LEAST)
        return (_estimate(bounds, start) for bounds in within(process, goal, unknown, counted, schedule))

    def _counted(self, question: Question) -> Subset:
        """The choices that count."""
        if isinstance(question.reward, str):
            numbers = [n for n, action in enumerate(self.chain.system.actions) if action.name == question.reward]
            return np.isin(self.chain.actions, numbers)
        if question.reward is None:
            return self.chain.actions >= 0
        return self.conditions[question.reward][self.chain.process.owner]


def _estimate(bounds: Bounds, at: int) -> Estimate:
    """The value of a state."""
    low, high, exact = float(bounds.low[at]), float(bounds.high[at]), bounds.exact.get(at)
    if exact is None and low == high < math.inf:
        exact = Fraction(low)
    if exact is not None and not low <= exact <= high:
        raise InternalError(f"the exact chance {exact} is not between {low} and {high}", hint=REPORT)
    return Estimate(low, high, exact)
