# Command: quorate prove default_factory.py --workers 1
from dataclasses import dataclass, field

from quorate import Model, Node, Set, Var, action, invariant

Replica = Node(3)


@dataclass
class Write:
    waiting: set[Replica] = field(default_factory=lambda: set(Replica))


class WriteAll(Model):
    write = Var(Write, init=Write())
    stored = Set(Replica, init=set())

    @action
    def begin(self):
        self.write = Write()
        self.stored = set()

    @action(r=Replica)
    def store(self, r):
        self.stored.add(r)
        self.write.waiting.discard(r)

    @invariant
    def stored_or_awaited(self):
        return all(r in self.stored or r in self.write.waiting for r in Replica)
