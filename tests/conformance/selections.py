"""Random models that select elements with `min` and `max`: over filtered collections, with keys, defaults and ties.

The claims bound quantities that depend on which element is selected, as those of `tallies` do.
"""

import tallies

DECLARATIONS = [
    "Vote = Record(by=N, color=Color, term=Option(Small))",
    "level = Map(N, Int(0, 2), init=0)",
    "score = Map(N, Int(0, 2), init=0)",
    "last = Int(-1, 2, init=0)",
]
SCORED = "self.score[{n}] = {c}"

# name: (declaration, write, loops, element, filters, keys, integer results). {e} is the element.
SOURCES = {
    "nodes": (
        None,
        SCORED,
        "for x in self.N",
        "x",
        ["self.level[x] > 0", "self.score[x] != 1"],
        ["self.level[{e}]", "self.level[{e}] > 1", "0"],
        ["self.score[{e}]", "self.level[{e}]"],
    ),
    "set": (
        "group = Set(Int(0, 2), init=set())",
        "self.group.add({c})",
        "for x in self.group",
        "x",
        ["x != self.last", "x > 0"],
        ["{e} % 2", "-{e}", "0"],
        ["{e}"],
    ),
    "sequence": (
        "log = Seq(Int(0, 2), 3, init=())",
        "self.log = [{c}, *self.log[:2]]",
        "for x in self.log",
        "x",
        ["x != self.last", "x > 0"],
        ["{e} % 2", "{e} // 2"],
        ["{e}"],
    ),
    "enum": (
        "cost = Map(Color, Int(0, 2), init=0)",
        "self.cost[Color.RED if i == j else Color.BLUE] = {c}",
        "for x in Color",
        "x",
        ["self.cost[x] != 1"],
        ["self.cost[{e}]", "self.cost[{e}] // 2"],
        ["int({e} == Color.RED)"],
    ),
    "messages": (
        "network = Network(Ping)",
        "self.network.send(self.Ping(dst={n}, weight=1 if i == j else 2))",
        "for x in self.network.of(self.Ping)",
        "x",
        ["self.level[x.dst] != 1", "x.weight > self.last"],
        ["{e}.weight", "self.level[{e}.dst]"],
        ["{e}.weight", "self.level[{e}.dst]"],
    ),
    "records": (
        "votes = Set(Vote, init=set())",
        "self.votes.add(self.Vote(by={n}, color=Color.RED if i == j else Color.BLUE, term=None if self.last else 1))",
        "for x in self.votes",
        "x",
        ["x.term is not None", "self.level[x.by] != 1"],
        ["self.level[{e}.by]", "{e}.term is None"],
        ["int({e}.color == Color.RED)", "self.level[{e}.by]"],
    ),
    "nested loops": (
        None,
        SCORED,
        "for x in self.N for y in (2, 0)",
        "(self.score[x] + y) % 3",
        ["self.level[x] != y"],
        ["{e} % 2", "0"],
        ["{e}"],
    ),
}


class Writer(tallies.Writer):
    """A generator of one model whose actions and quantities select from one kind of collection."""

    def __init__(self, random, source):
        self.random = random
        self.pick = random.choice
        self.order = self.pick(["", ", symmetric=False"])
        declaration, write, *self.source = SOURCES[source]
        self.declarations = DECLARATIONS if declaration is None else [*DECLARATIONS, declaration]
        writes = ["self.level[{n}] = {c}", write, write]
        self.bodies = [[text.format(n=self.pick("ij"), c=self.pick([0, 1, 2]))] for text in writes]
        self.bodies.append(self.selection("self.last ="))
        self.quantities = ["self.last", "self.selected()"]
        self.selected = self.selection("return")

    def selection(self, use):
        """Return statements that select an element, and then `use` an integer that depends on it."""
        loops, element, filters, keys, results = self.source
        items = f"{element} {loops} if {self.pick(filters)}"
        key = ", ".join(self.pick(keys).format(e="e") for _ in range(self.pick([1, 1, 2])))
        call = f"{self.pick(['min', 'max'])}({{}}, key=lambda e: ({key}){{}})"
        result = self.pick(results).format(e="best")
        if self.random.random() < 0.5:
            return [f"best = {call.format(f'({items})', ', default=None')}", f"{use} -1 if best is None else {result}"]
        return [
            f"items = [{items}]",
            "value = -1",
            "if items:",
            f"    best = {call.format('items', '')}",
            f"    value = {result}",
            f"{use} value",
        ]

    def members(self):
        return [self.declarations, ["def selected(self):", *(f"    {line}" for line in self.selected)]]
