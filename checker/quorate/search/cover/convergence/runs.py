"""The search for a run of the model that ends in given nodes of the local graph.

A node of the *local graph* is a state without its messages. An *edge* is a step that changes the node, discards a
message or is pruned; a *send* only adds messages. The graph is built by uniting all networks that arrive at a node, so
it has every run, but also paths that are no runs: if one step sends either A or B, the united network enables the
handlers of both. With `merges`, this search unites networks in that way, so it can only show that no run exists. The
first search merges, has no target, and builds the graph.

Without `merges`, networks stay apart and every run is real. More messages enable more steps, so it is sound to drop a
state that another one at its node *covers* (has all its messages, and is pending if it is), and to *saturate* a state:
to take all its sends at once. *Pending* means that the current liveness property awaits its goal.

A run *comes to rest* if it stays in its last node forever. It must then arrive without a *fatal* message: one that
enables a fair edge there, directly or by a chain of fair sends. More messages can now do harm, so there are two rules:

* A fatal message that no edge discards is *forbidden*. It would stay in the network, so no step may send it.
* Any other fatal message is *tracked*. Sending it is a choice, like an edge, and not part of saturation. A state covers
  only states with the same tracked messages, and the run must end with none. A merging search tracks no message.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, copy_into, new_words
from quorate.codegen.native.tables import add_bit, add_bits, has_bit, overlap, remove_bit
from quorate.search.cover.convergence.local_graph import LocalGraph, LocalNode, is_send
from quorate.search.cover.engine.model_code import DISCARD
from quorate.search.cover.engine.moves import LocalStep
from quorate.search.cover.engine.paths import PathStep, path_step

AT_TARGET = 1
"""The distance of a target. A node from which no edge leads toward one has the distance 0."""


@dataclass
class NodeVisit:
    """A state of the search, which `step` reaches from `parent`. `sibling` is the next stored state of its node."""

    node: LocalNode
    messages: Words
    is_pending: bool = False
    root: int = 0
    parent: NodeVisit | None = None
    step: LocalStep | None = None
    depth: int = 0
    sibling: NodeVisit | None = None
    is_queued: bool = False


@dataclass
class FirstSend:
    """The step with which saturation added a message."""

    step: LocalStep
    message: int


@dataclass
class RunSearch:
    """A reusable search: call `aim`, `start`, and then `run` until it returns True.

    `ancestors` are the nodes with a path to a target. By node number, `distances` has the distance to the nearest
    target, and `visits` the first stored state. `levels` is the priority queue, with a list for each priority.
    """

    graph: LocalGraph
    fatal: Words
    forbidden: Words
    tracked: Words
    merges: bool = True
    needs_pending: bool = False
    is_building: bool = True
    found: NodeVisit | None = None
    ancestors: list[LocalNode] = field(default_factory=list)
    distances: list[int] = field(default_factory=list)
    visits: list[NodeVisit | None] = field(default_factory=list)
    levels: list[list[NodeVisit]] = field(default_factory=list)
    level: int = 0
    pool: list[NodeVisit] = field(default_factory=list)
    pool_used: int = 0
    generated: int = 0

    def aim(self, targets: list[LocalNode], needs_pending: bool, comes_to_rest: bool) -> None:
        """Choose where the run must end. It can be asked to come to rest only if there is a single target."""
        self.is_building = False
        self.needs_pending = needs_pending
        clear_words(self.fatal, self.graph.parts.message_words)
        if comes_to_rest:
            self.graph.may_rest(targets[0], self.fatal)
        while self.ancestors:
            self.distances[self.ancestors.pop().number] = 0
        for target in targets:
            self._add_ancestor(target, AT_TARGET)
        for node in self.ancestors:  # the list grows
            self.graph.parts.code.spend(1)
            for source in node.earlier:
                self._add_ancestor(source, self.distances[node.number] + 1)

    def _add_ancestor(self, node: LocalNode, distance: int) -> None:
        if self.distances[node.number] == 0:
            self.distances[node.number] = distance
            self.ancestors.append(node)

    def start(self, merges: bool) -> None:
        graph = self.graph
        self.merges = merges
        self.found = None
        self.level = 0
        self.pool_used = 0
        for level in self.levels:
            level.clear()
        for node in self.ancestors:
            self.visits[node.number] = None
        clear_words(self.tracked, graph.parts.message_words)
        for word in range(graph.parts.message_words):
            self.forbidden[word] = self.fatal[word] & ~graph.discarded[word]
            if not merges:
                self.tracked[word] = self.fatal[word] & graph.discarded[word]
        for number in range(len(graph.roots)):
            root = graph.roots[number]
            visit = self._draft_visit(root.node, root.messages, graph.starts_pending)
            visit.root = number
            self._offer(visit)

    def run(self, work: int) -> bool:
        """Continue for about this much work. Return True once a run is `found`, or none is left."""
        code = self.graph.parts.code
        end = code.work + work
        while self.found is None and self.level < len(self.levels):
            if code.work > end:
                return False
            if self.levels[self.level]:
                self._expand(self.levels[self.level].pop())
            else:
                self.level += 1
        return True

    def _expand(self, visit: NodeVisit) -> None:
        node = visit.node
        if not visit.is_queued:
            return
        visit.is_queued = False
        is_pending_if_needed = visit.is_pending or not self.needs_pending
        is_at_target = self.distances[node.number] == AT_TARGET and is_pending_if_needed
        if is_at_target and not overlap(visit.messages, self.tracked, self.graph.parts.message_words):
            self.found = visit
            return
        self._saturate(visit, None)
        self._remove_covered(visit)
        self.graph.connect(node, visit.messages)
        for edge in node.edges:
            self._take_step(visit, edge.step, edge.target)
        # Saturation has skipped the sends of tracked messages, so each of them leads to a successor.
        if overlap(self.tracked, node.possible, self.graph.parts.message_words):
            for actor in node.actors:
                for step in actor.steps:
                    assert step.effect is not None
                    if is_send(actor, step.effect) and step.effect.sends_any(self.tracked):
                        self._take_step(visit, step, node)

    def _saturate(self, visit: NodeVisit, log: list[FirstSend] | None) -> None:
        messages = visit.messages
        has_grown = True
        while has_grown:
            has_grown = False
            for actor in visit.node.actors:
                self.graph.parts.code.spend(1)
                self.graph.deliver(actor, messages)
                for step in actor.steps:
                    effect = step.effect
                    assert effect is not None
                    if not has_bit(messages, step.message) or not is_send(actor, effect):
                        continue
                    if not effect.sends_beyond(messages):
                        continue
                    if effect.sends_any(self.forbidden) or effect.sends_any(self.tracked):
                        continue
                    for index in range(effect.change_count):
                        if log is not None and not has_bit(messages, effect.changes[index]):
                            log.append(FirstSend(step, effect.changes[index]))
                    effect.change_messages(messages)
                    has_grown = True

    def _may_reach_target(self, node: LocalNode) -> bool:
        return self.is_building or self.distances[node.number] > 0

    def _take_step(self, source: NodeVisit, step: LocalStep, target: LocalNode) -> None:
        assert step.effect is not None
        if has_bit(source.messages, step.message) and self._may_reach_target(target):
            visit = self._draft_visit(target, source.messages, source.is_pending)
            step.effect.change_messages(visit.messages)
            visit.root = source.root
            visit.parent = source
            visit.step = step
            visit.depth = source.depth + 1
            self._offer(visit)

    def _draft_visit(self, node: LocalNode, messages: Words, was_pending: bool) -> NodeVisit:
        """Return the first unused visit of the pool. Native code frees no memory, and there can be many searches."""
        if self.pool_used == len(self.pool):
            self.pool.append(NodeVisit(node, new_words(self.graph.parts.message_room)))
        while len(self.visits) < len(self.graph.nodes):
            self.visits.append(None)
            self.distances.append(0)
        self.generated += 1
        visit = self.pool[self.pool_used]
        visit.node = node
        copy_into(visit.messages, messages, self.graph.parts.message_words)
        visit.is_pending = node.is_pending_after(was_pending)
        visit.parent = None
        visit.depth = 0
        visit.is_queued = False
        return visit

    def _offer(self, visit: NodeVisit) -> None:
        """Store and queue a draft, or merge it into the state of its node, unless it is covered or a dead end."""
        words = self.graph.parts.message_words
        number = visit.node.number
        if overlap(visit.messages, self.forbidden, words) or not self._may_reach_target(visit.node):
            return
        other = self.visits[number]
        while other is not None:
            if self._covers(other, visit):
                return
            if self.merges:
                add_bits(other.messages, visit.messages, words)
                other.is_pending = other.is_pending or visit.is_pending
                self._enqueue(other, self.level + 1)
                return
            other = other.sibling
        self.pool_used += 1
        visit.sibling = self.visits[number]
        self.visits[number] = visit
        if self.merges:
            self._enqueue(visit, self.level + 1)
        else:
            # The priority of A*, which favors runs with few edges.
            self._enqueue(visit, visit.depth + self.distances[number])

    def _enqueue(self, visit: NodeVisit, level: int) -> None:
        assert level >= self.level
        while len(self.levels) <= level:
            empty: list[NodeVisit] = []
            self.levels.append(empty)
        if not visit.is_queued:
            visit.is_queued = True
            self.levels[level].append(visit)

    def _covers(self, large: NodeVisit, small: NodeVisit) -> bool:
        self.graph.parts.code.spend(1)
        for word in range(self.graph.parts.message_words):
            differing = small.messages[word] ^ large.messages[word]
            must_agree = small.messages[word] | self.tracked[word]
            if differing & must_agree:
                return False
        return large.is_pending or not small.is_pending

    def _remove_covered(self, visit: NodeVisit) -> None:
        other = self.visits[visit.node.number]
        kept: NodeVisit | None = None
        while other is not None:
            following = other.sibling
            if other is not visit and self._covers(visit, other):
                other.is_queued = False
            else:
                other.sibling = kept
                kept = other
            other = following
        self.visits[visit.node.number] = kept

    # -- the run that was found

    def found_steps(self) -> list[PathStep]:
        """Return the steps of the run, last first, without the saturating sends that no later step needs."""
        steps: list[PathStep] = []
        needed = new_words(self.graph.parts.message_room)
        visit = self.found
        assert visit is not None
        while visit.parent is not None:
            assert visit.step is not None
            step = self._path_step(visit.step)
            for message in step.messages:
                remove_bit(needed, message & ~DISCARD)
            add_bit(needed, visit.step.message)
            steps.append(step)
            visit = visit.parent
            self._append_needed_sends(visit, needed, steps)
        return steps

    def _path_step(self, step: LocalStep) -> PathStep:
        assert step.effect is not None
        return path_step(self.graph.parts, step, step.effect.view)

    def _append_needed_sends(self, visit: NodeVisit, needed: Words, steps: list[PathStep]) -> None:
        """Append the sends that added `needed` messages at a visit. They were not stored, so saturate it again."""
        arrival = self._draft_visit(visit.node, self.graph.roots[visit.root].messages, False)
        if visit.parent is not None and visit.step is not None and visit.step.effect is not None:
            copy_into(arrival.messages, visit.parent.messages, self.graph.parts.message_words)
            visit.step.effect.change_messages(arrival.messages)
        log: list[FirstSend] = []
        self._saturate(arrival, log)
        while log:
            send = log.pop()
            if has_bit(needed, send.message):
                remove_bit(needed, send.message)
                add_bit(needed, send.step.message)
                steps.append(self._path_step(send.step))
