"""A model whose names are not ASCII."""

from quorate import Int, Model, action, invariant, require


class Zähler(Model):
    größe = Int(0, 2, init=0)

    @action()
    def erhöhen(self):
        require(self.größe < 2)
        self.größe += 1

    @invariant
    def aux(self):
        """größe ≤ 1. On Windows the name of this invariant denotes a device."""
        return self.größe <= 1
