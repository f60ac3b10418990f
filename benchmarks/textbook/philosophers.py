"""Invariant inference benchmark for `benchmarks/lemmas.py`: philosophers."""

from quorate import Bool, Map, Model, Node, Param, action, invariant, require


class Philosophers(Model):
    """Philosophers at a round table take the left fork, then the right one."""

    seats = Param(3, minimum=2, maximum=64)
    Seat = Node(seats, symmetric=False)
    fork = Map(Seat, Seat | None, init=None)
    has_left = Map(Seat, Bool(), init=False)
    eating = Map(Seat, Bool(), init=False)

    def beside(self, p, q):
        return q.index == p.index + 1 or (q.index == 0 and p.index == self.seats - 1)

    @action(p=Seat)
    def take_left(self, p):
        require(self.fork[p] is None and not self.has_left[p])
        self.fork[p] = p
        self.has_left[p] = True

    @action(p=Seat, q=Seat)
    def take_right(self, p, q):
        require(self.has_left[p] and self.beside(p, q) and self.fork[q] is None)
        self.fork[q] = p
        self.eating[p] = True

    @action(p=Seat, q=Seat)
    def put_down(self, p, q):
        require(self.eating[p] and self.beside(p, q))
        self.fork[p] = None
        self.fork[q] = None
        self.has_left[p] = False
        self.eating[p] = False

    @invariant
    def neighbours_take_turns(self):
        return not any(self.eating[p] and self.eating[q] for p in self.Seat for q in self.Seat if self.beside(p, q))
