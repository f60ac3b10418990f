"""A seeded generator of small protocols with terms. Only some meet the side conditions of rounds."""

from random import Random

TEMPLATE = """\
from quorate import *

class Protocol(Model):
    Peer = Node(2)
    Term = Int(0, {max_term})
    Bit = Int(0, 1)
    Ask = Message(dst=Peer, term=Term, value=Bit)
    Tell = Message(dst=Peer, term=Term)
    net = Network(Ask, Tell{capacity})
    term = Map(Peer, Term, init=0, durable={is_durable})
    output = Map(Peer, Bit, init=0)
    memo = Map(Peer, Bit, init=0)
    heard = Map(Peer, Set(Bit), init=set())
    ever = Set(Term, init=set())
    spent = Int(0, 1, init=0)
    board = Int(0, 1, init=0)

    def adopt(self, p, term):
        if term > self.term[p]:
            self.term[p] = term
            {forget}

    @action(p=Peer, q=Peer)
    def begin(self, p, q):
        require(p != q)
        within(self.term[p] < {max_term})
        self.adopt(p, self.term[p] + 1)
        self.net.send(self.Ask(q, self.term[p], {first_value}))

    @action(p=Peer, q=Peer)
    def spend(self, p, q):
        require(p != q and {may_spend})
        {budget_guard}(self.spent < 1)
        self.spent += 1
        {spend}

    @receive(Ask, q=Peer)
    def on_ask(self, m, q):
        p = m.dst
        require(p != q)
        {on_ask}

    @receive(Tell, q=Peer)
    def on_tell(self, m, q):
        p = m.dst
        require(p != q)
        {on_tell}

    @invariant
    def is_watched(self):
        return sum(self.term[p] + self.output[p] for p in self.Peer) + len(self.ever) + self.board != 50

    {claim}

Generated = {faults}
"""
CLAIMS = (
    "",
    "",
    "@invariant\n    def claim(self): return any(self.output[p] == 0 or self.term[p] < 2 for p in self.Peer)",
    "@step_invariant\n    def claim(self, after): return all(after.term[p] >= self.term[p] for p in self.Peer)",
    # Only a step of a node that lags behind can violate this one.
    (
        "@step_invariant\n    def claim(self, after): return all(after.output[p] == self.output[p]"
        " or after.term[p] >= self.term[q] for p in self.Peer for q in self.Peer)"
    ),
)


class Generator:
    def __init__(self, seed):
        self.random = Random(seed)
        self.ignores_terms = seed % 3 == 1
        self.shares_cells = seed % 6 == 0
        self.may_fail = False

    def pick(self, common, *, disorderly=(), sharing=()):
        """Choose one of `common`, or of the options that this kind of protocol may also have."""
        return self.random.choice([*common, *disorderly * self.ignores_terms, *sharing * self.shares_cells])

    def value(self, message):
        own = ["1", "self.memo[p]", "self.output[p]", "len(self.heard[p]) % 2"]
        return self.pick([*own, *message.values], sharing=["self.board"])

    def condition(self, message):
        own = [f"{self.value(message)} == {self.value(message)}", "self.term[p] == 1", "len(self.heard[p]) > 0"]
        return self.pick([*own, *message.conditions])

    def statement(self, message):
        term = self.pick(["self.term[p]", "self.term[p]", *message.terms], disorderly=["min(self.term[p] + 1, 2)"])
        effect = self.pick(
            [
                *[f"self.output[p] = {self.value(message)}"] * 2,
                f"self.memo[p] = {self.value(message)}",
                f"self.heard[p].add({self.value(message)})",
                "self.ever.add(self.term[p])",
                *[f"self.net.send(self.Tell(q, {term}))"] * 2,
                f"within({self.condition(message)})",
                f"require({self.condition(message)})",
                *[f"assert {self.condition(message)}"] * self.may_fail,
            ],
            disorderly=["self.term[p] = 0"],
            sharing=[
                "self.board = self.output[p]",
                "self.memo[q] = 1",
                "self.output[p] = len(self.ever) % 2",
                "self.spent = 0",
                "self.net.discard(self.Tell(p, 1))",
            ],
        )
        return f"if {self.condition(message)}: {effect}" if self.random.random() < 0.5 else effect

    def handler(self, message, length):
        statements = [self.statement(message) for _ in range(length)]
        # Some statements may see the node as it was before the new term.
        adoption = self.pick(["self.adopt(p, m.term)"], disorderly=["pass"])
        statements.insert(self.random.choice([0, 0, 1]), adoption)
        return "\n        ".join(statements)

    def source(self):
        claim = self.random.choice(CLAIMS)
        # With two ways to fail, the searches could report different ones.
        self.may_fail = not claim and self.random.random() < 0.3
        forget = ["self.memo[p] = 0", "self.heard[p] = set()"]
        return TEMPLATE.format(
            max_term=self.random.choice([2, 2, 3]),
            capacity=self.random.choice([""] * 5 + [", capacity=4"] * (not claim and not self.may_fail)),
            is_durable=self.random.random() < 0.7,
            forget=self.random.choice([*forget, "; ".join(forget), "; ".join(forget)]),
            first_value=self.value(NO_MESSAGE),
            may_spend=self.condition(NO_MESSAGE),
            budget_guard=self.random.choice(["within", "require"]),
            spend=self.statement(NO_MESSAGE),
            on_ask=self.handler(ASK, 3),
            on_tell=self.handler(TELL, 2),
            claim=claim,
            faults=self.pick(["Protocol"], sharing=["with_faults(Protocol, crash=1)"]),
        )


class Received:
    """The expressions that a statement can take from the message that its step receives."""

    def __init__(self, values=(), terms=()):
        self.values = values
        self.terms = terms
        self.conditions = [f"{term} {relation} self.term[p]" for term in terms for relation in ("==", "==", "<")]


NO_MESSAGE = Received()
ASK = Received(["m.value", "m.value"], ["m.term"])
TELL = Received([], ["m.term"])


def source(seed):
    return Generator(seed).source()
