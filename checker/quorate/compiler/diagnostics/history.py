"""Catalog entries for history variables."""

from quorate.compiler.diagnostics.entry import Entry

HISTORY_ERRORS = (
    Entry(
        "Q025",
        "invalid `History`",
        "Wrap the declaration of a variable, which has an `init=`. It cannot hold a `Network`, `Timer` or `Version`.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    peak = History(Int(0, 2))
    #      ^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q507",
        "dependence on a history variable",
        "Only lemmas and updates of history variables may read history. It must not affect an ordinary variable, a "
        "guard, an `assert`, a message, the arguments of an action, a constraint or a property.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    peak = History(Int(0, 2, init=0))

    @action
    def restore(self):
        self.n = self.peak
        #        ^^^^^^^^^
""",
    ),
    Entry(
        "Q508",
        "ordinary effect in a history update",
        "A search skips history updates, so the helpers that they use cannot change an ordinary variable or contain "
        "`require`, `within` or `assert`.",
        """\
class Counter(Model):
    n = Int(0, 2, init=0)
    peak = History(Int(0, 2, init=0))

    @property
    def positive(self):
        assert self.n > 0
        return self.n

    @action
    def reset(self):
        self.peak = self.positive
       #^^^^^^^^^^^^^^^^^^^^^^^^^
        self.n = 0
""",
    ),
    Entry(
        "Q509",
        "local whose object may have changed",
        "The compiler follows a reference by its path, and assumes that any two subscripts may be equal. If the object "
        "at that path may have been replaced or moved, or may be changed under a second name, the action runs in "
        "CPython, on plain objects.",
        """\
@action(i=Server, j=Server)
def vote(self, i, j):
    mine = self.votes[i]
    self.votes[j] = set()
    mine.add(j)
#   ^^^^
""",
        is_limit=True,
    ),
    Entry(
        "Q510",
        "object in two places of the state",
        "In Python, both places hold one object, and a later change through either shows in both. A state is saved by "
        "value, so a search would change only one. If you mean a copy, write it, as in `list(...)` or `deepcopy(...)`; "
        "`dataclasses.replace` and `copy.copy` still share the collections inside an object. Otherwise, keep the "
        "object in one place and store its key in the other.",
        """\
class Table(Model):
    rows = Seq(Bool(), 2, init=[])
    saved = Seq(Bool(), 2, init=[])

    @action()
    def begin(self):
        self.saved = self.rows
#       ^^^^^^^^^^^^^^^^^^^^^^

    @action()
    def insert(self):
        require(len(self.rows) < 2)
        self.rows.append(True)
""",
    ),
)
