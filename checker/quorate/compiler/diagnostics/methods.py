"""Catalog entries for errors in the declarations of actions, properties and other methods (Q6xx)."""

from quorate.compiler.diagnostics.entry import Entry

METHOD_ERRORS = (
    Entry(
        "Q601",
        "action argument without a type",
        "Declare the argument's type in the decorator.",
        """\
@action(i=Server)
def vote(self, i, j):
#                 ^
    self.votes[i].add(j)
""",
    ),
    Entry(
        "Q602",
        "declared argument missing from the method",
        "Add the argument to the method, or remove it from the decorator.",
        """\
@action(i=Server, j=Server)
#                 ^^^^^^^^
def lead(self, i):
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q603",
        "message without a network",
        "List the message type in a `Network`.",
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
        "wrong property signature",
        "Write `def p(self)`, or `def p(old, new)` for a step invariant.",
        """\
@step_invariant
def never_back(self):
#   ^^^^^^^^^^
    return True
""",
    ),
    Entry(
        "Q605",
        "non-boolean property",
        "Return a boolean on every path.",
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
        "uninitialized variable",
        "Every `@init` method must assign each variable declared with `init=...`.",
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
        self.x = self.y
        self.y = 0
""",
    ),
    Entry(
        "Q607",
        "duplicate property name",
        "Rename one of the properties.",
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
        "duplicate method",
        "Python keeps only the last definition. Rename one.",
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
        "duplicate model class",
        "Python keeps only the last definition. Rename one.",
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
        "`enabled` on an action with a late guard",
        "Move every `require` above the action's first write.",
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
        "invalid refinement mapping",
        "The mapping must end by returning a dict whose keys are exactly the abstract model's variables.",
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
    Entry(
        "Q618",
        "property that waits for an empty default network",
        "The default network keeps every message, so it is empty only before the first send. Declare it with "
        "`loss=True`, or with `duplicates=False`.",
        """\
class Replicas(Model):
    Write = Message(value=Int(0, 1))
    network = Network(Write)
    primary = Int(0, 1, init=0)
    backup = Int(0, 1, init=0)

    @action
    def write(self):
        self.primary = 1
        self.network.send(self.Write(value=1))

    @invariant
    def agree_when_quiet(self):
        return len(self.network) > 0 or self.primary == self.backup
        #          ^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q619",
        "step that an injected crash would hide",
        "A timer pauses only while the node that is its first key is down. Any other due timer stops time until an "
        "action handles it, so a check would miss all that follows. Key the timer by the node whose action handles it. "
        "A step that reacts to the crash of a node needs another actor, such as a `Party`, as its first argument.",
        """\
class Pulse(Model):
    N = Node(1)
    beat = Timer(2, init=2)
    #      ^^^^^^^^^^^^^^^^

    @action(n=N)
    def send(self, n):
        require(self.beat == 0)
        self.beat = 2


class CrashingPulse(with_faults(Pulse, crash=1)):
    pass
""",
    ),
    Entry(
        "Q620",
        "change that `@after_step` would miss",
        "The method runs only for the node that takes the step, so its record would miss a change at another node. "
        "Give that node a step of its own. Index the variable with the acting node itself, not with an equal value. "
        "A message names its receiver in `dst`. With crashes, a record that an action reads needs `durable=`.",
        """\
class Handover(Model):
    N = Node(2)
    leads = Map(N, Bool(), init=False)
    has_led = Map(N, Bool(), init=False)

    @action(i=N, j=N)
    def appoint(self, i, j):
        self.leads[j] = True
    #   ^^^^^^^^^^^^^

    @after_step(i=N)
    def record(self, i):
        self.has_led[i] = self.has_led[i] or self.leads[i]
""",
    ),
)
