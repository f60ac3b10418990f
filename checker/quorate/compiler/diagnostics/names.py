"""Catalog entries for unsupported constructs (Q1xx) and for errors in names and calls (Q2xx)."""

from quorate.compiler.diagnostics.entry import Entry

CONSTRUCT_ERRORS = (
    Entry(
        "Q101",
        "unsupported construct",
        "`quorate help language` lists what compiles. Other pure code runs in CPython, but no variable outside the "
        "state may change.",
        """\
@action(i=Server)
def lead(self, i):
    global leaders
#   ^^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q102",
        "`while` in an action",
        "A compiled loop must be bounded. Use `for _ in range(LIMIT)` with `break`, and add `else: assert False` to "
        "detect a limit that is too low.",
        """\
@action()
def fill(self):
    while len(self.log) < 3:
#   ^^^^^^^^^^^^^^^^^^^^^^^^
        self.log.append(0)
""",
        is_limit=True,
    ),
    Entry(
        "Q103",
        "`try` or `raise`",
        "Test the condition with `if` or `require`, or use `assert`.",
        """\
@action()
def pop(self):
    if len(self.log) == 0:
        raise IndexError
#       ^^^^^^^^^^^^^^^^
    self.log.pop()
""",
        is_limit=True,
    ),
    Entry(
        "Q104",
        "lambda or nested function",
        "Use a method or a comprehension.",
        """\
@action(i=Server)
def lead(self, i):
    higher = lambda j: self.term[j] > self.term[i]
#            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
        is_limit=True,
    ),
    Entry(
        "Q105",
        "non-integer arithmetic",
        "Use `//`, or scale to integers.",
        """\
@invariant
def quorum_votes(m):
    return all(len(m.votes[i]) > m.servers / 2 + 1 for i in m.Server)
#                                ^^^^^^^^^^^^^
""",
        is_limit=True,
    ),
    Entry(
        "Q106",
        "string value",
        "Use an Enum member.",
        """\
@action(i=Server)
def lead(self, i):
    self.role[i] = "leader"
#                  ^^^^^^^^
""",
    ),
    Entry(
        "Q107",
        "unsupported unpacking",
        "Only a sequence or a tuple can be unpacked, and a loop target takes no `*`.",
        """\
@action(i=Server)
def note(self, i):
    first, second = self.votes[i]
#   ^^^^^^^^^^^^^
    self.term[i] = first
""",
        is_limit=True,
    ),
    Entry(
        "Q108",
        "expression without effect",
        "Assign the value, or use `require`.",
        """\
@action(i=Server)
def lead(self, i):
    self.term[i] == 5
#   ^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q109",
        "`is` between values",
        "Write `==` or `!=`.",
        """\
@action(i=Server)
def lead(self, i):
    require(self.term[i] is self.log[0])
#           ^^^^^^^^^^^^^^^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q110",
        "recursion",
        "The compiler inlines helpers, so they cannot recurse. Use `for`.",
        """\
@invariant
def total(m):
    return m.total()
#          ^^^^^^^^^
""",
        is_limit=True,
    ),
    Entry(
        "Q111",
        "code that may depend on the order of a set",
        "A set has no order, so a search runs this code in CPython, once for each order. To compile it, make the "
        "element an argument of the action, or iterate over `sorted(...)` or over a type.",
        """\
@action(i=Server, j=Server)
def note(self, i, j):
    for n in {self.term[i], self.term[j]}:
#            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
        self.log.append(n)
""",
        is_limit=True,
    ),
    Entry(
        "Q112",
        "import inside a method",
        "Import at the top of the file.",
        """\
@action(i=Server)
def lead(self, i):
    import random
#   ^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q113",
        "too much code after inlining",
        "The compiler copies a helper for each call. Store a repeated result in a local, or use a loop.",
        """\
def a(m, n): return n
def b(m, n): return m.a(m.a(m.a(m.a(m.a(m.a(m.a(m.a(m.a(m.a(n))))))))))
def c(m, n): return m.b(m.b(m.b(m.b(m.b(m.b(m.b(m.b(m.b(m.b(n))))))))))
def d(m, n): return m.c(m.c(m.c(m.c(m.c(m.c(m.c(m.c(m.c(m.c(n))))))))))
def e(m, n): return m.d(m.d(m.d(m.d(m.d(m.d(m.d(m.d(m.d(m.d(n))))))))))
@invariant
def small(m):
#   ^^^^^
    return m.e(0) == 0
""",
    ),
)

NAME_ERRORS = (
    Entry(
        "Q201",
        "undefined name",
        "Correct the spelling, or define the name.",
        """\
@action(i=Server)
def lead(self, i):
    self.role[i] = Rolle.LEADER
#                  ^^^^^
""",
    ),
    Entry(
        "Q202",
        "possibly unassigned local",
        "Assign the local on every path.",
        """\
@action(i=Server)
def advance(self, i):
    if self.role[i] == Role.LEADER:
        t = 1
    self.term[i] = t
#                  ^
""",
        is_limit=True,
    ),
    Entry(
        "Q203",
        "unknown model attribute",
        "Correct the spelling, or declare the attribute.",
        """\
@action(i=Server)
def advance(self, i):
    self.trem[i] += 1
#   ^^^^^^^^^
""",
    ),
    Entry(
        "Q204",
        "unknown field",
        "Use a field that the record or message declares.",
        """\
@receive(Vote)
def on_vote(self, m):
    self.votes[m.dst].add(m.sender)
#                         ^^^^^^^^
""",
    ),
    Entry(
        "Q205",
        "unknown field in a constructor",
        "Pass only the declared fields.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    self.network.send(self.Vote(src=i, dest=j, term=1))
#                                      ^^^^^^
""",
    ),
    Entry(
        "Q206",
        "missing field in a constructor",
        "Pass every field.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    self.network.send(self.Vote(src=i, dst=j))
#                     ^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q207",
        "too many fields in a constructor",
        "Pass each field once, by keyword or in the declared order.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    self.network.send(self.Vote(i, j, 1, 0))
#                               ^
""",
    ),
    Entry(
        "Q208",
        "missing `self`",
        "Access model attributes as `self.name`.",
        """\
@action(i=Server)
def advance(self, i):
    require(term[i] < 5)
#           ^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q209",
        "unknown Enum member",
        "Correct the spelling.",
        """\
@action(i=Server)
def lead(self, i):
    self.role[i] = Role.LEEDER
#                  ^^^^^^^^^^^
""",
    ),
    Entry(
        "Q210",
        "wrong arguments in a call",
        "Match the function's signature.",
        """\
@action(i=Server)
def lead(self, i):
    require(self.quorum())
#           ^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q211",
        "impure or unsupported function",
        "A model must depend only on its state and arguments, so it cannot use randomness, clocks or I/O. A pure "
        "function that the compiler lacks runs in CPython. See the "
        "[replacements](#replacements-for-python-functions).",
        """\
@action(i=Server)
def wait(self, i):
    self.term[i] = random.randint(0, 5)
#                  ^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q212",
        "unsupported collection method",
        "`quorate help language` lists the supported methods.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    self.votes[i].append(j)
#   ^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
)
