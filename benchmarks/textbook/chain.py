"""Invariant inference benchmark for `benchmarks/lemmas.py`: chain."""

from quorate import Bound, Map, Model, Node, Param, Seq, action, invariant, require, within


class Chain(Model):
    """Chain replication: the head takes writes, and each server copies from the one before it."""

    servers = Param(3, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    max_log = Bound(2, minimum=1)
    Server = Node(servers, symmetric=False)
    Value = Node(values)

    log = Map(Server, Seq(Value, max_log), init=())
    answered = Seq(Value, max_log, init=())

    @action(s=Server, v=Value)
    def write(self, s, v):
        require(s.index == 0)
        within(len(self.log[s]) < self.max_log)
        self.log[s].append(v)

    @action(s=Server, before=Server)
    def copy(self, s, before):
        require(before.index + 1 == s.index and len(self.log[s]) < len(self.log[before]))
        self.log[s].append(self.log[before][len(self.log[s])])

    @action(s=Server)
    def answer(self, s):
        require(s.index == self.servers - 1)
        self.answered = list(self.log[s])

    @invariant
    def answered_is_everywhere(self):
        return all(self.log[s][: len(self.answered)] == self.answered for s in self.Server)
