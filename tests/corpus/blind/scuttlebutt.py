"""Scuttlebutt anti-entropy over UDP, as used to spread cluster metadata.

Each node owns a few keys, and numbers its writes. A digest gives the highest version that a node has seen from each
owner. The reply carries newer entries, but no more than fit in one datagram.

The bug: the reply is cut to size in key order. The receiver can get a high version without a lower one, and its next
digest then hides the gap forever. With fixed=True, the oldest versions are sent first.
"""

from dataclasses import dataclass
from itertools import islice, product
from operator import attrgetter
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Seq
from quorate import action, invariant, reachable, receive, require, step_invariant, within

KEYS = 2
Peer = Node(3, symmetric=False)
max_writes = Bound(3)
mtu = Param(1, minimum=1)
Key = Int(0, KEYS - 1)
Stamp = Int(0, max_writes)


@dataclass(frozen=True)
class Delta:
    owner: Peer
    key: Annotated[int, Key]
    version: Annotated[int, Stamp]  # stands for the value too


class Scuttlebutt(Model):
    fixed = Param(False)

    Digest = Message(src=Peer, dst=Peer, highest=Map(Peer, Stamp))
    Update = Message(src=Peer, dst=Peer, deltas=Seq(Delta, mtu))
    network = Network(Digest | Update, duplicates=False, loss=True, capacity=2, when_full="prune")

    # view[p][owner][key] is the version that p has, or 0.
    view = Map(Peer, Map(Peer, Map(Key, Stamp)), init=0)

    def digest(self, p):
        return {owner: max(versions.values()) for owner, versions in self.view[p].items()}

    def newer_than(self, p, highest):
        for owner in sorted(Peer):
            deltas = [
                Delta(owner, key, version) for key, version in self.view[p][owner].items() if version > highest[owner]
            ]
            deltas.sort(key=attrgetter("version" if self.fixed else "key"))
            yield from deltas

    @action(p=Peer, key=Key)
    def write(self, p, key):
        within(sum(self.digest(q)[q] for q in Peer) < self.max_writes)
        self.view[p][p][key] = self.digest(p)[p] + 1

    @action(p=Peer, q=Peer)
    def start_round(self, p, q):
        require(p != q)
        self.network.send(self.Digest(src=p, dst=q, highest=self.digest(p)))

    @receive(Digest)
    def on_digest(self, m):
        deltas = list(islice(self.newer_than(m.dst, m.highest), self.mtu))
        if deltas:
            self.network.send(self.Update(src=m.dst, dst=m.src, deltas=deltas))

    @receive(Update)
    def on_update(self, m):
        for delta in m.deltas:
            if delta.owner == m.dst:
                continue
            known = self.view[m.dst][delta.owner]
            if delta.version > known[delta.key]:
                known[delta.key] = delta.version

    @invariant
    def no_gaps(self):
        """A node has every current entry that its digest claims to cover."""
        for p in Peer:
            for owner, highest in self.digest(p).items():
                for key, version in self.view[owner][owner].items():
                    if version <= highest and self.view[p][owner][key] != version:
                        return False
        return True

    @invariant
    def owner_is_newest(self):
        """Nobody has a version that its owner has not written."""
        return all(
            self.view[p][owner][key] <= self.view[owner][owner][key]
            for p, owner, key in product(Peer, Peer, range(KEYS))
        )

    @step_invariant
    def never_goes_back(old, new):
        return all(
            new.view[p][owner][key] >= old.view[p][owner][key] for p, owner, key in product(Peer, Peer, range(KEYS))
        )

    @reachable
    def converges_after_writes(self):
        first, *rest = self.view.values()
        return all(view == first for view in rest) and sum(self.digest(Peer[0]).values()) >= 2
