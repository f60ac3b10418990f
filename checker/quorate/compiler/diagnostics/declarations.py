"""Catalog entries for errors in model files and declarations (Q0xx)."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

DECLARATION_ERRORS = (
    Entry(
        "Q001",
        "the file is not Python",
        "Python cannot read the file.",
        "Put the marked place right.",
        """\
class Counter(Model)
#                   ^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q002",
        "the file fails while Python runs it",
        "An exception ended the file before the model was complete.",
        "Put the marked line right; the message is Python's.",
        """\
class Counter(Model):
    n = Int(0, 4 // 0, init=0)
    #          ^^^^^^
""",
    ),
    Entry(
        "Q003",
        "not a type of state",
        "What is in a variable, field or collection is declared with a type that says all its values.",
        "Use Bool, Int, Node, an Enum class, Option, Record, Map, Set, Seq or Bag.",
        """\
class Lock(Model):
    Client = Node(2)
    waiting = Map(Client, list, init=())
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q004",
        "an integer without bounds",
        "All states are explored, so an integer needs a least and a greatest value. Only a proof can do without.",
        "Write Int(lo, hi). A value that leaves the range is found and shown with a trace.",
        """\
class Counter(Model):
    n = Var(int, init=0)
    #   ^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q005",
        "a string or fraction in the state",
        "State is made of booleans, bounded integers, Enum members and nodes.",
        "Make strings the members of an Enum; scale fractions to integers.",
        """\
class Door(Model):
    Name = Record(text=str)
    #      ^^^^^^^^^^^^^^^^
    open = Bool(init=False)
""",
    ),
    Entry(
        "Q006",
        "init= does not fit the type",
        "The initial value is not one of the values of the type.",
        "Change the initial value or the type.",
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
        "a reserved name",
        "Every model has an attribute of this name already.",
        "Choose another name.",
        """\
class Counter(Model):
    types = Int(0, 2, init=0)
    #       ^^^^^^^^^^^^^^^^^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q008",
        "properties lists what is no property",
        "The list holds functions under @invariant, @eventually and the like.",
        "Decorate the function, or take it out of the list.",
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
        "a network that cannot be",
        "A network names its messages; a bag and a queue have a capacity.",
        "Write Network(Vote); with capacity=4 also Network(Vote, duplicates=False) or Network(Vote, order='fifo').",
        """\
class Election(Model):
    Server = Node(3)
    Vote = Message(src=Server, dst=Server)
    network = Network(Vote, order="fifo")
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q010",
        "@receive without a message",
        "A @receive says which message it is about.",
        "Write @receive(Vote).",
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
        "a decorator with the wrong arguments",
        "@action and @init take the types of the arguments, by name; a property takes none, and no brackets.",
        "Write @action(i=Server), or @action alone; and @invariant.",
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
        "a parameter that is no constant",
        "A parameter is an int, a bool or a member of an Enum.",
        "Give it such a default, and whole numbers as its minimum and maximum.",
        """\
class Counter(Model):
    mode = Param("fast")
    #      ^^^^^^^^^^^^^
    n = Int(0, 2, init=0)
""",
    ),
    Entry(
        "Q013",
        "a model without state",
        "A model has at least one state variable.",
        "Give a declaration init=: that makes it a variable. Without it names a type.",
        """\
class Counter(Model):
    # ^^^^^^^
    n = Int(0, 2)
""",
    ),
    Entry(
        "Q014",
        "a parameter without a name",
        "A parameter is set by its name, so it has one.",
        "Assign it to a name in the class body, and use that.",
        """\
class Counter(Model):
    n = Int(0, Param(2), init=0)
    #   ^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q015",
        "a declaration with the wrong arguments",
        "The declaration lacks something, or takes no such argument.",
        "Write it as `quorate help language` does.",
        """\
class Stack(Model):
    items = Seq(Bool(), init=())
    #       ^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q016",
        "a type that is impossible",
        "The type is empty, or larger than a state can hold.",
        "Change its bounds: the lower one comes first, and a map or set has at most 4096 keys.",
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
        "a chance that is none",
        "The chances of an argument are numbers from 0 on and sum to 1, and the rate of an action is above 0.",
        "Leave one value out: it has the rest. A third is Fraction(1, 3); a decimal is taken as it is written.",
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
        "a question of chance that cannot be meant",
        "@chance and @expected stand above a condition. They count all steps, or those of an action.",
        "Write @chance, @chance(within=9), @expected, or @expected(reward=toss).",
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
        "a timer that would stand still",
        "Time passes for timers that are variables of their own, or values of a Map.",
        "Declare it so: Map(Server, Timer(10), init=None).",
        """\
class Alarms(Model):
    set_for = Set(Timer(3), init=set())
    #         ^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q020",
        "a promise about a variable that does not fit",
        "Each promise says of which variables it can speak: mutual_exclusion of a Set, or of a Map to Bool.",
        "Give it such a variable, or a method that returns such a value.",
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
        "a formula with something that is no condition",
        "A formula about runs is made of functions that look at the state, and of other formulas.",
        "Write a function that returns the condition, and name it.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    is_counting = always(n)
    #             ^^^^^^^^^
""",
    ),
    Entry(
        "Q022",
        "refines without a model",
        "A model refines another one. A function tells which state of the other one its own state stands for.",
        "Give it the class of the other model, and the function.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    implements = refines("Clock")
    #            ^^^^^^^^^^^^^^^^
""",
    ),
)
