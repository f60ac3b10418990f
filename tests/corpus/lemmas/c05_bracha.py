# Command: quorate prove c05_bracha.py:Proof -p fixed=True --k 1 --workers 1
"""Bracha's reliable broadcast (1987), as Algorithm 3.18 of Cachin, Guerraoui and Rodrigues.

The sender and f processes are Byzantine; n counts them, and only the n - f correct ones have state.
Bug: f + 1 echoes are enough to send READY.
"""

from enum import Enum

from quorate import Bool, Map, Message, Model, Network, Node, Option, Param, Set
from quorate import action, invariant, receive, require


class Kind(Enum):
    ECHO, READY = range(2)


class Bracha(Model):
    fixed = Param(False)
    n = Param(4)
    f = Param(1)
    Proc = Node(n)
    Value = Node(2)

    Send = Message(value=Value)
    Vote = Message(kind=Kind, src=Proc, value=Value)
    net = Network(Send, Vote)

    byzantine = Set(Proc, init=set())
    sentecho = Map(Proc, Bool(), init=False)
    sentready = Map(Proc, Bool(), init=False)
    delivered = Map(Proc, Option(Value), init=None)
    echos = Map(Proc, Map(Proc, Option(Value)), init=None)
    readys = Map(Proc, Map(Proc, Option(Value)), init=None)

    def correct(self, p):
        return len(self.byzantine) == self.f and p not in self.byzantine

    @action(p=Proc)
    def corrupt(self, p):
        """The adversary picks its processes first; they and the sender say everything."""
        require(len(self.byzantine) < self.f and p not in self.byzantine)
        self.byzantine.add(p)
        for v in self.Value:
            self.net.send(self.Send(value=v))
            for kind in Kind:
                self.net.send(self.Vote(kind=kind, src=p, value=v))

    @receive(Send, p=Proc)
    def on_send(self, m, p):
        require(self.correct(p) and not self.sentecho[p])
        self.sentecho[p] = True
        self.net.send(self.Vote(kind=Kind.ECHO, src=p, value=m.value))

    @receive(Vote, p=Proc)
    def on_vote(self, m, p):
        require(self.correct(p))
        match m.kind:
            case Kind.ECHO:
                require(self.echos[p][m.src] is None)
                self.echos[p][m.src] = m.value
            case Kind.READY:
                require(self.readys[p][m.src] is None)
                self.readys[p][m.src] = m.value

        echos = list(self.echos[p].values()).count(m.value)
        readys = list(self.readys[p].values()).count(m.value)
        threshold = (self.n + self.f) // 2 if self.fixed else self.f
        if not self.sentready[p] and (echos > threshold or readys > self.f):
            self.sentready[p] = True
            self.net.send(self.Vote(kind=Kind.READY, src=p, value=m.value))
        if readys > 2 * self.f and self.delivered[p] is None:
            self.delivered[p] = m.value

    @invariant
    def consistency(self):
        """No two correct processes deliver different values."""
        return len({v for v in self.delivered.values() if v is not None}) <= 1

    @invariant
    def one_ready_value(self):
        """Lemma 1 of the paper: correct processes send READY for one value only."""
        values = set()
        for m in self.net:
            if isinstance(m, self.Vote) and m.kind is Kind.READY and m.src not in self.byzantine:
                values.add(m.value)
        return len(values) <= 1


# The proof. The model above is unchanged.


def said(m, kind, p, v):
    return m.Vote(kind=kind, src=p, value=v) in m.net


@invariant
def corruption_comes_first(m):
    return len(m.byzantine) == m.f or (all(x.src in m.byzantine for x in m.net.of(m.Vote))
                                       and all(v is None for v in m.delivered.values()))


@invariant
def one_echo(m):
    return all(m.sentecho[p] and v == w for p in m.Proc for v in m.Value for w in m.Value
               if p not in m.byzantine and said(m, Kind.ECHO, p, v) and said(m, Kind.ECHO, p, w))


@invariant
def heard_was_said(m):
    return all((m.echos[p][q] != v or said(m, Kind.ECHO, q, v)) and (m.readys[p][q] != v or said(m, Kind.READY, q, v))
               for p in m.Proc for q in m.Proc for v in m.Value)


@invariant
def ready_has_echo_quorum(m):
    return all(len({q for q in m.Proc if said(m, Kind.ECHO, q, v)}) > (m.n + m.f) // 2
               for p in m.Proc for v in m.Value if p not in m.byzantine and said(m, Kind.READY, p, v))


@invariant
def delivered_has_correct_ready(m):
    return all(any(q not in m.byzantine and said(m, Kind.READY, q, v) for q in m.Proc)
               for p in m.Proc for v in m.Value if m.delivered[p] == v)


class Proof(Bracha):
    lemmas = [corruption_comes_first, one_echo, heard_was_said, ready_has_echo_quorum, delivered_has_correct_ready]
