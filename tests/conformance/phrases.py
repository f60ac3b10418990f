"""A generator of random types and expressions, as model source code.

Generation is type-directed. The compiler accepts nearly all of the output, and runtime errors are rare because most
integers are clamped to their target range.
"""

from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    UnionType,
)

# The source template of each compiler operator. `test_operators` fails if one is missing.
INTEGER = {
    "add": "({} + {})", "sub": "({} - {})", "mul": "({} * {})", "floordiv": "({} // {})", "mod": "({} % {})",
    "neg": "(-{})", "invert": "(~{})", "abs": "abs({})", "lshift": "({} << {})", "rshift": "({} >> {})",
    "bitand": "({} & {})", "bitor": "({} | {})", "bitxor": "({} ^ {})", "min2": "min({}, {})", "max2": "max({}, {})",
    "int": "int({})",
}  # fmt: skip
BOOLEAN = {"lt": "({} < {})", "le": "({} <= {})", "gt": "({} > {})", "ge": "({} >= {})", "not": "(not {})"}
WRITTEN = INTEGER | BOOLEAN
SET_OPERATORS = ("|", "&", "-", "^")
ORDER = ("<", "<=", ">", ">=", "==", "!=")


def named(kind, name):
    kind.name = name
    return kind


class Phrases:
    """A generator of types and expressions. `random` is a `random.Random`."""

    with_versions = 0
    """The percentage of models that use versions."""
    has_tables = False
    """True if the generated module defines the lookup tables listed in `programs`."""

    def __init__(self, random):
        self.random, self.count, self.owner, self.pure = random, 0, "self", False
        # Use either lists or tuples, because the compiler rejects most models that mix them.
        self.tuples = self.chance(50)
        self.server = named(NodeType(self.number(1, 3), prefix="s"), "Server")
        self.rank = named(NodeType(2, symmetric=False, prefix="r"), "Rank")
        self.colors = self.number(1, 4)
        self.color = Color(self.colors)
        self.wide = named(IntType(0, 20), "Wide")
        self.small = named(self.integer(), "Small")
        self.scalars = [self.server, self.rank, self.color, BoolType(), self.small]
        fields = {name: self.type(1) for name in ("a", "b", "c")[: self.number(1, 3)]}
        self.entry = named(RecordType(**fields), "Entry")
        self.keys = [named(self.key(), f"Key{n}") for n in range(2)]
        self.boss = named(NodeType(1, symmetric=False, prefix="boss", is_party=True), "boss")
        receiver = self.pick([self.server, self.server, self.rank, self.boss])
        self.messages = [
            named(MessageType(src=self.server, dst=receiver, x=self.small), "Ask"),
            named(MessageType(**({"src": self.server, "dst": self.server} if self.chance(50) else {})), "Nil"),
        ]
        self.form = self.pick(["", "", "capacity", "bag", "bag", "fifo"])
        if self.form == "fifo":
            self.messages[1] = named(MessageType(src=self.server, dst=self.server), "Nil")
        options = [*self.messages, self.entry]
        del options[self.number(0, 2) : self.number(1, 3)]
        self.post = named(UnionType(tuple(options)), "Post") if len(options) > 1 else None
        self.env, self.helpers, self.procedures = [], [], []
        self.stamp = Stamp() if self.chance(self.with_versions) else None

    # -- random choices

    def number(self, low, high):
        return self.random.randint(low, high)

    def pick(self, choices):
        return choices[self.number(0, len(choices) - 1)]

    def chance(self, percent):
        return self.number(0, 99) < percent

    def fresh(self, stem):
        self.count += 1
        return f"{stem}{self.count}"

    # -- types

    def integer(self):
        low = self.pick([0, 0, 0, 1, -3, 5])
        return IntType(low, low + self.pick([0, 1, 3, 3, 6, 20]))

    def key(self):
        """Return a type with few values, suitable for map keys and set elements."""
        scalar = self.pick(self.scalars)
        if self.chance(50):
            return OptionType(scalar)
        kinds = [
            RecordType(p=scalar, q=BoolType()),
            SeqType(self.server, 2),
            SetType(self.server),
            MapType(self.rank, scalar),
        ]
        return self.pick([kind for kind in kinds if kind.cardinality <= 50])

    def type(self, depth):
        scalar = self.pick([*self.scalars, self.integer()])
        if depth == 0:
            return scalar
        inner = self.type(depth - 1)
        return self.pick(
            [
                scalar,
                OptionType(inner) if not isinstance(inner, OptionType) else inner,
                MapType(self.pick([self.server, self.rank, self.color, BoolType(), *getattr(self, "keys", [])]), inner),
                SetType(self.pick([*self.scalars, *getattr(self, "keys", [])])),
                SeqType(inner, self.number(0, 3)),
                getattr(self, "entry", scalar),
            ]
        )

    def variable(self):
        wide = [
            MapType(self.wide, IntType(0, 30)),
            SetType(IntType(0, 99)),
            SeqType(IntType(0, 1000), 9),
            SeqType(SeqType(IntType(-5, 1000), 5), 3),
            MapType(self.server, SeqType(self.entry, 4)),
            OptionType(SeqType(IntType(0, 2**40), 3)),
            SetType(IntType(0, 2**33), capacity=3),
        ]
        if self.post and self.chance(25):
            return self.pick([self.post, OptionType(self.post), MapType(self.rank, self.post), SeqType(self.post, 2)])
        timer = OptionType(IntType(0, self.number(1, 3)))
        odd = [
            BagType(self.pick([*self.scalars, self.entry]), self.number(1, 3)),
            SetType(self.pick(self.scalars), capacity=2),
            self.pick([timer, MapType(self.server, timer)]),
        ]
        return self.pick([*[self.type(self.number(0, 2)) for _ in range(6)], self.pick(wide), self.pick(odd)])

    def text(self, kind):
        """Return the source code of a type."""
        if kind.name:
            return kind.name
        match kind:
            case BoolType():
                return "Bool()"
            case IntType():
                return f"Int({kind.lo}, {kind.hi})"
            case OptionType():
                return f"Option({self.text(kind.of)})"
            case MapType():
                return f"Map({self.text(kind.key_type)}, {self.text(kind.value_type)})"
            case SetType():
                more = "" if kind.capacity is None else f", capacity={kind.capacity}"
                return f"Set({self.text(kind.element)}{more})"
            case SeqType():
                return f"Seq({self.text(kind.element)}, {kind.max_len})"
            case BagType():
                return f"Bag({self.text(kind.element)}, {kind.capacity})"
            case RecordType():
                fields = ", ".join(f"{name}={self.text(field)}" for name, field in kind.fields.items())
                return f"{type(kind).__name__.removesuffix('Type')}({fields})"
        raise TypeError(kind)

    def of_stamps(self):
        """Return a random type that contains versions."""
        one = self.pick([self.stamp, OptionType(self.stamp)])
        pair = named(RecordType(s=self.stamp, q=BoolType()), "Pair")
        held = [SetType(self.stamp), SeqType(one, 2), BagType(self.stamp, 2), SetType(pair), SetType(pair, capacity=2)]
        return self.pick([one, one, MapType(self.server, one), MapType(self.rank, one), *held])

    # -- typed expressions

    def readable(self, kind):
        """Return expressions that read a value of type `kind` from the variables in scope."""
        found = [text for text, known in self.env if known == kind]
        for text, known in self.env:
            if isinstance(known, MapType) and known.value_type == kind:
                found.append(f"{text}[{self.simple(known.key_type)}]")
            if isinstance(known, RecordType):
                found += [f"{text}.{name}" for name, field in known.fields.items() if field == kind]
            if isinstance(known, UnionType):
                found += [self.of_one(text, one, "", kind) for one in known.options if one == kind]
                fields = [(one, name) for one in known.options for name, field in one.fields.items() if field == kind]
                found += [self.of_one(text, one, f".{name}", kind) for one, name in fields]
            if isinstance(known, SeqType) and known.element == kind and self.chance(30):
                at, shortest = self.pick([("0", 1), ("-1", 1), ("1", 2)])
                other = "" if self.chance(15) else f" if len({text}) >= {shortest} else {self.literal(kind)}"
                found.append(f"({text}[{at}]{other})")
        return found

    def of_one(self, text, option, field, kind):
        """Return an access to one alternative of a union, usually guarded by `isinstance`."""
        if self.chance(10):
            return f"{text}{field}"
        return f"({text}{field} if isinstance({text}, {self.owner}.{option.name}) else {self.literal(kind)})"

    def simple(self, kind):
        """Return a variable in scope that has type `kind`, or else a literal."""
        found = [text for text, known in self.env if known == kind]
        return self.pick(found) if found else self.literal(kind)

    def leaf(self, kind):
        found = self.readable(kind)
        if found and self.chance(80):
            return self.pick(found)
        return self.literal(kind)

    def literal(self, kind):
        match kind:
            case BoolType():
                return self.pick(["True", "False"])
            case IntType():
                return str(self.number(kind.lo, kind.hi))
            case Stamp():
                return f"{self.owner}.newest"
            case Color():
                return f"{self.owner}.Color.C{self.number(0, kind.n - 1)}"
            case NodeType(is_party=True):
                return f"{self.owner}.boss"
            case NodeType():
                return self.pick([text for text, known in self.env if known == kind])
            case OptionType():
                return "None" if self.chance(40) else self.literal(kind.of)
            case UnionType():
                return self.literal(self.pick(kind.options))
            case RecordType():
                fields = ", ".join(f"{name}={self.literal(field)}" for name, field in kind.fields.items())
                return f"{self.owner}.{kind.name}({fields})" if kind.name else self.leaf(kind)
            case SetType():
                if kind.element.cardinality and self.chance(60):
                    return "{" + self.literal(kind.element) + "}" if self.hashable(kind.element) else "set()"
                return "set()"
            case SeqType():
                items = [self.literal(kind.element) for _ in range(self.number(0, kind.max_len))]
                return f"({''.join(f'{item}, ' for item in items)})" if self.tuples else f"[{', '.join(items)}]"
            case MapType():
                key = self.domain_text(kind.key_type)
                name = self.fresh("k")
                return f"{{{name}: {self.literal(kind.value_type)} for {name} in {key}}}"
        raise TypeError(kind)

    def hashable(self, kind):
        """Return True if a literal of this type is hashable in native Python."""
        if isinstance(kind, OptionType):
            return self.hashable(kind.of)
        if isinstance(kind, SeqType):
            return self.tuples and self.hashable(kind.element)
        return not isinstance(kind, SetType | MapType)

    def domain_text(self, kind):
        return f"{self.owner}.{self.domains[kind]}" if kind in self.domains else f"{self.owner}.{kind.name}"

    def value(self, kind, depth):
        """Return a random expression of type `kind`, usually within its range."""
        if depth <= 0 or self.chance(15):
            return self.leaf(kind)
        if self.chance(8):
            return f"({self.value(kind, depth - 1)} if {self.condition(depth - 1)} else {self.value(kind, depth - 1)})"
        held = [text for text, known in self.env if isinstance(known, SetType | SeqType) and known.element == kind]
        if held and self.chance(15):
            return self.by_key(self.pick(held), kind, depth - 1)
        fitting = [helper for helper in self.helpers if helper[2] == kind]
        if fitting and self.chance(30):
            name, parameters, _, is_method = self.pick(fitting)
            arguments = ", ".join(self.value(p, depth - 1) for p in parameters)
            return f"{self.owner}.{name}({arguments})" if is_method else f"{name}({self.owner}, {arguments})"
        match kind:
            case BoolType():
                return self.truth(depth)
            case Stamp():
                pair = f"{self.value(kind, depth - 1)}, {self.value(kind, depth - 1)}"
                return self.pick([f"min({pair})", f"max({pair})", self.leaf(kind)])
            case IntType():
                return self.ranged(kind, self.integral(depth))
            case OptionType():
                return self.pick(["None", self.value(kind.of, depth - 1), self.leaf(kind)])
            case UnionType():
                return self.pick([self.value(self.pick(kind.options), depth - 1), self.leaf(kind)])
            case RecordType() if kind.name:
                fields = ", ".join(f"{n}={self.value(field, depth - 1)}" for n, field in kind.fields.items())
                return f"{self.owner}.{kind.name}({fields})"
            case SetType():
                return self.set_of(kind, depth)
            case SeqType():
                return self.sequence(kind, depth)
            case MapType(key_type=BoolType()) if self.chance(40):
                pairs = (f"{key}: {self.value(kind.value_type, depth - 1)}" for key in ("False", "True"))
                return f"{{{', '.join(pairs)}}}"
            case MapType():
                name = self.fresh("k")
                domain = self.domain_text(kind.key_type)
                with_key = self.within_scope([(name, kind.key_type)], lambda: self.value(kind.value_type, depth - 1))
                return f"{{{name}: {with_key} for {name} in {domain}}}"
        return self.leaf(kind)

    def ranged(self, kind, number):
        if self.chance(6):
            return number
        if self.chance(50):
            return f"min(max({number}, {kind.lo}), {kind.hi})"
        return f"({kind.lo} + {number} % {kind.hi - kind.lo + 1})"

    def within_scope(self, names, write):
        before = list(self.env)
        self.env += names
        try:
            return write()
        finally:
            self.env = before

    def opened(self):
        """Return the variables in scope, occasionally treating an optional one as if it were never None."""
        return [
            (text, kind.of)
            if isinstance(kind, OptionType) and not isinstance(kind.of, MapType) and self.chance(30)
            else (text, kind)
            for text, kind in self.env
        ]

    def elements(self, depth):
        """Return a random iterable expression and its element type."""
        kind = self.pick([self.server, self.rank, self.color, self.small, *self.keys])
        choices = [(self.domain_text(kind), kind)]
        for text, kind in self.opened():
            if isinstance(kind, SetType | SeqType | BagType):
                choices.append((text, kind.element))
            if isinstance(kind, MapType):
                choices.append((f"{text}.values()", kind.value_type))
                choices.append((self.pick([text, f"{text}.keys()"]), kind.key_type))
        if self.network and self.chance(30):
            message = self.pick(self.messages)
            return f"{self.owner}.network.of({self.owner}.{message.name})", message
        if self.chance(25):
            low, high = self.number(-2, 3), self.integral(depth - 1)
            return f"range({low}, min({high}, {low + 4}))", IntType(-3, 10)
        if self.chance(15):
            kind = self.pick(self.scalars)
            return f"({self.value(kind, depth - 1)}, {self.value(kind, depth - 1)})", kind
        return self.pick(choices)

    def comprehension(self, depth, write, brackets="{}"):
        source, kind = self.elements(depth)
        name = self.fresh("x")
        clauses = f"for {name} in {source}"
        scope = [(name, kind)]

        def rest():
            text = f" if {self.condition(depth - 1)}" if self.chance(40) else ""
            if self.chance(20):
                other, inner = self.elements(0)
                second = self.fresh("y")
                return self.within_scope([(second, inner)], lambda: (text + f" for {second} in {other}", write()))
            return text, write()

        more, element = self.within_scope(scope, rest)
        return brackets.format(f"{element} {clauses}{more}")

    def by_key(self, whole, kind, depth):
        """Return a call of `min` or `max` with a `key` function."""
        name = self.fresh("z")
        keys = self.within_scope([(name, kind)], lambda: [self.integral(0) for _ in range(self.number(1, 2))])
        key = keys[0] if len(keys) == 1 else f"({', '.join(keys)})"
        default = f", default={self.literal(kind)}" if self.chance(85) else ""
        return f"{self.pick(['min', 'max'])}({whole}, key=lambda {name}: {key}{default})"

    def integral(self, depth):
        """Return a random integer expression of unrestricted range."""
        ints = [text for text, kind in self.env if isinstance(kind, IntType)]
        if depth <= 0:
            found = [*ints, *self.readable(self.small), str(self.number(-3, 9))]
            return self.pick(found)
        if self.has_tables and self.chance(8):
            key, table = self.integral(depth - 1), self.pick(["PRIMES[{} % 3]", "PRICES[{}]", "PRICES.get({}, 1)"])
            return table.format(key)
        if self.chance(45):
            name = self.pick(list(INTEGER))
            return self.operator(name, depth)
        choice = self.number(0, 7)
        if choice == 0:
            return f"len({self.collection(depth - 1)})"
        if choice == 1:
            return f"sum({self.comprehension(depth, lambda: self.integral(depth - 2), '{}')})"
        if choice == 2:
            function = self.pick(["min", "max"])
            inner = self.comprehension(depth, lambda: self.integral(depth - 2), "{}")
            default = f", default={self.integral(0)}" if self.chance(85) else ""
            return f"{function}(({inner}){default})"
        if choice == 3:
            sequences = [(text, kind) for text, kind in self.env if isinstance(kind, SeqType | BagType)]
            if sequences:
                text, kind = self.pick(sequences)
                item = self.value(kind.element, depth - 1)
                if isinstance(kind, SeqType) and self.chance(40):
                    place = f"{text}.index({item})"
                    return f"({place} if {item} in {text} else 0)" if self.chance(85) else place
                return f"{text}.count({item})"
        if choice == 4:
            options = [text for text, kind in self.env if isinstance(kind, OptionType) and isinstance(kind.of, IntType)]
            if options:
                option = self.pick(options)
                return option if self.chance(15) else f"(0 if {option} is None else {option} + 1)"
        if choice == 5 and self.network:
            if self.form in ("bag", "fifo") and self.chance(50):
                message = self.pick(self.messages)
                return f"{self.owner}.network.count({self.value(message, depth - 1)})"
            return f"len({self.owner}.network)"
        if choice == 6:
            return f"sum(1 for {self.fresh('z')} in {self.elements(0)[0]})"
        if choice == 7 and self.chance(50):
            return f"{self.value(self.rank, 0)}.index"
        return self.integral(depth - 1)

    def operator(self, name, depth):
        parts = []
        for position, operand in enumerate(OPERATORS[name].operands):
            if operand == "bool":
                parts.append(self.truth(depth - 1))
            elif name in ("lshift", "rshift") and position == 1 and self.chance(90):
                parts.append(f"({self.integral(depth - 1)} % {self.pick([4, 9])})")
            elif name in ("floordiv", "mod") and position == 1 and self.chance(80):
                parts.append(self.pick(["3", "-2", "1", "7"]))
            else:
                parts.append(self.integral(depth - 1))
        return WRITTEN[name].format(*parts)

    def collection(self, depth):
        held = [(text, kind) for text, kind in self.opened() if isinstance(kind, SetType | SeqType | BagType | MapType)]
        if held and self.chance(70):
            return self.pick(held)[0]
        if self.chance(50):
            return self.value(SetType(self.pick(self.scalars)), depth)
        return self.domain_text(self.server)

    def condition(self, depth):
        """Return a Boolean expression, or occasionally a collection or integer to test for truthiness."""
        if self.chance(10):
            held = [text for text, kind in self.env if isinstance(kind, SetType | SeqType | BagType | IntType)]
            if held:
                return self.pick(held)
        return self.truth(depth)

    def truth(self, depth):
        if depth <= 0:
            return self.leaf(BoolType()) if self.chance(50) else f"({self.compared(0)} {self.integral(0)})"
        if self.stamp and self.chance(25):
            return f"({self.value(self.stamp, depth - 1)} {self.pick(ORDER)} {self.value(self.stamp, depth - 1)})"
        ones = [(text, kind) for text, kind in self.env if isinstance(kind, UnionType)]
        if ones and self.chance(25):
            return self.asked(*self.pick(ones), depth)
        choice = self.number(0, 11)
        if choice == 0:
            return self.operator(self.pick(list(BOOLEAN)), depth)
        if choice == 1:
            return f"({self.compared(depth - 1)} {self.compared(depth - 1)} {self.integral(0)})"
        if choice == 2:
            joined = f" {self.pick(['and', 'or'])} "
            return "(" + joined.join(self.truth(depth - 1) for _ in range(self.number(2, 3))) + ")"
        if choice in (3, 4):
            quantifier = self.pick(["any", "all"])
            brackets = self.pick(["{}", "{}", "{}", "[{}]"])
            return f"{quantifier}({self.comprehension(depth, lambda: self.condition(depth - 2), brackets)})"
        if choice == 5:
            kind = self.pick([*self.scalars, self.entry, *self.keys])
            return f"({self.value(kind, depth - 1)} {self.pick(['==', '!='])} {self.value(kind, depth - 1)})"
        if choice == 6:
            held = [(text, kind) for text, kind in self.env if not isinstance(kind, BagType)]
            if held:
                text, kind = self.pick(held)
                return f"({text} {self.pick(['==', '!='])} {self.value(kind, depth - 1)})"
        if choice == 7:
            held = [text for text, kind in self.env if isinstance(kind, OptionType)]
            if held:
                return f"({self.pick(held)} {self.pick(['is', 'is not', '==', '!='])} None)"
        if choice == 8:
            return self.membership(depth)
        if choice == 9:
            sets = [kind for _, kind in self.env if isinstance(kind, SetType)]
            if sets:
                kind = self.pick(sets)
                if self.chance(20):
                    variable = self.pick([text for text, known in self.env if known == kind])
                    return f"{variable}.{self.pick(['issubset', 'issuperset'])}({self.value(kind, depth - 1)})"
                return f"({self.value(kind, depth - 1)} {self.pick(ORDER)} {self.value(kind, depth - 1)})"
        if choice == 10:
            one, other = self.value(self.rank, 0), self.value(self.rank, 0)
            return f"({one} {self.pick(ORDER)} {other})"
        if choice == 11 and self.network:
            message = self.pick(self.messages)
            return f"({self.value(message, depth - 1)} {self.pick(['in', 'not in'])} {self.owner}.network)"
        return self.truth(depth - 1)

    def asked(self, text, kind, depth):
        """Return an `isinstance` test on a union value, sometimes with a condition on the narrowed value."""
        option = self.pick(kind.options)
        test = f"isinstance({text}, {self.owner}.{option.name})"
        if "." in text or self.chance(40):
            return test
        more = self.within_scope([(text, option)], lambda: self.truth(depth - 1))
        return self.pick([f"({test} and {more})", f"(not {test} or {more})", f"({more} if {test} else False)"])

    def compared(self, depth):
        return f"{self.integral(depth)} {self.pick(ORDER)}"

    def membership(self, depth):
        test = self.pick(["in", "not in"])
        if self.has_tables and self.chance(15):
            pair = f"({self.integral(depth - 1)}, {self.integral(0)})"
            unlike = f"({self.integral(depth - 1)}, {self.truth(0)})"
            return self.pick(
                [f"({pair} {test} PAIRS)", f"({self.integral(depth - 1)} {test} PRICES)", f"({unlike} {test} WAYS)"]
            )
        held = [(text, kind) for text, kind in self.opened() if isinstance(kind, SetType | SeqType | BagType)]
        if held and self.chance(60):
            text, kind = self.pick(held)
            item = self.integral(depth - 1) if isinstance(kind.element, IntType) and self.chance(40) else None
            return f"({item or self.value(kind.element, depth - 1)} {test} {text})"
        kind = self.pick(self.scalars)
        if self.chance(30) and not isinstance(kind, BoolType):
            return f"({self.value(kind, depth - 1)} {test} {self.owner}.{kind.name})"
        items = ", ".join(self.value(kind, depth - 1) for _ in range(self.number(1, 3)))
        return f"({self.value(kind, depth - 1)} {test} ({items},))"

    def set_of(self, kind, depth):
        choice = self.number(0, 4)
        if choice == 0:
            return f"({self.value(kind, depth - 1)} {self.pick(SET_OPERATORS)} {self.value(kind, depth - 1)})"
        if choice == 1 and self.hashable(kind.element):
            items = [self.value(kind.element, depth - 1) for _ in range(self.number(1, 3))]
            if self.chance(30):
                items.append(f"*{self.value(kind, depth - 1)}")
            return "{" + ", ".join(items) + "}"
        if choice == 2 and self.hashable(kind.element):
            return self.comprehension(depth, lambda: self.value(kind.element, depth - 1), "{{{}}}")
        if choice == 3 and kind.capacity is None and kind.element in self.scalars and kind.element.name:
            return f"set({self.domain_text(kind.element)})"
        held = [
            text for text, known in self.env if isinstance(known, SeqType | BagType) and known.element == kind.element
        ]
        if held and self.hashable(kind.element):
            return f"set({self.pick(held)})"
        return self.leaf(kind)

    def sequence(self, kind, depth):
        choice = self.number(0, 4)
        if choice == 4:
            parts = f"*{self.value(kind, depth - 1)}, {self.value(kind.element, depth - 1)}"
            return f"({parts})[:{kind.max_len}]" if self.tuples else f"[{parts}][:{kind.max_len}]"
        if choice == 0:
            first = self.pick(["", str(self.number(-4, 4)), self.integral(0)])
            last = self.pick(["", str(self.number(-4, 4)), self.integral(depth - 1)])
            return f"{self.leaf(kind)}[{first}:{last}]"
        if choice == 1:
            cut = "" if self.chance(10) else f"[:{kind.max_len}]"
            return f"({self.value(kind, depth - 1)} + {self.value(kind, depth - 1)}){cut}"
        if choice == 2:
            brackets = "tuple({})" if self.tuples else "[{}]"
            inner = self.comprehension(depth, lambda: self.value(kind.element, depth - 1), brackets)
            return f"{inner}[:{kind.max_len}]" if self.chance(90) else inner
        return self.literal(kind)


class Stamp(EnumType):
    """A placeholder for the version type of a generated model."""

    def __init__(self):
        self.name = "Stamp"

    def key(self):
        return ("Stamp",)

    @property
    def cardinality(self):
        return 4


class Color(EnumType):
    """A placeholder for the enum of a generated model, which records only its size."""

    def __init__(self, n):
        self.n, self.name = n, "Color"
        self.init, self.durable = None, False

    def key(self):
        return ("Color",)

    def __repr__(self):
        return "Color"

    @property
    def cardinality(self):
        return self.n
