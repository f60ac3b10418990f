"""A generator of small random parameterized protocols, with invariants of which about half hold.

Nodes join sets, mark each other and count, which exercises quorums, minima and maxima, loops and empty sets. An
invariant that holds is often inductive without lemmas.
"""

CONSTANTS = ["1", "2", "3", "nodes", "half", "most", "least", "third", "given"]
HEADER = """\
class M(Model):
    nodes = Param(3, minimum=1)
    given = Param(2, minimum=0)
    half = nodes // 2
    most = nodes // 2 + 1
    least = (nodes + 1) // 2
    third = 2 * nodes // 3 + 1
    N = Node(nodes{order})
    a = Set(N, init=set())
    b = Set(N, init=set())
    level = Map(N, Int(0, 3), init=0)
    top = Int(0, 3, init=0)
    chosen = Map(N, Option(N), init=None)
    seen = Map(N, Set(N), init=set())
    log = Map(N, Seq(Int(0, 2), 3), init=())
    done = Bool(init=False)
    Ask = Message(src=N, level=Int(0, 3))
    network = Network(Ask{form})
"""


class Writer:
    """A generator of one model. `s` names the state: `self` in an action, `m` in an invariant."""

    def __init__(self, random):
        self.pick, self.random, self.s = random.choice, random, "self"

    def chance(self, percent):
        return self.random.random() * 100 < percent

    def group(self, n=None):
        sets = [f"{self.s}.a", f"{self.s}.b", f"({self.s}.a | {self.s}.b)", f"({self.s}.a - {self.s}.b)"]
        if n is not None:
            sets.append(f"{self.s}.seen[{n}]")
        sets.append(f"{{x for x in {self.s}.N if {self.s}.level[x] {self.pick(['>', '==', '<'])} {self.pick('0123')}}}")
        return self.pick(sets)

    def number(self, n=None):
        numbers = [*"0123", f"{self.s}.top", f"max({self.s}.level[x] for x in {self.s}.N)"]
        numbers.append(f"min((q.level for q in {self.s}.network.of({self.s}.Ask)), default={self.pick('013')})")
        if n is not None:
            numbers += [f"{self.s}.level[{n}]", f"len({self.s}.log[{n}])"] * 2
        return self.pick(numbers)

    def count(self):
        constant = self.pick(CONSTANTS)
        return constant if constant.isdigit() else f"{self.s}.{constant}"

    def atom(self, *names):
        """Return a random atomic condition, which may mention the node variables `names`."""
        n = self.pick(names) if names else None
        many = f"{self.pick(['', '', '2 * '])}len({self.group(n)})"
        plain = [
            f"{many} {self.pick(['>=', '<', '>', '<=', '=='])} {self.count()}",
            f"{self.group(n)} <= {self.group(n)}",
            f"{self.number(n)} {self.pick(['<=', '==', '>', '<'])} {self.number(n)}",
            f"{self.s}.done",
            f"any(x in {self.group(n)} and x in {self.group(n)} for x in {self.s}.N)",
            f"len({self.s}.network) {self.pick(['==', '>'])} 1",
        ]
        if n is not None:
            plain += [f"{n} in {self.group()}"] * 4 + [
                f"{self.s}.chosen[{n}] is {self.pick(['', 'not '])}None",
                f"{self.s}.chosen[{n}] == {self.pick(names)}",
                f"{self.pick(names)} in {self.s}.seen[{n}]",
                f"all(e <= {self.pick('012')} for e in {self.s}.log[{n}])",
            ]
        found = self.pick(plain)
        return f"not ({found})" if self.chance(25) else found

    def condition(self, *names):
        return f" {self.pick(['and', 'or'])} ".join(self.atom(*names) for _ in range(self.pick([1, 1, 2])))

    def update(self, *names):
        n = self.pick(names)
        return self.pick(
            [
                f"self.a.add({n})",
                f"self.b.add({n})",
                f"self.{self.pick('ab')}.discard({n})",
                f"self.{self.pick('ab')} = set({self.group(n)})",
                f"self.level[{n}] = {self.number(n)}",
                f"self.top = {self.number(n)}",
                f"self.top = max(self.top, self.level[{n}])",
                f"self.chosen[{n}] = {self.pick([*names, 'None'])}",
                f"self.seen[{n}].add({self.pick(names)})",
                f"self.done = {self.condition(*names)}",
                f"self.network.send(self.Ask(src={n}, level={self.number(n)}))",
                f"self.log[{n}].append({self.pick('012')})",
                f"self.log[{n}] = list(self.log[{self.pick(names)}])",
                f"for k in self.N:\n            if {self.atom('k')}:\n                {self.pick(self.turns(n))}",
            ]
        )

    def turns(self, n):
        """Return the candidate bodies for a loop over nodes `k`."""
        return [
            "self.level[k] = 1",
            "self.a.add(k)",
            "self.b.discard(k)",
            f"self.chosen[k] = {n}",
            f"self.seen[k].add({n})",
            f"self.seen[{n}].add(k)",
            "self.network.send(self.Ask(src=k, level=self.level[k]))",
            "self.log[k] = ()",
        ]

    def action(self, number):
        names, receives = self.pick([["i"], ["i", "j"]]), self.chance(20)
        arguments = ", ".join(f"{name}=N" for name in names)
        opening = f"@receive(Ask, {arguments})" if receives else f"@action({arguments})"
        lines = [opening, f"def act{number}(self, {', '.join(['q'] * receives + names)}):"]
        lines += [f"    require({self.condition(*names)})" for _ in range(self.pick([0, 1, 1, 2]))]
        return [*lines, *(f"    {self.update(*names)}" for _ in range(self.pick([1, 1, 2])))]

    def invariant(self, number):
        self.s = "m"
        claims = [
            f"not ({self.atom()} and {self.atom()})",
            f"{self.atom()} or {self.atom()}",
            f"all({self.condition('x')} for x in m.N)",
            f"all({self.condition('x', 'y')} for x in m.N for y in m.N if x != y)",
        ]
        return ["@invariant", f"def claim{number}(m):", f"    return {self.pick(claims)}"]

    def methods(self):
        parts = [self.action(number) for number in range(self.pick([1, 2, 2, 3]))]
        return parts + [self.invariant(number) for number in range(4)]

    def model(self):
        order = self.pick(["", "", ", symmetric=False"])
        form = self.pick(["", "", ", duplicates=False, capacity=3"])
        parts = self.methods()
        body = "\n\n".join("\n".join(f"    {line}" for line in part) for part in parts)
        return f"{HEADER.format(order=order, form=form)}\n{body}\n"


class Wanderer(Writer):
    """A generator of protocols with deep state spaces: guards are weak, and few states violate a property."""

    def methods(self):
        parts = [self.action(number) for number in range(self.pick([3, 4, 5]))]
        kinds = ["invariant", "invariant", "reachable", *self.pick([[], [], ["constraint"], ["step_invariant"]])]
        return parts + [self.claim(kind, number) for number, kind in enumerate(kinds)]

    def action(self, number):
        opening, method, *body = super().action(number)
        body = [line for line in body if "require" not in line]
        if self.chance(50):
            body.insert(0, f"    {self.pick(['require', 'within'])}({self.atom('i')} or {self.atom('i')})")
        return [opening, method, *body]

    def claim(self, kind, number):
        self.s = "m"
        test = f"all({self.atom('x')} or {self.atom('x')} or {self.atom('x')} for x in m.N) or {self.atom()}"
        if kind == "step_invariant":
            self.s = "n"
            test += f" or {self.atom()}"
        if kind == "reachable":
            test = f"not ({test})"
        return [f"@{kind}", f"def claim{number}({'m, n' if kind == 'step_invariant' else 'm'}):", f"    return {test}"]
