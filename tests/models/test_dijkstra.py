"""Dijkstra's mutual exclusion matches TLC's counts, both as a process and with an explicit program counter.

The state counts and per-label coverage come from LSpec-model/MC.out, next to DijkstraMutex.tla in the TLA+ Examples.
"""

from enum import Enum

import pytest

from quorate import Bool, Map, Model, Node, Set, Var, action, check, init, invariant, require
from quorate_models.dijkstra import Dijkstra

TAKEN = {
    "want": 13_773,
    "look": 54_879,
    "step_back": 31_878,
    "see_whose": 27_594,
    "ask": 9_642,
    "take_turn": 6_648,
    "try_again": 17_496,
    "approach": 41_709,
    # Label Li4b, split by whether any process remains to be checked.
    "check": 37_458,
    "pass_door": 7_416,
    "inside": 7_416,
    "leave_door": 7_416,
    "finish": 9_717,
    "rest": 9_765,
}


class Label(Enum):
    Li0, Li1, Li2, Li3a, Li3b, Li3c, Li3d, Li4a, Li4b, cs, Li5, Li6, ncs = range(13)


class ByHand(Model):
    """The translation of the PlusCal text: a program counter, and an action that looks at it."""

    P = Node(3)
    b = Map(P, Bool(), init=True)
    c = Map(P, Bool(), init=True)
    k = Var(P, init=...)
    # PlusCal's temp is nothing, a process or a set of them
    temp = Map(P, P | None, init=None)
    todo = Map(P, Set(P), init=set())
    is_set = Map(P, Bool(), init=False)
    pc = Map(P, Label, init=Label.Li0)

    @init(p=P)
    def begin(self, p):
        self.k = p

    @action(i=P)
    def step(self, i):
        match self.pc[i]:
            case Label.Li0:
                self.b[i] = False
                self.pc[i] = Label.Li1
            case Label.Li1:
                self.pc[i] = Label.Li2 if self.k != i else Label.Li4a
            case Label.Li2:
                self.c[i] = True
                self.pc[i] = Label.Li3a
            case Label.Li3a:
                self.temp[i] = self.k
                self.todo[i] = set()
                self.is_set[i] = False
                self.pc[i] = Label.Li3b
            case Label.Li3b:
                self.pc[i] = Label.Li3c if self.b[self.temp[i]] else Label.Li3d
            case Label.Li3c:
                self.k = i
                self.pc[i] = Label.Li3d
            case Label.Li3d:
                self.pc[i] = Label.Li1
            case Label.Li4a:
                self.c[i] = False
                self.temp[i] = None
                self.todo[i] = {j for j in self.P if j != i}
                self.is_set[i] = True
                self.pc[i] = Label.Li4b
            case Label.Li4b:
                require(len(self.todo[i]) == 0)
                self.pc[i] = Label.cs
            case Label.cs:
                self.pc[i] = Label.Li5
            case Label.Li5:
                self.c[i] = True
                self.pc[i] = Label.Li6
            case Label.Li6:
                self.b[i] = True
                self.pc[i] = Label.ncs
            case _:
                self.pc[i] = Label.Li0

    @action(i=P, j=P)
    def look(self, i, j):
        require(self.pc[i] == Label.Li4b and j in self.todo[i])
        self.todo[i].discard(j)
        self.pc[i] = Label.Li4b if self.c[j] else Label.Li1

    @invariant
    def alone(self):
        return sum(1 for i in self.P if self.pc[i] == Label.cs) <= 1


@pytest.mark.parametrize("model", [Dijkstra, ByHand])
def test_state_counts_match_tlc(model):
    states = check(model, properties=["alone"], z3_time=0, strategy="exact").states
    assert (states.distinct, states.generated, states.depth) == (90_882, 282_810, 54)


def test_action_counts_match_tlc():
    actions = check(Dijkstra, properties=["alone"], z3_time=0, strategy="exact").actions
    assert {action.name: action.generated for action in actions} == TAKEN
