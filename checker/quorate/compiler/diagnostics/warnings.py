"""Catalog entries for warnings (Q9xx) about models that compile but are probably not what the author intended."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

WARNINGS = (
    Entry(
        "Q901",
        "a variable that is never written",
        "No action changes the variable: it keeps its initial value.",
        "If it is a constant, make it a Param or Enum; otherwise an action is missing.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    top = Int(0, 2, init=2)
    #     ^^^^^^^^^^^^^^^^^

    @action()
    def step(self):
        require(self.n < self.top)
        self.n += 1
""",
    ),
    Entry(
        "Q902",
        "a variable that is never read",
        "No action and no property asks for the value: it only makes more states.",
        "Take the variable out, or state a property of it.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    last = Int(0, 2, init=0)
    #      ^^^^^^^^^^^^^^^^^

    @action()
    def step(self):
        require(self.n < 2)
        self.last = self.n
        self.n += 1
""",
    ),
    Entry(
        "Q903",
        "an action that can never happen",
        "The condition is false for every value that the types allow.",
        "Compare with a value within the declared range.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        require(self.n < 2)
        self.n += 1

    @action()
    def reset(self):
        require(self.n == 3)
        #       ^^^^^^^^^^^
        self.n = 0
""",
    ),
    Entry(
        "Q904",
        "require after a write it reads",
        "Writes are seen by later reads of the same step, so this asks about the new value.",
        "If the value before the step is meant, move the require above the write.",
        """\
class Counter(Model):
    n = Int(0, 3, init=0)

    @action()
    def step(self):
        self.n += 1
        require(self.n < 3)
        #       ^^^^^^^^^^
""",
    ),
    Entry(
        "Q905",
        "a type that looks like a variable",
        "A declaration without init= names a type. No other declaration uses this one.",
        "Give it init= if it is a state variable; otherwise take it out.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    seen = Set(Bool())
    #      ^^^^^^^^^^^

    @action()
    def step(self):
        require(self.n < 2)
        self.n += 1
""",
    ),
    Entry(
        "Q906",
        "a step that nothing takes",
        "The method changes the state or has a require, but it is no action, and no action calls it.",
        "Write @action() above it, with the types of its arguments.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        require(self.n < 2)
        self.n += 1

    def reset(self):
    #   ^^^^^
        require(self.n == 2)
        self.n = 0
""",
    ),
    Entry(
        "Q907",
        "a condition that nothing checks",
        "The method says something of a state, but it is no property, and nothing calls it.",
        "Write @invariant above it, or @reachable if it is to become true at some time.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        require(self.n < 2)
        self.n += 1

    def small(self):
    #   ^^^^^
        return self.n < 2
""",
    ),
    Entry(
        "Q908",
        "an action that changes nothing",
        "The step can be taken, and the state is the same after it: nothing is assigned, sent or asserted.",
        "Write what the step changes, or take the action out.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        require(self.n < 2)
        self.n += 1

    @action()
    def reset(self):
    #   ^^^^^
        require(self.n == 2)
""",
    ),
)
