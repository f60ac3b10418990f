"""Random models for the parameterized prover, with claims that hold for few nodes and fail for more.

Each claim bounds a random quantity by its actual maximum or minimum at small sizes. A prover that miscounts or loses a
write will then prove a claim that a search refutes at a larger size.
"""

HEADER = """\
class Color(Enum):
    RED = 1
    BLUE = 2


class M(Model):
    nodes = Param(2, minimum=1)
    most = nodes // 2 + 1
    N = Node(nodes{order})
    Small = Int(0, 1)
    Ping = Message(dst=N, weight=Int(1, 2))
    Box = Record(members=Set(N), others=Set(N), size=Int(0, 2))
"""

# name: (declaration, writes, integer expressions, node collections). {n} and {k} are placeholders for nodes.
VARIABLES = {
    "on": (
        "Map(N, Bool(), init=False)",
        ["self.on[{n}] = True", "self.on[{n}] = not self.on[{n}]", "self.on[{n}] = not self.on[{k}]"],
        ["int(self.on[{n}])", "(2 if self.on[{n}] else 0)", "(1 if self.on[{n}] else 3)"],
        ["{{x for x in self.N if self.on[x]}}", "[x for x in self.N if self.on[x]]"],
    ),
    "level": (
        "Map(N, Int(-1, 2), init=0)",
        ["self.level[{n}] = 2", "self.level[{n}] = min(self.level[{k}] + 1, 2)", "self.level[{n}] = -1"],
        ["self.level[{n}]", "abs(self.level[{n}])", "(self.level[{n}] // 2)", "(self.level[{n}] % 2)"],
        ["{{x for x in self.N if self.level[x] > 0}}", "[x for x in self.N for y in self.N if self.level[y] > 0]"],
    ),
    "group": (
        "Set(N, init=set())",
        ["self.group.add({n})", "self.group.discard({n})", "self.group = set(self.N) - self.group"],
        ["int({n} in self.group)", "len(self.group)"],
        ["self.group", "(set(self.N) - self.group)", "list(self.group)"],
    ),
    "seen": (
        "Map(N, Set(N), init=set())",
        ["self.seen[{k}].add({n})", "self.seen[{n}].add({k})", "self.seen[{n}] = self.seen[{k}] | {{{n}}}"],
        ["len(self.seen[{n}])", "int({n} in self.seen[{n}])"],
        ["self.seen[{n}]", "{{y for x in self.N for y in self.seen[x]}}"],
    ),
    "rounds": (
        "Seq(Set(N), 2, init=[set(), set()])",
        ["self.rounds[0].add({n})", "self.rounds[-1].add({n})", "self.rounds[0].discard({n})"],
        ["len(self.rounds[0])", "sum(len(r) for r in self.rounds)", "sum(int({n} in r) for r in self.rounds)"],
        ["self.rounds[0]", "self.rounds[-1]"],
    ),
    "history": (
        "Map(N, Seq(Set(N), 1), init=[set()])",
        ["self.history[{k}][0].add({n})", "self.history[{n}][0].add({k})", "self.history[{n}][0] = {{{k}}}"],
        ["sum(len(r) for r in self.history[{n}])"],
        ["{{x for r in self.history[{n}] for x in r}}"],
    ),
    "box": (
        "Var(Box, init=Box(members=set(), others=set(), size=0))",
        ["self.box.members.add({n})", "self.box.others.add({n})", "self.box.size = min(len(self.box.members), 2)"],
        ["self.box.size", "int({n} in self.box.others)"],
        ["self.box.members", "(self.box.members | self.box.others)"],
    ),
    "chosen": (
        "Map(N, Option(N), init=None)",
        ["self.chosen[{n}] = {k}", "self.chosen[{k}] = {n}", "self.chosen[{n}] = None"],
        ["int(self.chosen[{n}] is not None)", "sum(self.chosen[x] == {n} for x in self.N)"],
        ["{{x for x in self.N if self.chosen[x] == {n}}}"],
    ),
    "log": (
        "Map(N, Seq(Int(0, 2), 3), init=())",
        ["self.log[{n}] = [*self.log[{k}][:1], 2][:2]", "self.log[{n}].append(1)", "self.log[{n}] = self.log[{k}][1:]"],
        ["len(self.log[{n}])", "sum(self.log[{n}])", "self.log[{n}].count(1)", "max(self.log[{n}], default=0)"],
        ["{{x for x in self.N if 1 in self.log[x]}}"],
    ),
    "count": (
        "Int(0, 2 * nodes, init=0)",
        ["self.count = min(self.count + 1, self.nodes)", "self.count = self.most", "self.count = len(self.N)"],
        ["self.count", "len(set(self.Small) & {{self.count, 0}})", "sum(1 for i in range(self.count))"],
        ["{{x for x in self.N if self.count > 0}}"],
    ),
    "colors": (
        "Bag(Color, 3, init=())",
        ["self.colors.add(Color.RED)", "self.colors.discard(Color.RED)", "self.colors.add(Color.BLUE)"],
        ["len(self.colors)", "self.colors.count(Color.RED)", "sum(2 for c in self.colors)", "self.tally()"],
        ["{{x for x in self.N if Color.RED in self.colors}}"],
    ),
    "network": (
        "Network(Ping{form})",
        ["self.network.send(self.Ping(dst={n}, weight=2))", "self.network.send(self.Ping(dst={n}, weight=1))"],
        ["len(self.network)", "sum(m.weight for m in self.network.of(self.Ping) if m.dst == {n})"],
        ["{{m.dst for m in self.network.of(self.Ping)}}", "[m.dst for m in self.network.of(self.Ping)]"],
    ),
}
TALLY = ["def tally(self):", "    found = 0", "    for c in self.colors:", "        found += 1", "    return found"]


class Writer:
    """A generator of one model with a few variables, and of the quantities that its claims bound."""

    def __init__(self, random):
        self.random, self.pick = random, random.choice
        # With a single write, a prover that loses the write finds the claim inductive.
        is_minimal = random.random() < 0.4
        self.names = random.sample(sorted(VARIABLES), 1 if is_minimal else self.pick([1, 2]))
        self.order = self.pick(["", "", ", symmetric=False"])
        self.form = self.pick(["", ", duplicates=False, capacity=3 * nodes"])
        loop = ["for k in self.N:", f"    {self.part(1, 'k', self.pick('ik'))}"]
        self.bodies = [loop] if is_minimal else [self.body() for _ in range(self.pick([1, 2]))]
        self.quantities = [f"len({{b for a in self.N for b in {self.part(3, 'a')}}})"]
        self.quantities += [self.quantity() for _ in range(3)]

    def part(self, column, n, k=None):
        return self.pick(VARIABLES[self.pick(self.names)][column]).format(n=n, k=k or n)

    def number(self, n):
        plain = self.pick([self.part(2, n), self.part(2, n), f"len({self.part(3, n)})"])
        return self.pick(["{}", "{}", "2 * {}", "{} * 3", "({} + 1)", "2 * ({} + 1)", "(1 - {})"]).format(plain)

    def condition(self, n):
        bound = self.pick(["0", "1", "2", "self.most", "self.nodes"])
        compared = f"{self.number(n)} {self.pick(['<', '>=', '==', '!='])} {bound}"
        return self.pick([compared, f"{n} {self.pick(['in', 'not in'])} {self.part(3, n)}"])

    def quantity(self):
        condition = self.pick(["", "", f" if {self.condition('a')}"])
        nodes = self.part(3, "a")
        return self.pick(
            [
                *[f"sum({self.number('a')} for a in self.N{condition})"] * 3,
                f"max(({self.number('a')} for a in self.N{condition}), default=0)",
                f"min({self.number('a')} for a in self.N)",
                f"int(max(({self.number('a')} for a in self.N{condition}), default=None) is None) + self.nodes",
                f"sum({self.number('b')} for a in self.N for b in {nodes})",
                f"max(len({nodes}) for a in self.N)" if "[a]" in nodes or "== a" in nodes else f"len({nodes})",
            ]
        )

    def body(self):
        body = [f"require({self.condition('i')})"] * (self.random.random() < 0.3)
        for _ in range(self.pick([1, 1, 2])):
            if self.random.random() < 0.5:
                body.append(self.part(1, "i", self.pick("ij")))
                continue
            write, test = self.part(1, "k", self.pick("ik")), self.condition(self.pick("ikk"))
            inside = self.pick(
                [
                    *[[write]] * 3,
                    [f"if {test}:", f"    {write}"],
                    [f"if {test}:", f"    {self.pick(['continue', 'break'])}", write],
                    [f"require({test})", write],
                    ["for l in self.N:", f"    {self.part(1, 'l', 'k')}"],
                    [write, self.part(1, "k", "i")],
                ]
            )
            domain = self.pick(["self.N", "self.N", f"[z for z in self.N if {self.condition('z')}]"])
            body += [f"for k in {domain}:", *(f"    {line}" for line in inside)]
        return body

    def members(self):
        """Return the variables and helpers that the actions and quantities use, as blocks of lines."""
        variables = [f"{name} = {VARIABLES[name][0].format(form=self.form)}" for name in self.names]
        return [variables, TALLY] if "colors" in self.names else [variables]

    def model(self, claims=()):
        """Return the model's source, with a helper for each quantity and an invariant for each claim."""
        parts = self.members()
        for number, body in enumerate(self.bodies):
            parts.append(["@action(i=N, j=N)", f"def act{number}(self, i, j):", *(f"    {line}" for line in body)])
        parts += [[f"def quantity{n}(self):", f"    return {text}"] for n, text in enumerate(self.quantities)]
        parts += [["@invariant", f"def claim{n}(self):", f"    return {text}"] for n, text in enumerate(claims)]
        body = "\n\n".join("\n".join(f"    {line}" for line in part) for part in parts)
        return f"{HEADER.format(order=self.order)}{body}\n"

    def claims(self, values):
        """Return bounds on the quantities, given the `values` that each takes with a small number of nodes."""
        claims = []
        for number, (nodes, seen) in enumerate(values):
            quantity = f"self.quantity{number}()"
            claims.append(f"{quantity} <= {max(seen)}" if max(seen) >= -min(seen) else f"{quantity} >= {min(seen)}")
            factor = self.pick([1, 1, 2])
            claims.append(f"{quantity} <= {factor} * self.nodes + {max(seen) - factor * nodes}")
        return claims
