"""Catalog entries for constructs that a parameterized proof cannot encode (Q8xx)."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

PROOF_ERRORS = (
    Entry(
        "Q801",
        "no formula",
        "A proof for any number of nodes needs formulas that are true whatever the number is. There are none for loops "
        "in which one turn builds on another, nor for those that end early, nor for a type that some numbers leave "
        "without an end, as a division by zero does.",
        "Give each parameter a value, and prove the invariants for it; or say how small it may be: "
        "Param(3, minimum=1).",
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
