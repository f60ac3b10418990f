"""The graph of local states. It is built by merging networks, so it may have nodes and edges that no run reaches."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, copy_into, copy_of, new_words
from quorate.codegen.native.tables import (
    WordTable,
    add_bit,
    add_bits,
    has_bit,
    intersect,
    is_subset,
    overlap,
)
from quorate.search.cover.engine.model_code import DISCARD, FIRST_SITE, TRUE
from quorate.search.cover.engine.moves import LocalState, LocalStep, MoveEffect, MoveFinder
from quorate.search.cover.engine.parts import CoverState, StateParts

NEVER, ALWAYS, FIRST_CONDITION = range(3)
"""A premise is one of the first two, or else FIRST_CONDITION plus the number of a condition."""


@dataclass
class LocalNode:
    """A local state, or a bound, which has no `actors`.

    Each run to it has at most the messages `possible`, and at least the messages `certain`. The fields from `is_goal`
    on belong to the current property.
    """

    number: int
    key: Words
    possible: Words
    actors: list[LocalState] = field(default_factory=list)
    edges: list[LocalEdge] = field(default_factory=list)
    earlier: list[LocalNode] = field(default_factory=list)
    certain: Words | None = None
    is_queued: bool = False
    is_goal: bool = False
    starts: bool = False
    ends: bool = False
    may_be_pending: bool = False
    next_edge: int = 0
    component: LocalNode | None = None
    next_member: LocalNode | None = None
    may_cycle: bool = False

    def is_pending_after(self, was_pending: bool) -> bool:
        return (was_pending or self.starts) and not self.ends


@dataclass
class LocalEdge:
    """A step that changes the local state, discards a message, or is pruned. Any other step is a *send*."""

    step: LocalStep
    effect: MoveEffect
    target: LocalNode


@dataclass
class LocalRoot:
    node: LocalNode
    messages: Words


def is_send(actor: LocalState, effect: MoveEffect) -> bool:
    return effect.only_sends_from(actor.view)


@dataclass
class LocalGraph:
    """The nodes so far. `bounds` has an edge for each action and `within` that prunes it, and `dropped` is the one node
    for all states that a constraint drops. `discarded` has the messages that some edge discards."""

    parts: StateParts
    moves: MoveFinder
    constraints: list[int]
    key: Words
    scratch: Words
    discarded: Words
    nodes: list[LocalNode] = field(default_factory=list)
    roots: list[LocalRoot] = field(default_factory=list)
    bounds: list[LocalEdge] = field(default_factory=list)
    dropped: LocalNode | None = None
    table: WordTable[LocalNode] = field(default_factory=WordTable)
    is_fair: list[bool] = field(default_factory=list)
    may_fail: bool = False
    starts_pending: bool = False

    # -- construction

    def add_root(self, state: CoverState) -> None:
        self.roots.append(LocalRoot(self._node(state.key), copy_of(state.messages, self.parts.message_room)))

    def _node(self, key: Words) -> LocalNode:
        item = self.table.item(key, self.parts.code.words)
        if item.value is not None:
            return item.value
        for number in self.constraints:
            if self.parts.code.evaluate(number, key, key) != TRUE:
                if self.dropped is None:
                    self.dropped = self._new_node(item.key())
                item.value = self.dropped
                return item.value
        item.value = self._new_node(item.key())
        for actor in self.parts.actors:
            item.value.actors.append(self.moves.local_state(self.parts.view(actor, key), self.parts.value(actor, key)))
        return item.value

    def _new_node(self, key: Words) -> LocalNode:
        node = LocalNode(len(self.nodes), key, new_words(self.parts.message_room))
        self.nodes.append(node)
        return node

    def deliver(self, actor: LocalState, messages: Words) -> None:
        """Make sure that an actor lists its steps for the messages."""
        intersect(self.scratch, messages, actor.view.actor.inbox, self.parts.message_words)
        self.moves.deliver_new(actor, self.scratch)

    def connect(self, node: LocalNode, messages: Words) -> None:
        """Add the edges that some delivered messages enable. A failing step is left to the safety search."""
        if is_subset(messages, node.possible, self.parts.message_words):
            return
        new = self.scratch
        for word in range(self.parts.message_words):
            new[word] = messages[word] & ~node.possible[word]
        add_bits(node.possible, messages, self.parts.message_words)
        for actor in node.actors:
            for step in actor.steps:
                assert step.effect is not None
                if step.effect.fails:
                    self.may_fail = True
                elif has_bit(new, step.message) and not is_send(actor, step.effect):
                    self._add_edge(node, LocalEdge(step, step.effect, self._target(node, step.effect)))
            for step in actor.pruned:
                assert step.effect is not None
                if has_bit(new, step.message):
                    self._add_edge(node, LocalEdge(step, step.effect, self._bound(step, step.effect)))

    def _target(self, source: LocalNode, effect: MoveEffect) -> LocalNode:
        for word in range(self.parts.code.words):
            self.key[word] = source.key[word] & ~effect.view.actor.view[word] | effect.view.bits[word]
        return self._node(self.key)

    def _bound(self, step: LocalStep, effect: MoveEffect) -> LocalNode:
        for bound in self.bounds:
            if bound.step.action == step.action and bound.effect.site == effect.site:
                return bound.target
        node = self._new_node(self.key)
        self.bounds.append(LocalEdge(step, effect, node))
        return node

    def _add_edge(self, source: LocalNode, edge: LocalEdge) -> None:
        source.edges.append(edge)
        edge.target.earlier.append(source)
        for index in range(edge.effect.change_count):
            if edge.effect.changes[index] & DISCARD:
                add_bit(self.discarded, edge.effect.changes[index] ^ DISCARD)

    def includes(self, state: CoverState) -> bool:
        node = self.table.item(state.key, self.parts.code.words).value
        return node is not None and is_subset(state.messages, node.possible, self.parts.message_words)

    # -- where a run can come to rest

    def find_certain_messages(self) -> None:
        queue: list[LocalNode] = []
        for root in self.roots:
            self._narrow(root.node, root.messages, queue)
        for node in queue:  # the list grows
            assert node.certain is not None
            node.is_queued = False
            self.parts.code.spend(1)
            for edge in node.edges:
                copy_into(self.scratch, node.certain, self.parts.message_words)
                add_bit(self.scratch, edge.step.message)
                edge.effect.change_messages(self.scratch)
                self._narrow(edge.target, self.scratch, queue)

    def _narrow(self, node: LocalNode, messages: Words, queue: list[LocalNode]) -> None:
        words = self.parts.message_words
        if node.certain is None:
            node.certain = copy_of(messages, words)
        elif is_subset(node.certain, messages, words):
            return
        intersect(node.certain, node.certain, messages, words)
        if not node.is_queued:
            node.is_queued = True
            queue.append(node)

    def may_rest(self, node: LocalNode, fatal: Words) -> bool:
        """Return False if fairness moves every run on from a node. Otherwise, set `fatal` to the messages with which
        it does: those that enable a fair edge, directly or by a chain of fair sends."""
        assert node.certain is not None
        clear_words(fatal, self.parts.message_words)
        for edge in node.edges:
            if self.is_fair[edge.step.action]:
                add_bit(fatal, edge.step.message)
        while not overlap(fatal, node.certain, self.parts.message_words):
            if not self._add_fair_causes(node, fatal):
                return True
        return False

    def _add_fair_causes(self, node: LocalNode, fatal: Words) -> bool:
        has_grown = False
        self.parts.code.spend(len(node.actors))
        for actor in node.actors:
            for step in actor.steps:
                assert step.effect is not None
                is_new = self.is_fair[step.action] and not has_bit(fatal, step.message)
                if is_new and is_send(actor, step.effect) and step.effect.sends_any(fatal):
                    add_bit(fatal, step.message)
                    has_grown = True
        return has_grown

    # -- one property

    def nodes_where(self, condition: int, value: int) -> list[LocalNode]:
        """Return the nodes in which a condition has a value. FIRST_SITE stands for any error."""
        found: list[LocalNode] = []
        for node in self.nodes:
            if node.actors and self._value(condition, node) == value:
                found.append(node)
        return found

    def _value(self, condition: int, node: LocalNode) -> int:
        self.parts.code.spend(1)
        value = self.parts.code.evaluate(condition, node.key, node.key)
        if value > FIRST_SITE:
            return FIRST_SITE
        return value

    def label(self, premise: int, goal: int, goal_ends: bool) -> list[LocalNode]:
        """Select a property, and return the nodes in which it may be pending while its goal is false.

        It becomes pending with the `premise`, or at the start if that is NEVER. With `goal_ends`, the goal ends that.
        """
        self.starts_pending = premise == NEVER
        queue: list[LocalNode] = []
        for node in self.nodes:
            node.may_be_pending = False
            if node.actors:
                node.is_goal = self._value(goal, node) == TRUE
                node.ends = node.is_goal and goal_ends
                node.starts = premise == ALWAYS
                if premise >= FIRST_CONDITION:
                    node.starts = self._value(premise - FIRST_CONDITION, node) == TRUE
                _spread(node, False, queue)
        for root in self.roots:
            _spread(root.node, self.starts_pending, queue)
        waiting: list[LocalNode] = []
        for node in queue:  # the list grows
            if node.actors and not node.is_goal:
                waiting.append(node)
            for edge in node.edges:
                _spread(edge.target, True, queue)
        return waiting

    def resting_places(self, nodes: list[LocalNode]) -> list[LocalNode]:
        found: list[LocalNode] = []
        for node in nodes:
            if self.may_rest(node, self.scratch):
                found.append(node)
        return found

    def find_components(self) -> None:
        """Give each pending node a representative of its strongly connected component, by Kosaraju's algorithm.
        `next_member` chains the others to it."""
        finished = self._postorder()
        stack: list[LocalNode] = []
        while finished:
            first = finished.pop()
            stack.append(first)
            while stack:
                node = stack.pop()
                if node.may_be_pending and node.component is None:
                    node.component = first
                    if node is not first:
                        node.next_member = first.next_member
                        first.next_member = node
                    for source in node.earlier:
                        stack.append(source)

    def _postorder(self) -> list[LocalNode]:
        finished: list[LocalNode] = []
        path: list[LocalNode] = []
        for node in self.nodes:
            node.next_edge = 0
            node.component = None
            node.next_member = None
        for node in self.nodes:
            _enter(node, path)
            while path:
                last = path[len(path) - 1]
                if last.next_edge > len(last.edges):
                    self.parts.code.spend(1)
                    finished.append(path.pop())
                else:
                    _enter(last.edges[last.next_edge - 1].target, path)
                    last.next_edge += 1
        return finished


def _spread(node: LocalNode, was_pending: bool, queue: list[LocalNode]) -> None:
    if node.is_pending_after(was_pending) and not node.may_be_pending:
        node.may_be_pending = True
        queue.append(node)


def _enter(node: LocalNode, path: list[LocalNode]) -> None:
    # The edges are counted from 1, so that 0 marks a node that was not entered.
    if node.may_be_pending and node.next_edge == 0:
        node.next_edge = 1
        path.append(node)
