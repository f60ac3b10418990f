"""Two-phase commit with presumed abort: a coordinator and three shards, over TCP, with crashes.

The coordinator logs only commits, and forgets a transaction once every shard has acknowledged it. A prepared shard
that is in doubt asks the coordinator, which answers "abort" for a transaction that it does not know.

The bug: the coordinator sends Commit as soon as it has appended the commit record, before the record is flushed.
After a crash it knows nothing, and tells a shard to abort. With fixed=True, Commit waits for the flush.
"""

from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Annotated, Literal

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Party, Seq, Set, Var
from quorate import action, invariant, reachable, receive, require, step_invariant, within

Shard = Node(3)
max_crashes = Bound(1)


class Status(Enum):
    WORKING = auto()
    PREPARED = auto()
    COMMITTED = auto()
    ABORTED = auto()


class LogRecord(Enum):
    COMMIT = auto()
    END = auto()


@dataclass
class Wal:
    records: Annotated[list[LogRecord], Seq(LogRecord, 2)] = field(default_factory=list)
    flushed: Annotated[int, Int(0, 2)] = 0

    def lose_tail(self):
        self.records = self.records[: self.flushed]


@dataclass
class Transaction:
    phase: Literal["voting", "flushing", "committing"]
    waiting: set[Shard]


OUTCOME = {True: Status.COMMITTED, False: Status.ABORTED}


class PresumedAbort(Model):
    fixed = Param(False)
    coordinator = Party()

    Prepare = Message(src=coordinator, dst=Shard)
    Decision = Message(src=coordinator, dst=Shard, commit=Bool())
    Vote = Message(src=Shard, dst=coordinator, yes=Bool())
    Ack = Message(src=Shard, dst=coordinator)
    Inquire = Message(src=Shard, dst=coordinator)
    down = Network(Prepare | Decision, order="fifo", capacity=2, when_full="prune")
    up = Network(Vote | Ack | Inquire, order="fifo", capacity=2, when_full="prune")

    started = Bool(init=False)
    txn = Var(Transaction | None, init=None)  # in the coordinator's memory
    wal = Var(Wal, init=Wal())
    status = Map(Shard, Status, init=Status.WORKING)
    voted_yes = Set(Shard, init=set())  # history
    crashes = Int(0, max_crashes, init=0)

    def tell(self, shards, *, commit):
        for shard in shards:
            self.down.send(self.Decision(src=self.coordinator, dst=shard, commit=commit))

    def announce_commit(self):
        self.txn = Transaction("committing", set(Shard))
        self.tell(Shard, commit=True)

    def abort(self):
        self.txn = None
        self.tell(Shard, commit=False)

    @action
    def begin(self):
        require(not self.started)
        self.started = True
        self.txn = Transaction("voting", set(Shard))
        for shard in Shard:
            self.down.send(self.Prepare(src=self.coordinator, dst=shard))

    @receive(Prepare)
    def on_prepare(self, m):
        yes = self.status[m.dst] is Status.WORKING
        if yes:
            self.status[m.dst] = Status.PREPARED
            self.voted_yes.add(m.dst)
        self.up.send(self.Vote(src=m.dst, dst=self.coordinator, yes=yes))

    @receive(Vote | Ack | Inquire)
    def at_coordinator(self, m):
        phase = self.txn.phase if self.txn else None
        match m:
            case self.Vote(yes=False) if phase == "voting":
                self.abort()
            case self.Vote(src=shard) if phase == "voting":
                self.txn.waiting.discard(shard)
                if not self.txn.waiting:
                    self.wal.records.append(LogRecord.COMMIT)
                    if self.fixed:
                        self.txn.phase = "flushing"
                    else:
                        self.announce_commit()
            case self.Ack(src=shard) if phase == "committing":
                self.txn.waiting.discard(shard)
                if not self.txn.waiting:
                    self.wal.records.append(LogRecord.END)
                    self.txn = None
            case self.Inquire(src=shard) if phase in (None, "committing"):
                self.tell([shard], commit=phase == "committing")

    @action
    def flush(self):
        require(self.wal.flushed < len(self.wal.records))
        self.wal.flushed = len(self.wal.records)
        if self.txn is not None and self.txn.phase == "flushing":
            self.announce_commit()

    @action
    def vote_timeout(self):
        require(self.txn is not None and self.txn.phase == "voting")
        self.abort()

    @receive(Decision)
    def on_decision(self, m):
        if self.status[m.dst] in (Status.WORKING, Status.PREPARED):
            self.status[m.dst] = OUTCOME[m.commit]
        if m.commit:
            self.up.send(self.Ack(src=m.dst, dst=self.coordinator))

    @action(shard=Shard)
    def shard_timeout(self, shard):
        require(self.status[shard] in (Status.WORKING, Status.PREPARED))
        if self.status[shard] is Status.WORKING:
            self.status[shard] = Status.ABORTED
        else:
            self.up.send(self.Inquire(src=shard, dst=self.coordinator))

    @action
    def coordinator_restarts(self):
        require(self.started)
        within(self.crashes < self.max_crashes)
        self.crashes += 1
        self.down.clear(src=self.coordinator)
        self.up.clear(dst=self.coordinator)
        self.txn = None
        self.wal.lose_tail()
        if LogRecord.COMMIT in self.wal.records and LogRecord.END not in self.wal.records:
            self.announce_commit()

    @invariant
    def atomicity(self):
        """No shard commits while another aborts."""
        return not {Status.COMMITTED, Status.ABORTED} <= set(self.status.values())

    @invariant
    def commit_is_unanimous(self):
        """A shard commits only if all voted yes."""
        return Status.COMMITTED not in self.status.values() or self.voted_yes == set(Shard)

    @step_invariant
    def outcomes_are_final(old, new):
        return all(new.status[s] == was for s, was in old.status.items() if was in OUTCOME.values())

    @reachable
    def commits_and_forgets(self):
        return LogRecord.END in self.wal.records
