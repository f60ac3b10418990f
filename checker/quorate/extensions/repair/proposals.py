"""Final ranking of the verified repairs by how much of the model's good behavior each one preserves."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace

from quorate.codegen.packing.layout import WORD, occupied_bits
from quorate.extensions.repair.candidates import Candidate
from quorate.extensions.repair.mutant_schema import (
    CandidateResult,
    MutantSchema,
    PackedWords,
    compile_candidates,
    count_steps_by_action,
)
from quorate.extensions.repair.preserved_behaviors import (
    ActionPairs,
    count_moves,
    find_action_pairs,
    project_states,
    varying_bits,
)
from quorate.extensions.repair.ranking import (
    CHANGED_STEPS_COST,
    LOST_PAIR_COST,
    LOST_STATE_COST,
    LOST_VALUE_COST,
    NOVELTY_COST,
    OVERFIT_COST,
)
from quorate.extensions.repair.reached_values import ReachedValues, find_reached_values
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.source_patches import UnpatchableError, locate_edits, patch_files
from quorate.extensions.repair.terms_in_scope import user_variables
from quorate.extensions.repair.verification import LargerSizes, Verifier
from quorate.host.deadline import Deadline
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits, run_until_stopped
from quorate.search.liveness.graph import TransitionGraph

MAX_COMPARED, MAX_SHOWN = 16, 5
"""The number of repairs that are compared in detail, and the number that are reported."""
LOSSLESS_MARGIN, LOSSY_MARGIN, TIE_MARGIN = 3.0, 6.0, 1.0
"""The extra cost allowed for a reported repair if the best one is lossless or lossy, and the margin for a tie."""
MAX_EQUIVALENT = 3
"""The number of candidates retained among those that behave identically."""
MAX_SMALL_STATES = 20_000
"""Repairs of a model with at most `MAX_SMALL_STATES` good states are rechecked with larger parameters, and
those of a larger model only with larger bounds."""
MAX_COMPARED_STATES = 1_000_000
"""The state limit for comparing a repaired model's behavior in detail. Beyond it, only the state count is known."""


@dataclass(frozen=True)
class BehaviorSummary:
    """The action orderings, variable values and transitions of a model. `moving_pairs` and `moves` cover only the
    transitions that change the state, and `steps` counts all transitions by action. `varying` names the variables that
    are not constant."""

    pairs: ActionPairs
    moving_pairs: ActionPairs
    values: ReachedValues
    moves: int
    steps: Mapping[str, int]
    varying: frozenset[str]


@dataclass(frozen=True)
class VerifiedCandidate:
    """A candidate repair that passed model checking, with its cost. `preserved_steps` records which of the sampled
    violation-free steps it still allows, and `preserved` is the resulting score from 0 to 1."""

    candidate: Candidate
    result: CandidateResult
    cost: float
    preserved_steps: tuple[bool, ...] = ()
    preserved: float = 1.0


def _is_stricter(repair: VerifiedCandidate, other: VerifiedCandidate) -> bool:
    """Return True if `other` is a guard and `repair` forbids all the violation-free steps that it forbids, and more. An
    edited write also forbids few steps, but is not comparable with a guard."""
    subset = all(theirs or not ours for ours, theirs in zip(repair.preserved_steps, other.preserved_steps, strict=True))
    return subset and repair.preserved_steps != other.preserved_steps and bool(other.candidate.conditions)


def _select_distinct(
    ranked: Sequence[tuple[float, int, Mend]],
    states: Mapping[int, object],
    moves: Mapping[int, int],
    best: Sequence[VerifiedCandidate],
) -> tuple[Mend, ...]:
    """Select the repairs to report from a list sorted by cost, keeping only the best of syntactically similar ones. If
    repairs reach the same states at nearly equal cost, prefer the one with the most state-changing transitions."""
    shown: dict[object, tuple[float, int, Mend]] = {}
    seen_keys = set[object]()
    max_price = ranked[0][0] + (LOSSLESS_MARGIN if ranked[0][2].is_whole else LOSSY_MARGIN) if ranked else 0.0
    for price, index, repair in ranked:
        tied = (other for rival_price, other, _ in ranked if 0 <= rival_price - price < TIE_MARGIN)
        if any(_is_stricter(best[index], best[other]) for other in tied):
            continue
        key = best[index].candidate.similarity_key
        if price <= max_price and (key not in seen_keys or states[index] in shown):
            seen_keys.add(key)
            min_price, incumbent, _ = shown.setdefault(states[index], (price, index, repair))
            is_partial = any(edit.kind == "only if" for edit in best[index].candidate.edits)
            if price - min_price < TIE_MARGIN and not is_partial and moves.get(index, 0) > moves.get(incumbent, 0):
                shown[states[index]] = min_price, index, repair
    return tuple(repair for _, _, repair in shown.values())[:MAX_SHOWN]


def _freezes_variable(before: ReachedValues, after: ReachedValues) -> bool:
    """Return True if a variable that had several values has only one, with or without counting None. That suggests a
    lack of progress or a fixed answer."""
    for ignored in ("", "None"):
        old, new = (Counter(name for name, value in values if value != ignored) for values in (before, after))
        if any(count > 1 and new[name] <= 1 for name, count in old.items()):
            return True
    return False


class RepairSelector:
    """A selector of the verified repairs that best preserve the model's violation-free behavior. `watched` masks the
    state bits that the properties read, and `liveness` is True if a temporal property is being repaired.

    Only the time limit stops the selection, so that a first Ctrl-C still reports the repairs found so far.
    """

    def __init__(
        self,
        verifier: Verifier,
        base: MutantSchema,
        good: BreadthFirstSearch,
        watched: PackedWords,
        is_observer: Callable[[str], bool],
        *,
        liveness: bool,
    ) -> None:
        self.verifier, self.target, self.cache_dir = verifier, verifier.target, verifier.cache_dir
        self.base, self.model, self.is_observer = base, base.model, is_observer
        good.interrupted = lambda: False
        self.good_count, self.is_small = good.store.count, good.store.count <= MAX_SMALL_STATES
        self.baseline = self._summarize_behavior(good)
        self.watched, self.good_states, self.is_liveness = watched, project_states(good, watched), liveness
        self.states: dict[int, object] = {}
        self.moves: dict[int, int] = {}

    def _summarize_behavior(self, search: BreadthFirstSearch) -> BehaviorSummary:
        # A step that changes no variable, such as a read, is behavior too.
        graph = TransitionGraph(search, {}, self.cache_dir, loops=True)
        values, steps = find_reached_values(self.model, search), dict(count_steps_by_action(search))
        bits = sum(int(word) << WORD * index for index, word in enumerate(varying_bits(search)))
        varying = frozenset(
            name
            for name, kind in search.kernel.system.variables
            if bits >> search.kernel.layout.offsets[name] & (1 << occupied_bits(kind)) - 1
        )
        pairs, moving_pairs = (find_action_pairs(graph, loops=loops) for loops in (True, False))
        return BehaviorSummary(pairs, moving_pairs, values, count_moves(graph), steps, varying)

    def select(self, equivalents: Sequence[Sequence[VerifiedCandidate]]) -> tuple[Mend, ...]:
        """Return the best repairs as source patches, taking one from each group of equivalent candidates."""
        best, sizes = self._check_larger(sorted(equivalents, key=lambda group: group[0].cost)[:MAX_COMPARED])
        ranked = sorted(self._rank(best, sizes, self.verifier.limit.share(0.5)), key=lambda item: item[:2])
        passed = set[Mend]()
        while True:
            shown = _select_distinct(ranked, self.states, self.moves, best)
            pending = next((repair for repair in shown if repair not in passed), None)
            if pending is None:
                return shown
            if self.verifier.holds_as_written(pending):
                passed.add(pending)
            else:
                ranked = [item for item in ranked if item[2] is not pending]

    def _check_larger(
        self, groups: Sequence[Sequence[VerifiedCandidate]]
    ) -> tuple[list[VerifiedCandidate], list[LargerSizes]]:
        """Return the best member of each group with its results at larger sizes. Drop the members that fail at a larger
        bound, and penalize those that fail at another parameter, like a guard that counts to two nodes."""
        members = [group[rank] for rank in range(MAX_EQUIVALENT) for group in groups if rank < len(group)]
        changes, limit = [member.candidate.edits for member in members], self.verifier.limit.share(0.5)
        results = self.verifier.check_larger(changes, limit, only_bounds=not self.is_small)
        sizes = dict(zip(members, results, strict=True))
        self.verifier.rejected["bound"] += sum(size.hides_behind_bound for size in results)
        cost = {member: member.cost + OVERFIT_COST * len(size.fails) for member, size in sizes.items()}
        best = []
        for group in groups:
            # An equivalent candidate that could not be checked probably hides behind the same bound.
            is_suspect = any(sizes[member].hides_behind_bound for member in group)
            kept = [m for m in group if not sizes[m].hides_behind_bound and not (is_suspect and sizes[m].unchecked)]
            best += [min(kept, key=cost.__getitem__)] if kept else []
        return [replace(member, cost=cost[member]) for member in best], [sizes[member] for member in best]

    def _rank(
        self, best: Sequence[VerifiedCandidate], sizes: Sequence[LargerSizes], limit: Deadline
    ) -> list[tuple[float, int, Mend]]:
        """Return the final cost, the index and the patch of each candidate that can be compared before `limit`."""
        ranked: list[tuple[float, int, Mend]] = []
        changes, compared = [member.candidate.edits for member in best], 0
        try:
            # Without a first comparison there is no repair to report, so that one may use all the remaining time.
            for index, schema, number in compile_candidates(
                self.target, changes, self.cache_dir, lambda: limit() if ranked else self.verifier.limit()
            ):
                with suppress(UnpatchableError):
                    if (outcome := self._compare(index, best[index], schema, number)) is not None:
                        size, (loss, repair) = sizes[index], outcome
                        repair = replace(repair, fails_at=tuple(size.fails), unchecked_at=tuple(size.unchecked))
                        ranked.append((best[index].cost + loss, index, repair))
                compared += 1
        except KeyboardInterrupt:
            if not limit():
                raise
            self.verifier.rejected["time"] += len(best) - compared
        return ranked

    def _compare(
        self, index: int, verified: VerifiedCandidate, schema: MutantSchema, number: int
    ) -> tuple[float, Mend] | None:
        """Return the cost of the behavior that a candidate loses or adds, and its patch. Return None if it violates a
        temporal property or disables the service. Raise UnpatchableError if the layout prevents a patch."""
        after, drift, self.states[index] = None, 0.0, index
        with closing(schema.new_search(number, Limits(max_states=MAX_COMPARED_STATES))) as search:
            is_complete = run_until_stopped(search.run) is None
            if not is_complete and schema.interrupted():
                raise KeyboardInterrupt
            if is_complete:
                if schema.check_liveness(search, number) is not None:
                    return None
                after = self._summarize_behavior(search)
                self.moves[index] = after.moves
                if schema.kernel.system.variables == self.base.kernel.system.variables:
                    reached = project_states(search, self.watched)
                    drift = NOVELTY_COST * len(reached - self.good_states) / len(reached)
                    drift += LOST_STATE_COST * len(self.good_states - reached) / len(self.good_states)
                    # Equal state sets do not imply equal liveness behavior.
                    self.states[index] = index if self.is_liveness else verified.result.digest
        # An action that was merged into another, or a fault that no longer applies, is not lost behavior.
        actions = {action.name for action in schema.kernel.system.actions} - verified.candidate.merged_actions
        old, new = self.baseline, after or self.baseline
        forbidden = {pair for pair in old.pairs - new.pairs if actions.issuperset(pair)}
        lost = forbidden | {pair for pair in old.moving_pairs - new.moving_pairs if actions.issuperset(pair)}
        edited = actions & {edit.method for edit in verified.candidate.edits}
        idle = edited & {later for _, later in old.moving_pairs} - {later for _, later in new.moving_pairs}
        unreached, frozen = old.values - new.values, (old.varying - new.varying) & set(user_variables(self.model))
        # A property holds vacuously if the action that detects its violation can no longer follow its cause.
        is_blind = any(self.is_observer(later) for _, later in forbidden)
        if is_blind or idle or frozen or _freezes_variable(old.values, old.values & new.values):
            self.verifier.rejected["service"] += 1
            return None
        is_whole = (
            after is not None
            and verified.preserved == 1
            and self.good_count <= verified.result.states
            and not (lost or unreached)
            and all(after.steps.get(name, 0) >= count for name, count in self.baseline.steps.items())
        )
        edits, sources = verified.candidate.edits, self.target.sources
        repair = Mend(
            locate_edits(edits, sources),
            patch_files(edits, sources),
            verified.result.states,
            tuple(sorted(lost)),
            len(self.baseline.pairs),
            tuple(sorted(unreached)),
            edits,
            verified.candidate.tradeoff,
            is_whole,
        )
        loss = LOST_PAIR_COST * len(lost) / max(1, len(self.baseline.pairs))
        loss += 0.0 if after is None else CHANGED_STEPS_COST * self._lost_observations(after, verified.result.states)
        return loss + LOST_VALUE_COST * len(unreached) / max(1, len(self.baseline.values)) + drift, repair

    def _lost_observations(self, after: BehaviorSummary, states: int) -> float:
        """Return the largest fraction by which the steps per state of an observer action decrease. Such steps usually
        change no variable, so the sample of good steps misses them."""
        rates = (
            (after.steps.get(name, 0) / states) / (count / self.good_count)
            for name, count in self.baseline.steps.items()
            if count and self.is_observer(name)
        )
        return 1 - min([1.0, *rates])
