"""The messages that can no longer matter, which a joined network omits.

A message is *live* in a view if receiving it there, or in a later view, can change the view, fail, clear a queue or
block one. It is *dead* in a key if neither it nor any of the replies that it can cause is live for its receivers.

The later views are known only at the end. A probe on which a drop has relied can therefore change, and its view is then
*stale*: the search repairs each key with that view, by offering its successors to it again.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import reinterpret
from quorate.codegen.native.tables import LOW_HALF
from quorate.search.cover.joins.keys import JoinKey
from quorate.search.cover.joins.mail import Mail, mail_at
from quorate.search.cover.joins.probes import Probe, Prober, known_probe
from quorate.search.cover.joins.view_graph import ViewGraph, ViewNode


def hashed_bit(mail: Mail) -> int:
    return 1 << mail.number % 61


@dataclass
class DeadMessages:
    """A *tracked* probe that is not live has inherited the liveness and the replies of all later views.

    `stale` has the views that have become stale since the last repair.
    """

    prober: Prober
    graph: ViewGraph
    is_on: bool = True
    stale: list[ViewNode] = field(default_factory=list)
    untracked: list[Probe] = field(default_factory=list)
    changed: list[Probe] = field(default_factory=list)
    caused: list[Mail] = field(default_factory=list)
    asked: list[Probe] = field(default_factory=list)
    mark: int = 0

    def keeps(self, key: JoinKey, mail: Mail) -> bool:
        """Return False only if a message is dead in a key. Keeping a message is always sound."""
        if not self.is_on or len(mail.receivers) != 1:
            return not self.is_dead(key, mail)
        # A new view has no later ones yet, so most messages seem dead there, and would soon need a repair. Guess that a
        # message is live if each small cell of the view has a value with which the message has been live before.
        features = key.views[mail.receivers[0]].features
        if features & ~mail.live_features and self.is_dead(key, mail):
            return False
        mail.live_features |= features
        return True

    def is_dead(self, key: JoinKey, first: Mail) -> bool:
        if not self.is_on:
            return False
        self.mark += 1
        first.mark = self.mark
        self.caused.clear()
        self.caused.append(first)
        self.asked.clear()
        for mail in self.caused:  # the list grows
            if mail.rule.is_reliable and not mail.receivers:
                return False
            for receiver in mail.receivers:
                probe = self._tracked(key.views[receiver], mail)
                if probe.is_live:
                    return False
                self.asked.append(probe)
                for index in range(probe.replies.size):
                    reply = mail_at(probe.replies.values, index)
                    if reply.mark != self.mark:
                        reply.mark = self.mark
                        self.caused.append(reply)
        for probe in self.asked:
            probe.is_relied_on = True
            key.dropped |= hashed_bit(probe.mail)
        return True

    def link(self, source: ViewNode, target: ViewNode) -> None:
        """Record that a step leads from one view of an actor to another."""
        self.graph.link(source, target)
        if self.is_on:
            for pair in self.graph.added:
                self._inherit_all(self.graph.nodes[pair >> 32], self.graph.nodes[pair & LOW_HALF])

    def _inherit_all(self, earlier: ViewNode, later: ViewNode) -> None:
        # Tracking can add probes to the earlier view, which moves its slots.
        self.asked.clear()
        for position in range(earlier.slot_count):
            probe: Probe | None = reinterpret(earlier.slots[position] & LOW_HALF)
            if probe is not None and probe.is_tracked and not probe.is_live:
                self.asked.append(probe)
        for heir in self.asked:
            self._inherit(heir, self._tracked(later, heir.mail))

    def _tracked(self, node: ViewNode, mail: Mail) -> Probe:
        root = self.prober.probe(node, mail)
        if not root.is_tracked and not root.is_live:
            self._track(root)
        return root

    def _track(self, root: Probe) -> None:
        root.is_tracked = True
        self.untracked.append(root)
        while self.untracked:
            probe = self.untracked.pop()
            for node in probe.node.later:
                if probe.is_live:
                    break
                later = self.prober.probe(node, probe.mail)
                if not later.is_tracked:
                    later.is_tracked = True
                    self.untracked.append(later)
                self._inherit(probe, later)

    def _inherit(self, heir: Probe, later: Probe) -> None:
        """Pass on what a message can do in a later view, to one view and to all that precede it."""
        self._absorb(heir, later)
        while self.changed:
            probe = self.changed.pop()
            for node in probe.node.earlier:
                earlier = known_probe(node, probe.mail)
                if earlier is not None and earlier.is_tracked:
                    self._absorb(earlier, probe)

    def _absorb(self, heir: Probe, later: Probe) -> None:
        if heir.is_live or (not later.is_live and later.replies.is_subset(heir.replies)):
            return
        if later.is_live:
            heir.is_live = True
            heir.mail.live_features |= heir.node.features
        else:
            heir.replies = self.graph.parts.union(heir.replies, later.replies)
        self.graph.parts.code.spend(1)
        self.changed.append(heir)
        if heir.is_relied_on:
            heir.is_relied_on = False
            if not heir.node.stale:
                self.stale.append(heir.node)
            heir.node.stale |= hashed_bit(heir.mail)
