"""Catalog entries for constructs that a parameterized proof cannot encode (Q8xx)."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

PROOF_ERRORS = (
    Entry(
        "Q801",
        "cannot be encoded for every parameter value",
        "Loops with dependent iterations or early exits are unsupported, as are type bounds that may be undefined. "
        "Fix the parameter's value, or restrict it: `Param(3, minimum=1)`.",
        """\
class Cake(Model):
    people = Param(3, minimum=0)
    slices = Param(12)
    Person = Node(3)
    pieces = Map(Person, Int(0, slices // people), init=0)
    #        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

    @action(a=Person)
    def eat(self, a):
        require(self.pieces[a] > 0)
        self.pieces[a] -= 1
""",
        free_parameter="people",
    ),
)
