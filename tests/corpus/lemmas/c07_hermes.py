# Command: quorate prove c07_hermes.py:Proof -p fixed=True --k 1 --workers 1
"""Hermes (Katsarakis et al. 2020): invalidation-based replication of one key, without failures.

Bug: a follower applies a VAL without comparing its timestamp.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated, NamedTuple

from quorate import Int, Map, Message, Model, Network, Node, Param, Var
from quorate import action, invariant, receive, require

MAX_VERSION = 2
Replica = Node(3, symmetric=False)


class KeyState(Enum):
    VALID, INVALID, WRITE, TRANS = range(4)


class TS(NamedTuple):
    version: Annotated[int, Int(0, MAX_VERSION)]
    cid: Replica


ZERO = TS(0, Replica[0])


@dataclass
class Key:
    state: KeyState = KeyState.VALID
    ts: TS = ZERO
    pending: TS | None = None  # the write that this replica coordinates
    acks: set[Replica] = field(default_factory=set)


class Hermes(Model):
    fixed = Param(False)

    INV = Message(src=Replica, dst=Replica, ts=TS)
    ACK = Message(src=Replica, dst=Replica, ts=TS)
    VAL = Message(src=Replica, dst=Replica, ts=TS)
    net = Network(INV, ACK, VAL)

    key = Map(Replica, Key, init=Key())
    last_committed = Var(TS, init=ZERO)

    def broadcast(self, kind, src, ts):
        for dst in Replica:
            if dst != src:
                self.net.send(kind(src=src, dst=dst, ts=ts))

    @action(r=Replica)
    def write(self, r):
        k = self.key[r]
        require(k.state == KeyState.VALID and k.pending is None and k.ts.version < MAX_VERSION)
        k.ts = k.pending = TS(k.ts.version + 1, r)  # C_TS
        k.state, k.acks = KeyState.WRITE, set()
        self.broadcast(self.INV, r, k.ts)  # C_INV

    @receive(INV)
    def f_inv(self, m):
        k = self.key[m.dst]
        if m.ts > k.ts:
            k.ts = m.ts
            k.state = KeyState.TRANS if k.state in (KeyState.WRITE, KeyState.TRANS) else KeyState.INVALID
        self.net.send(self.ACK(src=m.dst, dst=m.src, ts=m.ts))  # F_ACK

    @receive(ACK)
    def c_ack(self, m):
        k = self.key[m.dst]
        require(m.ts == k.pending)
        k.acks.add(m.src)
        if k.acks == set(Replica) - {m.dst}:
            self.last_committed = max(self.last_committed, m.ts)
            if k.state == KeyState.WRITE:
                k.state = KeyState.VALID
                self.broadcast(self.VAL, m.dst, m.ts)  # C_VAL
            elif k.state == KeyState.TRANS:
                k.state = KeyState.INVALID
            k.pending = None
            k.acks.clear()

    @receive(VAL)
    def f_val(self, m):
        k = self.key[m.dst]
        if m.ts == k.ts or not self.fixed:
            k.state = KeyState.VALID

    @invariant
    def local_reads_are_fresh(self):
        """A replica that may serve a read has the last committed write."""
        return all(k.ts == self.last_committed for k in self.key.values() if k.state == KeyState.VALID)


# The proof. The model above is unchanged.


@invariant
def nobody_is_behind(m):
    return all(k.ts >= m.last_committed for k in m.key.values())


@invariant
def validated_is_committed(m):
    return all(x.ts <= m.last_committed for x in m.net.of(m.VAL))


@invariant
def acks_are_true(m):
    return all(m.key[x.src].ts >= x.ts for x in m.net.of(m.ACK))


@invariant
def pending_is_known(m):
    return all(k.ts >= k.pending and all(m.key[a].ts >= k.pending for a in k.acks)
               for k in m.key.values() if k.pending is not None)


@invariant
def writers_hold_their_write(m):
    return all(k.pending == k.ts for k in m.key.values() if k.state == KeyState.WRITE)


class Proof(Hermes):
    lemmas = [nobody_is_behind, validated_is_committed, acks_are_true, pending_is_known, writers_hold_their_write]
