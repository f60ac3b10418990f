"""The graph of the views of each actor, and the ranks by which the search orders its keys."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, free_words, new_words
from quorate.codegen.native.tables import GOLDEN_RATIO, LOW_HALF, WordTable
from quorate.search.cover.engine.parts import BitField, CoverActor, KeyView, StateParts

FIRST_PROBE_SLOTS = 4


@dataclass
class ViewNode:
    """A view, with the views that one step has led to from it, and to it.

    `features` has a bit for the value of each of its small cells. `slots` is a hash table from the number of a message
    to the view's probe for it. `stale` has a hashed bit for each message that was wrongly taken to be dead here.
    """

    view: KeyView
    features: int
    slots: Words
    slot_count: Small
    probe_count: Small = 0
    rank: Small = 0
    mark: Small = 0
    stale: int = 0
    later: list[ViewNode] = field(default_factory=list)
    earlier: list[ViewNode] = field(default_factory=list)

    def position_of(self, message: int) -> int:
        """Return the slot that has the probe for a message, or else is free for it."""
        position = message * GOLDEN_RATIO >> 32 & (self.slot_count - 1)
        while self.slots[position] and self.slots[position] >> 32 != message:
            position = (position + 1) & (self.slot_count - 1)
        return position

    def add_probe(self, message: int, reference: int) -> None:
        self.slots[self.position_of(message)] = message << 32 | reference
        self.probe_count += 1
        if 4 * self.probe_count > 3 * self.slot_count:
            old = self.slots
            self.slot_count *= 2
            self.slots = new_words(self.slot_count)
            for position in range(self.slot_count // 2):
                if old[position]:
                    self.slots[self.position_of(old[position] >> 32)] = old[position]
            free_words(old, self.slot_count // 2)


@dataclass
class ViewGraph:
    """The `nodes` by the numbers of their views. `small_cells` has, for each actor, cells with at most 63 values."""

    parts: StateParts
    small_cells: list[list[BitField]]
    nodes: list[ViewNode] = field(default_factory=list)
    edges: WordTable[ViewNode] = field(default_factory=WordTable)
    added: list[int] = field(default_factory=list)
    finished: list[ViewNode] = field(default_factory=list)
    path: list[ViewNode] = field(default_factory=list)
    ranking: Small = 0
    """The number of times that the ranks have been computed."""

    def node(self, actor: CoverActor, state: Words) -> ViewNode:
        return self.node_of(self.parts.view(actor, state))

    def node_of(self, view: KeyView) -> ViewNode:
        for number in range(len(self.nodes), view.number + 1):
            new = self.parts.views[number]
            features = 1
            first = 1
            for cell in self.small_cells[new.actor.number]:
                features |= 1 << first + cell.of(new.bits)
                first += cell.mask + 1
            self.nodes.append(ViewNode(new, features, new_words(FIRST_PROBE_SLOTS), FIRST_PROBE_SLOTS))
        return self.nodes[view.number]

    def link(self, source: ViewNode, target: ViewNode) -> None:
        """Add an edge and all that are symmetric to it. `added` then has the pairs of views of the new ones."""
        self.added.clear()
        self._add_edge(source, target)
        for pair in self.added:  # the list grows
            for swap in range(self.parts.code.swaps):
                first = self.parts.view_image(self.parts.views[pair >> 32], swap)
                second = self.parts.view_image(self.parts.views[pair & LOW_HALF], swap)
                self._add_edge(self.node_of(first), self.node_of(second))

    def _add_edge(self, source: ViewNode, target: ViewNode) -> None:
        item = self.edges.item_of_pair(source.view.number, target.view.number)
        if item.value is None:
            item.value = source
            self.parts.code.spend(1)
            if not target.later and target.rank <= source.rank:
                target.rank = source.rank + 1
            source.later.append(target)
            target.earlier.append(source)
            self.added.append(source.view.number << 32 | target.view.number)

    def rank(self) -> None:
        """Rank each view by the longest path to its strongly connected component, by Kosaraju's algorithm."""
        self.ranking += 1
        self.parts.code.spend((len(self.nodes) + self.edges.count) // 8)
        for node in self.nodes:
            node.mark = 0
        for node in self.nodes:
            if node.mark == 0:
                self._finish_from(node)
        for node in self.nodes:
            node.mark = 0
        while self.finished:
            root = self.finished.pop()
            if root.mark == 0:
                self._rank_component(root)

    def _finish_from(self, root: ViewNode) -> None:
        """Search depth first. The mark of a view is one more than the number of its edges that have been followed."""
        root.mark = 1
        self.path.append(root)
        while self.path:
            node = self.path[len(self.path) - 1]
            if node.mark > len(node.later):
                self.finished.append(self.path.pop())
                continue
            successor = node.later[node.mark - 1]
            node.mark += 1
            if successor.mark == 0:
                successor.mark = 1
                self.path.append(successor)

    def _rank_component(self, root: ViewNode) -> None:
        """Mark the component of a view. All components that lead to it have their ranks."""
        rank = 0
        root.mark = root.view.number + 1
        self.path.append(root)
        for node in self.path:  # the list grows
            for earlier in node.earlier:
                if earlier.mark == 0:
                    earlier.mark = root.mark
                    self.path.append(earlier)
                elif earlier.mark != root.mark and earlier.rank >= rank:
                    rank = earlier.rank + 1
        while self.path:
            self.path.pop().rank = rank
