"""A generator of random statements, as model source code."""

from phrases import Phrases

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

AUGMENTED = ("+", "-", "*", "//", "%", "&", "|", "^")


class Statements(Phrases):
    """A generator of method bodies."""

    def block(self, depth, indent, *, loop=False, returns=None):
        lines, before = [], list(self.env)
        for _ in range(self.number(1, 2)):
            lines += self.statement(depth, indent, loop, returns)
        self.env = before
        return lines

    def statement(self, depth, indent, loop, returns):
        pad = " " * indent
        choice = self.number(0, 20)
        if choice == 18 and depth > 0:
            return self.match(depth, indent, loop, returns)
        if choice <= 1 and depth > 0:
            return self.branches(depth, indent, loop, returns)
        if choice <= 3 and depth > 0:
            return self.loop(depth, indent, returns)
        if choice == 4 and loop:
            return [f"{pad}if {self.condition(1)}:", f"{pad}    {self.pick(['break', 'continue'])}"]
        if choice == 5 and returns is not None and depth > 0:
            result = "" if returns == "nothing" else f" {self.value(returns, 2)}"
            return [f"{pad}if {self.condition(2)}:", f"{pad}    return{result}"]
        if choice == 6 and self.chance(20):
            reason = self.pick(["", ', "this must hold"'])
            return [f"{pad}assert {self.condition(2)} or {self.condition(1)}{reason}"]
        if choice == 7:
            locals_ = [(text, kind) for text, kind in self.env if text[0] == "l" and "." not in text]
            if locals_:
                name, kind = self.pick(locals_)
                if isinstance(kind, IntType) and self.chance(40):
                    return [f"{pad}{name} {self.pick(['+', '-', '*'])}= {self.integral(0)}"]
                return [f"{pad}{name} = {self.value(kind, 2)}"]
        if self.pure or choice <= 7:
            held = [kind for _, kind in self.env if not isinstance(kind, BagType | MessageType)]
            kind = self.pick([*self.scalars, self.entry, *held])
            text = self.value(kind, 2)
            name = self.fresh("l")
            if self.chance(10):
                other = self.pick(self.scalars)
                name, text = f"{name}, {self.fresh('l')}", f"({text}), ({self.value(other, 2)})"
                self.env.append((name.split()[1], other))
            self.env.append((name.split(",")[0], kind))
            return [f"{pad}{name} = {text}"]
        if choice == 8:
            return [self.guard(pad)]
        if choice <= 10 and self.network:
            message = self.pick(self.messages)
            verb = "discard" if self.form != "fifo" and self.chance(20) else "send"
            guard = f"if len(self.network) < 2:\n{pad}    " if self.chance(85) else ""
            return [f"{pad}{guard}self.network.{verb}({self.value(message, 2)})"]
        if choice == 11 and self.procedures:
            name, parameters, result = self.pick(self.procedures)
            call = f"self.{name}({', '.join(self.value(p, 1) for p in parameters)})"
            if result == "nothing" or self.chance(20):
                return [f"{pad}{call}"]
            held = self.fresh("l")
            self.env.append((held, result))
            return [f"{pad}{held} = {call}"]
        if choice == 19:
            return self.several(pad)
        if choice == 20:
            return self.taken_apart(pad) if self.chance(30) else self.taken_out(pad)
        return self.update(pad)

    def several(self, pad):
        """Return a tuple assignment or chained assignment to two state locations."""
        places = [place for place in (self.place() for _ in range(6)) if not isinstance(place[1], BagType)]
        if len(places) < 2:
            return self.update(pad)
        (one, kind), (other, second) = places[:2]
        if kind == second and self.chance(50):
            return [f"{pad}{one} = {other} = {self.value(kind, 2)}"]
        return [f"{pad}{one}, {other} = ({self.value(kind, 2)}), ({self.value(second, 2)})"]

    def taken_out(self, pad):
        """Return statements that pop an element from a sequence and store it."""
        places = [self.place() for _ in range(6)]
        sequences = [(place, kind) for place, kind in places if isinstance(kind, SeqType) and kind.max_len]
        if not sequences:
            return self.update(pad)
        place, kind = self.pick(sequences)
        guard = [f"{pad}require(len({place}) > 0)"] if self.chance(90) else []
        call = f"{place}.pop({self.pick(['', '0', '-1'])})"
        if self.chance(30):
            fitting = [target for target, other in places if other == kind.element]
            return [*guard, f"{pad}{self.pick(fitting or [self.fresh('l')])} = {call}"]
        name = self.fresh("l")
        self.env.append((name, kind.element))
        return [*guard, f"{pad}{name} = {call}"]

    def taken_apart(self, pad):
        """Return statements that unpack a two-element sequence or a table entry into two locals."""
        one, other = self.fresh("l"), self.fresh("l")
        sequences = [(text, kind) for text, kind in self.env if isinstance(kind, SeqType) and kind.max_len > 1]
        if sequences and self.chance(60):
            text, kind = self.pick(sequences)
            guard, kinds = f"len({text}) == 2", (kind.element, kind.element)
        else:
            key = f"{self.integral(0)}, {self.truth(0)}"
            text, guard, kinds = f"WAYS[{key}]", f"({key}) in WAYS", (IntType(0, 2), BoolType())
        self.env += zip((one, other), kinds, strict=True)
        return [*([f"{pad}require({guard})"] if self.chance(90) else []), f"{pad}{one}, {other} = {text}"]

    def match(self, depth, indent, loop, returns):
        """Return a `match` statement on a union value, or on one or two values that have literals."""
        if (ones := [(text, kind) for text, kind in self.env if isinstance(kind, UnionType)]) and self.chance(60):
            return self.match_types(*self.pick(ones), depth, indent, loop, returns)
        pad, fixed = " " * indent, [kind for kind in self.scalars if not isinstance(kind, NodeType)]
        kinds = [self.pick([*fixed, OptionType(self.color)]) for _ in range(self.number(1, 2))]
        lines = [f"{pad}match {', '.join(self.value(kind, 2) for kind in kinds)}:"]
        for _ in range(self.number(1, 3)):
            patterns = [self.pick([self.literal(kind), "_"]) for kind in kinds]
            if len(kinds) == 1:
                patterns = [" | ".join(self.literal(kinds[0]) for _ in range(self.number(1, 2)))]
            # Python rejects a case after an irrefutable pattern.
            all_free = {*patterns} == {"_"}
            guard = f" if {self.condition(1)}" if all_free or self.chance(20) else ""
            lines.append(f"{pad}    case {', '.join(patterns)}{guard}:")
            lines += self.block(depth - 1, indent + 8, loop=loop, returns=returns)
        if self.chance(60):
            name = self.fresh("c") if len(kinds) == 1 and self.chance(50) else "_"
            bound = [] if name == "_" else [(name, kinds[0])]
            body = self.within_scope(bound, lambda: self.block(depth - 1, indent + 8, loop=loop, returns=returns))
            lines += [f"{pad}    case {name}:", *body]
        return lines

    def match_types(self, text, kind, depth, indent, loop, returns):
        """Return a `match` statement on the alternatives of a union."""
        pad = " " * indent
        lines = [f"{pad}match {text}:"]
        for option in kind.options[: self.number(1, 3)]:
            bound = {name: (self.fresh("c"), field) for name, field in option.fields.items() if self.chance(50)}
            fields = ", ".join(f"{name}={local}" for name, (local, _) in bound.items())
            before = list(self.env)
            self.env += [*bound.values(), *([(text, option)] if "." not in text else [])]
            guard = f" if {self.condition(1)}" if self.chance(20) else ""
            lines.append(f"{pad}    case self.{option.name}({fields}){guard}:")
            lines += self.block(depth - 1, indent + 8, loop=loop, returns=returns)
            self.env = before
        return lines

    def guard(self, pad):
        """Return a `require` or `within` statement."""
        numbers = [text for text, kind in self.env if isinstance(kind, IntType) and text.startswith("self.v")]
        if numbers and self.chance(40):
            return f"{pad}within({self.pick(numbers)} < self.limit)"
        return f"{pad}{self.pick(['require', 'within'])}({self.condition(2)} or {self.condition(2)})"

    def branches(self, depth, indent, loop, returns):
        pad = " " * indent
        lines = [f"{pad}if {self.condition(2)}:", *self.block(depth - 1, indent + 4, loop=loop, returns=returns)]
        while self.chance(30):
            lines.append(f"{pad}elif {self.condition(2)}:")
            lines += self.block(depth - 1, indent + 4, loop=loop, returns=returns)
        if self.chance(50):
            lines += [f"{pad}else:", *self.block(depth - 1, indent + 4, loop=loop, returns=returns)]
        return lines

    def loop(self, depth, indent, returns):
        maps = [(text, kind) for text, kind in self.env if isinstance(kind, MapType)]
        if maps and self.chance(20):
            text, kind = self.pick(maps)
            names = [(self.fresh("k"), kind.key_type), (self.fresh("v"), kind.value_type)]
            header = f"for {names[0][0]}, {names[1][0]} in {text}.items():"
        else:
            source, kind = self.elements(1)
            names = [(self.fresh("e"), kind)]
            header = f"for {names[0][0]} in {source}:"
        body = self.within_scope(names, lambda: self.block(depth - 1, indent + 4, loop=True, returns=returns))
        return [" " * indent + header, *body]

    def update(self, pad):
        """Return statements that modify the state."""
        place, kind = self.place()
        if isinstance(kind, OptionType) and isinstance(kind.of, SetType | SeqType) and self.chance(50):
            return self.change_of_optional(pad, place, kind.of)
        if self.stamp and kind in (self.stamp, OptionType(self.stamp)) and self.chance(60):
            return [f"{pad}{place} = self.Stamp.new()"]
        if self.stamp and isinstance(kind, SetType | BagType) and kind.element == self.stamp and self.chance(30):
            return [f"{pad}if len({place}) < 2:", f"{pad}    {place}.add(self.Stamp.new())"]
        if isinstance(kind, SetType) and self.chance(60):
            verb = self.pick(["add", "add", "discard", "|=", "-=", "&=", "^=", "clear"])
            if verb.endswith("="):
                return [f"{pad}{place} {verb} {self.value(kind, 1)}"]
            item = "" if verb == "clear" else self.value(kind.element, 2)
            if verb == "discard" and isinstance(kind.element, IntType) and self.chance(30):
                item = self.integral(1)
            guard = f"if len({place}) < {kind.capacity}:\n{pad}    " if kind.capacity and self.chance(80) else ""
            return [f"{pad}{guard}{place}.{verb}({item})"]
        if isinstance(kind, BagType):
            verb = self.pick(["add", "add", "discard", "clear"])
            guard = f"if len({place}) < {kind.capacity}:\n{pad}    " if self.chance(80) else ""
            return [f"{pad}{guard}{place}.{verb}({'' if verb == 'clear' else self.value(kind.element, 2)})"]
        if isinstance(kind, SeqType) and self.chance(60):
            return self.change_of_sequence(pad, place, kind)
        if isinstance(kind, IntType) and self.chance(50):
            other = self.integral(1)
            if self.chance(85):
                return [f"{pad}if {kind.lo} <= {place} + {other} <= {kind.hi}:", f"{pad}    {place} += {other}"]
            return [f"{pad}{place} {self.pick(AUGMENTED)}= {other}"]
        value = self.value(kind, 2)
        return [f"{pad}{place} = {value if value != place else self.value(kind, 2)}"]

    def change_of_optional(self, pad, place, kind):
        verb, item = self.pick(["add", "discard"]), self.value(kind.element, 1)
        guard = f"if {place} is not None" if self.chance(85) else "if True"
        if isinstance(kind, SeqType):
            verb, guard = "append", f"{guard} and len({place}) < {kind.max_len}"
        return [f"{pad}{guard}:", f"{pad}    {place}.{verb}({item})"]

    def change_of_sequence(self, pad, place, kind):
        verb = self.pick(["append", "append", "pop", "extend", "clear", "set", "+=", "insert", "remove"])
        if verb == "clear":
            return [f"{pad}{place}.clear()"]
        if verb in ("pop", "set"):
            index = self.pick(["-1", "0", "" if verb == "pop" else "0", self.integral(0)])
            guard = f"if len({place}):\n{pad}    " if self.chance(85) else ""
            action = f".pop({index})" if verb == "pop" else f"[{index}] = {self.value(kind.element, 1)}"
            return [f"{pad}{guard}{place}{action}"]
        if verb == "remove":
            item = self.value(kind.element, 1)
            guard = f"if {item} in {place}:\n{pad}    " if self.chance(85) else ""
            return [f"{pad}{guard}{place}.remove({item})"]
        guard = f"if len({place}) < {kind.max_len}:\n{pad}    " if self.chance(85) else ""
        if verb == "insert":
            return [f"{pad}{guard}{place}.insert({self.integral(1)}, {self.value(kind.element, 2)})"]
        if verb == "append":
            return [f"{pad}{guard}{place}.append({self.value(kind.element, 2)})"]
        items = self.value(kind, 1) + "[:1]"
        return [f"{pad}{guard}{place} += {items}" if verb == "+=" else f"{pad}{guard}{place}.extend({items})"]

    def place(self):
        """Return a random assignable location in the state, and its type."""
        name, kind = self.pick(self.variables)
        text = f"self.{name}"
        for _ in range(2):
            if isinstance(kind, MapType) and self.chance(75):
                text, kind = f"{text}[{self.value(kind.key_type, 1)}]", kind.value_type
            elif isinstance(kind, RecordType) and self.chance(75):
                name = self.pick(list(kind.fields))
                text, kind = f"{text}.{name}", kind.fields[name]
            elif isinstance(inside := getattr(kind, "of", kind), RecordType | UnionType) and self.chance(40):
                one = inside if isinstance(inside, RecordType) else self.pick(inside.options)
                fields = [(name, part) for name, part in one.fields.items() if isinstance(part, IntType | BoolType)]
                text, kind = (f"{text}.{fields[0][0]}", fields[0][1]) if fields else (text, kind)
        return text, kind
