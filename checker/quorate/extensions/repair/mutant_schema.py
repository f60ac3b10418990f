"""Mutant schemata (Untch, Offutt, Harrold 1993): many candidate repairs compiled once, selected by a state variable."""

import ctypes
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import groupby, pairwise
from operator import and_
from pathlib import Path
from types import TracebackType
from typing import Self

from quorate.codegen.kernel import kernel_for_build
from quorate.codegen.kernel_abi import ExpansionStop, Job
from quorate.codegen.packing.layout import WORD, occupied_bits
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir import Site
from quorate.compiler.pick_refusal import refuse_picks
from quorate.data.errors import LoadError, ParameterError
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Violated, stopping_actions
from quorate.extensions.repair.edits import STANDALONE_KINDS, SWITCH_VARIABLE, Edit, rejected_switch_values
from quorate.extensions.repair.preserved_behaviors import state_set_digest
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.language.declarations import Int
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import Limits, StopAtLimit, default_memory_limit, run_until_stopped
from quorate.search.liveness.liveness import LivenessChecker
from quorate.search.options import SearchOptions

MAX_CANDIDATES = 1000
"""The upper bound of the switch variable. It is fixed so that all schemata pack their states identically."""
MAX_EAGER_LIVENESS_STATES = 5_000
"""The state count up to which temporal properties are checked immediately instead of being deferred."""
type PackedWords = tuple[int, ...]
type GoodStep = tuple[PackedWords, int, PackedWords]
"""A step that violates no property: the packed state, the action index and the packed successor."""


@dataclass(frozen=True)
class PackedTrace:
    """A counterexample as packed states, with no candidate selected, and action indices. `violated` names the property
    or error. A final step that fails at `site` has no successor. If `is_liveness`, the path loops or stops at its
    end."""

    states: tuple[PackedWords, ...]
    actions: tuple[int, ...]
    violated: str
    is_liveness: bool = False
    site: Site | None = None


@dataclass(frozen=True)
class CandidateResult:
    """The result of model checking one candidate: a counterexample (`failure`), a reason why there is no verdict
    (`unknown`), or else the state count, the step count per action, and a `digest` of the set of reachable states."""

    failure: PackedTrace | None = None
    unknown: str | None = None
    states: int = 0
    steps: tuple[tuple[str, int], ...] = ()
    digest: int = 0
    is_too_large: bool = False


class MutantSchema:
    """A compiled model that contains several candidates, numbered from 1. Number 0 selects the unedited model."""

    def __init__(
        self,
        target: RepairTarget,
        changes: Sequence[tuple[Edit, ...]],
        cache_dir: Path | None,
        interrupted: Callable[[], bool],
        *,
        always: Sequence[Edit] = (),
    ) -> None:
        """Compile the schema with the edits in `always` applied unconditionally. Raise LoadError on failure."""
        self.interrupted = interrupted
        self.model = target.with_edits(always, changes, {SWITCH_VARIABLE: Int(0, MAX_CANDIDATES, init=0)})
        self.build = ModelBuild(self.model, cache_dir)
        self.properties = self.model._meta.model_properties()
        self.safety = non_temporal_properties(self.properties)
        self.temporal = tuple(prop for prop in self.properties if prop.is_temporal)
        self.kernel = self.build.cached(kernel_for_build, self.properties)
        refuse_picks(self.kernel.system, "a repair")
        self.initial = enumerate_initial_states(self.model, self.kernel, Limits(), interrupted)
        first_bit = self.kernel.layout.offsets[SWITCH_VARIABLE]
        self._word, self._unit = first_bit // 64, 1 << first_bit % 64
        self.stepper = self.new_search(0, Limits())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self.stepper.close()

    def variable_mask(self, include: Callable[[str], bool]) -> PackedWords:
        """Return the bit mask of the variables whose names satisfy `include`."""
        offsets = self.kernel.layout.offsets
        bits = sum(
            (1 << occupied_bits(kind)) - 1 << offsets[name]
            for name, kind in self.kernel.system.variables
            if include(name)
        )
        return tuple(bits >> WORD * n & (1 << WORD) - 1 for n in range(self.kernel.layout.words))

    def add_to_switch(self, state: PackedWords, delta: int) -> PackedWords:
        """Return the packed state with `delta` added to the switch variable, which selects the active candidate."""
        return (*state[: self._word], state[self._word] + delta * self._unit, *state[self._word + 1 :])

    def new_search(self, number: int, limits: Limits) -> BreadthFirstSearch:
        """Create a single-threaded search with candidate `number` active, by default limited to the free memory."""
        limits = replace(limits, max_memory=limits.max_memory or default_memory_limit())
        starts = [self.add_to_switch(state, number) for state in self.initial.states]
        options = SearchOptions(limits, self.interrupted, threads=1)
        return BreadthFirstSearch(self.kernel, starts, list(self.initial.dropped), options)

    # -- replaying known counterexamples

    def reproduces_violation(self, number: int, failure: PackedTrace) -> bool:
        """Return True if replaying a known counterexample on candidate `number` still ends in a real violation. The
        replay skips disabled actions and picks the successor with the least Hamming distance to the recorded state."""
        if failure.is_liveness:
            return False
        state = self.add_to_switch(failure.states[0], number)
        for action, recorded in zip(failure.actions, failure.states[1:], strict=False):
            expected, nearest, min_distance = self.add_to_switch(recorded, number), state, None
            for taken, successor in self.stepper.expander.successors(state):
                if taken == action:
                    distance = sum((a ^ b).bit_count() for a, b in zip(successor, expected, strict=True))
                    if min_distance is None or distance < min_distance:
                        nearest, min_distance = successor, distance
            if self._expansion_failed():
                return True
            state = nearest
        for _ in self.stepper.expander.successors(state):
            pass
        return self._expansion_failed() or self._violates_invariant(state)

    def _expansion_failed(self) -> bool:
        """Return True if the last expansion stopped at a step that raises an error or violates a property."""
        expansion = self.stepper.expander.replayer
        return expansion is not None and expansion.job[Job.STOP_REASON] != ExpansionStop.NONE

    def _violates_invariant(self, state: PackedWords) -> bool:
        job, buffer = self.stepper.job, (ctypes.c_uint64 * len(state))(*state)
        job[Job.STORE], job[Job.COVERAGE] = ctypes.addressof(buffer), ctypes.addressof(self.stepper.covered)
        for prop, check in zip(self.safety, self.kernel.check, strict=True):
            if prop.kind == "invariant" and check is not None:
                job[Job.FIRST], job[Job.END], job[Job.STOP_REASON] = 0, 1, ExpansionStop.NONE
                if check(self.stepper.job_address) == 0:
                    return True
        return False

    # -- preserved behavior

    def replay(self, number: int, good: Sequence[GoodStep], watched: PackedWords) -> tuple[bool, ...]:
        """Return, for each violation-free step, whether the candidate reproduces its effect on the `watched` bits."""
        preserved = []
        for old, action, new in good:
            expected = _apply_mask(new, watched)
            steps = self.stepper.expander.successors(self.add_to_switch(old, number))
            preserved.append(any(taken == action and _apply_mask(other, watched) == expected for taken, other in steps))
        return tuple(preserved)

    # -- exhaustive checking

    def check(
        self, number: int, limits: Limits, *, liveness: bool | None = True, partial_liveness: bool = False
    ) -> CandidateResult:
        """Model check candidate `number`. Temporal properties are checked if `liveness` is True, or if it is None and
        the state space is small. With `partial_liveness`, they are also checked on the states found before a limit.
        Raise KeyboardInterrupt if the search is interrupted."""
        if self.interrupted():
            raise KeyboardInterrupt
        search = self.new_search(number, limits)
        try:
            stopped = run_until_stopped(search.run)
            if stopped is not None:
                if stopped == Inconclusive(Interrupted()):
                    raise KeyboardInterrupt
                with suppress(StopAtLimit):
                    partial = self.check_liveness(search, number, stopped) if partial_liveness else None
                    if partial is not None and partial.failure is not None:
                        return partial
                return CandidateResult(unknown=stopped.reason, is_too_large=True)
            if search.stats.violations:
                return CandidateResult(failure=self._pack_violation(search, number))
            unreached = [
                prop.name
                for index, prop in enumerate(self.safety)
                if prop.kind == "reachable" and index not in search.stats.witnesses
            ]
            if unreached:
                return CandidateResult(unknown=f"{unreached[0]} is never true")
            try:
                result = (
                    self.check_liveness(search, number)
                    if liveness or (liveness is None and search.store.count <= MAX_EAGER_LIVENESS_STATES)
                    else None
                )
            except StopAtLimit as limit:
                return CandidateResult(unknown=Inconclusive(limit.why).reason)
            if result is not None:
                return result
            digest = state_set_digest(search, self.variable_mask(lambda name: name != SWITCH_VARIABLE))
            return CandidateResult(states=search.store.count, steps=count_steps_by_action(search), digest=digest)
        finally:
            search.close()

    def _pack_violation(self, search: BreadthFirstSearch, number: int) -> PackedTrace:
        first = search.stats.violations[0]
        path = search.path_to(first.state)
        path += [] if first.successor is None else [first.successor]
        actions = [search.expander.action_between(old, new) for old, new in pairwise(path)]
        last = [first.action] if first.action is not None and first.successor is None else []
        states = tuple(self.add_to_switch(state, -number) for state in path)
        if first.property is not None:
            name = self.safety[first.property].name
        else:
            name = "deadlock" if first.action is None else f"a step of {self.kernel.system.actions[first.action].name}"
        site = None if first.site is None else self.kernel.system.sites[first.site]
        return PackedTrace(states, (*(action for action in actions if action is not None), *last), name, site=site)

    def check_liveness(
        self, search: BreadthFirstSearch, number: int, stopped: Inconclusive | None = None
    ) -> CandidateResult | None:
        """Return the result for the first temporal property that is violated, else undecided, or None if all hold."""
        if not self.temporal:
            return None
        liveness = LivenessChecker(self.model, search, self.temporal, (), stopped, self.build.cache_dir)
        undecided = None
        for index, prop in enumerate(self.temporal):
            verdict, _ = liveness.check_property(index)
            if isinstance(verdict, Violated):
                return CandidateResult(failure=self._pack_lasso(verdict.trace, search, number, prop.name))
            if not isinstance(verdict, Holds | HoldsWithinBounds) or stopping_actions(verdict):
                undecided = undecided or CandidateResult(unknown=f"{prop.name} is not known to hold")
        return undecided

    def _pack_lasso(self, trace: Trace, search: BreadthFirstSearch, number: int, name: str) -> PackedTrace:
        native = [self.model._interpreter.state_from_data(step.state) for step in trace.steps]
        path = [state for state, _ in groupby(map(self.kernel.codec.encode, native))]
        actions = [search.expander.action_between(old, new) for old, new in pairwise(path)]
        states = tuple(self.add_to_switch(state, -number) for state in path)
        return PackedTrace(states, tuple(action for action in actions if action is not None), name, is_liveness=True)


def compile_candidates(
    target: RepairTarget, changes: Sequence[tuple[Edit, ...]], cache_dir: Path | None, interrupted: Callable[[], bool]
) -> Iterator[tuple[int, MutantSchema, int]]:
    """Yield (index, schema, number in the schema) for each change that compiles. Advancing may close the schema."""
    batch = [index for index, edits in enumerate(changes) if all(edit.kind not in STANDALONE_KINDS for edit in edits)]
    yield from _compile_batch(target, changes, batch, cache_dir, interrupted)
    for index, edits in enumerate(changes):
        if index not in batch:
            if interrupted():
                raise KeyboardInterrupt
            with (
                suppress(LoadError, ParameterError),
                MutantSchema(target, [], cache_dir, interrupted, always=edits) as schema,
            ):
                yield index, schema, 0


def _compile_batch(
    target: RepairTarget,
    changes: Sequence[tuple[Edit, ...]],
    indices: Sequence[int],
    cache_dir: Path | None,
    interrupted: Callable[[], bool],
) -> Iterator[tuple[int, MutantSchema, int]]:
    """Compile changes into one schema. After a compile error, drop the offending changes, or bisect to find them."""
    if not indices:
        return
    if interrupted():
        raise KeyboardInterrupt
    try:
        schema = MutantSchema(target, [changes[index] for index in indices], cache_dir, interrupted)
    except LoadError as error:
        rejected, half = rejected_switch_values(error), len(indices) // 2
        remaining = [index for number, index in enumerate(indices, 1) if number not in rejected]
        for batch in [remaining] if rejected else [indices[:half], indices[half:]] if half else []:
            yield from _compile_batch(target, changes, batch, cache_dir, interrupted)
        return
    with schema:
        yield from ((index, schema, number) for number, index in enumerate(indices, 1))


def preservation_score(preserved: Sequence[bool], good: Sequence[GoodStep]) -> float:
    """Score the steps that a repair preserves: 1/3 of the overall fraction plus 2/3 of the lowest per-action one."""
    total = Counter(action for _, action, _ in good)
    kept = Counter(action for (_, action, _), ok in zip(good, preserved, strict=True) if ok)
    return (kept.total() / len(good) + 2 * min(kept[a] / count for a, count in total.items())) / 3 if good else 1.0


def count_steps_by_action(search: BreadthFirstSearch) -> tuple[tuple[str, int], ...]:
    return tuple(zip((action.name for action in search.kernel.system.actions), search.step_counts, strict=True))


def _apply_mask(state: PackedWords, mask: PackedWords) -> PackedWords:
    return tuple(map(and_, state, mask))
