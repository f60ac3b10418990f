"""Linearizability of call/return histories, decided by two algorithms that share no code.

The monitor processes events in time order and tracks all possible configurations. The oracle searches for a
linearization (Wing and Gong, Testing and verifying concurrent objects, 1993; Lowe, Testing for linearizability, 2017).
"""

import random
from dataclasses import dataclass, field

import pytest
from sample_sizes import scaled

from quorate import Int, Model, Var, action, require
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.monitor import RuntimeMonitor

MOST = 4


class Register(Model):
    """A number that is written, read, and compared and swapped. What a call returns is an argument."""

    x = Var(Int(0, MOST), init=0)

    @action(v=Int(0, MOST))
    def write(self, v):
        self.x = v

    @action(v=Int(0, MOST))
    def read(self, v):
        require(self.x == v)

    @action(old=Int(0, MOST), new=Int(0, MOST), ok=Int(0, 1))
    def swap(self, old, new, ok):
        require(ok == (1 if self.x == old else 0))
        if self.x == old:
            self.x = new


RETURNS = {"write": set(), "read": {"v"}, "swap": {"ok"}}


@dataclass
class Call:
    action: str
    called: float
    returned: float | None
    arguments: dict = field(default_factory=dict)


def history(clients, count, chosen):
    """Return a random linearizable history of a register: each call takes effect between its start and its return."""
    free, calls, moments = [0.0] * clients, [], []
    for _ in range(count):
        client = min(range(clients), key=free.__getitem__)
        called = free[client] + chosen.random() * 0.3
        free[client] = returned = called + chosen.random()
        moments.append(chosen.uniform(called, returned))
        calls.append(Call(chosen.choice(["write", "read", "read", "swap"]), called, returned))
    x = 0
    for _, number in sorted(zip(moments, range(count), strict=True)):
        call = calls[number]
        if call.action == "swap":
            old, new = chosen.randint(0, MOST), chosen.randint(0, MOST)
            call.arguments = {"old": old, "new": new, "ok": int(x == old)}
            x = new if x == old else x
        else:
            x = chosen.randint(0, MOST) if call.action == "write" else x
            call.arguments = {"v": x}
    return calls


def spoilt(calls, chosen):
    """Corrupt a history: change the values of some calls, and drop the returns of others."""
    for call in calls:
        if chosen.random() < 0.15 and call.action != "swap":
            call.arguments = {"v": chosen.randint(0, MOST)}
        if chosen.random() < 0.1:
            call.returned = None
    return calls


def judged(rules, calls):
    """Feed a history to the monitor event by event, and return True if the monitor accepts it."""
    events = [(call.called, number, False) for number, call in enumerate(calls)]
    events += [(call.returned, number, True) for number, call in enumerate(calls) if call.returned is not None]
    monitor = RuntimeMonitor(rules)
    for _, number, returns in sorted(events):
        call = calls[number]
        if returns:
            monitor.observe(Event(number, call.action, call.arguments), number)
        else:
            inputs = {name: value for name, value in call.arguments.items() if name not in RETURNS[call.action]}
            monitor.begin_call(Event(number, call.action, inputs))
        if monitor.failure is not None:
            return False
    return True


def after(x, call):
    """Return the register's value after a call, or None if the call's result is impossible."""
    given = call.arguments
    if call.action == "read" and call.returned is not None:
        return x if x == given["v"] else None
    if call.action == "write":
        return given["v"]
    if call.action == "swap":
        is_like = call.returned is None or (x == given["old"]) == bool(given["ok"])
        return None if not is_like else given["new"] if x == given["old"] else x
    return x


def is_explained(calls):
    """Return True if a sequential order that respects real-time precedence explains the history."""
    everything = frozenset(range(len(calls)))
    todo, seen = [(0, frozenset())], set()
    while todo:
        x, done = todo.pop()
        left = everything - done
        if all(calls[number].returned is None for number in left):
            return True
        first = min(calls[number].returned for number in left if calls[number].returned is not None)
        for number in left:
            new = after(x, calls[number]) if calls[number].called <= first else None
            if new is not None and (new, done | {number}) not in seen:
                seen.add((new, done | {number}))
                todo.append((new, done | {number}))
    return False


def agree(count):
    rules, verdicts = MonitorAutomaton(Register()), []
    for seed in range(count):
        chosen = random.Random(seed)
        calls = spoilt(history(chosen.randint(2, 5), chosen.randint(3, 10), chosen), chosen)
        verdicts.append(judged(rules, calls))
        assert verdicts[-1] == is_explained(calls), seed
    assert min(verdicts.count(True), verdicts.count(False)) > count / 5


@pytest.mark.slow
def test_monitor_agrees_with_linearization_search():
    agree(400)


@pytest.mark.full
def test_monitor_agrees_with_linearization_search_on_many_histories():
    agree(scaled(3_000))


@pytest.mark.slow
def test_monitor_scales_to_ten_concurrent_clients():
    assert judged(MonitorAutomaton(Register()), history(10, 1_000, random.Random(1)))
