"""Two-phase commit with presumed abort, a coordinator log, and crashes that reset connections.

The coordinator logs only commits. A participant that is in doubt asks for the outcome, and a
coordinator that knows nothing of the transaction answers that it aborted.

Bug: the coordinator announces a commit once the record is in its log buffer, before the group
commit has flushed it. After a crash, it presumes that the transaction aborted.
`atomicity` should catch it.
"""

from enum import Enum

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Party, Record, Seq, Set
from quorate import action, invariant, reachable, receive, require, within


class Stage(Enum):
    UNKNOWN, VOTING, LOGGING, COMMITTING = range(4)


class Status(Enum):
    WORKING, PREPARED, COMMITTED, ABORTED = range(4)


class Kind(Enum):
    COMMIT, END = range(2)


class TwoPhaseCommit(Model):
    fixed = Param(False)
    transactions = Param(2)
    max_crashes = Bound(2)

    Participant = Node(3)
    coordinator = Party()
    Txn = Int(1, transactions)
    LogRecord = Record(kind=Kind, txn=Txn)

    Prepare = Message(src=coordinator, dst=Participant, txn=Txn)
    Vote = Message(src=Participant, dst=coordinator, txn=Txn, yes=Bool())
    Decision = Message(src=coordinator, dst=Participant, txn=Txn, commit=Bool())
    Ack = Message(src=Participant, dst=coordinator, txn=Txn)
    Inquire = Message(src=Participant, dst=coordinator, txn=Txn)

    # On disk. Transaction ids are never reused, and participants force their own records.
    started = Int(0, transactions, init=0)
    log = Seq(LogRecord, 2 * transactions, init=())
    status = Map(Participant, Map(Txn, Status), init=Status.WORKING)

    # In the coordinator's memory.
    up = Bool(init=True)
    buffer = Seq(LogRecord, 2 * transactions, init=())
    stage = Map(Txn, Stage, init=Stage.UNKNOWN)
    waiting_for = Map(Txn, Set(Participant), init=set())

    crashes = Int(0, max_crashes, init=0)
    network = Network(
        Prepare | Vote | Decision | Ack | Inquire, order="fifo", capacity=3, when_full="prune"
    )

    def tell(self, p, txn, commit):
        self.network.send(self.Decision(src=self.coordinator, dst=p, txn=txn, commit=commit))

    def announce(self, txn, commit):
        self.stage[txn] = Stage.COMMITTING if commit else Stage.UNKNOWN
        self.waiting_for[txn] = {p for p in self.Participant if commit}
        for p in self.Participant:
            self.tell(p, txn, commit)

    @action
    def begin(self):
        require(self.up and self.started < self.transactions)
        self.started += 1
        self.stage[self.started] = Stage.VOTING
        self.waiting_for[self.started] = set(self.Participant)
        for p in self.Participant:
            self.network.send(self.Prepare(src=self.coordinator, dst=p, txn=self.started))

    @receive(Vote)
    def on_vote(self, m):
        if self.stage[m.txn] != Stage.VOTING:
            return
        if not m.yes:
            self.announce(m.txn, False)
            return
        self.waiting_for[m.txn].discard(m.src)
        if not self.waiting_for[m.txn]:
            self.buffer.append(self.LogRecord(kind=Kind.COMMIT, txn=m.txn))
            if self.fixed:
                self.stage[m.txn] = Stage.LOGGING
            else:
                self.announce(m.txn, True)

    @action(txn=Txn)
    def vote_timeout(self, txn):
        require(self.stage[txn] == Stage.VOTING)
        self.announce(txn, False)

    @action
    def flush_log(self):
        require(len(self.buffer) > 0)
        self.log.extend(self.buffer)
        self.buffer.clear()
        for txn in self.Txn:
            if self.stage[txn] == Stage.LOGGING:
                self.announce(txn, True)

    @action(txn=Txn, p=Participant)
    def resend_commit(self, txn, p):
        require(self.stage[txn] == Stage.COMMITTING and p in self.waiting_for[txn])
        self.tell(p, txn, True)

    @receive(Ack)
    def on_ack(self, m):
        if self.stage[m.txn] != Stage.COMMITTING:
            return
        self.waiting_for[m.txn].discard(m.src)
        if not self.waiting_for[m.txn]:
            self.buffer.append(self.LogRecord(kind=Kind.END, txn=m.txn))
            self.stage[m.txn] = Stage.UNKNOWN

    @receive(Inquire)
    def on_inquire(self, m):
        if self.up and self.stage[m.txn] in (Stage.COMMITTING, Stage.UNKNOWN):
            self.tell(m.src, m.txn, self.stage[m.txn] == Stage.COMMITTING)

    @receive(Prepare, can_commit=Bool())
    def on_prepare(self, m, can_commit):
        if self.status[m.dst][m.txn] == Status.WORKING:
            self.status[m.dst][m.txn] = Status.PREPARED if can_commit else Status.ABORTED
        yes = self.status[m.dst][m.txn] != Status.ABORTED
        self.network.send(self.Vote(src=m.dst, dst=self.coordinator, txn=m.txn, yes=yes))

    @receive(Decision)
    def on_decision(self, m):
        if self.status[m.dst][m.txn] in (Status.WORKING, Status.PREPARED):
            self.status[m.dst][m.txn] = Status.COMMITTED if m.commit else Status.ABORTED
        if m.commit:
            self.network.send(self.Ack(src=m.dst, dst=self.coordinator, txn=m.txn))

    @action(p=Participant, txn=Txn)
    def inquire(self, p, txn):
        require(self.status[p][txn] == Status.PREPARED)
        self.network.send(self.Inquire(src=p, dst=self.coordinator, txn=txn))

    @action
    def crash_coordinator(self):
        require(self.up)
        within(self.crashes < self.max_crashes)
        self.crashes += 1
        self.up = False
        self.buffer.clear()
        for txn in self.Txn:
            self.stage[txn] = Stage.UNKNOWN
            self.waiting_for[txn].clear()
        self.network.clear(src=self.coordinator)
        self.network.clear(dst=self.coordinator)

    @action
    def recover_coordinator(self):
        require(not self.up)
        self.up = True
        for txn in self.Txn:
            committed = self.LogRecord(kind=Kind.COMMIT, txn=txn) in self.log
            if committed and self.LogRecord(kind=Kind.END, txn=txn) not in self.log:
                self.announce(txn, True)

    @action(p=Participant)
    def restart_participant(self, p):
        within(self.crashes < self.max_crashes)
        self.crashes += 1
        for txn in self.Txn:
            if txn <= self.started and self.status[p][txn] == Status.WORKING:
                self.status[p][txn] = Status.ABORTED
        self.network.clear(src=p)
        self.network.clear(dst=p)

    @invariant
    def atomicity(self):
        """No transaction commits at one participant and aborts at another."""
        return not any(
            self.status[p][txn] == Status.COMMITTED and self.status[q][txn] == Status.ABORTED
            for txn in self.Txn
            for p in self.Participant
            for q in self.Participant
        )

    @reachable
    def everything_commits(self):
        return all(self.status[p][txn] == Status.COMMITTED for p in self.Participant for txn in self.Txn)
