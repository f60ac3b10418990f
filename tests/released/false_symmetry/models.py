"""Models that version 1.3.0 searched on disk with symmetry reduction, without finding a violation.

`stored.tar.xz` has a folder for each, written by `quorate.check(model, store=name)`. The first two searches are wrong.
"""

from quorate import Bool, Int, Map, Model, Node, Seq, action, invariant, require


class Base(Model):
    """Exactly one node is idle. Reduction hides a runtime error that occurs unless that node comes first."""

    N = Node(3)
    busy = Map(N, Bool(), init=False)
    log = Seq(Int(0, 1), 2, init=(1,))
    done = Bool(init=False)

    @action(a=N, b=N)
    def start(self, a, b):
        require(a != b and not any(self.busy.values()))
        self.busy[a] = True
        self.busy[b] = True

    @invariant
    def one_is_idle(self):
        return not all(self.busy.values())


class StaleFact(Base):
    @action
    def step(self):
        require(any(self.busy.values()))
        if len(self.log) > 0:
            self.log = ()
            self.done = any(not self.busy[n] or self.log[0] > 0 for n in self.N)


class FailingDefault(Base):
    @action
    def step(self):
        require(any(self.busy.values()))
        self.log = ()
        self.done = any(not self.busy[n] or max(self.log, default=self.log[0]) > 0 for n in self.N)


class FreshFact(Base):
    @action
    def step(self):
        if len(self.log) > 0:
            self.done = any(not self.busy[n] or self.log[0] > 0 for n in self.N)


class HarmlessWrite(Base):
    """The static check of 1.3.0 accepted this model, which now needs z3."""

    @action
    def step(self):
        if len(self.log) > 0:
            self.log = (1, 0)
            self.done = any(not self.busy[n] or self.log[0] > 0 for n in self.N)


class EqualTies(Base):
    """Version 1.3.0 needed z3 too."""

    @action
    def step(self):
        self.done = self.busy[max(self.N, key=lambda n: int(self.busy[n]))]
