"""Which variables a property reads, so that a reader of its counterexample sees them first."""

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


def test_a_trace_names_what_its_property_reads_also_through_helpers():
    verdict = check(Shop()).verdict
    assert verdict.trace.reads == ("till",)
    assert verdict.trace.doc == "Nobody gets rich."


class Promise(Shop):
    def asked(self):
        return self.visitors > 0

    def served(self):
        return any(self.busy[c] for c in self.Clerk)

    answered = leads_to(asked, served)


def test_both_sides_of_a_promise_are_read():
    result = check(Promise(), properties=["answered"])
    assert result.verdict.trace.reads == ("busy", "visitors")
