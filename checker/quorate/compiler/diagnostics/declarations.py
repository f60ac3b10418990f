"""Catalog entries for errors in model files and declarations (Q0xx)."""

from quorate.compiler.diagnostics.entry import Entry

DECLARATION_ERRORS = (
    Entry(
        "Q001",
        "syntax error",
        "Python cannot parse the file.",
        """\
class Counter(Model)
#                   ^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q002",
        "exception during import",
        "The message is Python's. Fix the marked line. Each name that `quorate` does not export is also reported "
        "with this code.",
        """\
class Counter(Model):
    n = Int(0, 4 // 0, init=0)
    #          ^^^^^^
""",
    ),
    Entry(
        "Q003",
        "unsupported state type",
        "Use Bool, Int, Node, an Enum class, Literal, Option, Record, Tuple, a dataclass, Map, Set, Seq or Bag.",
        """\
class Lock(Model):
    Client = Node(2)
    waiting = Map(Client, list, init=())
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q004",
        "unbounded integer",
        "Only proofs allow unbounded integers. Write `Int(lo, hi)`; a value out of range is reported with a trace.",
        """\
class Counter(Model):
    n = Var(int, init=0)
    #   ^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q005",
        "string or float type",
        "List the strings in a `Literal`, and scale fractions to integers.",
        """\
class Door(Model):
    Name = Record(text=str)
    #      ^^^^^^^^^^^^^^^^
    open = Bool(init=False)
""",
    ),
    Entry(
        "Q006",
        "initial value outside its type",
        "Change `init=` or the type.",
        """\
class Counter(Model):
    n = Int(1, 3, init=0)
    #                  ^

    @action()
    def step(self):
        require(self.n < 3)
        self.n += 1
""",
    ),
    Entry(
        "Q007",
        "reserved name",
        "`properties`, `lemmas` and `fault_actions` configure a model, and some names that start with an "
        "underscore belong to Quorate, as does the step `lose_network` of a network with `loss=True`. Rename the "
        "declaration.",
        """\
class Counter(Model):
    lemmas = Int(0, 2, init=0)
    #        ^^^^^^^^^^^^^^^^^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q008",
        "unused property, or non-property in `properties`",
        "A property must be an attribute of a model, or be listed in its `properties` or `lemmas`. "
        "An entry of these lists needs a decorator such as `@invariant`. An entry of `uses` must be an invariant or "
        "lemma of the model. A keyword of a temporal property quantifies it over a type: `@eventually(w=Worker)`.",
        """\
def small(m):
    return m.n < 2


class Counter(Model):
    n = Int(0, 2, init=0)
    properties = [small]
    #            ^^^^^^^
""",
    ),
    Entry(
        "Q009",
        "invalid network",
        'A network must list its messages. `when_full="error"` needs a `capacity=`.',
        """\
class Election(Model):
    Server = Node(3)
    Vote = Message(src=Server, dst=Server)
    network = Network(Vote, order="fifo", when_full="error")
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q010",
        "`@receive` without a message type",
        "Write `@receive(Vote)`.",
        """\
class Election(Model):
    Server = Node(3)
    Vote = Message(src=Server, dst=Server)
    network = Network(Vote)

    @receive(Server)
    #^^^^^^^^^^^^^^^
    def on_vote(self, m):
        pass
""",
    ),
    Entry(
        "Q011",
        "invalid decorator arguments",
        "`@action` and `@init` take types by keyword: `@action(i=Server)`. `@invariant` takes only `uses=[...]`.",
        """\
class Counter(Model):
    Server = Node(2)
    n = Int(0, 2, init=0)

    @action(Server)
    #^^^^^^^^^^^^^^
    def step(self, i):
        self.n += 1
""",
    ),
    Entry(
        "Q012",
        "invalid parameter",
        "The default must be an int, a bool or an Enum member; minimum and maximum must be integers. "
        "An `Assume` takes one of `greater_than` and `at_least`, and compares integer parameters. "
        "A class body can compute with a parameter, but cannot test it.",
        """\
class Counter(Model):
    mode = Param("fast")
    #      ^^^^^^^^^^^^^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q013",
        "no state variables",
        "Add `init=`: without it, a declaration only names a type.",
        """\
class Counter(Model):
    # ^^^^^^^
    n = Int(0, 2)
""",
    ),
    Entry(
        "Q014",
        "unnamed parameter",
        "Assign the `Param` to a name in the class body.",
        """\
class Counter(Model):
    n = Int(0, Param(2), init=0)
    #   ^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q015",
        "invalid declaration arguments",
        "The hint lists the valid keywords. See `quorate help language` for their meanings.",
        """\
class Stack(Model):
    items = Seq(Bool(), init=())
    #       ^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q016",
        "empty or oversized type",
        "Write the lower bound before the upper bound. A map has at most 4096 keys. A set with "
        "more possible elements needs `capacity=`, as does a default network with over 65,536 possible messages in an "
        "exact search. A type has at most 16,384 components, counting each use of a nested type.",
        """\
class Counter(Model):
    n = Int(5, 2, init=2)
    #   ^^^^^^^^^^^^^^^^^

    @action()
    def count(self):
        self.n += 1
""",
    ),
    Entry(
        "Q017",
        "invalid probability or rate",
        "Rates must be positive. Probabilities must be nonnegative and sum to 1; values without a weight share the "
        "remainder. Decimals are exact, so write `Fraction(1, 3)` for a third.",
        """\
class Coin(Model):
    heads = Bool(init=False)

    @action(up=Random(Bool(), {True: 0.5, False: 0.4}))
    def toss(self, up):
    #   ^^^^
        self.heads = up
""",
    ),
    Entry(
        "Q018",
        "invalid probabilistic property",
        "Decorate a predicate with `@chance`, `@chance(within=9)`, `@expected` or `@expected(reward=toss)`.",
        """\
class Coin(Model):
    heads = Bool(init=False)

    @action()
    def toss(self):
        self.heads = True

    @expected(reward=3)
    #^^^^^^^^^^^^^^^^^^
    def is_up(self):
        return self.heads
""",
    ),
    Entry(
        "Q019",
        "misplaced timer",
        "A timer must be a variable or a Map value: `Map(Server, Timer(10), init=None)`. The name `tick` is "
        "reserved for the action that advances all timers.",
        """\
class Alarms(Model):
    set_for = Set(Timer(3), init=set())
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q020",
        "wrong type for a property template",
        "Pass a variable or method of a supported type. `mutual_exclusion` takes a Set or a Map to Bool.",
        """\
from quorate_invariants import mutual_exclusion


class Lock(Model):
    holders = Int(0, 2, init=0)
    one_at_a_time = mutual_exclusion(holders)
    #               ^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q021",
        "invalid operand in a temporal formula",
        "Pass a state predicate (a function) or another formula.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    is_counting = always(n)
    #             ^^^^^^^^^
""",
    ),
    Entry(
        "Q022",
        "`refines` without a model",
        "Pass the abstract model's class and a refinement mapping.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    implements = refines("Clock")
    #            ^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q023",
        "invalid milestone",
        "Decorate a helper method or a property, and use only its variables between the braces.",
        """\
from quorate import milestone


class Counter(Model):
    n = Int(0, 2, init=0)

    @milestone("reached {limit}")
    #^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    def reached(self, bound):
        return self.n >= bound
""",
    ),
    Entry(
        "Q024",
        "invalid `diagram_variables`",
        "List the names of state variables, or map properties to such lists.",
        """\
class Counter(Model):
    count = Int(0, 2, init=0)
    diagram_variables = ["cuont"]
    #                   ^^^^^^^^^
""",
    ),
    Entry(
        "Q026",
        "invalid `linearizable`",
        "Pass the type of the clients, and the sequential state with its `init=`. A model has one such property.",
        """\
from quorate import linearizable


class Store(Model):
    Client = Node(2)
    atomic = linearizable(Client, Int(0, 2))
    #        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q027",
        "conflicting base classes",
        "Two bases declare one name differently, or one removes an assumption that the other keeps. Rename one "
        "declaration, or declare the name in the subclass.",
        """\
class Lock(Model):
    held = Bool(init=False)


class Semaphore(Model):
    held = Int(0, 2, init=0)


class Both(Lock, Semaphore):
    # ^^^^
    pass
""",
    ),
    Entry(
        "Q028",
        "variable without `init=`",
        "Without `init=`, a declaration only names a type. Give it an initial value. To start with any value, write "
        "`init=...`, and assign the variable in a method under `@init(x=T)`.",
        """\
class Failover(Model):
    Server = Node(2)
    primary = Var(Server)
    #         ^^^^^^^^^^^
    down = Set(Server, init=set())

    @action()
    def crash(self):
        self.down.add(self.primary)
""",
    ),
    Entry(
        "Q029",
        "type redeclared at another size",
        "Inherited declarations keep the type that they were declared with. Redeclare them too, or size the base's "
        "type with a `Param`, which a subclass can redeclare.",
        """\
class Three(Model):
    Server = Node(3)
    up = Set(Server, init=set())


class Five(Three):
    Server = Node(5)
    #        ^^^^^^^
""",
    ),
)
