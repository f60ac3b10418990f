"""Invariant inference benchmark for `benchmarks/lemmas.py`: in-order delivery."""

from quorate import Bool, Bound, Int, Map, Model, Node, Param, Seq, action, invariant, require, within


class InOrder(Model):
    """A producer numbers its messages, and each consumer applies them from a queue of its own, without a gap."""

    consumers = Param(2, minimum=1, maximum=64)
    most = Bound(3, minimum=1)
    Consumer = Node(consumers)
    Number = Int(0, most)
    sent = Map(Consumer, Number, init=0)
    applied = Map(Consumer, Number, init=0)
    queue = Map(Consumer, Seq(Number, most), init=())
    gap = Bool(init=False)

    @action(c=Consumer)
    def send(self, c):
        within(self.sent[c] < self.most)
        self.sent[c] += 1
        self.queue[c].append(self.sent[c])

    @action(c=Consumer)
    def apply(self, c):
        require(len(self.queue[c]) > 0)
        if self.queue[c][0] != self.applied[c] + 1:
            self.gap = True
        self.applied[c] = self.queue[c][0]
        self.queue[c].pop(0)

    @invariant
    def no_gap(self):
        return not self.gap
