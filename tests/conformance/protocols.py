"""A seeded generator of small message-passing protocols, each of which can fail in at most one way."""

import re
from random import Random

TEMPLATE = """\
from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated

from quorate import *

Peer = Node({peers}, symmetric={is_symmetric})
Term = Int(0, {max_term})
Role = Enum("Role", "IDLE ASKING LEADING")

@dataclass
class Local:
    role: Role = Role.IDLE
    term: Annotated[int, Term] = 0
    memo: Annotated[int, Int(0, 2)] = 0
    votes: set[Peer] = field(default_factory=set)

class Protocol(Model):
    Ask = Message(src=Peer, dst=Peer, term=Term)
    Vote = Message(src=Peer, dst=Peer, term=Term)
    News = Message(term=Term)
    budget = Int(0, 2, init={budget})
    {networks}
    {variables}

    @action(p=Peer)
    def start(self, p):
        require(self.budget > 0 and p.role != Role.LEADING)
        {limit}(p.term < {max_term})
        self.budget -= 1
        p.term += 1
        p.role = Role.ASKING
        p.votes = {votes}
        for q in Peer:
            if q != p:
                self.net.send(self.Ask(src=p, dst=q, term=p.term))

    @receive(Ask)
    def on_ask(self, m):
        p = m.dst
        if m.term {accepts} p.term:
            p.term = m.term
            p.role = Role.IDLE
            self.net.send(self.Vote(src=p, dst=m.src, term=m.term))
        {on_ask}

    @receive(Vote)
    def on_vote(self, m):
        p = m.dst
        if p.role == Role.ASKING and m.term {counts} p.term:
            p.votes.add(m.src)
        {on_vote}

    @action(p=Peer)
    def lead(self, p):
        require(p.role == Role.ASKING and len(p.votes) {quorum})
        p.role = Role.LEADING
        p.memo = 1
        {lead}

    @receive(News, p=Peer, bit=Int(0, 1))
    def on_news(self, m, p, bit):
        require(m.term + bit > p.term)
        {on_news}
"""
MAPS = """role = Map(Peer, Role, init=Role.IDLE)
    term = Map(Peer, Term, init=0, durable=True)
    memo = Map(Peer, Int(0, 2), init=0, durable=True)
    votes = Map(Peer, Set(Peer), init=set())"""
CONDITIONS = [
    "p.role == Role.IDLE", "p.role == Role.ASKING", "p.role != Role.IDLE", "p.term == 1", "self.budget == 0",
    "p.role == Role.LEADING and p.memo == 1", "p.role == Role.LEADING and p.memo == 2",
    "p.role == Role.ASKING and len(p.votes) == 1",
]  # fmt: skip
RARE_CONDITIONS = [
    "p.memo == 2", "not p.votes", "len(self.net) < 2", "self.News(term=1) not in NEWS",
    "any(p in q.votes for q in Peer)", "any(v.dst == p for v in self.net.of(self.Vote))",
]  # fmt: skip
EFFECTS = [
    "p.role = Role.IDLE", "p.role = Role.ASKING", "p.memo = 2", "p.votes.clear()", "p.votes.add(p)",
    "NEWS.send(self.News(term=p.term))", "NEWS.send(self.News(term=1))", "within(p.term == 0)",
]  # fmt: skip
LEADERS = "sum(p.role == Role.LEADING for p in Peer)"
QUEUES = [", duplicates=False, capacity=6", ", duplicates=False, loss=True, capacity=6", ", order='fifo', capacity=4"]


def method(decorator, signature, *body):
    return "\n        ".join([f"\n    @{decorator}\n    def {signature}:", *body]) + "\n"


def source(seed):
    """Return the source of a module whose model is `Generated`."""
    random = Random(seed)
    choice = random.choice
    peers, is_symmetric, is_record = choice([2, 2, 3]), random.random() < 0.7, random.random() < 0.4
    failure = choice(["invariant", "invariant", "step", "assert", "overflow", "goal", None, None])
    delivery = choice([*[""] * 9, ", capacity=30", *QUEUES])
    if failure == "overflow":
        delivery = f", capacity={random.randint(3, 7)}"
    has_two_networks = delivery in QUEUES or random.random() < 0.3

    def statement(conditions=(), effects=()):
        condition = choice(RARE_CONDITIONS if random.random() < 0.12 else [*CONDITIONS, *conditions])
        return f"if {condition}:\n            {choice([*EFFECTS, *effects])}"

    def reaction():
        conditions = ["m.term < p.term", "m.term == p.term", "m.src in p.votes" if is_symmetric else "m.src < p"]
        reply = "self.net.send(self.Vote(src=p, dst=m.src, term=p.term))"
        return statement(conditions, [] if delivery in QUEUES else [reply, reply, "self.net.discard(m)"])

    networks = (
        "net = Network(Ask, Vote{})\n    news = Network(News)"
        if has_two_networks
        else "net = Network(Ask, Vote, News{})"
    )
    text = TEMPLATE.format(
        peers=peers,
        is_symmetric=is_symmetric,
        max_term=choice([1, 2]),
        budget=4 - peers,
        networks=networks.format(delivery),
        variables="local = Map(Peer, Local, init=Local())" if is_record else MAPS,
        limit=choice(["require", "within"]),
        votes=choice(["{p}", "{p}", "set()"]),
        accepts=choice([">", ">", ">="]),
        counts=choice(["==", "<="]),
        quorum=choice([">= 2", "== 2", "== 1"]),
        on_ask=reaction(),
        on_vote=reaction(),
        lead=choice([statement(), "NEWS.send(self.News(term=p.term))"]),
        on_news=statement(["bit == 1"], ["NEWS.send(self.News(term=bit))", "NEWS.discard(m)", "p.term = m.term"]),
    )
    if random.random() < 0.3:
        text += method("receive(Ask | Vote)", "on_either(self, m)", "p = m.dst", reaction())
    if random.random() < 0.2:
        bound = choice([f"{LEADERS} < 2", "sum(p.term for p in Peer) < 3", "len(self.net) < 4"])
        text += method("constraint", "is_small(self)", f"return {bound}")
    suspect = f"{choice(CONDITIONS)} and {choice(CONDITIONS)}"
    anywhere = choice([f"{LEADERS} > 1", f"any({suspect} for p in Peer)"])
    text += method(
        "invariant", "safe(self)", f"return not ({anywhere if failure == 'invariant' else f'{LEADERS} > 3'})"
    )
    if failure == "step":
        rule = choice(["p.term <= new.p.term", "p.role != Role.LEADING or new.p.role == Role.LEADING"])
        text += method("step_invariant", "is_stable(self, new)", f"return all({rule} for p in Peer)")
    elif failure == "assert":
        text += method("receive(Vote)", "verify(self, m)", "p = m.dst", f"assert not ({suspect})")
    elif failure == "goal":
        text += method("reachable", "goal(self)", f"return {anywhere}")
    base = choice([*["Protocol"] * 7, "with_faults(Protocol, crash=1)", "with_faults(Protocol, partition=1)"])
    text += f"\nclass Generated({base}):\n    pass\n"
    # `p.term` abbreviates the term of the node p, in either representation.
    text = re.sub(r"\b([pq])\.(role|term|memo|votes)", r"self.local[\1].\2" if is_record else r"self.\2[\1]", text)
    return text.replace("new.self.", "new.").replace("NEWS", "self.news" if has_two_networks else "self.net")
