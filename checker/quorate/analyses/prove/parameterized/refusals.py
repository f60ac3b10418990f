"""The constructs that a parameterized proof cannot encode, each with a rewrite that it can."""

from __future__ import annotations

from dataclasses import dataclass
from textwrap import indent

from quorate.smt.values import CannotEncode


@dataclass(frozen=True)
class Refusal:
    """An unsupported `construct`. The tests prove each `example`, which follows the `advice` in a hint."""

    construct: str
    advice: str
    example: str

    @property
    def hint(self) -> str:
        return f"{self.advice}, as in:\n{indent(self.example, '    ')}"

    def error(self) -> CannotEncode:
        return CannotEncode(f"unsupported {self.construct}", hint=self.hint)


LIST_POSITION = Refusal(
    "use of the positions in a filtered or sorted list, other than xs[0] and sorted(numbers)[k]",
    "select an element by its value",
    "max((n for n in self.N if n in self.up), key=lambda n: self.term[n], default=None)",
)
STORED_LIST = Refusal(
    "storing or comparing of a filtered or sorted list",
    "use a set, which has no positions",
    "{n for n in self.N if self.term[n] > 0}",
)
ORDER_IN_PAIR = Refusal(
    "use of combinations() that depends on the order of symmetric nodes, records or messages",
    "store the queues of a FIFO network in a Map of Seq instead; in other cases, test both orders",
    "all(self.term[a] <= self.term[b] for a, b in permutations(self.up, 2))",
)
SEQUENCE_EXTREMUM = Refusal(
    "min() or max() of tuples whose length varies",
    "compare a key with a fixed number of items",
    "max(self.N, key=lambda n: (self.term[n], len(self.log[n])))",
)
DEPENDENT_ITERATIONS = Refusal(
    "loop that carries a local from one iteration to the next",
    "compute the local apart from the loop, with sum(), max() or a comprehension",
    "max(self.N, key=lambda n: self.term[n])",
)
EARLY_EXIT = Refusal(
    "loop that has an effect before it exits early",
    "select the iterations with a filter instead",
    "for n in self.N:\n    if n in self.up:\n        self.term[n] = 0",
)
SHARED_LOCATIONS = Refusal(
    "loop whose iterations read or write the same part of the state",
    "let each iteration write only its own entry, or assign the result once",
    "self.highest = max(self.term[n] for n in self.N)",
)
LOOP_OVER_BAG = Refusal(
    "loop that changes the state for each element of a bag, or for elements of several types",
    "handle one element per step, or assign the result once",
    "self.highest = max((m.term for m in self.network.of(self.Vote)), default=0)",
)
LOOP_OVER_COLLECTIONS = Refusal(
    "loop over all maps, bags or long sequences",
    "make the collection an argument of the action, or loop over its parts",
    "all(self.term[n] == 0 for n in self.N)",
)
COUNT_AS_NUMBER = Refusal(
    "use of a count or sum as a number, where it depends on a loop variable",
    "compare a count of nodes with a threshold directly",
    "all(len(self.seen[n]) <= 2 for n in self.N)",
)
VARYING_THRESHOLD = Refusal(
    "comparison of a count with a threshold that depends on a loop variable",
    "compare with a constant or with half of a set",
    "all(2 * len(self.seen[n] & self.up) > len(self.up) for n in self.N)",
)
COUNT_OF_MESSAGES = Refusal(
    "quorum of messages or records, but only quorums of nodes are known to intersect",
    "count the distinct senders",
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
