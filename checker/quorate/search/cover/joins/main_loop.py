"""The search of joins. It ends when the network of each key includes the successors of all its predecessors.

A *key* is a state without its messages, and a *view* is the part of it that one actor's steps access (decision 33).

A step that changes the key is INNER if it does not raise the potential (`frontier.py`), and otherwise OUTER. The two
phases lose no step: a key whose network grows waits for INNER again, OUTER follows each INNER, and new potentials send
all waiting keys back to INNER. A *repair* revisits the keys that may have dropped a live message (`dead_messages.py`).
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, copy_of, reinterpret
from quorate.search.cover.engine.parts import NO_MESSAGE, StateParts
from quorate.search.cover.engine.symmetry import IDENTITY
from quorate.search.cover.joins.dead_messages import DeadMessages
from quorate.search.cover.joins.frontier import INNER, OUTER, KeyFrontier
from quorate.search.cover.joins.keys import JoinKey, KeyEdge, KeyStore
from quorate.search.cover.joins.mail import Mail
from quorate.search.cover.joins.probes import JoinStep, LinkEffect, Prober
from quorate.search.cover.joins.queue_sets import QueueSet, queues_at
from quorate.search.cover.joins.successors import NetworkSuccessors
from quorate.search.cover.joins.view_graph import ViewNode

REVIEW_INTERVAL = 200
"""The least number of expansions between two reviews of the ranks and of the dropped messages."""
MIN_KEYS_TO_GIVE_UP_VIEWS = 20_000


@dataclass
class InitialNetwork:
    """An initial state: its local state, and its messages as if a step had sent them."""

    state: Words
    sends: LinkEffect


@dataclass
class JoinEngine:
    """One search. It has an *alarm* once a property or a step may fail, which need not be a real violation.

    Only the first `viewing_actors` actors have their views in the graph. `has_grown` is true if the expansion in this
    `phase` has changed its own key's network.
    """

    parts: StateParts
    store: KeyStore
    prober: Prober
    dead: DeadMessages
    successors: NetworkSuccessors
    frontier: KeyFrontier
    viewing_actors: int
    has_reliable_queues: bool
    successor: Words
    initial: list[InitialNetwork] = field(default_factory=list)
    has_alarm: bool = False
    is_alarmed: bool = False
    """True once an alarm is final."""
    has_repaired: bool = False
    has_grown: bool = False
    has_inner_edge: bool = False
    phase: int = 0
    passes: int = 0
    stored: int = 0
    generated: int = 0
    depth: int = 0
    expansions: int = 0
    next_review: int = 0
    ranked_edges: int = 0

    def add_initial(self, state: Words, codes: Words, count: int) -> None:
        for actor in self.parts.actors:
            self.parts.reset_dead_fields(actor, state)
        # This creates the `Mail` for NO_MESSAGE.
        self.prober.index.of(0)
        mails = copy_of(codes, count)
        for index in range(count):
            mails[index] = reinterpret(self.prober.index.of(codes[index]))
        self.initial.append(InitialNetwork(copy_of(state, self.parts.code.words), LinkEffect(0, mails, count, False)))

    def run(self, max_stored: int, work: int) -> bool:
        """Continue until there is an alarm, `max_stored` keys, or more `work`. Return True once complete."""
        end = self.parts.code.work + work
        while self.stored < max_stored and self.parts.code.work < end:
            # On a reliable queue, a message that was wrongly dropped lets later ones overtake it.
            may_be_invented = self.has_reliable_queues and (self.has_repaired or len(self.dead.stale) > 0)
            if self.passes == 0 or (self.has_alarm and may_be_invented):
                self.start_pass()
            elif self.has_alarm:
                self.is_alarmed = True
                return False
            elif self.frontier.size and self.expansions < self.next_review:
                self.expand_next()
            elif self.frontier.size or self.dead.stale:
                self.review()
            else:
                return True
        return False

    def start_pass(self) -> None:
        """Forget all networks, but not what is known of views and messages."""
        self.passes += 1
        self.frontier.drain()
        for key in self.store.keys:
            key.network.release(self.successors.join.links)
        while self.dead.stale:
            self.dead.stale.pop().stale = 0
        self.has_alarm = False
        self.has_repaired = False
        self.stored = 0
        self.next_review = 0
        self.frontier.reorder()
        self.offer_initial()

    def offer_initial(self) -> None:
        self.successors.load_nothing()
        self.successors.receive_nothing()
        for initial in self.initial:
            key = self.store.find(initial.state)
            self.offer(initial.sends, key, self.store.permutations[0], None)

    def review(self) -> None:
        self.next_review = self.expansions + REVIEW_INTERVAL + self.stored // 8
        graph = self.dead.graph
        if self.dead.is_on and self.has_views_like_keys():
            self.dead.is_on = False
            self.viewing_actors = 0
            self.frontier.ranked_actors = 0
            self.start_pass()
        if graph.edges.count > self.ranked_edges + self.ranked_edges // 50:
            self.ranked_edges = graph.edges.count
            self.frontier.reorder()
        if self.dead.stale:
            self.repair()

    def has_views_like_keys(self) -> bool:
        """Return True if handlers access other nodes so much that tracking the views costs more than it saves."""
        edges = self.dead.graph.edges.count // len(self.store.group.members)
        return self.stored > MIN_KEYS_TO_GIVE_UP_VIEWS and edges > 4 * self.stored

    def repair(self) -> None:
        """Offer its successors again to each key that may have dropped a live message."""
        self.has_repaired = True
        self.parts.code.spend(len(self.store.keys) // 4)
        for key in self.store.keys:
            key.is_stale = False
            for node in key.views:
                key.is_stale = key.is_stale or node.stale & key.dropped != 0
        while self.dead.stale:
            self.dead.stale.pop().stale = 0
        for key in self.store.keys:
            edge = key.first_edge
            while edge is not None and not edge.target.is_stale:
                edge = edge.following
            if key.network.room and (key.is_stale or edge is not None):
                self.frontier.push(key, INNER)
        self.offer_initial()

    def expand_next(self) -> None:
        self.successors.algebra.grow_cache()
        phase = self.frontier.next_phase()
        key = self.frontier.pop(phase)
        if phase == OUTER:
            # A key that waits for INNER again gets its OUTER phase after that.
            if not key.waits:
                self.expand(key, OUTER)
            return
        self.has_inner_edge = False
        self.has_grown = True
        while self.has_grown and not self.has_alarm:
            self.has_grown = False
            self.expand(key, INNER)
        if self.has_inner_edge:
            self.frontier.push(key, OUTER)
        else:
            self.expand(key, OUTER)

    def expand(self, key: JoinKey, phase: int) -> None:
        self.phase = phase
        self.expansions += phase == OUTER
        successors = self.successors
        successors.load(key.network)
        self.parts.code.spend(1 + key.network.count // 8)
        self.deliver(key, self.prober.index.mails[NO_MESSAGE], None)
        for link in range(successors.join.links):
            queues = queues_at(successors.source.queues, link)
            for index in range(queues.count):
                self.deliver(key, queues.head(index), queues.rest(index))
        for mail in successors.loose:
            self.deliver(key, mail, None)

    def deliver(self, key: JoinKey, mail: Mail, rest: QueueSet | None) -> None:
        """Offer the steps of this phase that receive a message, which `rest` can follow in its queue."""
        is_received = False
        for receiver in mail.receivers:
            node = key.views[receiver]
            step = self.prober.probe(node, mail).first_step
            while step is not None:
                if self.is_due(key, node, mail, step):
                    if not is_received and not self.successors.receive(mail, rest):
                        return
                    is_received = True
                    self.take(key, node, step)
                step = step.following

    def is_due(self, key: JoinKey, node: ViewNode, mail: Mail, step: JoinStep) -> bool:
        if step.target is None:
            return True
        if step.target is not node:
            target = self.edge(key, node, step).target
            is_inner = self.viewing_actors > 0 and self.frontier.potential(target) <= self.frontier.potential(key)
            return is_inner == (self.phase == INNER)
        if self.phase != INNER:
            return False
        # Any other step that keeps the key leaves fewer messages, and the network already includes that.
        return mail.rule.is_reliable or step.effect.clears or self.successors.sends_live(step.effect, key)

    def take(self, key: JoinKey, node: ViewNode, step: JoinStep) -> None:
        if step.target is None:
            self.has_alarm = True
        elif step.target is node:
            self.offer(step.effect, key, IDENTITY, key)
        else:
            edge = self.edge(key, node, step)
            self.has_inner_edge = True
            if self.offer(step.effect, edge.target, edge.permutation, key) and edge.fails:
                self.has_alarm = True

    def offer(self, effect: LinkEffect, target: JoinKey, permutation: int, source: JoinKey | None) -> bool:
        """Join the network after a step into that of its target. Return False if the capacity prunes the step."""
        self.generated += 1
        effect.is_tried = True
        is_new = target.network.room == 0
        if effect.never_fits or not (target.is_pruned or self.successors.offer(effect, target, permutation)):
            return False
        effect.is_taken = True
        self.has_alarm = self.has_alarm or target.fails
        if target.is_pruned or not (is_new or self.successors.join.has_grown):
            return True
        self.stored += is_new
        if is_new and source is not None:
            target.depth = source.depth + 1
            self.depth += target.depth > self.depth
        if target is source and self.phase == INNER:
            self.has_grown = True
        else:
            self.frontier.push(target, INNER)
        return True

    def edge(self, key: JoinKey, node: ViewNode, step: JoinStep) -> KeyEdge:
        """Return the edge of a step. The new view identifies it, since a step writes only within its actor's view."""
        edge = key.first_edge
        while edge is not None and edge.node is not step.target:
            edge = edge.following
        if edge is None:
            return self.add_edge(key, node, step)
        return edge

    def add_edge(self, key: JoinKey, node: ViewNode, step: JoinStep) -> KeyEdge:
        after: ViewNode = reinterpret(step.target)
        actor = node.view.actor
        for word in range(self.parts.code.words):
            self.successor[word] = key.bits[word] & ~actor.view[word] | after.view.bits[word]
        target = self.store.find(self.successor)
        fails = self.store.violates(self.store.step_invariants, key.bits, self.successor)
        edge = KeyEdge(after, target, self.store.permutations[0], fails, key.first_edge)
        key.first_edge = edge
        if not target.is_pruned:
            self.link_views(key, actor.number, step)
        return edge

    def link_views(self, key: JoinKey, actor: int, step: JoinStep) -> None:
        """Record how a step from a key to `successor` changes what each actor sees."""
        for number in range(self.viewing_actors):
            viewer = self.parts.actors[number]
            changed = 0
            for word in range(self.parts.code.words):
                changed |= (self.successor[word] ^ key.bits[word]) & viewer.view[word]
            if changed and not (number == actor and step.is_linked):
                self.dead.link(key.views[number], self.dead.graph.node(viewer, self.successor))
        step.is_linked = True
