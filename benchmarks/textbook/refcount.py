"""Invariant inference benchmark for `benchmarks/lemmas.py`: refcount."""

from quorate import Bool, Int, Map, Model, Node, Param, action, invariant, require


class RefCount(Model):
    """An object is freed when its count of references falls to zero."""

    threads = Param(3, minimum=1, maximum=64)
    Thread = Node(threads)
    made = Bool(init=False)
    freed = Bool(init=False)
    count = Int(0, threads, init=0)
    holds = Map(Thread, Bool(), init=False)

    @action(t=Thread)
    def make(self, t):
        require(not self.made)
        self.made = True
        self.count = 1
        self.holds[t] = True

    @action(t=Thread, u=Thread)
    def share(self, t, u):
        require(self.holds[t] and not self.holds[u])
        self.holds[u] = True
        self.count += 1

    @action(t=Thread)
    def drop(self, t):
        require(self.holds[t])
        self.holds[t] = False
        self.count -= 1
        if self.count == 0:
            self.freed = True

    @invariant
    def no_use_after_free(self):
        return not (self.freed and any(self.holds[t] for t in self.Thread))
