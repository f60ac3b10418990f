"""The read set of a property, which lets a counterexample show the relevant variables first."""

from quorate import Bool, Int, Map, Model, Node, action, check, invariant, leads_to, require


class Shop(Model):
    """Sells something."""

    Clerk = Node(2)
    till = Int(0, 3, init=0)
    busy = Map(Clerk, Bool(), init=False)
    visitors = Int(0, 3, init=0)

    @action(c=Clerk)
    def sell(self, c):
        require(self.till < 3)
        self.visitors += 1
        self.till += 1

    def earned(self):
        return self.till

    @invariant
    def poor(self):
        """Nobody gets rich."""
        return takings(self) < 2


def takings(shop):
    return shop.earned()


def test_read_set_includes_variables_read_through_helpers():
    verdict = check(Shop()).verdict
    assert verdict.trace.reads == ("till",)
    assert verdict.trace.doc == "Nobody gets rich."


class Promise(Shop):
    def asked(self):
        return self.visitors > 0

    def served(self):
        return any(self.busy[c] for c in self.Clerk)

    answered = leads_to(asked, served)


def test_read_set_includes_both_sides_of_leads_to():
    result = check(Promise(), properties=["answered"])
    assert result.verdict.trace.reads == ("busy", "visitors")
