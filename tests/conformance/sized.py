"""A generator of random models with node-count parameters and a bound, `most`, that appears in integer ranges and in
arithmetic."""

import re

from phrases import named
from programs import Writer

from quorate.compiler.ops import OPERATORS
from quorate.language.types import BagType, IntType, MapType, OptionType, SeqType, SetType

DECLARED = """\
    most = Bound(2, minimum=1)
    half = most // 2
    rest = most % 3
    twice = 2 * most - 1
    Upto = Int(0, most)"""
CONSTANTS = ["most", "most", "half", "rest", "twice"]


class Sized(Writer):
    """A generator of one random model with size parameters."""

    with_versions = 0  # versions have no parameterized encoding

    def __init__(self, random):
        super().__init__(random)
        # Generate values in 0..1, which fit for every value of the bound.
        self.upto = named(IntType(0, 1), "Upto")

    def model(self):
        text = super().model().replace("class M(Model):", f"class M(Model):\n{DECLARED}", 1)
        text = re.sub(r"Server = Node\((\d+)\)", r"servers = Param(\1, minimum=1)\n    Server = Node(servers)", text)
        return re.sub(r"Node\((\d+), symmetric=False\)", r"Node(servers + 1, symmetric=False)", text)

    def variable(self):
        upto = self.upto
        limited = [
            upto,
            upto,
            MapType(self.server, upto),
            OptionType(upto),
            SeqType(upto, 2),
            BagType(upto, 2),
            SetType(upto, capacity=2),
        ]
        return self.pick(limited) if self.chance(60) else super().variable()

    def integral(self, depth):
        if not self.chance(25):
            return super().integral(depth)
        return self.pick([*(f"{self.owner}.{name}" for name in CONSTANTS), f"len({self.owner}.Upto)"])

    def operator(self, name, depth):
        # Unbounded integers do not support bitwise operators.
        return super().operator("mod" if OPERATORS[name].bitwise else name, depth)

    def ranged(self, kind, number):
        if kind is not self.upto or self.chance(6):
            return super().ranged(kind, number)
        return self.pick([f"min(max({number}, 0), {self.owner}.most)", f"{number} % ({self.owner}.most + 1)"])
