"""Catalog entries for errors in the declarations of actions, properties and other methods (Q6xx)."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

METHOD_ERRORS = (
    Entry(
        "Q601",
        "an action argument without a type",
        "An action is tried with every value of its arguments, so each has a type.",
        "Name its type in the decorator.",
        """\
@action(i=Server)
def vote(self, i, j):
#                 ^
    self.votes[i].add(j)
""",
    ),
    Entry(
        "Q602",
        "a type without an argument",
        "The decorator declares an argument that the method does not take.",
        "Add the argument to the method, or take it out of the decorator.",
        """\
@action(i=Server, j=Server)
#                 ^^^^^^^^
def lead(self, i):
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q603",
        "a message that no network carries",
        "The message can be received from no network.",
        "List it among the messages of a Network.",
        """\
class Election(Model):
    Server = Node(3)
    Vote = Message(src=Server, dst=Server)
    Ask = Message(src=Server)
    network = Network(Vote)

    @receive(Ask)
    def on_ask(self, m):
    #   ^^^^^^
        self.network.send(self.Vote(src=m.src, dst=m.src))
""",
    ),
    Entry(
        "Q604",
        "a property with other parameters",
        "A property takes the model in a state; a step invariant in the old and the new state.",
        "Write def p(m), and for a step invariant def p(old, new).",
        """\
@step_invariant
def never_back(self):
#   ^^^^^^^^^^
    return True
""",
    ),
    Entry(
        "Q605",
        "a property that is no condition",
        "A property returns whether it is true.",
        "Return the condition that must hold.",
        """\
@invariant
def how_many(self):
#   ^^^^^^^^
    for i in self.Server:
        return len(self.log)
""",
    ),
    Entry(
        "Q606",
        "@init leaves a variable out",
        "A variable with init=... gets its value from every @init method.",
        "Assign it there, or give it an initial value in its declaration.",
        """\
class Place(Model):
    x = Int(0, 2, init=...)
    y = Int(0, 2, init=...)

    @init(p=Int(0, 2))
    def begin(self, p):
    #   ^^^^^
        self.x = p

    @action()
    def step(self):
        self.x, y = self.y, 0
""".replace("self.x, y = self.y, 0", "self.x = self.y\n        self.y = 0"),
    ),
    Entry(
        "Q607",
        "two properties of one name",
        "A property is chosen, reported and saved by its name.",
        "Rename one of them.",
        """\
@invariant
def bounded(m):
    return m.n < 2


class Counter(Model):
    n = Int(0, 1, init=0)
    properties = [bounded]

    @invariant
    def bounded(self):
    #   ^^^^^^^
        return self.n >= 0

    @action()
    def step(self):
        self.n = 1 - self.n
""",
    ),
    Entry(
        "Q608",
        "a method that another one replaces",
        "Python keeps the last method of a name in a class. A property before it would never be checked.",
        "Rename one of the two.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        self.n = 1

    @invariant
    def small(self):
    #   ^^^^^
        return self.n < 1

    @invariant
    def small(self):
        return self.n < 2
""",
    ),
    Entry(
        "Q609",
        "a model that another one replaces",
        "Python keeps the last class of a name in a file. The one before it would never be checked.",
        "Rename one of the two.",
        """\
class Counter(Model):
    # ^^^^^^^
    n = Int(0, 2, init=0)

    @action()
    def step(self):
        self.n = 1


class Counter(Model):
    n = Int(0, 3, init=0)

    @action()
    def step(self):
        self.n = 2
""",
    ),
    Entry(
        "Q616",
        "self.enabled for a step that changes something first",
        "`self.enabled` evaluates the conditions of a step, up to its first change.",
        "Put each `require` before what the step changes.",
        """\
@action(i=Server)
def vote(self, i):
    self.votes[i].add(i)
    require(len(self.votes[i]) < 2)

@invariant
def somebody_votes(self):
    return any(self.enabled(self.vote, i) for i in self.Server)
    #          ^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q617",
        "a mapping that does not return the right variables",
        "A function for `refines` ends by returning a dict with the value of each variable of the other model.",
        "Return all of them, and no others.",
        """\
class Clock(Model):
    hour = Int(0, 2, init=0)
    rings = Bool(init=False)

    @action
    def tick(self):
        self.hour = (self.hour + 1) % 3


class Counter(Model):
    n = Int(0, 2, init=0)

    @action
    def count(self):
        self.n = (self.n + 1) % 3

    def as_clock(self):
        return {"hour": self.n}
      # ^^^^^^^^^^^^^^^^^^^^^^^

    implements = refines(Clock, as_clock)
""",
    ),
)
