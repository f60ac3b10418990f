"""Programs that give an object a second name and then change it, each as a model and as a plain class.

A program crosses a place in the state, a way to name its object, and a way to change that. The two classes share the
text of their methods, and the plain one uses no code of Quorate.
"""

import itertools
import textwrap
from typing import NamedTuple

PRELUDE = """\
import copy
from dataclasses import dataclass, field, replace
from typing import Annotated, NamedTuple
"""
MODEL_TYPES = """\
from quorate import Int, Map, Model, Option, Record, Seq, Set, Var, action, invariant
E = Int(0, 3)
K = Int(0, 1)
Items = Annotated[list, Seq(E, 6)]
"""
PLAIN_TYPES = """\
E = int
K = range(2)
Items = list
"""
CLASSES = """
@dataclass
class Box:
    n: Annotated[int, E] = 0
    s: set[E] = field(default_factory=set)
    l: Items = field(default_factory=list)

@dataclass
class Cold:
    f: frozenset[E] = frozenset()

class Pair(NamedTuple):
    n: Annotated[int, E]
    s: set[E]
"""
VARIABLES = {
    "out": ("Int(0, 1008, init=0)", "0"),
    "s": ("Set(E, init={1, 2})", "{1, 2}"),
    "s2": ("Set(E, init={2})", "{2}"),
    "o": ("Option(Set(E), init={1, 2})", "{1, 2}"),
    "ms": ("Map(K, Set(E), init={1, 2})", "{0: {1, 2}, 1: {1, 2}}"),
    "ms2": ("Map(K, Set(E), init={2})", "{0: {2}, 1: {2}}"),
    "qs": ("Seq(Set(E), 6, init=[{1, 2}, {1}])", "[{1, 2}, {1}]"),
    "qs2": ("Seq(Set(E), 6, init=[])", "[]"),
    "l": ("Seq(E, 6, init=[2, 1])", "[2, 1]"),
    "l2": ("Seq(E, 6, init=[2])", "[2]"),
    "ml": ("Map(K, Seq(E, 6), init=[2, 1])", "{0: [2, 1], 1: [2, 1]}"),
    "ql": ("Seq(Seq(E, 6), 2, init=[])", "[]"),
    "d": ("Map(K, E, init=1)", "{0: 1, 1: 1}"),
    "d2": ("Map(K, E, init=2)", "{0: 2, 1: 2}"),
    "b": ("Var(Box, init=Box(1, {1, 2}, [2, 1]))", "Box(1, {1, 2}, [2, 1])"),
    "ob": ("Option(Box, init=Box(2, {1, 2}, [2, 1]))", "Box(2, {1, 2}, [2, 1])"),
    "mb": ("Map(K, Box, init=Box(1, {1, 2}, [2, 1]))", "{k: Box(1, {1, 2}, [2, 1]) for k in K}"),
    "qb": ("Seq(Box, 4, init=[Box(1), Box(2)])", "[Box(1), Box(2)]"),
    "mr": ("Map(K, Row, init=Row(n=1, s={1, 2}))", "{k: self.Row(1, {1, 2}) for k in K}"),
    "r2": ("Option(Row, init=Row(n=2, s={2}))", "self.Row(2, {2})"),
    "p": ("Var(Pair, init=Pair(1, {1, 2}))", "Pair(1, {1, 2})"),
    "cold": ("Var(Cold, init=Cold(frozenset({1, 2})))", "Cold(frozenset({1, 2}))"),
}
"""For each variable, its declaration and its initial Python object."""
HELPERS = """
    def same(self, x):
        return x

    def pick(self, c, x, y):
        if c:
            return x
        return y

    def see(self, n):
        self.out = (self.out * 31 + n + 1) % 1009

    def grow(self, items):
        items.add(3)

    def push(self, items):
        items.append(3)

    def bump(self, item):
        item.n = 3
"""


class Kind(NamedTuple):
    """A class of objects. `@` stands for one of them, and `other` is a cell for another."""

    digest: str
    changes: tuple[str, ...]
    other: str
    new: str
    copy: str
    names: tuple[str, ...] = ()


SET = Kind(
    "sum(1 << z for z in @)",
    (
        *("@.add(3)", "@.discard(1)", "@.remove(1)", "@.clear()", "@.update({0, 3})", "@.difference_update({1})"),
        *("@ |= {3}", "@ -= {1}", "@ &= {2}", "@ ^= {0}", "self.grow(@)", "@ = {0}", "@ = @ | {3}"),
        "for y in range(1):\n    @.add(y)",
    ),
    "self.s2",
    "{0}",
    "set(@)",
    (
        "x = Box(0, @)\n$x.s",
        "x = Pair(0, @)\n_, y = x\n$y",
        "x = self.Row(n=0, s=@)\n$x.s",
        "x = replace(self.mb[1], s=@)\n$x.s",
        "self.qs2.append(@)\n$self.qs2[0]",
        "self.qs2 += [@]\n$self.qs2[-1]",
        "self.qs2.insert(0, @)\n$self.qs2[0]",
        "self.ms2[j] = @\n$self.ms2[j]",
        "self.ms2 = dict.fromkeys(K, @)\n$self.ms2[1]",
        "self.ms2 = {k: @ for k in K}\n$self.ms2[0]",
        "self.ms2.update({0: @})\n$self.ms2[0]",
        "self.qb.append(Box(0, @))\n$self.qb[2].s",
        "x = @ or {0}\n$x",
        "x = max([@, {0}], key=len)\n$x",
        "x = sorted([@, {0}], key=len)[1]\n$x",
        "x = @.union()\n$x",
        "x = @.copy()\n$x",
        "x = frozenset(@)\n$x",
    ),
)
LIST = Kind(
    "sum((y + 1) * (z + 1) for y, z in enumerate(@))",
    (
        *("@.append(3)", "@.pop()", "@.pop(0)", "@.insert(0, 3)", "@.extend([3])", "@.remove(1)", "@.sort()"),
        *("@.reverse()", "@.clear()", "@ += [3]", "@[0] = 3", "@[-1] += 1", "del @[0]", "@[:1] = [3, 3]", "del @[:1]"),
        *("self.push(@)", "@ = [0]", "@ = @ + [3]"),
    ),
    "self.l2",
    "[0]",
    "list(@)",
    (
        "x = Box(l=@)\n$x.l",
        "self.ql.append(@)\n$self.ql[0]",
        "x = @[:]\n$x",
        "x = @ + []\n$x",
        "for x in @:\n    self.see(x)\n    if self.out < 9:\n        $@",
        "for y, x in enumerate(@):\n    self.see(x)\n    if y == 0:\n        $@",
        "for x in reversed(@):\n    self.see(x)\n    if self.out < 9:\n        $@",
        "for x in list(@):\n    self.see(x)\n    if self.out < 9:\n        $@",
    ),
)
DICT = Kind(
    "@[0] + 4 * @[1]",
    ("@[1] = 3", "@[i] += 1", "@.update({1: 3})", "@ = {0: 0, 1: 0}"),
    "self.d2",
    "{0: 0, 1: 0}",
    "dict(@)",
    (
        "for y, x in @.items():\n    self.see(x)\n    if y == 0:\n        $@",
        "for x in @.values():\n    self.see(x)\n    if self.out < 9:\n        $@",
        "for y, x in enumerate(@.values()):\n    self.see(x)\n    if y == 0:\n        $@",
        "x = @\nfor y, w in zip(K, x.values()):\n    self.see(w)\n    if y == 0:\n        $@",
        "x = @.values()\n$@\nself.see(sum(x))",
    ),
)
BOX = Kind(
    "@.n + 4 * sum(1 << z for z in @.s)",
    ("@.n = 3", "@.n += 1", "@.s.add(3)", "@.s = {0}", "@.s |= {3}", "self.bump(@)", "@ = Box()"),
    "self.ob",
    "Box()",
    "copy.deepcopy(@)",
    (
        "x = replace(@, n=0)\n$x",
        "x = copy.copy(@)\n$x",
        "self.qb.append(@)\n$self.qb[-1]",
        "x = @.s\n$@\nself.see(len(x))",
    ),
)
ROW = Kind(
    "@.n + 4 * sum(1 << z for z in @.s)",
    ("@.n = 3", "@.s.add(3)", "@.s = {0}", "self.bump(@)", "@ = self.Row(n=0, s=set())"),
    "self.r2",
    "self.Row(n=0, s={0})",
    "self.Row(n=@.n, s=set(@.s))",
)
FROZEN = Kind(SET.digest, ("@ |= {3}", "@ -= {1}", "@ = frozenset({0})"), "", "frozenset({0})", "frozenset(@)")

NAMES = (
    "x = @\n$x",
    "x: object = @\n$x",
    "if (x := @) is not None:\n    $x",
    "x, y = @, 0\n$x",
    "y = x = @\n$x",
    "y = @\nx = y\n$x",
    "x = @ if i == j else NEW\n$x",
    "if i == j:\n    x = @\nelse:\n    x = NEW\n$x",
    "x = NEW\nif i == j:\n    x = @\n$x",
    "x = self.same(@)\n$x",
    "x = copy.deepcopy(@)\n$x",
    "x = self.pick(i == j, @, NEW)\n$x",
    "match @:\n    case x:\n        $x",
    "for x in [@]:\n    $x",
    "for y, x in enumerate([@]):\n    $x",
    "x = [@, NEW]\n$x[0]",
    "x = (0, @)\n$x[1]",
    "x = [y for y in [@]]\n$x[0]",
    "x = {k: @ for k in K}\n$x[1]",
    "x = next(y for y in [@])\n$x",
    "x = @\ndef nested():\n    return x\n$nested()",
    "OTHER = @\n$OTHER",
    "x = NEW\n@ = x\n$x",
    "@ = x = NEW\n$x",
    "@ = OTHER = NEW\n$OTHER",
    "x = @\n@ = NEW\n$x",
    "@, OTHER = OTHER, @\n$OTHER",
    "x = COPY\n$x",
    "OTHER = COPY\n$OTHER",
)
"""The ways to get a second name for the object `@`. The change happens at `$`, which precedes that name."""

PLACES = {
    "self.s": (SET, ()),
    "self.o": (SET, ()),
    "self.ms[i]": (
        SET,
        (
            "x = self.ms[j]\n$x",
            "x = self.ms\n$x[i]",
            "x = dict(self.ms)\n$x[i]",
            "x = list(self.ms.values())\n$x[i]",
            "for x in self.ms.values():\n    $x",
            "for y, x in self.ms.items():\n    $x",
            "self.ms2 = self.ms\n$self.ms2[i]",
            "self.ms[j] = @\n$self.ms[j]",
            "x = self.ms.get(i)\n$x",
        ),
    ),
    "self.qs[i]": (
        SET,
        (
            "x = self.qs[-1]\n$x",
            "x = self.qs[1:]\n$x[0]",
            "x = self.qs[::-1]\n$x[0]",
            "x, y = self.qs\n$x",
            "for x in self.qs:\n    $x",
            "for x, y in zip(self.qs, self.ms.values()):\n    $x",
            "x = self.qs[1]\nself.qs.insert(0, {1})\n$x",
            "x = self.qs.pop()\nself.qs.append(x)\n$x",
            "x = self.qs[0]\nself.qs.reverse()\n$x",
            "self.qs2 = self.qs + self.qs\n$self.qs2[2]",
        ),
    ),
    "self.mb[i].s": (SET, ()),
    "self.ob.s": (SET, ()),
    "self.mr[i].s": (SET, ()),
    "self.l": (LIST, ()),
    "self.ml[i]": (LIST, ("x = self.ml[j]\n$x",)),
    "self.b.l": (LIST, ()),
    "self.d": (DICT, ()),
    "self.b": (BOX, ()),
    "self.mb[i]": (
        BOX,
        ("x = self.mb[j]\n$x", "for x in self.mb.values():\n    $x", "x = list(self.mb.values())\n$x[0]"),
    ),
    "self.qb[i]": (BOX, ("for x in self.qb:\n    $x", "x = self.qb[0]\nself.qb = self.qb[::-1]\n$x")),
    "self.mr[i]": (ROW, ("x = self.mr[j]\n$x", "for x in self.mr.values():\n    $x")),
    "self.cold.f": (FROZEN, ()),
}


def programs():
    """Return the body of every program."""
    bodies = []
    for place, (kind, own_names) in PLACES.items():
        for name, change in itertools.product((*NAMES, *kind.names, *own_names), kind.changes):
            if kind.other or "OTHER" not in name:
                bodies += (_body(place, kind, name, change, through_name) for through_name in (False, True))
    return [body for body in dict.fromkeys(bodies) if _is_python(body)]


def _body(place, kind, naming, change, through_name):
    naming = naming.replace("COPY", kind.copy).replace("NEW", kind.new).replace("OTHER", kind.other)
    lines = []
    for line in naming.replace("@", place).splitlines():
        indent, marker, name = line.partition("$")
        if not marker:
            lines.append(line)
            continue
        statements = [
            change.replace("@", name if through_name else place),
            f"self.see({kind.digest.replace('@', name)})",
        ]
        lines.append(textwrap.indent("\n".join(statements), indent))
    return "\n".join(lines)


def _is_python(body):
    try:
        compile(body, "<program>", "exec")
    except SyntaxError:
        return False
    return True


def _methods(bodies, decorator):
    return "".join(
        f"\n{decorator}    def step_{number}(self, i, j):\n{textwrap.indent(body, ' ' * 8)}\n"
        f"        self.which = {number + 1}\n"
        for number, body in enumerate(bodies)
    )


def model_source(bodies):
    """Return a module with the model `Programs`, which has an action for each body."""
    declarations = "".join(f"    {name} = {declared}\n" for name, (declared, _) in VARIABLES.items())
    header = f"    Row = Record(n=E, s=Set(E))\n    which = Int(0, {len(bodies)}, init=0)\n"
    methods = _methods(bodies, "    @action(i=K, j=K)\n")
    return f"{PRELUDE}{MODEL_TYPES}{CLASSES}\nclass Programs(Model):\n{header}{declarations}{HELPERS}{methods}"


def plain_source(bodies):
    """Return a module with the plain class `Programs`, which has a method for each body."""
    row = "    @dataclass\n    class Row:\n        n: int\n        s: set\n\n"
    fields = "".join(f"        self.{name} = {value}\n" for name, (_, value) in VARIABLES.items())
    start = f"    def __init__(self):\n        self.which = 0\n{fields}"
    return f"{PRELUDE}{PLAIN_TYPES}{CLASSES}\nclass Programs:\n{row}{start}{HELPERS}{_methods(bodies, '')}"
