"""Counterexample-guided, generate-and-validate repair: the implementation of `mend`.

Candidates are built from the model's own terms and tried in order of cost. Most are rejected cheaply because they do
not block a known counterexample. The rest are model checked, and each failure adds a counterexample. The candidates
that pass are ranked by how much of the model's good behavior they preserve.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from dataclasses import replace
from operator import itemgetter
from pathlib import Path
from typing import Any

from quorate.codegen.kernel import build_kernel
from quorate.data.errors import UsageError
from quorate.execution.explanation.missing_guard_hints import full_network_hint
from quorate.execution.state_estimation import find_step_between
from quorate.extensions.repair.call_samples import CallLog, CallSampler, NativeStep
from quorate.extensions.repair.candidates import Candidate, CandidateGenerator
from quorate.extensions.repair.deadlocks import rank_by_deadlocks
from quorate.extensions.repair.declaration_edits import declaration_repairs, find_full_network
from quorate.extensions.repair.edit_pairs import best_pairs
from quorate.extensions.repair.monitors import Monitor
from quorate.extensions.repair.mutant_schema import (
    CandidateResult,
    GoodStep,
    MutantSchema,
    PackedTrace,
    PackedWords,
    compile_candidates,
    count_steps_by_action,
    preservation_score,
)
from quorate.extensions.repair.preserved_behaviors import restrict_to_good_steps
from quorate.extensions.repair.proposals import MAX_COMPARED, MAX_EQUIVALENT, RepairSelector, VerifiedCandidate
from quorate.extensions.repair.ranking import (
    CHANGED_STEPS_COST,
    RepairCostModel,
    forbidden_steps_cost,
    overwrites_all_nodes,
    reads_bound,
)
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend, MendResult
from quorate.extensions.repair.verification import Verifier, fails_under_loss
from quorate.host.cache import default_cache_dir
from quorate.host.deadline import Deadline
from quorate.language.inspection.sparse_networks import reject_sparse_networks
from quorate.language.model import Model, as_model_instance
from quorate.language.state import State
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits, run_until_stopped
from quorate.search.options import SearchOptions

DEFAULT_REPAIR_SECONDS = 60.0
INTERRUPTED_REASON = "the search was interrupted"
TIMEOUT_REASON = "the time limit was reached"
SEARCH_SHARE, EXTENDED_SEARCH_SHARE = 0.6, 0.85
"""The fraction of the time for finding candidates, and the fraction if none is found by then. Ranking and the last
checks get the rest."""
MAX_GROWTH, MIN_CANDIDATE_STATES = 10, 100_000
"""A candidate is set aside if it has `MAX_GROWTH` times the model's good states, and at least this many."""
MAX_GOOD_STATES = 50_000
"""The state limit of the search for the model's good behavior."""
NATIVE_SAMPLE_STATES, COMPILED_SAMPLE_STATES = 40, 300
"""The numbers of states from which good steps are sampled in native Python and in compiled code."""
GOOD_STEPS_PER_ACTION = 60
"""The maximum number of good steps per action that are replayed on each verified candidate."""
MIN_BATCH, MAX_BATCH = 20, 150
"""The number of candidates compiled together. Batches start small, because each counterexample prunes later ones."""
MAX_REPLAYS = 30
"""The number of most recent counterexamples that are replayed on a candidate before it is model checked."""


def mend(
    model: Model | type[Model],
    *,
    faults: Mapping[str, Any] | None = None,
    max_time: float = DEFAULT_REPAIR_SECONDS,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] = lambda: False,
) -> MendResult:
    """Search for small edits to a model's source after which all of its properties hold.

    `model` is a model class or instance. `faults` maps fault names to budgets, as in `with_faults`; the repaired model
    must tolerate them. `cache_dir` overrides the directory for compiled code. Within `max_time` seconds, or once
    `interrupted()` returns True, the result contains the repairs found so far.

    Raises UsageError if there is nothing to repair, and LoadError if the model does not compile.
    """
    original = as_model_instance(model)
    reject_sparse_networks(original)
    if "fault_actions" in vars(type(original)):
        hint = "pass the original model and the faults separately: mend(Model, faults={'crash': 1})"
        raise UsageError("mend cannot edit the result of with_faults(), which has no source file", hint=hint)
    target = RepairTarget(type(original), original._meta.parameters_in_use, faults or {})
    cache = cache_dir or default_cache_dir()
    clock = _SearchClock(max_time, interrupted)
    with MutantSchema(target, [], cache, interrupted) as base:
        base.interrupted = clock
        if base.initial.violations:
            # No search of a candidate sees a state that a constraint drops at the start.
            message = f"an initial state of {target.cls.__name__} violates an invariant, which no step can repair"
            raise UsageError(message, hint="run check, and correct the initial states")
        try:
            first = base.check(0, Limits())
        except KeyboardInterrupt:
            first = CandidateResult(unknown=clock.reason)
        if first.failure is None:
            if first.unknown is not None:
                return MendResult(target.cls.__name__, base.model._meta.parameter_values, "", (), 0, first.unknown)
            if fails_under_loss(base.model, cache, interrupted):
                hint = "declare the Network with loss=True to repair the model under loss, or else with loss=False"
                raise UsageError("the temporal properties hold only if no message is lost", hint=hint)
            hint = "run mend on a model whose check fails"
            raise UsageError(f"there is nothing to repair: {target.cls.__name__} has no counterexample", hint=hint)
        if net := find_full_network(first.failure.site, base.model):
            message = f"{first.failure.violated} fails because self.{net} is full, which is a bound, not a protocol bug"
            raise UsageError(message, hint=full_network_hint(base.model, net))
        tried, verifier = 0, Verifier(target, base.model, cache, clock.total)
        if target.cls._has_database:
            # A lock, an isolation level or a WHERE clause repairs a transaction better than a guard does.
            from quorate.extensions.repair.transaction_edits import repair_transactions

            with closing(_search_good_states(base, cache)) as good:
                needed = {name for name, taken in count_steps_by_action(good) if taken}
            found: list[Mend] = []
            stopped = ""
            try:
                for repairs in repair_transactions(target, cache, Deadline(clock.total.seconds_left, clock), needed):
                    tried += 1
                    found += repairs
                    clock.has_candidates = bool(found)
            except KeyboardInterrupt:
                stopped = clock.reason
            if changes := _verify_transaction_repairs(verifier, found):
                header = type(base.model).__name__, base.model._meta.parameter_values, first.failure.violated
                changes = rank_by_deadlocks(verifier, changes)
                return MendResult(*header, changes, tried, stopped, rejected=tuple((+verifier.rejected).items()))
            clock.has_candidates = False
        return _RepairSearch(verifier, base, first.failure, clock, tried).run()


class _SearchClock:
    """The stop condition of the search for candidates, which ends early enough to verify them within `total`."""

    def __init__(self, seconds: float, interrupted: Callable[[], bool]) -> None:
        self.total, self.interrupted = Deadline(seconds), interrupted
        self.normal, self.extended = self.total.share(SEARCH_SHARE), self.total.share(EXTENDED_SEARCH_SHARE)
        self.has_candidates = False

    def __call__(self) -> bool:
        return self.interrupted() or self._is_late()

    def _is_late(self) -> bool:
        return self.normal() if self.has_candidates else self.extended()

    @property
    def reason(self) -> str:
        return TIMEOUT_REASON if self._is_late() else INTERRUPTED_REASON


def _verify_transaction_repairs(verifier: Verifier, repairs: list[Mend]) -> tuple[Mend, ...]:
    """Return the repairs that hold as written and at the next larger bounds."""
    verified = []
    for repair in filter(verifier.holds_as_written, repairs):
        written = verifier.for_text(repair)
        (size,) = written.check_larger([()], verifier.limit.share(1 / (len(repairs) + 1)), only_bounds=True)
        verifier.rejected["bound"] += size.hides_behind_bound
        if not size.hides_behind_bound:
            verified.append(replace(repair, unchecked_at=tuple(size.unchecked)))
    return tuple(verified)


def _search_good_states(base: MutantSchema, cache_dir: Path) -> BreadthFirstSearch:
    """Explore the states that are reachable without violating an invariant, up to `MAX_GOOD_STATES`."""
    kernel = build_kernel(restrict_to_good_steps(base.kernel.system), cache_dir)
    options = SearchOptions(Limits(max_states=MAX_GOOD_STATES), base.interrupted, threads=1)
    search = BreadthFirstSearch(kernel, base.initial.states, list(base.initial.dropped), options)
    run_until_stopped(search.run)
    return search


class _RepairSearch:
    """The state of one repair search: the known counterexamples, the call samples and the verified candidates."""

    def __init__(
        self, verifier: Verifier, base: MutantSchema, trace: PackedTrace, clock: _SearchClock, tried: int
    ) -> None:
        self.verifier, self.target, self.cache_dir = verifier, verifier.target, verifier.cache_dir
        self.base, self.clock, self.monitor = base, clock, Monitor(self.target, base.model, liveness=trace.is_liveness)
        self.failures: list[PackedTrace] = []
        self.failing_calls: list[CallLog] = []
        self.verified: dict[tuple[CandidateResult, tuple[bool, ...]], list[VerifiedCandidate]] = {}
        self.tried = tried
        self.essential_actions: list[str] = []
        self.sampler = CallSampler(base.model, self.target.methods)
        self._add_counterexample(trace)

    def run(self) -> MendResult:
        stopped, changes = "", tuple[Mend, ...]()
        with closing(_search_good_states(self.base, self.cache_dir)) as good:
            try:
                self._sample_good_behavior(good)
                self._search_candidates()
            except KeyboardInterrupt:
                stopped = self.clock.reason
            if self.verified:
                selector = RepairSelector(
                    self.verifier,
                    self.base,
                    good,
                    self.watched,
                    self.monitor.is_observer,
                    liveness=self.failures[0].is_liveness,
                )
                changes = rank_by_deadlocks(self.verifier, selector.select([*self.verified.values()]))
        if self.verifier.rejected["time"]:
            stopped = stopped or TIMEOUT_REASON
        model = self.base.model
        return MendResult(
            type(model).__name__,
            model._meta.parameter_values,
            self.failures[0].violated,
            changes,
            self.tried,
            stopped,
            tuple(self.essential_actions),
            tuple((+self.verifier.rejected).items()),
        )

    # -- counterexamples and good behavior

    def _decode(self, packed: PackedWords) -> State:
        return self.base.kernel.codec.decode(packed, self.base.model._meta.variables)

    def _add_counterexample(self, failure: PackedTrace) -> None:
        """Record a counterexample. If the unedited model can replay it, also sample the method calls that it makes.
        Liveness counterexamples are ignored unless the violation under repair is a liveness violation."""
        is_first = not self.failures
        if failure.is_liveness and not (is_first or self.failures[0].is_liveness):
            return
        self.failures.append(failure)
        steps = list(self._native_steps(failure))
        # A later liveness violation may exist only because a candidate blocks a required step.
        if None not in steps and (is_first or not failure.is_liveness):
            self.failing_calls.append(self.sampler.collect_failing_calls(step for step in steps if step is not None))

    def _native_steps(self, failure: PackedTrace) -> Iterator[NativeStep | None]:
        """Yield the steps of a counterexample in native Python, with None for a step that the unedited model lacks."""
        model, names = self.base.model, [action.name for action in self.base.kernel.system.actions]
        states = [self._decode(packed) for packed in failure.states]
        for action, old, new in zip(failure.actions, states, states[1:], strict=False):
            taken = find_step_between(model, old, new, names[action])
            yield None if taken is None else (old, taken.action, taken.arguments)
        if len(failure.actions) == len(states):
            name = names[failure.actions[-1]]
            last = next(
                (step for step in model._interpreter.transitions(states[-1], only=name) if step.fault is not None), None
            )
            yield None if last is None else (states[-1], name, last.arguments)

    def _sample_good_behavior(self, good: BreadthFirstSearch) -> None:
        self.step_counts = dict(count_steps_by_action(good))
        is_complete = good.store.count < MAX_GOOD_STATES
        self.limits = Limits(max(MIN_CANDIDATE_STATES, MAX_GROWTH * good.store.count) if is_complete else None)
        self.steps = list(self._sample_good_steps(good))
        for calls in self.failing_calls[:1]:
            self.sampler.add_samples(calls)
        encode = self.base.kernel.codec.encode
        for old in self._sample_states(good, NATIVE_SAMPLE_STATES):
            states = {old, *(new for _, new in good.expander.successors(old))}
            self.sampler.sample_good_steps(self._decode(old), lambda new, states=states: encode(new) in states)  # type: ignore[misc]
        self.watched = self.base.variable_mask(lambda name: name in self.target.names_used_by_properties)

    @staticmethod
    def _sample_states(good: BreadthFirstSearch, size: int) -> Iterator[PackedWords]:
        count = good.store.count
        return map(good.store.state, range(0, count, max(1, count // size)))

    def _sample_good_steps(self, good: BreadthFirstSearch) -> Iterator[GoodStep]:
        """Yield a sample of good steps, stratified by action so that rare actions weigh as much as frequent ones."""
        by_action: dict[int, list[GoodStep]] = {}
        for old in self._sample_states(good, COMPILED_SAMPLE_STATES):
            for action, new in good.expander.successors(old):
                by_action.setdefault(action, []).append((old, action, new))
        for steps in by_action.values():
            yield from steps[:: -(-len(steps) // GOOD_STEPS_PER_ACTION)]

    # -- candidates

    def _search_candidates(self) -> None:
        """Try each candidate that could rank among the best, then pairs if none works."""
        methods = self.target.methods
        liveness = self.failures[0].is_liveness
        old_count = len(self.failing_calls)
        self._find_essential_actions(
            CandidateGenerator(self.base.model, methods, self.sampler, liveness=liveness).disable_each_action()
        )
        for calls in self.failing_calls[old_count:]:
            # Another counterexample may point to other methods that need an edit.
            self.sampler.add_samples(calls)
        generator = CandidateGenerator(self.base.model, methods, self.sampler, liveness=liveness)
        costs = RepairCostModel(self.target, self.base.model)
        priced = [
            (costs.cost(candidate), candidate) for candidate in generator.generate() if self._is_admissible(candidate)
        ]
        declarations = declaration_repairs(self.target.cls, self.target.faults, self.target.names_used_by_properties)
        priced += [(candidate.size, candidate) for candidate in declarations]
        self._try_candidates(priced)
        if not self.verified:
            self._try_candidates(best_pairs(priced, self.failing_calls))

    def _is_admissible(self, candidate: Candidate) -> bool:
        """Return False, and count the reason, for a candidate that would be no repair even if the properties held."""
        if self.clock():
            raise KeyboardInterrupt
        if self.monitor.is_tampered_by(candidate.edits):
            self.verifier.rejected["monitor"] += 1
        elif overwrites_all_nodes(candidate):
            self.verifier.rejected["remote write"] += 1
        elif reads_bound(candidate, self.target, self.verifier.bounds):
            self.verifier.rejected["bound"] += 1
        else:
            return True
        return False

    def _try_candidates(self, priced: list[tuple[float, Candidate]]) -> None:
        """Try candidates in growing batches, cheapest first."""
        pending, size = sorted(priced, key=itemgetter(0), reverse=True), MIN_BATCH
        while pending:
            if self._is_too_costly(pending[-1][0]):
                if not self._drop_bound_dependent():
                    return
                continue
            batch: list[tuple[float, Candidate]] = []
            while pending and len(batch) < size:
                cost, candidate = pending.pop()
                self.tried += 1
                if not self._misses_counterexample(candidate):
                    batch.append((cost, candidate))
            size = min(MAX_BATCH, 2 * size)
            self._check_batch(batch)

    def _drop_bound_dependent(self) -> bool:
        """Drop the best groups whose members all fail at a larger bound, so that they do not crowd out more expensive
        repairs. Return True if there were any."""
        count = len(self.verified)
        best = sorted(self.verified.items(), key=lambda item: item[1][0].cost)[:MAX_COMPARED]
        for rank in range(MAX_EQUIVALENT):
            changes = [group[rank].candidate.edits for _, group in best]
            sizes = self.verifier.check_larger(changes, self.clock.normal, only_bounds=True)
            best = [item for item, size in zip(best, sizes, strict=True) if size.hides_behind_bound]
            for behavior, group in best:
                if len(group) == rank + 1:
                    self.verifier.rejected["bound"] += len(self.verified.pop(behavior))
            best = [item for item in best if item[0] in self.verified]
        return len(self.verified) < count

    def _find_essential_actions(self, steps: Mapping[str, Candidate]) -> None:
        """Disable each action in turn. If the model still fails, editing only that action cannot repair it."""
        names = list(steps)
        changes = [candidate.edits for candidate in steps.values()]
        for index, schema, number in compile_candidates(self.target, changes, self.cache_dir, self.base.interrupted):
            result = schema.check(number, self.limits, liveness=self.failures[0].is_liveness or None)
            if result.failure is not None:
                self._add_counterexample(result.failure)
            elif result.unknown is None:
                self.essential_actions.append(names[index])

    def _misses_counterexample(self, candidate: Candidate) -> bool:
        """Return True if the candidate's guards hold throughout some known counterexample, so they cannot block it."""
        return bool(candidate.conditions) and not all(
            any(guard.blocks(calls) for guard in candidate.conditions) for calls in self.failing_calls
        )

    def _is_too_costly(self, cost: float) -> bool:
        """Return True if this lower bound on a candidate's cost already excludes it from the best repairs."""
        costs = sorted(group[0].cost for group in self.verified.values())
        return len(costs) >= MAX_COMPARED and cost >= costs[MAX_COMPARED - 1]

    def _check_batch(self, batch: list[tuple[float, Candidate]]) -> None:
        """Model check the candidates that no known counterexample rules out."""
        changes = [candidate.edits for _, candidate in batch]
        for index, schema, number in compile_candidates(self.target, changes, self.cache_dir, self.base.interrupted):
            cost, candidate = batch[index]
            if self.clock():
                raise KeyboardInterrupt
            while self._is_too_costly(cost):
                if not self._drop_bound_dependent():
                    return
            # An edit that changes a variable's type also changes the packed layout.
            same_layout = schema.kernel.system.variables == self.base.kernel.system.variables
            if self._misses_counterexample(candidate) or (
                same_layout and any(schema.reproduces_violation(number, f) for f in self.failures[-MAX_REPLAYS:])
            ):
                continue
            result = schema.check(number, self.limits, liveness=self.failures[0].is_liveness or None)
            if result.failure is None and result.unknown is None:
                # Replace the estimated cost of forbidden steps with the measured one.
                flags = schema.replay(number, self.steps, self.watched) if same_layout else (True,) * len(self.steps)
                score = preservation_score(flags, self.steps)
                cost += CHANGED_STEPS_COST * (1 - score) - forbidden_steps_cost(candidate)
                self._add_verified(VerifiedCandidate(candidate, result, cost, flags, score))
            elif result.failure is not None and same_layout:
                self._add_counterexample(result.failure)
            elif result.is_too_large:
                self.verifier.rejected["size"] += 1

    def _add_verified(self, verified: VerifiedCandidate) -> None:
        """Add a verified candidate to its group of equivalent ones, unless it disables an action altogether."""
        disabled = {name for name, taken in verified.result.steps if self.step_counts.get(name) and not taken}
        if disabled <= verified.candidate.merged_actions:
            # Equal state sets do not imply equal liveness behavior, so compare the preserved steps too.
            behavior = verified.result, verified.preserved_steps if self.failures[0].is_liveness else ()
            group = [*self.verified.get(behavior, []), verified]
            self.verified[behavior] = sorted(group, key=lambda member: member.cost)[:MAX_EQUIVALENT]
            self.clock.has_candidates = True
        else:
            self.verifier.rejected["service"] += 1
