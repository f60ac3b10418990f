"""The driver of joins: it builds the engine for a plan, and runs it."""

from collections.abc import Iterator, Sequence
from typing import Any

from quorate.codegen.native.primitives import Words
from quorate.language.networks import DuplicatingNetworkType
from quorate.language.types import NodeType
from quorate.search.cover.accesses import AccessedCell
from quorate.search.cover.engine.model_code import ModelCode
from quorate.search.cover.engine.parts import BitField, CoverActor, StateParts
from quorate.search.cover.engine.symmetry import SymmetryGroup
from quorate.search.cover.engine_setup import EngineBuilder, bit_field, zeros
from quorate.search.cover.joins.dead_messages import DeadMessages
from quorate.search.cover.joins.frontier import KeyFrontier
from quorate.search.cover.joins.keys import KeyStore
from quorate.search.cover.joins.layout import JoinLayout
from quorate.search.cover.joins.mail import BAG, CLEAR, QUEUE, SET, ChannelRule, MailIndex
from quorate.search.cover.joins.main_loop import JoinEngine
from quorate.search.cover.joins.membership import MembershipTest
from quorate.search.cover.joins.networks import JoinedNetwork, NetworkJoin
from quorate.search.cover.joins.probes import Prober
from quorate.search.cover.joins.queue_sets import QueueAlgebra
from quorate.search.cover.joins.successors import NetworkSuccessors
from quorate.search.cover.joins.view_graph import ViewGraph
from quorate.search.cover.learning_search import LearningSearch
from quorate.search.cover.local_search import LocalSearch, generators
from quorate.search.pruned_sends import SendCoverage, decode_sends

MAX_GROUP_ORDER = 144
"""Each successor is compared with all its images, so the search uses only a subgroup of a larger symmetry group."""
MAX_SMALL_CELL = 7


class JoinSearch(LocalSearch[JoinEngine]):
    """A search by joins, whose plan is a `JoinPlan`. It has no findings, but `run` also returns at an alarm."""

    entry_points = (JoinEngine.add_initial, JoinEngine.run, MembershipTest.covers)
    first_message_room = 128
    layout: JoinLayout

    def _new_layout(self, plan: Any, nodes: Sequence[NodeType]) -> JoinLayout:
        return JoinLayout(plan, generators(nodes, MAX_GROUP_ORDER))

    def _new_engine(self, code: ModelCode, message_room: int) -> JoinEngine:
        builder = _JoinBuilder(self.layout, message_room)
        self._membership = self.program.copy(MembershipTest(builder.build_joins(code)))
        return self._membership.engine

    def covers(self, state: Sequence[int]) -> bool:
        return self._membership.covers(*self._arguments(state))

    def send_coverage(self) -> Iterator[SendCoverage]:
        words = [0] * self._coverage_words
        for effect in self.engine.prober.effects[:]:
            plan = self._coverage_plans[effect.action]
            for position, word in enumerate(plan.words_with_sends if effect.is_tried else (), effect.count):
                # The second bit of a send says that its step was pruned.
                words[plan.first_word + word] |= effect.changes[position] << (not effect.is_taken)
        return decode_sends(self.layout.system, self._coverage_plans, words)


class LearningJoinSearch(LearningSearch[JoinEngine], JoinSearch):
    """A search by joins of a system with stubs."""


class _JoinBuilder(EngineBuilder):
    layout: JoinLayout

    def build_joins(self, code: ModelCode) -> JoinEngine:
        layout = self.layout
        links = len(layout.links)
        parts, group = self.build_parts(code, [[] for _ in range(len(self.plan.channels) + 1)])
        rules = [ChannelRule(SET), *(map(self._rule, self.plan.channels))]
        graph = ViewGraph(parts, list(map(self._small_cells, parts.actors)))
        prober = Prober(parts, graph, MailIndex(parts, group, rules, layout.link_of), [0] * len(layout.system.sites))
        dead = DeadMessages(prober, graph)
        algebra = QueueAlgebra(parts)
        places = zeros(64 * self.message_room)
        join = NetworkJoin(algebra, links, _no_network(), zeros(links), zeros(self.message_room + 1), places)
        successors = NetworkSuccessors(algebra, dead, join, _no_network(), zeros(links), zeros(links), Words())
        return JoinEngine(
            parts,
            self._store(parts, group, graph),
            prober,
            dead,
            successors,
            KeyFrontier(graph, layout.viewing_actors),
            layout.viewing_actors,
            any(rule.is_reliable for rule in rules),
            self._words(),
        )

    def _store(self, parts: StateParts, group: SymmetryGroup, graph: ViewGraph) -> KeyStore:
        invariants, _, step_invariants, constraints = self.conditions()
        dropped = [0] * len(constraints)
        return KeyStore(parts, group, graph, invariants, step_invariants, constraints, dropped, self._words())

    def _rule(self, cell: AccessedCell) -> ChannelRule:
        if cell.variable in self.layout.plan.cleared:
            return ChannelRule(CLEAR)
        network = self.layout.plan.networks.get(cell.variable)
        if network is None or network.form == "bag":
            return ChannelRule(SET if network is None else BAG)
        queue: Any = network.contents.parts[1]
        return ChannelRule(QUEUE, not network.loss, isinstance(network, DuplicatingNetworkType), queue.max_elements)

    def _small_cells(self, actor: CoverActor) -> list[BitField]:
        """Return the narrowest cells of an actor's view, as long as one word has a bit for each of their values."""
        view = sum(word << 64 * index for index, word in enumerate(actor.view))
        masks = (
            self.layout.cell_mask(cell, rank)
            for cell in self.plan.cells
            if cell not in self.plan.channels
            for rank in range(getattr(self.plan.owner_type(cell), "cardinality", 1))
        )
        fields = sorted((bit_field(mask) for mask in masks if mask & view), key=lambda field: field.mask)
        small: list[BitField] = []
        free = 63
        for field in fields:
            if field.mask <= MAX_SMALL_CELL and field.mask < free:
                small.append(field)
                free -= field.mask + 1
        return small


def _no_network() -> JoinedNetwork:
    return JoinedNetwork(Words(), Words())
