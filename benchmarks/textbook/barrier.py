"""Invariant inference benchmark for `benchmarks/lemmas.py`: barrier."""

from quorate import Bool, Int, Map, Model, Node, Param, action, invariant, require


class Barrier(Model):
    """Workers count arrivals and proceed once all have arrived."""

    workers = Param(3, minimum=1, maximum=64)
    Worker = Node(workers)
    arrived = Int(0, workers, init=0)
    waiting = Map(Worker, Bool(), init=False)
    through = Map(Worker, Bool(), init=False)

    @action(w=Worker)
    def arrive(self, w):
        require(not self.waiting[w] and not self.through[w])
        self.waiting[w] = True
        self.arrived += 1

    @action(w=Worker)
    def go_on(self, w):
        require(self.waiting[w] and self.arrived == self.workers)
        self.waiting[w] = False
        self.through[w] = True

    @invariant
    def nobody_is_early(self):
        return all(self.waiting[b] or self.through[b] for a in self.Worker for b in self.Worker if self.through[a])
