"""Each command compiles and searches a model at most once, because its analyses share one `Build`.

Regression: `prove` compiled a lock server eleven times, and `diff` compiled and searched both models twice.
"""

import json
import os
from collections import Counter
from pathlib import Path

import pytest

from quorate.compiler.lowering.context import LoweringContext
from quorate.search.exploration import Exploration

TICKETS = '''\
from quorate import Bool, Int, Map, Model, Node, action, chance, eventually, invariant, require


class Tickets(Model):
    """Each takes a number."""

    Customer = Node(2)
    given = Int(0, 2, init=0)
    held = Map(Customer, Bool(), init=False)

    @action(c=Customer)
    def take(self, c):
        require(not self.held[c] and self.given < 2)
        self.held[c] = True
        self.given += 1

    @invariant
    def one_each(self):
        return self.given == sum(1 for c in self.Customer if self.held[c])

    @eventually
    def all_served(self):
        return self.given == 2

    @chance
    def all_have_one(self):
        return all(self.held[c] for c in self.Customer)


class Generous(Tickets):
    def take(self, c):
        require(self.given < 2)
        self.held[c] = True
        self.given += 1


@invariant
def one_counter(m):
    return m.given <= 2


Tickets.lemmas = [one_counter]
'''


def purpose_of(search):
    """`prove` tests new lemmas in a short search of their own, before any solver query."""
    return "tested lemmas" if [prop.name for prop in search.selected] == ["one_counter"] else "searched"


@pytest.fixture
def counted(monkeypatch):
    """A function that counts compilations per method and searches per model instance, across all processes."""
    log = os.open("calls", os.O_CREAT | os.O_APPEND | os.O_WRONLY)

    def noted(owner, name, what):
        before = getattr(owner, name)

        def call(self, *arguments):
            os.write(log, (json.dumps(what(self, *arguments)) + "\n").encode())
            return before(self, *arguments)

        monkeypatch.setattr(owner, name, call)

    # A model with symbolic parameters counts as a separate instance.
    noted(
        LoweringContext,
        "commit_pass",
        lambda it: (repr(it.model), it.model._resolver.is_concrete, it.call_stack[0].__qualname__),
    )
    noted(Exploration, "run", lambda it: (repr(it.model), purpose_of(it)))
    yield lambda: Counter(tuple(json.loads(line)) for line in Path("calls").read_text().splitlines())
    os.close(log)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("command", "searches"),
    [
        ("check tickets.py:Tickets", 1),
        ("check tickets.py:Tickets --audit --show-layout --z3-time 20s", 1),
        ("diff tickets.py:Tickets tickets.py:Generous", 2),
        # A proof of invariants for any number of customers needs no search for them. Liveness gets one.
        ("prove tickets.py:Tickets --only one_each", 0),
        ("prove tickets.py:Tickets", 1),
        ("prove tickets.py:Generous", 1),
        ("chance tickets.py:Tickets", 1),
        ("simulate tickets.py:Tickets --walks 10", 0),
        ("show tickets.py:Tickets", 1),
    ],
)
def test_model_is_compiled_and_searched_at_most_once(command, searches, counted, quorate):
    Path("tickets.py").write_text(TICKETS)
    quorate(*command.split())
    calls = counted()
    assert any(name.endswith(".take") for *_, name in calls)
    # The cache key of a parameterized proof needs a compilation of its own, whose site numbers are reproducible.
    is_cached_proof = command == "prove tickets.py:Tickets"
    allowed = {call: 2 if is_cached_proof and call[1] is False else 1 for call in calls}
    assert {call: count for call, count in calls.items() if count > allowed[call]} == {}
    assert sum(call[-1] == "searched" for call in calls) == searches
    # Only a failed query starts the search of the lemmas.
    assert sum(call[-1] == "tested lemmas" for call in calls) == (command == "prove tickets.py:Generous")
