"""A generator of random model source that covers the whole language: variables, actions, helpers and properties."""

import re
import textwrap

from hypothesis import strategies as st
from phrases import WRITTEN, Color, Stamp
from statements import Statements

from quorate.language.types import (
    BagType,
    BoolType,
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

COLLECTIONS = SetType | SeqType | BagType
TABLES = (
    "PRIMES = (2, 3, 5)",
    "PRICES = {0: 4, 2: -1, 3: 0}",
    "PAIRS = frozenset({(0, 1), (2, 0)})",
    "WAYS = {(0, True): (2, False), (1, False): (0, True), (2, True): (1, True)}",
)
LISTED = {"PRIMES": IntType(2, 5), "PAIRS": SeqType(IntType(0, 2), 2)}
"""The tables that an action argument can range over, with their element types."""


class Writer(Statements):
    """A generator of one random model."""

    with_versions = 20

    def function(self, header, arguments, returns=None, *, statements=4, changes=False):
        lines = [header]
        before = list(self.env)
        self.env += arguments
        for _ in range(self.number(1, statements)):
            lines += self.statement(2, 8, False, returns)
        if changes:
            lines += self.update(" " * 8)
        if returns not in (None, "nothing"):
            lines.append(f"        return {self.value(returns, 2)}")
        self.env = before
        return lines

    def model(self):
        self.domains, self.network, self.functions, self.has_tables = {}, False, [], True
        # Temporal properties are rare because they take as long to check as everything else.
        self.has_runs = self.chance(15)
        sizes = {name: self.number(1, 4) for name in ("size", "limit", "LAST")}
        self.sizes = sizes | {"top": sizes["size"] + 1}
        declarations = [
            "class M(Model):",
            "    class Color(Enum):",
            *(f"        C{n} = {n}" for n in range(self.colors)),
            f"    size = Param({sizes['size']}, minimum=1)",
            f"    limit = Bound({sizes['limit']})",
            f"    eager = Param({self.pick(['True', 'False'])})",
            "    favourite = Param(Color.C0)",
            "    top = size + 1",
            f"    Server = Node({self.server.n})",
            f"    Rank = Node({self.rank.n}, symmetric=False)",
            "    boss = Party()",
            f"    Small = {self.bare(self.small)}",
            "    Truth = Bool()",
            "    Wide = Int(0, 20)",
        ]
        self.domains[BoolType()] = "Truth"
        declarations += [f"    {key.name} = {self.bare(key)}" for key in self.keys]
        declarations.append(f"    Entry = {self.bare(self.entry)}")
        if self.stamp:
            declarations += [f"    Stamp = Version({self.number(2, 5)})", "    Pair = Record(s=Stamp, q=Bool())"]
        declarations += [f"    {message.name} = {self.bare(message)}" for message in self.messages]
        if self.post:
            declarations.append(f"    Post = {' | '.join(one.name for one in self.post.options)}")
        self.network = self.chance(60)
        self.variables = [(f"v{n}", self.variable()) for n in range(self.number(1, 4))]
        if self.stamp:
            self.variables = [("newest", self.stamp), ("other", self.of_stamps()), *self.variables[:2]]
        odd = [variable for variable in self.variables if self.chance(10) and not isinstance(variable[1], BagType)]
        odd = [variable for variable in odd if variable[0] != "newest"]
        open_ = [variable for variable in self.variables if variable in odd or not self.can_start(variable[1])]
        declarations += [self.declaration(name, kind, (name, kind) in open_) for name, kind in self.variables]
        if self.network:
            declarations.append(f"    network = Network(Ask, Nil{self.network_options()})")
        body = self.start_text(open_) + self.helpers_text() + self.process_text()
        body += self.actions_text() + self.properties_text()
        constants = [f"LAST = {sizes['LAST']}", "ALWAYS = True", *TABLES]
        return "\n".join([*constants, *self.functions, *declarations, *body, *self.variant_text()]) + "\n"

    # -- declarations

    def declaration(self, name, kind, is_open):
        start = "..." if is_open else self.zero(kind)
        if not is_open and isinstance(kind, MapType) and isinstance(kind.key_type, BoolType):
            start = self.pick([start, f"{{False: {start}, True: {self.zero(kind.value_type)}}}"])
        if kind.name:
            return f"    {name} = Var({kind.name}, init={start})"
        if type(kind) is IntType and kind.hi >= self.sizes["size"] and self.chance(30):
            return f"    {name} = Int({kind.lo}, size + {kind.hi - self.sizes['size']}, init={start})"
        text = self.text(kind)[:-1]
        if re.fullmatch(r"(Map\(Server, )?Option\(Int\(0, \d+\)+", text) and self.chance(80):
            text = re.sub(r"Option\(Int\(0, (\d+)\)", r"Timer(\1", text)
        return f"    {name} = {text}{'' if text.endswith('(') else ', '}init={start})"

    def can_start(self, kind, *, inside=False):
        """Return True if an `init=` value can be written for the type. Nodes have no literals, and a map cannot be
        initialized with a single value when it is nested in a record, option or sequence."""
        match kind:
            case NodeType():
                return False
            case MapType():
                return not inside and self.can_start(kind.value_type)
            case UnionType():
                return any(map(self.can_start, kind.options))
            case RecordType():
                return all(self.can_start(field, inside=True) for field in kind.fields.values())
        return True

    def zero(self, kind):
        """Return the source of a random `init=` value. For a map, this is the value of every key."""
        match kind:
            case BoolType():
                return self.pick(["False", "True"])
            case IntType():
                return str(self.number(kind.lo, kind.hi))
            case Stamp():
                return str(self.number(0, 1))
            case Color():
                return f"Color.C{self.number(0, kind.n - 1)}"
            case OptionType():
                return self.zero(kind.of) if self.can_start(kind.of, inside=True) and self.chance(25) else "None"
            case MapType():
                return self.zero(kind.value_type)
            case UnionType():
                return self.zero(next(filter(self.can_start, kind.options)))
            case RecordType():
                return f"{kind.name}({', '.join(f'{name}={self.zero(k)}' for name, k in kind.fields.items())})"
            case SetType():
                simple = isinstance(kind.element, BoolType | IntType | Color) and self.chance(40)
                return f"{{{self.zero(kind.element)}}}" if simple else "set()"
            case SeqType():
                room = self.can_start(kind.element, inside=True) and kind.max_len and self.chance(40)
                return f"({self.zero(kind.element)},)" if room else "()"
            case BagType():
                return "()"
        raise TypeError(kind)

    def bare(self, kind):
        name, kind.name = kind.name, None
        try:
            return self.text(kind)
        finally:
            kind.name = name

    def network_options(self):
        loss = ", loss=True" if self.chance(30) else ""
        return {
            "": "",
            "capacity": ", capacity=3",
            "bag": f", duplicates=False, capacity=3{loss}",
            "fifo": f', order="fifo", capacity=2{loss}',
        }[self.form]

    # -- methods

    def state(self):
        """Return the state variables and a sample of the constants, as (expression, type) pairs."""
        named = [(f"{self.owner}.{name}", self.sizes[name]) for name in ("size", "limit", "top")]
        numbers = [(name, IntType(value, value)) for name, value in [*named, ("LAST", self.sizes["LAST"])]]
        flags = [(f"{self.owner}.eager", BoolType()), ("ALWAYS", BoolType()), (f"{self.owner}.favourite", self.color)]
        return [
            *((f"{self.owner}.{name}", kind) for name, kind in self.variables),
            self.pick(numbers),
            self.pick(flags),
        ]

    def signature(self, arguments):
        return "".join(f", {name}" for name, _ in arguments)

    def start_text(self, open_):
        """Return the source lines of `@init` methods that assign the variables in `open_`."""
        lines = []
        for _ in range(self.number(1, 2) if open_ else self.chance(10)):
            name = self.fresh("start")
            arguments = [*self.anchors(), *([(self.fresh("a"), self.pick(self.scalars))] if self.chance(50) else [])]
            self.env = list(arguments)
            lines += [f"    @init({self.declared(arguments)})", f"    def {name}(self{self.signature(arguments)}):"]
            lines += [f"        self.{variable} = {self.value(kind, 1)}" for variable, kind in open_]
            self.env = [*self.state(), *arguments]
            lines += self.update(" " * 8)
        return lines

    def helpers_text(self):
        lines = []
        self.pure = True
        for _ in range(self.number(0, 2)):
            kinds = [*self.scalars, self.entry, *(kind for _, kind in self.variables if not isinstance(kind, BagType))]
            name, result = self.fresh("helper"), self.pick(kinds)
            arguments = [(self.fresh("p"), self.pick(kinds)) for _ in range(self.number(0, 2))]
            self.env = [*self.state(), *self.anchors()]
            header = f"    def {name}(self, i, r{self.signature(arguments)}):"
            text = self.function(header, arguments, result, statements=2)
            is_method = self.chance(70)
            if is_method:
                lines += text
            else:
                self.functions += textwrap.dedent("\n".join(text)).splitlines()
            self.helpers.append((name, [self.server, self.rank, *(kind for _, kind in arguments)], result, is_method))
        self.pure = False
        for _ in range(self.number(0, 1)):
            name = self.fresh("procedure")
            arguments = [(self.fresh("p"), self.pick(self.scalars)) for _ in range(self.number(0, 2))]
            self.env = [*self.state(), *self.anchors()]
            header = f"    def {name}(self, i, r{self.signature(arguments)}):"
            result = self.pick(["nothing", *self.scalars])
            lines += self.function(header, arguments, result, statements=2, changes=result != "nothing")
            self.procedures.append((name, [self.server, self.rank, *(kind for _, kind in arguments)], result))
        return lines

    def anchors(self):
        """Return one argument per node type. These are always in scope, because nodes have no literals."""
        return [("i", self.server), ("r", self.rank)]

    def process_text(self):
        """Return the source lines of a process, or none. Each step uses only the values chosen at its own `yield`."""
        self.places = []
        if self.stamp or self.chance(75):
            return []
        fairness = f', fair="{self.pick(["weak", "strong"])}"' if self.has_runs else ""
        lines = [f"    @process(i=Server{fairness})", "    def work(self, i):"]
        if self.chance(70):
            return [*lines, "        while True:", *self.stretch(12, 2)]
        return lines + self.stretch(8, 2)

    def stretch(self, indent, depth):
        """Return a `yield` and the statements after it, which may contain further yields."""
        pad, self.env = " " * indent, [*self.state(), *self.anchors()]
        place = self.fresh("place")
        self.places.append(place)
        extra = [(self.fresh("a"), self.small)] if self.chance(30) else []
        self.env += extra
        names = ", ".join(["r", *(name for name, _ in extra)])
        lines = [f'{pad}{names} = yield "{place}", self.Rank{", self.Small" if extra else ""}']
        for _ in range(self.number(1, 2)):
            lines += self.statement(1, indent, False, None)
        lines += self.update(pad)
        for _ in range(self.number(0, depth)):
            self.env = [*self.state(), ("i", self.server)]
            test = f"any({self.within_scope([('r', self.rank)], lambda: self.condition(1))} for r in self.Rank)"
            match self.number(0, 3):
                case 0:
                    lines += [f"{pad}while {test}:", *self.stretch(indent + 4, depth - 1)]
                    lines += [f"{pad}    if {test}:", f"{pad}        {self.pick(['break', 'continue', 'return'])}"]
                    lines += [f"{pad}else:", *self.stretch(indent + 4, 0)] if self.chance(40) else []
                case 1:
                    lines += [f"{pad}if {test}:", *self.stretch(indent + 4, depth - 1)]
                    lines += [f"{pad}else:", f"{pad}    pass"] if self.chance(40) else []
                case 2:
                    lines += [f"{pad}if {test}:", f"{pad}    return"]
                case _:
                    lines += self.stretch(indent, depth - 1)
        return lines

    def actions_text(self):
        lines, self.actions, unfair = [], [], []
        for position in range(self.number(1, 3)):
            name = self.fresh("act")
            extra = [(self.fresh("a"), self.pick([*self.scalars, *self.keys])) for _ in range(self.number(0, 1))]
            drawn = ", ".join(f"{argument}=Random({self.text(kind)})" for argument, kind in extra)
            if self.stamp and self.chance(30):
                extra, drawn = [(self.fresh("a"), self.stamp)], ""
            held = [(name, kind) for name, kind in self.variables if isinstance(kind, COLLECTIONS) and not kind.name]
            if held and self.chance(30):
                # The argument ranges over the current elements of a collection variable.
                variable, kind = self.pick(held)
                extra = [(self.fresh("a"), kind.element)]
                drawn = f"{extra[0][0]}=elements({variable})"
            elif self.chance(15):
                table, kind = self.pick(list(LISTED.items()))
                extra = [(self.fresh("a"), kind)]
                drawn = f"{extra[0][0]}={table}"
            arguments = [*self.anchors(), *extra]
            is_drawn = drawn and (
                "=P" in drawn or "=elements(v" in drawn or "=elements(other" in drawn or self.chance(20)
            )
            chosen = self.declared(self.anchors()) + f", {drawn}" if is_drawn else self.declared(arguments)
            fairness = self.fairness()
            if self.network and position and self.chance(60):
                message = self.pick(self.messages)
                if self.post and {*self.post.options} == {*self.messages} and self.chance(50):
                    message = self.post
                decorator = f"    @receive({message.name}, {chosen}{fairness})"
                arguments = [("m", message), *arguments]
            else:
                decorator = f"    @action({chosen}{fairness})"
            if not fairness:
                unfair.append((name, arguments))
            header = f"    def {name}(self{self.signature(arguments)}):"
            self.env = self.state()
            body = self.function(header, arguments, "nothing", statements=3, changes=True)
            lines += [decorator, header, *self.guards(arguments), *body[1:]]
            if self.places and self.chance(30):
                lines.append(f'        self.work[i] = "{self.places[0]}"')
            self.actions.append((name, arguments))
        return lines + self.fair_together(unfair)

    def fair_together(self, actions):
        """Return a fairness declaration that covers several actions, or a subset of one action's steps."""
        if not self.has_runs or not actions:
            return []
        per, (_, arguments) = self.pick(["", ', per="r"', ', per=("i", "r")']), actions[0]
        given = ", ".join(argument for argument, _ in arguments)
        some = f", where=lambda self, {given}: r.index == 0" if len(actions) == 1 and not self.stamp else ""
        names = ", ".join(self.pick([name, f'"{name}"']) for name, _ in actions)
        return [f"    fairness = [{self.pick(['weak', 'strong'])}({names}{per}{some})]"]

    def guards(self, arguments):
        """Return an action's leading `require` lines, which the compiler may split and evaluate early."""
        lines, pad = [], " " * 8
        for _ in range(self.pick([0, 0, 1, 2, 3])):
            conditions = self.within_scope(arguments, lambda: [self.condition(2) for _ in range(self.number(1, 2))])
            if self.places and self.chance(40):
                here = f"'{self.pick(self.places)}'"
                conditions.append(self.pick([f"self.work[i] == {here}", f"self.work[i] not in ({here}, {here})"]))
            lines.append(f"{pad}require({' or '.join(conditions)})")
        return lines

    def fairness(self):
        if not self.has_runs or self.chance(30):
            return ""
        return f', fair="{self.pick(["weak", "strong"])}"' + self.pick(
            ["", ', fair_per=("i",)', ', fair_per=("r", "i")']
        )

    def declared(self, arguments):
        return ", ".join(f"{name}={self.text(kind)}" for name, kind in arguments)

    def properties_text(self):
        lines = []
        self.owner, self.pure = "n", True
        for _ in range(self.number(1, 4)):
            kind = self.pick(["invariant", "invariant", "invariant", "reachable", "step_invariant", "constraint"])
            name = self.fresh(kind)
            states = "o, n" if kind == "step_invariant" else "n"
            self.env = self.state()
            if kind == "step_invariant":
                self.env += [(f"o.{variable}", known) for variable, known in self.variables]
            self.env += self.anchors()
            test = f"{self.pick(['all', 'any'])}({self.condition(3)} for i in n.Server for r in n.Rank)"
            if kind in ("constraint", "step_invariant") or self.chance(60):
                # Make violations rare, so that the search gets past the first few states.
                test = f"{self.rare()} or {test}"
            if kind == "reachable":
                test = f"not ({test})"
            lines += [f"    @{kind}", f"    def {name}({states}):", f"        return {test}"]
        return lines + self.runs_text()

    def runs_text(self):
        """Return the source lines of random temporal properties."""
        if not self.has_runs:
            return []
        lines, self.env = [], [*self.state(), *self.anchors()]
        for kind in ("eventually", "always_eventually", "eventually_always", "recoverable"):
            if self.chance(40):
                each = self.pick(["", "", "i", "r"])
                types = f"({self.each(each)})" if each else ""
                header = f"    def {self.fresh(kind)}(n{each and f', {each}'}):"
                lines += [f"    @{kind}{types}", header, f"        return not ({self.rare(each)})"]
        asked, answered = self.fresh("asked"), self.fresh("answered")
        both = self.pick(["", "i"])
        for name, each in ((asked, both), (answered, both and self.pick(["", both]))):
            lines += [f"    def {name}(n{each and f', {each}'}):", f"        return not ({self.rare(each)})"]
        types = f", {self.each(both)}" if both else ""
        lines += [f"    {self.fresh('answers')} = leads_to({asked}, {answered}{types})"]
        outer = self.pick(["always", "until", "implies", "and_", "or_"])
        inner = [self.formula(asked, answered) for _ in range(1 if outer == "always" else 2)]
        # Mention both conditions, so that every argument is used.
        whole = f"and_(or_({asked}, not_({answered})), {outer}({', '.join(inner)}){types})"
        return [*lines, f"    {self.fresh('formula')} = {whole}"]

    def formula(self, *conditions):
        """Return a temporal formula, kept short because the reference interpreter's tableau is exponential."""
        operator = self.pick(["", "not_", "implies", "until", "eventually", "always"])
        if not operator:
            return self.pick(conditions)
        many = 2 if operator in ("implies", "until") else 1
        return f"{operator}({', '.join(self.pick(conditions) for _ in range(many))})"

    def each(self, name):
        """Return the declaration of a node argument that a temporal property is quantified over."""
        return {"i": "i=Server", "r": "r=Rank"}[name]

    def rare(self, given=""):
        """Return a condition that holds in most states. The node variable `given` is left unquantified."""
        name, kind = self.pick(self.variables)
        if isinstance(kind, BagType | MessageType):
            return f"len(n.{name}) < {kind.capacity}"
        scope = [("i", self.server), ("r", self.rank)]
        value = self.within_scope(scope, lambda: self.literal(kind))
        loops = {"i": "for i in n.Server", "r": "for r in n.Rank"}
        return f"all(n.{name} != {value} {' '.join(text for one, text in loops.items() if one != given)})"

    def variant_text(self):
        """Occasionally return the source lines of a subclass that overrides an action and calls `super()`."""
        if not self.chance(15):
            return []
        self.owner, self.pure = "self", False
        name, arguments = self.pick(self.actions)
        names = ", ".join(argument for argument, _ in arguments)
        self.env = [*self.state(), *arguments]
        lines = ["class Variant(M):", f"    def {name}(self, {names}):", f"        if {self.condition(1)}:"]
        lines += [*self.update(" " * 12), f"        super().{name}({names})"]
        return ["", *lines, "", "M = Variant"]


# True randomness gives the most varied models. A failing test prints the model's source.
models = st.randoms(use_true_random=True).map(lambda random: Writer(random).model())

__all__ = ["WRITTEN", "Writer", "models"]
