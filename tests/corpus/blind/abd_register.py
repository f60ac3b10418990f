"""The multi-writer ABD register: three replicas and two clients, on a network that loses and duplicates messages.

An operation first asks a majority for their tagged values. A write then stores its value under a higher tag, and a
read writes back the newest value that it saw before it returns.

The bug: a read may skip the write-back if a majority already has the newest tag, but the test counts all replies
instead of the replies with that tag. A later read can then return an older value. With fixed=True, it counts only
the replies that have the newest tag.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated, NamedTuple

from quorate import Bound, Int, Map, Message, Model, Network, Node, Option, Param, Set, Tuple, Var
from quorate import action, invariant, reachable, receive, require, within

REPLICAS = 3
CLIENTS = 2
QUORUM = REPLICAS // 2 + 1
Replica = Node(REPLICAS)
Client = Node(CLIENTS, symmetric=False)
max_ops = Bound(3)
OpId = Int(1, max_ops)


class Tag(NamedTuple):
    """Identifies a write, and stands for its value too."""

    number: Annotated[int, Int(0, max_ops)]
    writer: Annotated[int, Int(0, CLIENTS - 1)]


INITIAL = Tag(0, 0)


class Kind(Enum):
    READ = "read"
    WRITE = "write"


@dataclass
class Operation:
    id: Annotated[int, OpId]
    kind: Kind
    floor: Tag  # history: the newest tag of any operation that finished before this one began
    storing: Tag | None = None
    replies: Annotated[set[tuple], Set(Tuple(Replica, Tag))] = field(default_factory=set)
    acks: set[Replica] = field(default_factory=set)


class Finished(NamedTuple):
    kind: Kind
    tag: Tag
    floor: Tag


class AbdRegister(Model):
    fixed = Param(False)

    Query = Message(src=Client, dst=Replica, op=OpId)
    QueryReply = Message(src=Replica, dst=Client, op=OpId, tag=Tag)
    Store = Message(src=Client, dst=Replica, op=OpId, tag=Tag)
    Stored = Message(src=Replica, dst=Client, op=OpId)
    network = Network(Query | QueryReply | Store | Stored)

    stored = Map(Replica, Tag, init=INITIAL)
    running = Map(Client, Option(Operation), init=None)
    started = Int(0, max_ops, init=0)
    newest_finished = Var(Tag, init=INITIAL)  # history
    finished = Set(Finished, capacity=max_ops, init=set())  # history

    @action(c=Client, kind=Kind)
    def invoke(self, c, kind):
        require(self.running[c] is None)
        within(self.started < self.max_ops)
        self.started += 1
        self.running[c] = Operation(self.started, kind, floor=self.newest_finished)
        for r in Replica:
            self.network.send(self.Query(src=c, dst=r, op=self.started))

    @receive(Query)
    def on_query(self, m):
        self.network.send(self.QueryReply(src=m.dst, dst=m.src, op=m.op, tag=self.stored[m.dst]))

    @receive(QueryReply)
    def on_query_reply(self, m):
        c, op = m.dst, self.running[m.dst]
        require(op is not None and op.id == m.op and op.storing is None)
        require(m.src not in dict(op.replies))
        op.replies.add((m.src, m.tag))
        tags = sorted(tag for _, tag in op.replies)
        if len(tags) < QUORUM:
            return
        newest = tags[-1]
        if op.kind is Kind.WRITE:
            op.storing = newest._replace(number=newest.number + 1, writer=c.index)
        elif (tags.count(newest) if self.fixed else len(tags)) >= QUORUM:
            self.finish(c, newest)
            return
        else:
            op.storing = newest
        for r in Replica:
            self.network.send(self.Store(src=c, dst=r, op=op.id, tag=op.storing))

    @receive(Store)
    def on_store(self, m):
        self.stored[m.dst] = max(self.stored[m.dst], m.tag)
        self.network.send(self.Stored(src=m.dst, dst=m.src, op=m.op))

    @receive(Stored)
    def on_stored(self, m):
        op = self.running[m.dst]
        require(op is not None and op.id == m.op)
        op.acks.add(m.src)
        if len(op.acks) >= QUORUM:
            self.finish(m.dst, op.storing)

    def finish(self, c, tag):
        op = self.running[c]
        self.finished.add(Finished(op.kind, tag, op.floor))
        self.newest_finished = max(self.newest_finished, tag)
        self.running[c] = None

    @invariant
    def reads_never_go_back(self):
        """A read returns nothing older than what an earlier operation wrote or returned."""
        return all(tag >= floor for kind, tag, floor in self.finished if kind is Kind.READ)

    @invariant
    def writes_move_forward(self):
        """A write is ordered after every operation that finished before it began."""
        return all(op.tag > op.floor for op in self.finished if op.kind is Kind.WRITE)

    @reachable
    def reads_a_write(self):
        return any(op.kind is Kind.READ and op.tag != INITIAL for op in self.finished)
