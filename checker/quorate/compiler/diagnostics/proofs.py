"""Catalog entries for constructs that a parameterized proof cannot encode (Q8xx)."""

from quorate.compiler.diagnostics.entry import Entry

PROOF_ERRORS = (
    Entry(
        "Q801",
        "cannot be encoded for every parameter value",
        "A loop must search, accumulate, or have independent iterations. Type bounds must be defined for every "
        "parameter value. Give the parameter a fixed value, or restrict its range: `Param(3, minimum=1)`.",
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
