"""Final ranking of the verified repairs by how much of the model's good behavior each one preserves."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.repair.candidates import Candidate
from quorate.analyses.repair.mutant_schema import CandidateResult, MutantSchema, PackedWords, compile_candidates
from quorate.analyses.repair.preserved_behaviors import ActionPairs, count_moves, find_action_pairs, project_states
from quorate.analyses.repair.ranking import LOST_PAIR_COST, LOST_STATE_COST, LOST_VALUE_COST, NOVELTY_COST, OVERFIT_COST
from quorate.analyses.repair.reached_values import ReachedValues, find_reached_values
from quorate.analyses.repair.repair_target import RepairTarget
from quorate.analyses.repair.results import Mend
from quorate.analyses.repair.source_patches import UnpatchableError, locate_edits, patch_files
from quorate.data.errors import LoadError, ParameterError
from quorate.language.params import increment_parameters
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits, run_until_stopped
from quorate.search.liveness.graph import TransitionGraph

MAX_COMPARED, MAX_SHOWN = 16, 5
"""The number of repairs that are compared in detail, and the number that are reported."""
LOSSLESS_MARGIN, LOSSY_MARGIN, TIE_MARGIN = 3.0, 6.0, 1.0
"""The extra cost allowed for a reported repair if the best one is lossless or lossy, and the margin for a tie."""
MAX_EQUIVALENT = 3
"""The number of candidates retained among those that behave identically."""
MAX_SMALL_STATES, MAX_INSTANCES, MAX_INSTANCE_STATES = 20_000, 3, 50_000
"""Repairs of a model with at most `MAX_SMALL_STATES` good states are rechecked on a few larger instances."""
MAX_COMPARED_STATES = 1_000_000
"""The state limit for comparing a repaired model's behavior in detail. Beyond it, only the state count is known."""


@dataclass(frozen=True)
class BehaviorSummary:
    """The action orderings, variable values and number of state-changing transitions that a model can reach."""

    pairs: ActionPairs
    values: ReachedValues
    moves: int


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


def _freezes_variable(before: ReachedValues, lost_values: ReachedValues) -> bool:
    """Return True if a variable that used to change is now constant, which suggests a lack of progress."""
    old_counts, lost_counts = Counter(name for name, _ in before), Counter(name for name, _ in lost_values)
    return any(count > 1 and old_counts[name] - lost_counts[name] <= 1 for name, count in old_counts.items())


def _never_interrupted() -> bool:
    """Return False, so that a first Ctrl-C does not stop the found repairs from being reported. A second one aborts."""
    return False


class RepairSelector:
    """A selector of the verified repairs that best preserve the model's violation-free behavior. `watched` masks the
    state bits that the properties read, and `liveness` is True if a temporal property is being repaired."""

    def __init__(
        self,
        target: RepairTarget,
        base: MutantSchema,
        good: BreadthFirstSearch,
        watched: PackedWords,
        cache_dir: Path,
        *,
        liveness: bool,
    ) -> None:
        self.target, self.base, self.model, self.cache_dir = target, base, base.model, cache_dir
        good.interrupted = _never_interrupted
        self.good_count, self.is_small = good.store.count, good.store.count <= MAX_SMALL_STATES
        self.baseline = self._summarize_behavior(good)
        self.watched, self.good_states, self.is_liveness = watched, project_states(good, watched), liveness

    def _summarize_behavior(self, search: BreadthFirstSearch) -> BehaviorSummary:
        graph = TransitionGraph(search, {}, self.cache_dir)
        return BehaviorSummary(find_action_pairs(graph), find_reached_values(self.model, search), count_moves(graph))

    def select(self, equivalents: Sequence[Sequence[VerifiedCandidate]]) -> tuple[Mend, ...]:
        """Return the best repairs as source patches, taking one from each group of equivalent candidates."""
        groups = sorted(equivalents, key=lambda group: group[0].cost)[:MAX_COMPARED]
        cost = self._penalize_overfitting([member for group in groups for member in group])
        best = [min(group, key=lambda member: cost[member]) for group in groups]
        ranked: list[tuple[float, int, Mend]] = []
        states: dict[int, object] = {}
        moves: dict[int, int] = {}
        changes = [member.candidate.edits for member in best]
        for index, schema, number in compile_candidates(self.target, changes, self.cache_dir, _never_interrupted):
            lost: ActionPairs = frozenset()
            unreached: ReachedValues = frozenset()
            drift, states[index] = 0.0, index
            with closing(schema.new_search(number, Limits(max_states=MAX_COMPARED_STATES))) as search:
                is_complete = run_until_stopped(search.run) is None
                if schema.temporal and (not is_complete or schema.check_liveness(search, number) is not None):
                    continue
                if is_complete:
                    after = self._summarize_behavior(search)
                    lost, unreached = self.baseline.pairs - after.pairs, self.baseline.values - after.values
                    moves[index] = after.moves
                    if schema.kernel.system.variables == self.base.kernel.system.variables:
                        reached = project_states(search, self.watched)
                        drift = NOVELTY_COST * len(reached - self.good_states) / len(reached)
                        drift += LOST_STATE_COST * len(self.good_states - reached) / len(self.good_states)
                        # Equal state sets do not imply equal liveness behavior.
                        states[index] = index if self.is_liveness else best[index].result.digest
            if is_complete and _freezes_variable(self.baseline.values, unreached):
                continue
            # An action that was merged into another, or a fault that no longer applies, is not lost behavior.
            actions = {action.name for action in schema.kernel.system.actions} - best[index].candidate.merged_actions
            lost = frozenset(pair for pair in lost if actions.issuperset(pair))
            loss = LOST_PAIR_COST * len(lost) / max(1, len(self.baseline.pairs))
            loss += LOST_VALUE_COST * len(unreached) / max(1, len(self.baseline.values))
            with suppress(UnpatchableError):
                ranked.append((cost[best[index]] + loss + drift, index, self._to_repair(best[index], lost, unreached)))
        return _select_distinct(sorted(ranked, key=lambda item: item[:2]), states, moves, best)

    def _penalize_overfitting(self, verified: list[VerifiedCandidate]) -> dict[VerifiedCandidate, float]:
        """Return each candidate's cost, with a penalty for every larger instance on which it fails. For example, a
        guard that counts to two may work only for two nodes."""
        cost = {entry: entry.cost for entry in verified}
        points = increment_parameters(self.model.parameters(), self.model.parameter_values)
        for name, value in list(points.items())[:MAX_INSTANCES] if len(verified) > 1 and self.is_small else ():
            larger = RepairTarget(self.target.cls, {**self.target.parameters, name: value}, self.target.faults)
            with suppress(LoadError, ParameterError):
                changes = [entry.candidate.edits for entry in verified]
                for index, schema, number in compile_candidates(larger, changes, self.cache_dir, _never_interrupted):
                    if schema.check(number, Limits(max_states=MAX_INSTANCE_STATES), liveness=False).failure is not None:
                        cost[verified[index]] += OVERFIT_COST
        return cost

    def _to_repair(self, verified: VerifiedCandidate, lost: ActionPairs, never: ReachedValues) -> Mend:
        """Convert a verified candidate to a source patch. Raise UnpatchableError if the layout prevents it."""
        edits = verified.candidate.edits
        files = patch_files(edits, self.target.sources)
        losses = tuple(sorted(lost)), len(self.baseline.pairs), tuple(sorted(never))
        lossless = (
            verified.preserved == 1
            and self.good_count <= verified.result.states < MAX_COMPARED_STATES
            and not lost
            and not never
        )
        return Mend(
            locate_edits(edits, self.target.sources),
            files,
            verified.result.states,
            *losses,
            edits,
            verified.candidate.tradeoff,
            is_whole=lossless,
        )
