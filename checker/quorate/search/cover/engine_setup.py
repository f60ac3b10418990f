"""The construction of an engine for a layout, and the errors by which the engine asks to be constructed again."""

from collections.abc import Sequence
from typing import Any

from quorate.codegen.native.primitives import Words, set_bits
from quorate.codegen.packing.buffers import split_words
from quorate.codegen.packing.layout import WORD
from quorate.language.types import Type
from quorate.search.cover.engine.antichains import AntichainStore
from quorate.search.cover.engine.equivalent_messages import MessageLearner
from quorate.search.cover.engine.findings import FindingLog, NetworkLimit
from quorate.search.cover.engine.liveness_facts import FactSets
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.engine.message_classes import Partition, Partitions
from quorate.search.cover.engine.model_code import ModelCode
from quorate.search.cover.engine.moves import MoveFinder
from quorate.search.cover.engine.outcomes import OutcomeLog
from quorate.search.cover.engine.parts import BitField, CoverActor, CoverState, FieldReset, StateParts
from quorate.search.cover.engine.round_conditions import RoundConditions
from quorate.search.cover.engine.rounds import ActorRank, RoundOrder
from quorate.search.cover.engine.symmetry import NodePermutation, SymmetryGroup
from quorate.search.cover.engine.unsorted_steps import UnsortedSteps
from quorate.search.cover.layout import ActorName, CoverLayout
from quorate.search.cover.plan import is_at_actor
from quorate.search.cover.round_plan import RoundPlan


class TooManyMessagesError(Exception):
    """The messages no longer fit the bitsets of an engine."""


class TooManyValuesError(Exception):
    """The tallies of one actor have too many values to be stored as a set."""


class CannotSortError(Exception):
    """Sorted runs lack a step that matters. The arguments are those of `RoundOrder.give_up`."""


class CellsMatterError(Exception):
    """Some of the cells that are reset in a frozen actor affect its steps. The argument has a bit for each."""


def _on_message_overflow() -> None:
    raise TooManyMessagesError


def _on_large_closure() -> None:
    raise TooManyValuesError


def _give_up_rounds(obstacle: int, number: int) -> None:
    raise CannotSortError(obstacle, number)


def _keep_cells(cells: int) -> None:
    raise CellsMatterError(cells)


class EngineBuilder:
    """A builder of an engine without states, whose bitsets of messages have `message_room` words."""

    def __init__(self, layout: CoverLayout, message_room: int) -> None:
        self.layout = layout
        self.plan = layout.plan
        self.message_room = message_room

    def build(self, code: ModelCode, initial: Sequence[Sequence[int]]) -> CoverEngine:
        """Return the engine for a search from the packed `initial` states, to be copied into a native program."""
        plan = self.plan
        layout = self.layout
        maskable = self._bitset()
        always_live = self._bitset()
        limits: dict[int, NetworkLimit] = {}
        channel_masks: list[list[Words]] = [[]]
        for cell in plan.channels:
            channel_masks.append([maskable if cell in plan.maskable else always_live])
            if (capacity := plan.capacity(cell.variable)) is not None:
                limit = limits.setdefault(cell.variable, NetworkLimit(self._bitset(), capacity))
                channel_masks[-1].append(limit.messages)
        parts, group = self.build_parts(code, channel_masks)
        ranks = [] if layout.rounds is None else self._ranks(layout.rounds, initial)
        rounds = RoundOrder(parts, ranks, bit_field(layout.round_mask), self._words(), _give_up_rounds)
        counters = [0] * len(plan.actors), [0] * len(layout.system.sites)
        size = code.coverage_words + 1
        outcomes = OutcomeLog(code, zeros(size), zeros(size), zeros(size), zeros(size), zeros(size))
        moves = MoveFinder(parts, rounds, outcomes, *counters, self._bitset(), _on_large_closure)
        classes: list[Partition] = []
        scratch = self._bitset(), self._bitset(), self._words(), self._state(), self._state()
        return CoverEngine(
            parts,
            moves,
            AntichainStore(parts, group, always_live, self._bitset(), classes, *scratch),
            MessageLearner(parts, moves, maskable, FactSets(parts), Partitions(parts), classes, self._bitset()),
            RoundConditions(parts, moves, rounds, self._words(), _keep_cells),
            UnsortedSteps(parts, moves, self._read_by_step_invariants(), self._words(), self._words()),
            self._log(parts, list(limits.values())),
            *(self._state(), self._state(), self._state()),
        )

    def build_parts(self, code: ModelCode, channel_masks: list[list[Words]]) -> tuple[StateParts, SymmetryGroup]:
        plan = self.plan
        layout = self.layout
        actors = list(map(self._actor, range(len(layout.actors))))
        permutations = self._permutations()
        swaps = [permutations[number] for number in permutations[0].following]  # the first one is the identity
        for actor in actors:
            actor.images = [actors[swap.actors[actor.number]] for swap in swaps]
        parts = StateParts(
            code,
            actors,
            self._words(layout.kept_bits & ~layout.mask(plan.tallies) | layout.round_mask),
            zeros(layout.local.words + 1),
            channel_masks,
            self.message_room,
            bool(plan.maskable),
            _on_message_overflow,
        )
        return parts, SymmetryGroup(parts, permutations, zeros(layout.local.words * len(permutations)))

    def _words(self, mask: int = 0) -> Words:
        return Words(split_words(mask, self.layout.local.words))

    def _bitset(self) -> Words:
        return zeros(self.message_room)

    def _state(self) -> CoverState:
        tallies: list[Any] = [None] * len(self.layout.actors)
        return CoverState(self._words(), tallies, self._bitset())

    def _actor(self, number: int) -> CoverActor:
        plan = self.plan
        layout = self.layout
        kind, node = layout.actors[number]
        view = layout.round_mask
        for actor, first, accesses in zip(plan.actors, layout.first_actors, plan.accesses, strict=True):
            if first == number - node:
                local = [access for access in accesses if access.cell not in plan.channels]
                view |= layout.mask((access.cell for access in local if is_at_actor(access, actor)), node)
                view |= layout.mask(access.cell for access in local if not is_at_actor(access, actor))
        resets = []
        for rule in (rule for rule in plan.dead_fields if plan.owner_type(rule.cell) == kind):
            role = layout.cell_mask(rule.role, node)
            field = layout.cell_mask(rule.cell, node)
            view |= role | field
            roles = sum(1 << value for value in rule.values)
            resets.append(FieldReset(bit_field(role), roles, self._words(field)))
        tallies = layout.mask((cell for cell in plan.tallies if plan.owner_type(cell) == kind), node)
        return CoverActor(number, self._words(view & ~tallies), self._words(tallies), resets, self._bitset())

    def _ranks(self, rounds: RoundPlan, initial: Sequence[Sequence[int]]) -> list[ActorRank]:
        """Return each actor's round variable. Rank 0 is `first`, the highest initial value of any of them."""
        layout = self.layout
        ranges: dict[Type | None, Any] = {kind: self.plan.cells[cell] for kind, cell in rounds.variables.items()}
        starts = {layout.split(state)[0] for state in initial}
        first = max(kind.lo for kind in ranges.values())
        for state in starts:
            values = (layout.round_value(rounds, actor, state) for actor in layout.actors if actor[0] in ranges)
            first = max(first, *values)
        highest = max(kind.hi for kind in ranges.values()) - first
        ranks = []
        for kind, number in layout.actors:
            variable = bit_field(layout.cell_mask(rounds.variables[kind], number) if kind in ranges else 0)
            packed_first = first - ranges[kind].lo if kind in ranges else 0
            is_ordered = kind in ranges or kind in rounds.senders
            masks = [layout.cell_mask(c, number) if self.plan.owner_type(c) == kind else 0 for c in rounds.reset]
            resets = list(map(self._words, masks))
            ranks.append(ActorRank(variable, packed_first, highest, is_ordered, resets, self._words(sum(masks))))
        return ranks

    def _read_by_step_invariants(self) -> Words:
        cells = (cell for cell, uses in self.plan.uses.items() if any(use.is_by_step_invariant for use in uses))
        return self._words(self.layout.mask(cells))

    def _permutations(self) -> list[NodePermutation]:
        """Return the group that the swaps generate, in breadth-first order."""
        points = list(self.layout.actors)
        for kind in dict.fromkeys(kind for kind, _ in self.layout.swaps):
            points += [(kind, rank) for rank in range(kind.n)]
        # The nodes of a type are adjacent points.
        shifts: list[dict[ActorName, int]] = [{(kind, n): 1, (kind, n + 1): -1} for kind, n in self.layout.swaps]
        permutations = [NodePermutation(0, 0, Words(), Words(range(len(points))))]
        numbers = {tuple(permutations[0].actors): 0}
        for number, permutation in enumerate(permutations):  # the list grows
            for swap, shift in enumerate(shifts):
                image = tuple(point + shift.get(points[point], 0) for point in permutation.actors)
                if image not in numbers:
                    numbers[image] = len(permutations)
                    permutations.append(NodePermutation(number, swap, Words(), Words(image)))
                permutation.following.append(numbers[image])
        return permutations

    def conditions(self) -> list[list[int]]:
        """Return the numbers of the invariants, the goals, the step invariants and the constraints."""
        system = self.layout.system
        numbers: dict[str, list[int]] = {"invariant": [], "reachable": [], "step_invariant": [], "constraint": []}
        for number, prop in enumerate((*system.properties, *system.constraints)):
            numbers[prop.kind].append(number)
        return list(numbers.values())

    def _log(self, parts: StateParts, limits: list[NetworkLimit]) -> FindingLog:
        invariants, goals, step_invariants, constraints = self.conditions()
        return FindingLog(parts, invariants, goals, step_invariants, constraints, [0] * len(constraints), limits)


def bit_field(mask: int) -> BitField:
    """Return the field that a mask selects. A scalar never spans two words."""
    offset = next(set_bits(mask), 0)
    return BitField(*divmod(offset, WORD), mask >> offset)


def zeros(count: int) -> Words:
    return Words([0] * count)
