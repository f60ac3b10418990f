"""Invariant inference benchmark for `benchmarks/lemmas.py`: primary backup."""

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Var,
    action,
    invariant,
    receive,
    require,
    within,
)


class PrimaryBackup(Model):
    """A primary ships its log, and commits what all backups have acknowledged."""

    backups = Param(2, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    max_log = Bound(2, minimum=1)
    Backup = Node(backups)
    Value = Node(values)
    Index = Int(0, max_log)
    Ship = Message(index=Index, value=Value)
    Ack = Message(src=Backup, length=Index)
    log = Seq(Value, max_log, init=())
    copy = Map(Backup, Seq(Value, max_log), init=())
    acked = Map(Backup, Index, init=0)
    committed = Var(Index, init=0)
    network = Network(Ship, Ack)

    @action(v=Value)
    def write(self, v):
        within(len(self.log) < self.max_log)
        self.network.send(self.Ship(index=len(self.log), value=v))
        self.log.append(v)

    @receive(Ship, b=Backup)
    def store(self, m, b):
        require(m.index == len(self.copy[b]))
        self.copy[b].append(m.value)
        self.network.send(self.Ack(src=b, length=len(self.copy[b])))

    @receive(Ack)
    def note(self, m):
        self.acked[m.src] = max(self.acked[m.src], m.length)

    @action
    def commit(self):
        require(all(self.acked[b] > self.committed for b in self.Backup))
        self.committed += 1

    @invariant
    def committed_is_everywhere(self):
        return all(
            len(self.copy[b]) >= self.committed and self.copy[b][: self.committed] == self.log[: self.committed]
            for b in self.Backup
        )
