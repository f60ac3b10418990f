"""The construction of an engine for a layout, and the errors by which the engine asks to be constructed again.

The engine is a graph of dataclasses, which is built here and then copied into native memory. Its buffers have fixed
sizes, and an object that is passed to two parts stays shared. Native code cannot raise, so it gets callbacks that do.
"""

from collections.abc import Sequence
from typing import Any

from quorate.codegen.native.primitives import Words, set_bits
from quorate.codegen.packing.buffers import split_words
from quorate.codegen.packing.layout import WORD
from quorate.language.types import Type
from quorate.search.cover.engine.antichains import AntichainStore
from quorate.search.cover.engine.equivalent_messages import LiveMessageFinder, MessageClassifier, MessageLearner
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
        maskable = self._message_set()
        always_live = self._message_set()
        limits: dict[int, NetworkLimit] = {}
        # The engine adds each new message to the bitsets of its channel. Channels are numbered from 1.
        channel_masks: list[list[Words]] = [[]]
        for cell in plan.channels:
            channel_masks.append([maskable if cell in plan.maskable else always_live])
            if (capacity := plan.capacity(cell.variable)) is not None:
                limit = limits.setdefault(cell.variable, NetworkLimit(self._message_set(), capacity))
                channel_masks[-1].append(limit.messages)
        parts, group = self.build_parts(code, channel_masks)
        ranks = [] if layout.rounds is None else self._ranks(layout.rounds, initial)
        round_field = bit_field(layout.round_mask)
        rounds = RoundOrder(parts, ranks, current=round_field, scratch=self._words(), give_up=_give_up_rounds)
        moves = MoveFinder(
            parts,
            rounds,
            _outcome_log(code),
            fired=[0] * len(plan.actors),
            pruned=[0] * len(layout.system.sites),
            inbox=self._message_set(),
            on_large_closure=_on_large_closure,
        )
        classes: list[Partition] = []  # The learner writes them, and the store reads them.
        store = AntichainStore(
            parts,
            group,
            always_live,
            no_messages=self._message_set(),
            classes=classes,
            relevant=self._message_set(),
            unmasked=self._message_set(),
            key=self._words(),
            masked=self._state(),
            image=self._state(),
        )
        finder = LiveMessageFinder(parts, moves, maskable, FactSets(parts), live=self._message_set())
        classifier = MessageClassifier(parts, moves, maskable, Partitions(parts))
        observed = self._read_by_step_invariants()
        return CoverEngine(
            parts,
            moves,
            store,
            MessageLearner(parts, moves, finder, classifier, classes),
            RoundConditions(parts, moves, rounds, reset=self._words(), keep_cells=_keep_cells),
            UnsortedSteps(parts, moves, observed, before=self._words(), after=self._words()),
            self._log(parts, list(limits.values())),
            source=self._state(),
            successor=self._state(),
            candidate=self._state(),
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
            key_mask=self._words(layout.kept_bits & ~layout.mask(plan.tallies) | layout.round_mask),
            scratch=zeros(layout.local.words + 1),  # a state, and the number of an actor
            channel_masks=channel_masks,
            message_room=self.message_room,
            has_maskable=bool(plan.maskable),
            on_message_overflow=_on_message_overflow,
        )
        return parts, SymmetryGroup(parts, permutations, orbit=zeros(layout.local.words * len(permutations)))

    def _words(self, mask: int = 0) -> Words:
        """Return a new buffer of the size of a local state, with the bits of `mask`."""
        return Words(split_words(mask, self.layout.local.words))

    def _message_set(self) -> Words:
        return zeros(self.message_room)

    def _state(self) -> CoverState:
        tallies: list[Any] = [None] * len(self.layout.actors)
        return CoverState(key=self._words(), tallies=tallies, messages=self._message_set())

    def _actor(self, number: int) -> CoverActor:
        """Return an actor with its *view*: the mask of the bits that its steps access, apart from its tallies."""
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
        return CoverActor(number, self._words(view & ~tallies), self._words(tallies), resets, inbox=self._message_set())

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
        permutations = [NodePermutation(parent=0, swap=0, following=Words(), actors=Words(range(len(points))))]
        numbers = {tuple(permutations[0].actors): 0}
        for number, permutation in enumerate(permutations):  # the list grows
            for swap, shift in enumerate(shifts):
                image = tuple(point + shift.get(points[point], 0) for point in permutation.actors)
                if image not in numbers:
                    numbers[image] = len(permutations)
                    permutations.append(NodePermutation(number, swap, following=Words(), actors=Words(image)))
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
        dropped = [0] * len(constraints)
        return FindingLog(parts, invariants, goals, step_invariants, constraints, dropped, limits)


def _outcome_log(code: ModelCode) -> OutcomeLog:
    size = code.coverage_words + 1
    return OutcomeLog(
        code,
        skipped=zeros(size),
        frozen=zeros(size),
        reset_dependent=zeros(size),
        before_freezing=zeros(size),
        empty=zeros(size),
    )


def bit_field(mask: int) -> BitField:
    """Return the field that a mask selects. A scalar never spans two words."""
    offset = next(set_bits(mask), 0)
    return BitField(*divmod(offset, WORD), mask >> offset)


def zeros(count: int) -> Words:
    return Words([0] * count)
