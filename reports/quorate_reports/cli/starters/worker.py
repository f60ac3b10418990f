"""Clerks sell the last seat. Each checks that it is free, and books it later."""

from quorate import Int, Model, Node, invariant, process, require


class Theatre(Model):
    Clerk = Node(2)

    sold = Int(0, 2, init=0)

    @process(c=Clerk)
    def sell(self, c):
        while True:
            yield "look"  # other clerks can run at each yield
            require(self.sold == 0)
            yield "book"
            self.sold += 1

    @invariant
    def sold_once(self):
        """The last seat is sold once."""
        return self.sold <= 1
