"""Catalog entries for errors in types (Q3xx), loops (Q4xx) and writes to the state (Q5xx)."""

from quorate.compiler.diagnostics.entry import Entry

TYPE_ERRORS = (
    Entry(
        "Q301",
        "type mismatch",
        "Change the value or the declared type.",
        """\
@action(i=Server)
def lead(self, i):
    self.role[i] = 1
#                  ^
""",
    ),
    Entry(
        "Q302",
        "None in a non-optional type",
        "Declare the type as `Option(...)`.",
        """\
@action(i=Server)
def forget(self, i):
    self.term[i] = None
#                  ^^^^
""",
    ),
    Entry(
        "Q303",
        "wrong key type",
        "Use a value of the map's key type.",
        """\
@action(i=Server)
def advance(self, i):
    require(self.term[0] < 5)
#                     ^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q304",
        "incomparable types",
        "Compare values of the same type. If they can be equal in Python, as `True` and 1 are, CPython runs the code.",
        """\
@action(i=Server)
def advance(self, i):
    require(self.role[i] == 1)
#           ^^^^^^^^^^^^^^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q305",
        "non-integer operand",
        "Use integers; `int(...)` converts a boolean. If Python accepts the operands, CPython runs the code.",
        """\
@action(i=Server)
def advance(self, i):
    require(self.role[i] < 1)
#           ^^^^^^^^^^^^^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q306",
        "non-boolean condition",
        "A node, record, plain enum member or literal tuple is always true in Python. Write an explicit comparison.",
        """\
@action(i=Server)
def advance(self, i):
    require(self.role[i])
#           ^^^^^^^^^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q307",
        "order on symmetric nodes",
        "Declare the nodes with `symmetric=False`, or avoid ordering them.",
        """\
@action(i=Server, j=Server)
def bully(self, i, j):
    require(i < j)
#           ^^^^^
    self.role[j] = Role.LEADER
""",
    ),
    Entry(
        "Q308",
        "value cannot be indexed",
        "Only maps and sequences support indexing.",
        """\
@action(i=Server)
def advance(self, i):
    require(self.leader[i] == i)
#           ^^^^^^^^^^^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q309",
        "mixed types",
        "A local variable, list, set or conditional expression has a single type. Only a tuple may mix types.",
        """\
@action(i=Server)
def advance(self, i):
    self.term[i] = 1 if self.leader == i else self.role[i]
#                  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
        is_limit=True,
    ),
    Entry(
        "Q310",
        "not a value",
        "Types, functions, networks and the model itself are not values. Neither is a Counter, a dict that may lack "
        "keys or a view, although a local may hold one. CPython runs code that only passes a type or a function on.",
        """\
@action(i=Server)
def lead(self, i):
    self.role[i] = Role
#                  ^^^^
""",
    ),
    Entry(
        "Q311",
        "helper returns nothing",
        "Return a value, or call the helper as a statement.",
        """\
@action(i=Server)
def lead(self, i):
    require(self.nothing())
#           ^^^^^^^^^^^^^^

def nothing(self):
    return
""",
    ),
    Entry(
        "Q312",
        "unbounded value",
        "Build the value with a comprehension, or limit its length with a slice. Make room in a full collection first.",
        """\
@action(i=Server)
def note(self, i):
    seen = []
    for j in self.Server:
        seen = seen + [j]
#              ^^^^^^^^^^
    require(len(seen) > 0)
""",
        is_limit=True,
    ),
    Entry(
        "Q313",
        "list mixed with tuple",
        "In Python, a list never equals a tuple, and the two cannot be concatenated. Wrap the list in `tuple(...)`.",
        """\
@action(i=Server)
def lead(self, i):
    require([j for j in self.Server if self.term[j] > 0] == ())
#           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
    ),
    Entry(
        "Q314",
        "unhashable element or key",
        "Use a tuple or `frozenset(...)`.",
        """\
@action(i=Server)
def advance(self, i):
    require(len({[j, self.leader] for j in self.Server}) > 1)
#                ^^^^^^^^^^^^^^^^
    self.term[i] += 1
""",
    ),
    Entry(
        "Q315",
        "field type differs across a union",
        "Assign the record to a local and narrow it with `isinstance` or `match`.",
        """\
Ask = Record(key=Int(0, 3))
Tell = Record(key=Server)
order = Var(Ask | Tell | None, init=None)

@action
def look(self):
    require(self.order.key == 3)
#           ^^^^^^^^^^^^^^
""",
        is_limit=True,
    ),
)

LOOP_ERRORS = (
    Entry(
        "Q401",
        "not a collection",
        "Numbers, nodes and records have no elements. Use `range(...)` or a collection.",
        """\
@action(i=Server)
def count(self, i):
    for n in self.term[i]:
#            ^^^^^^^^^^^^
        self.log.append(n)
""",
    ),
    Entry(
        "Q402",
        "infinite iteration",
        "Iterate over a range, a finite type or a collection.",
        """\
@action()
def guess(self):
    require(any(n * n == 4 for n in int))
#                                   ^^^
    self.log.append(2)
""",
    ),
    Entry(
        "Q403",
        "bare generator",
        "Pass the generator to `any`, `all`, `sum`, `min`, `max`, `next`, `sorted`, `set` or `list`.",
        """\
@action(i=Server)
def elect(self, i):
    voters = (j for j in self.votes[i])
#            ^^^^^^^^^^^^^^^^^^^^^^^^^^
    self.role[i] = Role.LEADER
""",
        is_limit=True,
    ),
    Entry(
        "Q404",
        "map with missing keys",
        "Give every key a value. Replace the `if` filter with a conditional expression.",
        """\
@action(i=Server)
def reset(self, i):
    self.term = {j: 0 for j in self.Server if j != i}
#               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q405",
        "view outside a loop",
        "`.of()`, `.keys()`, `.values()`, `.items()`, `enumerate`, `zip` and `reversed` can only be iterated over; "
        "`.values()` also supports `in`. Wrap the call in `list(...)` for a value.",
        """\
@action()
def elect(self):
    require(self.term.values() != ())
#           ^^^^^^^^^^^^^^^^^^
    self.log.append(0)
""",
        is_limit=True,
    ),
)

WRITE_ERRORS = (
    Entry(
        "Q501",
        "assignment to a parameter",
        "Parameters are constants. Declare a state variable.",
        """\
@action()
def join(self):
    self.servers += 1
#   ^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q502",
        "assignment to a type or constant",
        "Only declarations with `init=` are state variables.",
        """\
@action()
def shrink(self):
    for i in self.Server:
        self.Server = {i}
#       ^^^^^^^^^^^
""",
    ),
    Entry(
        "Q503",
        "in-place change of a shared local",
        "A collection that is not in the state can be changed in compiled code only while it has one name. An operator "
        "such as `+=` on a local that holds a part of the state does not compile either, because it changes a list "
        "but replaces a tuple. Call a method, or assign a new value.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    seen = heard = set()
    seen.add(j)
#   ^^^^
    self.votes[i] = heard
""",
        is_limit=True,
    ),
    Entry(
        "Q504",
        "write in read-only code",
        "A property cannot change the state. Nor can a helper called inside an expression.",
        """\
@invariant
def reset(m):
    for i in m.Server:
        m.term[i] = 0
#       ^^^^^^^^^
    return True
""",
    ),
    Entry(
        "Q505",
        "statement used as a value",
        "Put `require`, `within` and mutating calls on their own line. `x = self.log.pop()` is allowed.",
        """\
@action(i=Server)
def take(self, i):
    self.term[i] = 1 + self.log.pop()
#                      ^^^^^^^^^^^^^^
""",
        is_limit=True,
    ),
    Entry(
        "Q506",
        "name that cannot be reassigned",
        "`self` cannot be assigned, and a local that holds a Counter, a view or a dict that may lack keys can be "
        "assigned only once. Use another name.",
        """\
@action(i=Server)
def lead(self, i):
    self = 1
#   ^^^^
""",
        is_limit=True,
    ),
)
