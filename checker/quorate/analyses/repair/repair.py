"""`mend`: which small changes of a model's text keep every promise?

Candidates are made of the model's own words, and looked at in the order of what they cost their reader. Most are
refused because a failure that is known would happen all the same; the others by a search of all states, which gives one
more failure. What is left is compared by how much of what went well is still possible.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from operator import itemgetter
from pathlib import Path
from typing import Any

from quorate.analyses.repair.call_samples import Calls, NotedCalls, Taken
from quorate.analyses.repair.candidates import Candidate, Candidates
from quorate.analyses.repair.declaration_edits import changed_declarations, full_network
from quorate.analyses.repair.edit_pairs import pairs
from quorate.analyses.repair.mutant_schema import (
    Failure,
    GoodStep,
    Judgement,
    Switched,
    Words,
    in_force,
    share_of,
    steps_by_action,
)
from quorate.analyses.repair.preserved_behaviors import well_behaved
from quorate.analyses.repair.proposals import ALIKE, KEPT, Found, Proposals
from quorate.analyses.repair.ranking import CHANGES, Prices, forbids
from quorate.analyses.repair.repair_target import Subject
from quorate.analyses.repair.results import Mend, MendResult
from quorate.codegen.kernel import build_kernel
from quorate.data.errors import UsageError
from quorate.execution.missing_guard_hints import FULL_NETWORK_CURE
from quorate.execution.state_estimation import step_between
from quorate.host.cache import default_cache_dir
from quorate.language.model import Model, instance
from quorate.language.state import State
from quorate.search.bfs import Search
from quorate.search.exploration import why_stopped
from quorate.search.limits import Limits

SECONDS = 60.0
INTERRUPTED = "it was interrupted"
MOST_STATES = 50_000
"""The states in which it is looked for what goes well."""
SAMPLE, CLOSER = 40, 300
"""The states from which native Python takes good steps, and those from which compiled steps are taken."""
EACH = 60
"""The good steps by one action that every change is tried on."""
FIRST, LARGEST = 20, 150
"""The candidates that are compiled together: few at first, since each failure that they give refuses others."""
LATEST = 30
"""The failures that a candidate is tried on before its search, the latest of those that are known."""


def mend(
    model: Model | type[Model],
    *,
    faults: Mapping[str, Any] | None = None,
    max_time: float = SECONDS,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] = lambda: False,
) -> MendResult:
    """Look for small changes of a model's text after which it keeps every promise.

    With `faults`, as `with_faults` takes them, it is to keep them in an environment that fails. At the end of
    `max_time`, in seconds, and when `interrupted`, the result has what was found so far.

    Raises UsageError for a model in which nothing is to be mended, LoadError for one that does not compile.
    """
    given = instance(model)
    if "fault_actions" in vars(type(given)):
        hint = "give it the model itself, and the faults as mend(Model, faults={'crash': 1})"
        raise UsageError("a model with faults has no text to change", hint=hint)
    subject = Subject(type(given), given.parameters_in_use, faults or {})
    folder = cache_dir or default_cache_dir()
    until = time.perf_counter() + max_time
    with Switched(subject, [], folder, interrupted) as base:
        try:
            first = base.judge(0, Limits(max_time=max_time))
        except KeyboardInterrupt:
            first = Judgement(unknown=INTERRUPTED)
        if first.failure is None:
            if first.unknown is not None:
                return MendResult(subject.cls.__name__, base.model.parameter_values, "", (), 0, first.unknown)
            hint = "mend is for a model whose check fails"
            raise UsageError(f"there is nothing to mend in {subject.cls.__name__}", hint=hint)
        if full := full_network(first.failure.site, base.model):
            message = f"{first.failure.broken} fails because self.{full} is full, which is a bound and no protocol bug"
            raise UsageError(message, hint=FULL_NETWORK_CURE)
        tried = 0
        if subject.cls._has_database:
            # a lock, a level or a WHERE says what a transaction needs better than a condition of a step does
            from quorate.analyses.repair.transaction_edits import mended_transactions

            with closing(_good_part(base, folder)) as good:
                needed = {name for name, taken in steps_by_action(good) if taken}
            found = [*mended_transactions(subject, folder, interrupted, lambda: until - time.perf_counter(), needed)]
            tried = len(found)
            if changes := tuple(change for some in found for change in some):
                names = type(base.model).__name__, base.model.parameter_values, first.failure.broken
                return MendResult(*names, changes, tried)
        return _Mending(subject, base, first.failure, folder, until, tried).result()


def _good_part(base: Switched, folder: Path) -> Search:
    """The states that are reached while every promise is kept."""
    kernel = build_kernel(well_behaved(base.kernel.system), folder)
    search = Search(kernel, base.starts.states, list(base.starts.dropped), Limits(max_states=MOST_STATES), threads=1)
    search.interrupted = base.interrupted
    why_stopped(search.run)
    return search


class _Mending:
    """One search for changes."""

    def __init__(
        self, subject: Subject, base: Switched, first: Failure, folder: Path, until: float, tried: int
    ) -> None:
        self.subject, self.base, self.folder, self.until = subject, base, folder, until
        self.failures: list[Failure] = []
        self.calls: list[Calls] = []
        self.found: dict[tuple[Judgement, tuple[bool, ...]], list[Found]] = {}
        self.tried = tried
        self.shared: list[str] = []
        self.situations = NotedCalls(base.model, subject.methods)
        self._learn(first)

    def result(self) -> MendResult:
        """The answer."""
        stopped, changes = "", tuple[Mend, ...]()
        with closing(_good_part(self.base, self.folder)) as good:
            try:
                self._see(good)
                if not self._look():
                    stopped = "the time was up"
            except KeyboardInterrupt:
                stopped = INTERRUPTED
            if self.found:
                goes_on = self.failures[0].goes_on
                compared = Proposals(self.subject, self.base, good, self.watched, self.folder, goes_on=goes_on)
                changes = compared.best([*self.found.values()])
        model = self.base.model
        return MendResult(
            type(model).__name__,
            model.parameter_values,
            self.failures[0].broken,
            changes,
            self.tried,
            stopped,
            tuple(self.shared),
        )

    # -- what is known

    def _state(self, packed: Words) -> State:
        return self.base.kernel.codec.decode(packed, self.base.model.variables)

    def _learn(self, failure: Failure) -> None:
        """Keep a failure, and the calls in it if the model fails so as it is, too. A run that goes on can only be
        compared with others of its kind."""
        is_first = not self.failures
        if failure.goes_on and not (is_first or self.failures[0].goes_on):
            return
        self.failures.append(failure)
        steps = list(self._steps(failure))
        # a run may go on only because a change keeps something from happening that is due
        if None not in steps and (is_first or not failure.goes_on):
            self.calls.append(self.situations.in_failure(step for step in steps if step is not None))

    def _steps(self, failure: Failure) -> Iterator[Taken | None]:
        """The steps of a failure as native Python takes them; None for one that only a changed model takes."""
        model, names = self.base.model, [action.name for action in self.base.kernel.system.actions]
        states = [self._state(packed) for packed in failure.states]
        for action, old, new in zip(failure.actions, states, states[1:], strict=False):
            taken = step_between(model, old, new, names[action])
            yield None if taken is None else (old, taken.action, taken.arguments)
        if len(failure.actions) == len(states):
            name = names[failure.actions[-1]]
            last = next((step for step in model.transitions(states[-1], only=name) if step.fault is not None), None)
            yield None if last is None else (states[-1], name, last.arguments)

    def _see(self, good: Search) -> None:
        """Learn from the states that are reached while every promise is kept."""
        self.steps_taken = dict(steps_by_action(good))
        self.good = list(self._good_steps(good))
        for calls in self.calls[:1]:
            self.situations.note(calls)
        encode = self.base.kernel.codec.encode
        for old in self._some_states(good, SAMPLE):
            states = {old, *(new for _, new in good.expander.steps(old))}
            self.situations.good(self._state(old), lambda new, states=states: encode(new) in states)  # type: ignore[misc]
        self.watched = self.base.mask(lambda name: name in self.subject.spoken_of)

    @staticmethod
    def _some_states(good: Search, most: int) -> Iterator[Words]:
        count = good.store.count
        return map(good.store.state, range(0, count, max(1, count // most)))

    def _good_steps(self, good: Search) -> Iterator[GoodStep]:
        """Some steps that break no promise. What happens seldom counts as much as what happens all the time."""
        by_action: dict[int, list[GoodStep]] = {}
        for old in self._some_states(good, CLOSER):
            for action, new in good.expander.steps(old):
                by_action.setdefault(action, []).append((old, action, new))
        for steps in by_action.values():
            yield from steps[:: -(-len(steps) // EACH)]

    # -- candidates

    def _look(self) -> bool:
        """Look at all candidates that can be among the best. False if the time is up before."""
        methods = self.subject.methods
        goes_on = self.failures[0].goes_on
        known = len(self.calls)
        self._look_without(Candidates(self.base.model, methods, self.situations, goes_on=goes_on).without())
        for calls in self.calls[known:]:
            # another way to fail may need a change elsewhere, too
            self.situations.note(calls)
        made = Candidates(self.base.model, methods, self.situations, goes_on=goes_on)
        prices = Prices(self.subject, self.base.model)
        priced = [(prices.of(one), one) for one in made.all()]
        priced += [(one.size, one) for one in self._declared()]
        if not self._look_at(priced):
            return False
        return bool(self.found) or self._look_at(pairs(priced, self.calls))

    def _declared(self) -> Iterator[Candidate]:
        return changed_declarations(self.subject.cls, self.subject.faults, self.subject.spoken_of)

    def _look_at(self, priced: list[tuple[float, Candidate]]) -> bool:
        """Look at some candidates, the cheapest first. False if the time is up before."""
        waiting, size = sorted(priced, key=itemgetter(0), reverse=True), FIRST
        while waiting and not self._is_enough(waiting[-1][0]):
            chunk: list[tuple[float, Candidate]] = []
            while waiting and len(chunk) < size:
                cost, one = waiting.pop()
                self.tried += 1
                if not self._fails_anyway(one):
                    chunk.append((cost, one))
            size = min(LARGEST, 2 * size)
            if not self._judge(chunk):
                return False
        return True

    def _look_without(self, steps: Mapping[str, Candidate]) -> None:
        """Find out which steps every failure needs. One that does without a step refuses all that is done about it."""
        names = list(steps)
        changes = [one.edits for one in steps.values()]
        for index, switched, number in in_force(self.subject, changes, self.folder, self.base.interrupted):
            left = self.until - time.perf_counter()
            judgement = Judgement(unknown="no time")
            if left > 0:
                judgement = switched.judge(number, Limits(max_time=left), runs=self.failures[0].goes_on or None)
            if judgement.failure is not None:
                self._learn(judgement.failure)
            elif judgement.unknown is None:
                self.shared.append(names[index])

    def _fails_anyway(self, one: Candidate) -> bool:
        """True if a change makes no difference to some known failure."""
        return bool(one.conditions) and not all(
            any(condition.changes(calls) for condition in one.conditions) for calls in self.calls
        )

    def _is_enough(self, cost: float) -> bool:
        """True if nothing that costs so much can be among the best: a search makes no candidate cheaper."""
        known = sorted(alike[0].cost for alike in self.found.values())
        return len(known) >= KEPT and cost >= known[KEPT - 1]

    def _judge(self, chunk: list[tuple[float, Candidate]]) -> bool:
        """Search all states with each of some candidates. False if the time is up."""
        changes = [one.edits for _, one in chunk]
        for index, switched, number in in_force(self.subject, changes, self.folder, self.base.interrupted):
            left, (cost, one) = self.until - time.perf_counter(), chunk[index]
            if left <= 0:
                return False
            if self._is_enough(cost):
                return True
            # with another type of a variable, states are packed otherwise
            is_alike = switched.kernel.system.variables == self.base.kernel.system.variables
            if self._fails_anyway(one) or (
                is_alike and any(switched.repeats(number, f) for f in self.failures[-LATEST:])
            ):
                continue
            judgement = switched.judge(number, Limits(max_time=left), runs=self.failures[0].goes_on or None)
            if judgement.failure is None and judgement.unknown is None:
                # what is known now was an estimate before
                kept = switched.kept(number, self.good, self.watched) if is_alike else (True,) * len(self.good)
                keeps = share_of(kept, self.good)
                cost += CHANGES * (1 - keeps) - forbids(one)
                self._keep(Found(one, judgement, cost, kept, keeps))
            elif judgement.failure is not None and is_alike:
                self._learn(judgement.failure)
        return time.perf_counter() < self.until

    def _keep(self, one: Found) -> None:
        """Keep a candidate that keeps every promise, beside those that do the same. One that forbids an action is
        none."""
        never = {name for name, taken in one.judgement.steps if self.steps_taken.get(name) and not taken}
        if never <= one.candidate.joined:
            # of what happens at last the states say nothing, but the steps do
            does = one.judgement, one.kept if self.failures[0].goes_on else ()
            alike = [*self.found.get(does, []), one]
            self.found[does] = sorted(alike, key=lambda found: found.cost)[:ALIKE]
