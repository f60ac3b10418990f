"""The constructs that a parameterized proof cannot encode, each with a rewrite that it can."""

from dataclasses import dataclass
from textwrap import indent

from quorate.compiler import ir
from quorate.compiler.search_loops import MAX_BRANCHES
from quorate.data.errors import Diagnostic, Span
from quorate.smt.encoding import unsupported_diagnostic
from quorate.smt.values import CannotEncode

COMPUTED_LIST = "a list that is filtered, sorted, or not mapped from a single sequence"


@dataclass(frozen=True)
class Refusal:
    """An unsupported `construct`, which must describe all code that can raise the refusal.

    The tests prove each `example`, which follows the `advice` in a hint.
    """

    construct: str
    advice: str
    example: str

    @property
    def hint(self) -> str:
        return f"{self.advice}, as in:\n{indent(self.example, '    ')}"

    def error(self) -> CannotEncode:
        return CannotEncode(f"unsupported {self.construct}", hint=self.hint)


LIST_POSITION = Refusal(
    f"use of the positions in a set, or in {COMPUTED_LIST}",
    "select an element by its value",
    "max((n for n in self.N if n in self.up), key=lambda n: self.term[n], default=None)",
)
LIST_ORDER = Refusal(
    "loop over, or first element of, a list built from sorted(), combinations() or permutations()",
    "loop over the original collection, or select an element by its value",
    "min((term for term in self.term.values() if term > 0), default=0)",
)
SORTED_INDEX = Refusal(
    "sorted(numbers)[k] where the numbers are not one per node, or where their count or k depends on a loop variable",
    "use min() or max(), or sort one number per node and use a fixed index",
    "sorted(self.term[n] for n in self.N)[self.nodes // 2]",
)
SORT_BY_COMPARISON = Refusal(
    "sorting with a key, or of values other than numbers",
    "select an element with min() or max(), or sort plain numbers",
    "min(self.N, key=lambda n: self.term[n])",
)
STORED_LIST = Refusal(
    f"storing, nesting or comparing of {COMPUTED_LIST}",
    "use a set, which has no positions",
    "{n for n in self.N if self.term[n] > 0}",
)
ORDER_IN_PAIR = Refusal(
    "combinations() of items whose order a proof does not know, outside any() or all() with a provably symmetric test",
    "if the order in a FIFO network matters, store its queues in a Map of Seq; otherwise use permutations()",
    "all(self.term[a] <= self.term[b] for a, b in permutations(self.up, 2))",
)
SEQUENCE_EXTREMUM = Refusal(
    "min() or max() that compares values other than numbers and fixed-length tuples of numbers",
    "compare a tuple with a fixed number of integers",
    "max(self.N, key=lambda n: (self.term[n], len(self.log[n])))",
)
DEPENDENT_ITERATIONS = Refusal(
    "loop that assigns a local that is also bound outside it, and is not a simple accumulation",
    "give a temporary a name of its own; compute a result apart from the loop, with sum(), max() or a comprehension",
    "max(self.N, key=lambda n: self.term[n])",
)
EARLY_EXIT = Refusal(
    "loop that exits early and is not a simple search",
    f"until it exits, a search only tests elements, in at most {MAX_BRANCHES} branches; or filter the iterations",
    "for n in self.N:\n    if n in self.up:\n        self.term[n] = 0",
)
LOOP_IN_PROPERTY = Refusal(
    "loop in a property that is neither a simple search nor a simple accumulation",
    "return the result of any() or all()",
    "all(self.term[n] <= self.highest for n in self.N)",
)
SHARED_LOCATIONS = Refusal(
    "loop whose iterations are not known to access separate parts of a variable that it changes",
    "access that variable only as a map with the loop variable as its key, or assign the result once",
    "self.highest = max(self.term[n] for n in self.N)",
)
LOOP_OVER_BAG = Refusal(
    "loop over the elements of a bag, or of a network without duplicates, which may occur more than once",
    "handle one element per step, or assign the result once",
    "self.highest = max((m.term for m in self.network.of(self.Vote)), default=0)",
)
LOOP_OVER_CASES = Refusal(
    "loop over a joined or conditional list, or drawn from values with a Bool, enum, option, union or short sequence",
    "loop over nodes or integers, and test the rest in the body",
    "for n in self.N:\n    if n in self.up:\n        self.term[n] = 0",
)
LOOP_OVER_COLLECTIONS = Refusal(
    "loop over all values of a type that is or contains a map, a bag, a set with a capacity or a long sequence",
    "make the collection an argument of the action, or loop over its parts",
    "all(self.term[n] == 0 for n in self.N)",
)
COUNT_AS_NUMBER = Refusal(
    "use of a count or sum as a number, where it depends on a loop variable",
    "count nodes, and compare the count directly with a threshold that depends on no loop variable",
    "all(len(self.seen[n]) <= 2 for n in self.N)",
)
VARYING_THRESHOLD = Refusal(
    "comparison of a count with a threshold that depends on a loop variable",
    "compare with a constant or with half of a set",
    "all(2 * len(self.seen[n] & self.up) > len(self.up) for n in self.N)",
)
COUNT_OF_MESSAGES = Refusal(
    "count other than that of one set of nodes against a possible quorum size, so quorum intersection does not apply",
    "count one set of nodes, such as the distinct senders of messages",
    "len({m.src for m in self.network.of(self.Vote) if m.term == 1}) > self.nodes // 2",
)
NO_DUPLICATES = Refusal(
    "count against a count of another type, which z3 cannot relate",
    "to say that values are distinct, compare each pair",
    "all(self.term[a] != self.term[b] for a, b in combinations(self.up, 2))",
)
SUM_OVER_BAG = Refusal(
    "sum over a bag or its messages, whose changes z3 cannot follow",
    "keep the amounts in a Map, and add up its values",
    "sum(self.term.values()) <= self.highest",
)

GENERATED_CODE = {"sort": SORT_BY_COMPARISON, "scan": SEQUENCE_EXTREMUM}
"""The calls for which the compiler generates loops that have no encoding, by the kind of their site."""


def refusal_diagnostic(error: CannotEncode, system: ir.System, part: ir.ActionIR | ir.PropertyIR) -> Diagnostic:
    """Return the diagnostic for a refusal. If it concerns generated code, name the call that the model makes."""
    span = None if error.site is None else system.sites[error.site].span
    for number, site in enumerate(system.sites):
        if span is not None and site.kind in GENERATED_CODE and _encloses(site.span, span):
            error = GENERATED_CODE[site.kind].error()
            error.locate(number)
            break
    return unsupported_diagnostic(error, system, part)


def _encloses(outer: Span, inner: Span) -> bool:
    starts_inside = (outer.line, outer.column) <= (inner.line, inner.column)
    ends_inside = (inner.end_line, inner.end_column) <= (outer.end_line, outer.end_column)
    return outer.path == inner.path and starts_inside and ends_inside
