"""A generator of random models that also use iterators, `sorted`, `next`, mixed tuples, set methods and Counters.

It extends `programs.Writer`, whose seeded models other tests rely on.
"""

from phrases import ORDER
from programs import Writer

from quorate.language.types import BoolType, IntType, OptionType, SeqType, SetType


class BuiltinWriter(Writer):
    def elements(self, depth):
        source, kind = super().elements(depth)
        if self.chance(50):
            return source, kind
        if self.chance(20):
            step = self.pick(["2", "-1", "-3", f"({self.integral(0)} % 5 - 2)"])
            return f"range({self.integral(0)} % 4, {self.number(-1, 3)}, {step})", IntType(-3, 10)
        name = self.fresh("w")
        other = super().elements(0)[0]
        key = self.within_scope([(name, kind)], self.sort_key)
        choices = [
            f"reversed(list({source}))",
            f"sorted({source}, key=lambda {name}: {key}, reverse={self.chance(50)})",
            f"[{name} for {name}n, {name} in enumerate({source}, {self.number(0, 1)}) if {name}n != 1]",
            f"[{name} for {name}, _ in zip({source}, {other})]",
            f"[{name}[1] for {name} in enumerate({source})][::-1]",
        ]
        if isinstance(kind, IntType):
            choices.append(f"sorted({source})")
        return self.pick(choices), kind

    def sort_key(self):
        return self.pick([self.integral(0), f"({self.integral(0)} % 2, {self.truth(0)})"])

    def integral(self, depth):
        if depth <= 0 or self.chance(80):
            return super().integral(depth)
        if self.chance(30):
            return f"divmod({self.integral(depth - 1)}, {self.pick([3, -2, self.integral(0)])})[{self.number(0, 1)}]"
        options = [text for text, kind in self.env if isinstance(kind, OptionType) and isinstance(kind.of, IntType)]
        if self.chance(30):
            return f"({self.pick([*options, self.integral(0)])} or {self.integral(depth - 1)})"
        generator = self.comprehension(depth, lambda: self.integral(depth - 2), "({})")
        return f"next({generator}, {self.integral(0)})" if self.chance(85) else f"next({generator})"

    def condition(self, depth):
        options = [text for text, kind in self.env if isinstance(kind, OptionType) and kind.of != self.stamp]
        return self.pick(options) if options and self.chance(25) else super().condition(depth)

    def truth(self, depth):
        if depth <= 0 or self.chance(85):
            text = super().truth(depth)
            return text.replace(".issubset(", ".isdisjoint(") if ".issubset(" in text and self.chance(50) else text
        kinds = [self.small, self.pick([self.rank, BoolType(), self.small])]
        left, right = (", ".join(self.value(kind, depth - 1) for kind in kinds) for _ in range(2))
        return f"({self.pick(['({})', '[({})][0]']).format(left)} {self.pick(ORDER)} ({right}))"

    def set_of(self, kind, depth):
        if not self.hashable(kind.element) or self.chance(60):
            return super().set_of(kind, depth)
        method = self.pick(["union", "intersection", "difference", "symmetric_difference"])
        return f"{self.value(kind, depth - 1)}.{method}({self.iterable(kind, depth - 1)})"

    def iterable(self, kind, depth):
        return self.value(self.pick([kind, SeqType(kind.element, 2)]), depth)

    def update(self, pad):
        place, kind = self.place()
        if isinstance(kind, SetType) and self.hashable(kind.element):
            method = self.pick(["update", "intersection_update", "difference_update", "symmetric_difference_update"])
            return [f"{pad}{place}.{method}({self.iterable(kind, 1)})"]
        if isinstance(kind, SeqType) and self.chance(30):
            methods = ["reverse", "sort"] if isinstance(kind.element, IntType) else ["reverse"]
            return [f"{pad}{place}.{self.pick(methods)}()"]
        if hasattr(kind, "key_type") and self.chance(30):
            return [
                f"{pad}{place} = dict.fromkeys({self.domain_text(kind.key_type)}, {self.value(kind.value_type, 1)})"
            ]
        return super().update(pad)


class CounterWriter(Writer):
    """A writer whose integers often come from a Counter."""

    def model(self):
        return f"from collections import Counter\n{super().model()}"

    def integral(self, depth):
        if depth <= 0 or self.chance(50):
            return super().integral(depth)
        items = [self.integral(0) for _ in range(self.number(1, 4))]
        counter = f"Counter([{', '.join(items)}])"
        uses = [
            f"{counter}.total()",
            f"{counter}.most_common(1)[0][{self.number(0, 1)}]",
            f"{counter}[{self.integral(0)}]",
            f"max({counter}.values())",
            f"len({counter})",
        ]
        return self.pick(uses)
