"""A model with many changes in its text, compiled once: a variable that never changes says which is in force."""

from __future__ import annotations

import ctypes
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import groupby, pairwise
from operator import and_
from pathlib import Path
from types import TracebackType
from typing import Self, TypeAlias

from quorate.analyses.repair.edits import APART, SWITCH, Edit, refused
from quorate.analyses.repair.preserved_behaviors import digest_of
from quorate.analyses.repair.repair_target import Subject
from quorate.codegen.kernel import kernel_of
from quorate.codegen.kernel_abi import Finding, Job
from quorate.codegen.packing.layout import WORD, own_bits
from quorate.compiler.build import Build
from quorate.compiler.ir import Site
from quorate.data.errors import LoadError, ParameterError
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Violated
from quorate.language.declarations import Int
from quorate.language.loading.property_selection import of_states
from quorate.search.bfs import Search
from quorate.search.exploration import why_stopped
from quorate.search.initial_states import initial
from quorate.search.limits import Limits, StopAtLimit, memory_to_use
from quorate.search.liveness.liveness import Liveness

MOST = 1000
"""The changes that one machine code may have in it. The variable is as wide in each, so that all pack states alike."""
FEW = 5_000
"""The states up to which promises of runs are looked at together with the others."""
Words: TypeAlias = tuple[int, ...]
GoodStep: TypeAlias = tuple[Words, int, Words]
"""A packed state, the number of an action, and the state that it leads to."""


@dataclass(frozen=True)
class Failure:
    """A run to where a promise is broken: its packed states with the switch at 0, and the number of the action of each
    step. The last has none if it fails, at `site`. `broken` says what is wrong there. A run that `goes_on` breaks a
    promise of runs: it comes back to one of its states, or stops in the last."""

    states: tuple[Words, ...]
    actions: tuple[int, ...]
    broken: str
    goes_on: bool = False
    site: Site | None = None


@dataclass(frozen=True)
class Judgement:
    """What a search of all states found of one change: a `failure`, or else why it is no answer (`unknown`), or what
    the model still does: its states, and the steps by action. Only the same states have the same `digest`."""

    failure: Failure | None = None
    unknown: str | None = None
    states: int = 0
    steps: tuple[tuple[str, int], ...] = ()
    digest: int = 0


class Switched:
    """A model with several changes, each a tuple of edits; the first has number 1, and 0 is the model as it is."""

    def __init__(
        self,
        subject: Subject,
        changes: Sequence[tuple[Edit, ...]],
        cache_dir: Path | None,
        interrupted: Callable[[], bool],
        *,
        always: Sequence[Edit] = (),
    ) -> None:
        """Some edits may `always` be in force. Raises LoadError for a change that does not compile."""
        by_method: dict[str, list[tuple[int | None, Edit]]] = {}
        for edit in always:
            by_method.setdefault(edit.method, []).append((None, edit))
        for number, edits in enumerate(changes, 1):
            for edit in edits:
                by_method.setdefault(edit.method, []).append((number, edit))
        self.interrupted = interrupted
        self.model = subject.version(by_method, {SWITCH: Int(0, MOST, init=0)})
        self.build = Build(self.model, cache_dir)
        self.chosen = self.model.model_properties()
        self.safety = of_states(self.chosen)
        self.temporal = tuple(prop for prop in self.chosen if prop.is_temporal)
        self.kernel = self.build.once(kernel_of, self.chosen)
        self.starts = initial(self.model, self.kernel, Limits(), interrupted)
        first = self.kernel.layout.firsts[SWITCH]
        self._word, self._unit = first // 64, 1 << first % 64
        self.walker = self.search(0, Limits())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self.walker.close()

    def mask(self, chosen: Callable[[str], bool]) -> Words:
        """The bits of the variables with some names."""
        firsts = self.kernel.layout.firsts
        bits = sum(
            (1 << own_bits(kind)) - 1 << firsts[name] for name, kind in self.kernel.system.variables if chosen(name)
        )
        return tuple(bits >> WORD * n & (1 << WORD) - 1 for n in range(self.kernel.layout.words))

    def switched(self, state: Words, by: int) -> Words:
        """A packed state with the switch moved by some number."""
        return (*state[: self._word], state[self._word] + by * self._unit, *state[self._word + 1 :])

    def search(self, number: int, limits: Limits) -> Search:
        """A search with one change in force, within the memory that is free."""
        limits = replace(limits, max_memory=limits.max_memory or memory_to_use())
        starts = [self.switched(state, number) for state in self.starts.states]
        search = Search(self.kernel, starts, list(self.starts.dropped), limits, threads=1)
        search.interrupted = self.interrupted
        return search

    # -- one known failure

    def repeats(self, number: int, failure: Failure) -> bool:
        """True if a change leaves a way to fail much like a known one: the same actions are taken, each as nearly as it
        can be, and one that cannot is left out. Every step is one of the changed model."""
        if failure.goes_on:
            return False
        state = self.switched(failure.states[0], number)
        for action, known in zip(failure.actions, failure.states[1:], strict=False):
            wanted, nearest, least = self.switched(known, number), state, None
            for taken, new in self.walker.expander.steps(state):
                if taken == action:
                    distance = sum((a ^ b).bit_count() for a, b in zip(new, wanted, strict=True))
                    if least is None or distance < least:
                        nearest, least = new, distance
            if self._step_fails():
                return True
            state = nearest
        for _ in self.walker.expander.steps(state):
            pass
        return self._step_fails() or self._is_bad(state)

    def _step_fails(self) -> bool:
        """True if the steps that were just asked for ended at one that fails or breaks a promise."""
        alone = self.walker.expander.alone
        return alone is not None and alone.job[Job.FINDING] != Finding.NONE

    def _is_bad(self, state: Words) -> bool:
        """True if a state breaks a promise."""
        job, held = self.walker.job, (ctypes.c_uint64 * len(state))(*state)
        job[Job.STORE], job[Job.COVERAGE] = ctypes.addressof(held), ctypes.addressof(self.walker.observed)
        for prop, check in zip(self.safety, self.kernel.check, strict=True):
            if prop.kind == "invariant" and check is not None:
                job[Job.FIRST], job[Job.END], job[Job.FINDING] = 0, 1, Finding.NONE
                if check(self.walker.job_address) == 0:
                    return True
        return False

    # -- what goes well

    def kept(self, number: int, good: Sequence[GoodStep], watched: Words) -> tuple[bool, ...]:
        """Of some good steps, whether the changed model takes each as before, as far as the `watched` bits tell."""
        found = []
        for old, action, new in good:
            wanted = _masked(new, watched)
            steps = self.walker.expander.steps(self.switched(old, number))
            found.append(any(taken == action and _masked(other, watched) == wanted for taken, other in steps))
        return tuple(found)

    # -- all states

    def judge(self, number: int, limits: Limits, *, runs: bool | None = True) -> Judgement:
        """Search all states with one change in force; without `runs`, promises of runs are left for later; with None
        only where there are many states. Raises KeyboardInterrupt."""
        search = self.search(number, limits)
        try:
            stopped = why_stopped(search.run)
            if stopped is not None:
                if stopped == Inconclusive(Interrupted()):
                    raise KeyboardInterrupt
                return Judgement(unknown=stopped.reason)
            if search.tally.violations:
                return Judgement(failure=self._failure(search, number))
            never = [
                prop.name
                for index, prop in enumerate(self.safety)
                if prop.kind == "reachable" and index not in search.tally.witnesses
            ]
            if never:
                return Judgement(unknown=f"{never[0]} is never true")
            try:
                broken = (
                    self.broken_run(search, number) if runs or (runs is None and search.store.count <= FEW) else None
                )
            except StopAtLimit as reached:
                return Judgement(unknown=Inconclusive(reached.why).reason)
            if broken is not None:
                return broken
            digest = digest_of(search, self.mask(lambda name: name != SWITCH))
            return Judgement(states=search.store.count, steps=steps_by_action(search), digest=digest)
        finally:
            search.close()

    def _failure(self, search: Search, number: int) -> Failure:
        found = search.tally.violations[0]
        path = search.path(found.state)
        path += [] if found.successor is None else [found.successor]
        actions = [search.expander.action(old, new) for old, new in pairwise(path)]
        last = [found.action] if found.action is not None and found.successor is None else []
        states = tuple(self.switched(state, -number) for state in path)
        if found.property is not None:
            broken = self.safety[found.property].name
        else:
            broken = (
                "deadlock" if found.action is None else f"a step of {self.kernel.system.actions[found.action].name}"
            )
        site = None if found.site is None else self.kernel.system.sites[found.site]
        return Failure(states, (*(action for action in actions if action is not None), *last), broken, site=site)

    def broken_run(self, search: Search, number: int) -> Judgement | None:
        """The judgement of a model that does not keep a promise of runs."""
        if not self.temporal:
            return None
        liveness = Liveness(self.model, search, self.temporal, (), None, self.build.cache_dir)
        for index, prop in enumerate(self.temporal):
            verdict, _ = liveness.verdict(index)
            if isinstance(verdict, Violated):
                return Judgement(failure=self._endless(verdict.trace, search, number, prop.name))
            if not isinstance(verdict, Holds | HoldsWithinBounds):
                return Judgement(unknown=f"{prop.name} is not known to hold")
        return None

    def _endless(self, trace: Trace, search: Search, number: int, broken: str) -> Failure:
        native = [self.model.state_from_data(step.state) for step in trace.steps]
        path = [state for state, _ in groupby(map(self.kernel.codec.encode, native))]
        actions = [search.expander.action(old, new) for old, new in pairwise(path)]
        states = tuple(self.switched(state, -number) for state in path)
        return Failure(states, tuple(action for action in actions if action is not None), broken, goes_on=True)


def in_force(
    subject: Subject, changes: Sequence[tuple[Edit, ...]], cache_dir: Path | None, interrupted: Callable[[], bool]
) -> Iterator[tuple[int, Switched, int]]:
    """Each of some changes that compiles, by its index, with a machine code that has it and its number there. That is
    good until the next is asked for."""
    together = [index for index, edits in enumerate(changes) if all(edit.how not in APART for edit in edits)]
    yield from _together(subject, changes, together, cache_dir, interrupted)
    for index, edits in enumerate(changes):
        if index not in together:
            with (
                suppress(LoadError, ParameterError),
                Switched(subject, [], cache_dir, interrupted, always=edits) as alone,
            ):
                yield index, alone, 0


def _together(
    subject: Subject,
    changes: Sequence[tuple[Edit, ...]],
    chosen: Sequence[int],
    cache_dir: Path | None,
    interrupted: Callable[[], bool],
) -> Iterator[tuple[int, Switched, int]]:
    if not chosen:
        return
    try:
        switched = Switched(subject, [changes[index] for index in chosen], cache_dir, interrupted)
    except LoadError as error:
        wrong, half = refused(error), len(chosen) // 2
        right = [index for number, index in enumerate(chosen, 1) if number not in wrong]
        for some in [right] if wrong else [chosen[:half], chosen[half:]] if half else []:
            yield from _together(subject, changes, some, cache_dir, interrupted)
        return
    with switched:
        yield from ((index, switched, number) for number, index in enumerate(chosen, 1))


def share_of(kept: Sequence[bool], good: Sequence[GoodStep]) -> float:
    """How much of some good steps is kept: between the share of all, and that of the action of which least is left."""
    every = Counter(action for _, action, _ in good)
    left = Counter(action for (_, action, _), is_kept in zip(good, kept, strict=True) if is_kept)
    return (left.total() / len(good) + 2 * min(left[one] / count for one, count in every.items())) / 3 if good else 1.0


def steps_by_action(search: Search) -> tuple[tuple[str, int], ...]:
    """How many steps a search has found of each action."""
    return tuple(zip((action.name for action in search.kernel.system.actions), search.steps, strict=True))


def _masked(state: Words, mask: Words) -> Words:
    return tuple(map(and_, state, mask))
