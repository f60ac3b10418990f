"""IR → formulas over any number of nodes: what expressions mean there. A comprehension is a quantifier."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, assert_never

import z3

from quorate.analyses.prove.parameterized import sequences
from quorate.analyses.prove.parameterized.cardinality import Count, Group, as_number, compared, summed, things
from quorate.analyses.prove.parameterized.fifo_channels import queues_of
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.symbolic_parameters import LONG, Sizes
from quorate.analyses.prove.parameterized.unordered_comprehensions import Unordered
from quorate.analyses.prove.parameterized.values import (
    AnySequence,
    SentMessage,
    Value,
    each_kind,
    equal_terms,
    exists,
    for_all,
    fresh,
    merged,
    open_variables,
    replaced,
    term,
    under,
)
from quorate.compiler import ir
from quorate.compiler.lowering.conversion import converted
from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    BagType,
    IntType,
    MapType,
    MessageType,
    NodeType,
    NothingType,
    OptionType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.smt.statements import Executor
from quorate.smt.terms import Truth, and_, less, not_, operate, or_
from quorate.smt.values import CannotEncode, Maybe

COMPARISONS = {"lt": "gt", "gt": "lt", "le": "ge", "ge": "le", "eq": "eq"}
"""The comparisons between numbers, each with the one that says the same with its operands exchanged."""
Turn = tuple[list[Any], Truth, Any]
"""A turn of loops: the variables it is for, the condition that there is one, and how often it comes."""


class AnyEvaluator(Executor):
    """Evaluates expressions over unknown states of any number of nodes.

    Where a property may fail, it does not hold. `faults` has the conditions, with their own variables bound.
    """

    def __init__(self, world: World, system: ir.System, states: Sequence[list[Value]]) -> None:
        super().__init__(system, states)
        self.world, self.sizes = world, world.sizes
        self.turning = 0  # how many loops there are around the present piece of text

    def fail_if(self, condition: Truth, site: int) -> None:
        if condition is not False:
            here = and_(self.live(), condition)
            self.faults.append((site, exists(open_variables(here), here)))

    def plain(self, node: ir.Expr) -> Value:
        """A value that is kept somewhere, and so is no count."""
        return as_number(self.world, self.value(node))

    # -- statements, of helpers that an expression calls

    def statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Assign(slot, value):
                new, live = self.value(value), self.live()
                if slot in self.locals and live is not True:
                    new = merged(live, as_number(self.world, new), as_number(self.world, self.locals[slot]))
                self.locals[slot] = new
            case _:
                super().statement(node)

    def each(self, domain: ir.Domain) -> Iterator[tuple[Truth, Value]]:
        """The turns of a loop over a few known things, each with the condition that there is one."""
        for variables, there, item, times in self._domain(domain):
            if variables:
                raise CannotEncode("a `for` loop")
            if not isinstance(times, int) or times != 1:
                raise CannotEncode("a `for` loop over a bag")
            yield there, item

    # -- expressions

    def value(self, node: ir.Expr) -> Value:
        if isinstance(node, ir.Make):
            return tuple(self.plain(field) for field in node.fields)
        return super().value(node)

    def constant(self, node: ir.Const) -> Value:
        if node.source is not None and self.sizes.depends(node.source):
            return self.sizes.term(node.source)
        if isinstance(node.type, OptionType | NothingType):
            return Maybe(False, None)
        return self.world.of(node.type).literal(node.value)

    def choose(self, condition: ir.Expr, then: ir.Expr, otherwise: ir.Expr) -> Value:
        decided = self.value(condition)
        if isinstance(decided, bool):
            return self.value(then if decided else otherwise)
        with self.under(decided):
            first = self.value(then)
        with self.under(not_(decided)):
            second = self.value(otherwise)
        if isinstance(then.type, IntType) and _counts(first) and _counts(second):
            return _count(first).when(decided).plus(_count(second).when(not_(decided)))
        return merged(decided, as_number(self.world, first), as_number(self.world, second))

    def index(self, node: ir.Index) -> Value:
        whole, index = self.value(node.container), self.plain(node.index)
        if isinstance(node.container.type, MapType):
            return whole(index)
        return whole.at(self.place(whole, index, own_type(node.index), node.site))

    def place(self, whole: AnySequence, index: Any, kind: Type, site: int) -> Any:
        """A Python index as a place; a fault at the site when there is none."""
        place = sequences.position(whole, index, kind)
        self.fail_if(not_(sequences.within(whole, place)), site)
        return place

    # -- operators

    def operate(self, node: ir.Operate) -> Value:
        values = [self.value(argument) for argument in node.arguments]
        kind: Any = node.arguments[0].type if node.arguments else node.type
        if any(isinstance(value, Count) for value in values) and node.operator != "int":
            if node.operator in OPERATORS or node.operator in COMPARISONS:
                return self._counted(node, values)
            values = [as_number(self.world, value) for value in values]
        if node.operator in OPERATORS and not (isinstance(kind, SetType) or node.operator in ("int", "not")):
            return self._arithmetic(node, values)
        match node.operator:
            case "int":
                return Count((([], values[0], 1),))
            case "not":
                return not_(values[0])
            case "tag":
                return values[0].kind
            case "eq":
                return self.world.of(kind).equal(*values)
            case "contains":
                return self._there(kind, values[0], values[1])
            case "rank" if isinstance(kind, NodeType):
                return values[0]
            case "count" if isinstance(kind, SeqType | MapType):
                return self._among(kind, values[0], values[1])
            case "count":
                found = values[0](values[1])
                return found if isinstance(kind, BagType) else Count((([], found, 1),))
            case "len":
                return self._length(kind, values[0])
            case "full" if isinstance(kind.element, IntType):
                # the set may be converted to a wider element type
                return self.world.of(kind.element).inside
            case "full":
                return lambda item: True
            case "concat":
                return sequences.concatenated(*values)
            case "subset":
                shapes = self.world.of(kind.element).every()
                return and_(*(for_all(v, under(and_(c, values[0](x)), values[1](x))) for v, c, x in shapes))
            case "union" | "intersection" | "difference" if isinstance(node.type, SetType):
                a, b = values
                joined = {
                    "union": lambda x: or_(a(x), b(x)),
                    "intersection": lambda x: and_(a(x), b(x)),
                    "difference": lambda x: and_(a(x), not_(b(x))),
                }
                return joined[node.operator]
        raise CannotEncode(f"`{node.operator}` of {kind.describe()}")

    def _there(self, kind: Type, whole: Value, item: Value) -> Truth:
        if isinstance(kind, BagType):
            return less(0, whole(item))
        if isinstance(kind, SeqType | MapType):
            return compared(self.world, "ge", self._among(kind, whole, item), 1)
        return whole(item)

    def _among(self, kind: SeqType | MapType, whole: Value, item: Value) -> Count:
        """The number of times that something is in a sequence, or a message in a network that keeps its order."""
        if isinstance(kind, MapType):
            queue: Any = kind.value_type
            found = Count(())
            for here, message, _, waiting in queues_of(kind, whole, item):
                found = found.plus(self._among(queue, waiting, message).when(here))
            return found
        if isinstance(whole, Unordered):
            equal = self.world.of(kind.element).equal
            return Count(tuple((v, and_(c, equal(x, item)), copies) for v, c, x, copies in whole.elements(self.world)))
        place = fresh("place", z3.IntSort())
        same = self.world.of(kind.element).equal(whole.at(place), item)
        return Count((([place], and_(sequences.within(whole, place), same), 1),))

    def _length(self, kind: Any, whole: Value) -> Any:
        if isinstance(kind, SetType):
            return things([(v, and_(c, whole(x)), x) for v, c, x in self.world.of(kind.element).every()])
        if isinstance(kind, BagType):
            return Count(tuple((v, c, whole(x)) for v, c, x in self.world.of(kind.element).every()))
        if isinstance(kind, MapType):
            return Count(tuple((v, c, whole(x).length) for v, c, x in self.world.of(kind.key_type).every()))
        if isinstance(whole, Unordered):
            return Count(tuple((v, c, copies) for v, c, _, copies in whole.elements(self.world)))
        return whole.length

    def _counted(self, node: ir.Operate, values: list[Value]) -> Value:
        """An operator with a count among its operands."""
        operator = node.operator
        if operator == "add":
            if _counts(values[0]) and _counts(values[1]):
                return _count(values[0]).plus(_count(values[1]))
        elif operator == "mul" and any(isinstance(value, int) and value > 0 for value in values):
            by, count = sorted(values, key=lambda value: isinstance(value, Count))
            return count.multiplied(by)
        elif operator in COMPARISONS:
            a, b = values
            if not isinstance(a, Count):
                a, b, operator = b, a, COMPARISONS[operator]
            if not isinstance(b, Count):
                return compared(self.world, operator, a, b)
        numbers = [as_number(self.world, value) for value in values]
        return equal_terms(*numbers) if operator == "eq" else self._arithmetic(node, numbers)

    def _arithmetic(self, node: ir.Operate, values: list[Value]) -> Value:
        row = OPERATORS[node.operator]
        known = [value for value in values if isinstance(value, int)]
        if row.bitwise and len(known) < len(values):
            raise CannotEncode(f"`{row.symbol}` looks at the bits of a number")
        if row.partial is not None:
            undefined = less(values[1], 0) if row.partial == "shift" else equal_terms(values[1], 0)
            self.fail_if(undefined, node.site or 0)
            if undefined is True:
                return 0
        if len(known) == len(values):
            return row.python(*values)
        return operate(node.operator, [*map(term, values)], 0, 0)

    # -- conversions and values with parts

    def convert(self, value: Value, source: Type, target: Type, site: int) -> Value:
        if source == target:
            return value
        match source, target:
            case OptionType(), OptionType():
                if value.value is None or isinstance(source.of, NothingType):
                    return Maybe(value.present, None)
                with self.under(value.present):
                    return Maybe(value.present, self.convert(value.value, source.of, target.of, site))
            case _, OptionType():
                return Maybe(True, as_number(self.world, self.convert(value, source, target.of, site)))
            case OptionType(), _:
                self.fail_if(not_(value.present), site)
                if value.value is None:
                    return self.world.of(target).unknown(f"nothing at {site}")
                return self.convert(value.value, source.of, target, site)
            case IntType(), IntType():
                if isinstance(value, Count) and self.sizes.includes(target, source):
                    return value
                value = as_number(self.world, value)
                self.fail_if(self.sizes.outside(value, source, target), site)
                return value
            case UnionType(), MessageType():
                position = source.position(target.name)
                found = next(((here, fields) for here, place, fields in each_kind(value) if place == position), None)
                self.fail_if(True if found is None else not_(found[0]), site)
                return self.world.of(target).unknown(f"nothing at {site}") if found is None else found[1]
            case MessageType(), UnionType():
                return SentMessage(next(i for i, one in enumerate(target.options) if one.name == source.name), value)
        raise CannotEncode(f"{source.describe()} where {target.describe()} is needed")

    def display(self, node: ir.Display) -> Value:
        kind = node.type
        items = [self.plain(element) for element in node.elements]
        if isinstance(kind, SeqType):
            return self.world.of(kind).row(items)
        assert isinstance(kind, SetType)
        return lambda x: or_(*(self.world.of(kind.element).equal(x, item) for item in items))

    def slice(self, node: ir.Slice) -> Any:
        whole = self.value(node.sequence)
        first, last = (
            None if bound is None else sequences.clamped(whole, self.plain(bound), own_type(bound))
            for bound in (node.start, node.stop)
        )
        return sequences.sliced(whole, first, last)

    # -- comprehensions

    def turns(self, loops: tuple[ir.Loop, ...]) -> Iterator[Turn]:
        """The turns of nested loops, one for each shape of what they range over. Their locals are set meanwhile."""
        if not loops:
            yield [], True, 1
            return
        loop, outer = loops[0], dict(self.locals)
        for variables, there, item, times in self._domain(loop.domain):
            self.locals = {**outer, loop.slot: item}
            self.turning += 1
            depth = len(self.path)
            self.path.append(there)
            for let in loop.lets:
                self.locals[let.slot] = self.value(let.value)
            wanted = [there]
            for condition in loop.conditions:
                wanted.append(self.value(condition))
                self.path.append(wanted[-1])
            for more, also, often in self.turns(loops[1:]):
                if isinstance(times, int) and times == 1:
                    often_here = often
                elif isinstance(often, int) and often == 1:
                    often_here = times
                else:
                    raise CannotEncode("loops over two bags")
                yield [*variables, *more], and_(*wanted, also), often_here
            del self.path[depth:]
            self.turning -= 1
        self.locals = outer

    def _domain(self, domain: ir.Domain) -> Iterator[tuple[list[Any], Truth, Value, Any]]:
        """The domain of a loop: variables, the condition that a value is there, the value, and how often it is."""
        match domain:
            case ir.AllOf(kind):
                if not _is_enumerable(self.world, kind):
                    raise CannotEncode(f"a loop over all values of {kind.describe()}")
                yield from ((v, c, x, 1) for v, c, x in self.world.of(kind).every())
            case ir.Range(_, start, stop):
                number = fresh("turn", z3.IntSort())
                first, last = self.plain(start), self.plain(stop)
                yield [number], and_(not_(less(number, first)), less(number, last)), number, 1
            case ir.Elements(_, container, option):
                yield from self._elements(container.type, self.value(container), option)
            case _:
                assert_never(domain)

    def _elements(self, kind: Any, whole: Value, option: int | None) -> Iterator[tuple[list[Any], Truth, Value, Any]]:
        if isinstance(whole, Unordered):
            yield from whole.elements(self.world)
            return
        if isinstance(kind, SeqType) and isinstance(whole.length, int):
            # nothing would lead z3 to a variable for the place
            yield from (([], True, whole.at(place), 1) for place in range(whole.length))
            return
        if isinstance(kind, SeqType):
            place = fresh("place", z3.IntSort())
            yield [place], sequences.within(whole, place), whole.at(place), 1
            return
        queue: Any = kind.value_type if isinstance(kind, MapType) else kind
        element = queue.element
        for variables, there, item in self.world.of(element if option is None else element.options[option]).every():
            message = item if option is None else SentMessage(option, item)
            if isinstance(kind, MapType):
                [([place], waits, _)] = self._among(kind, whole, message).groups
                yield [*variables, place], and_(there, waits), item, 1
                continue
            held = whole(message)
            if isinstance(kind, BagType):
                yield variables, and_(there, less(0, held)), item, held
            else:
                yield variables, and_(there, held), item, 1

    def fold(self, node: ir.Fold) -> Value:
        kind: Any = node.type
        match node.kind:
            case "any":
                return or_(
                    *(exists(v, and_(there, self.value(node.element))) for v, there, _ in self.turns(node.loops))
                )
            case "all":
                return and_(
                    *(for_all(v, under(there, self.value(node.element))) for v, there, _ in self.turns(node.loops))
                )
            case "sum":
                return self._sum(node)
            case "min" | "max":
                return self._extreme(node)
            case "set" if (same := _in_another_type(self.sizes, node)) is not None:
                return self.value(same)
            case "set" if isinstance(kind, SetType):
                made = [(v, there, self.plain(node.element)) for v, there, _ in self.turns(node.loops)]
                return lambda x: or_(*(exists(v, and_(c, self.world.of(kind.element).equal(e, x))) for v, c, e in made))
            case "map":
                return self._map(node)
            case "seq":
                return self._listed(node)
        raise CannotEncode(f"{kind.describe()} is made")

    def _listed(self, node: ir.Fold) -> AnySequence | Unordered:
        """Encode a list comprehension. It keeps its order if it maps each element of a sequence or range."""
        (loop, *others), size = node.loops, self.sizes
        if others or loop.conditions:
            return self._unordered(node)
        match loop.domain:
            case ir.Range(_, start, stop):
                first, last = self.plain(start), self.plain(stop)
            case ir.Elements(_, container) if isinstance(container.type, SeqType):
                source = self.value(container)
                if isinstance(source, Unordered):
                    return self._unordered(node)
                first, last = 0, source.length
                most = node.type.max_len  # type: ignore[attr-defined]
                if most < min(container.type.max_len, LONG):
                    self.fail_if(less(most, last), node.site)
            case ir.AllOf(IntType() as kind):
                first, last = size.term(kind.ends[0]), sequences.plus(size.term(kind.ends[1]), 1)
            case ir.AllOf(NodeType(symmetric=False) as kind):
                first, last = 0, size.size(kind)
            case _:
                return self._unordered(node)
        made = [(variables, self.plain(node.element)) for variables, _, _ in self.turns(node.loops)]
        if not any(variables for variables, _ in made):
            row: AnySequence = self.world.of(node.type).row([element for _, element in made])
            return row
        [([place], element)] = made
        length = sequences.minus(last, first)

        def found(at: Any) -> Value:
            return replaced(element, [(place, term(sequences.plus(at, first)))])

        return AnySequence(merged(less(length, 0), 0, length), found)

    def _unordered(self, node: ir.Fold) -> Unordered:
        return Unordered(tuple((v, there, self.plain(node.element), n) for v, there, n in self.turns(node.loops)))

    def _sum(self, node: ir.Fold) -> Value:
        groups: list[Group] = []
        numbers = []
        for variables, there, times in self.turns(node.loops):
            element = self.value(node.element)
            if not _counts(element):
                numbers.append(summed(self.world, variables, there, as_number(self.world, element) * times))
                continue
            groups += _count(element).summed_over(variables, there, times)
        found = Count(tuple(groups))
        return sum(numbers, as_number(self.world, found)) if numbers else found

    def _map(self, node: ir.Fold) -> Value:
        made = [(v, self.plain(node.element)) for v, _, _ in self.turns(node.loops)]
        if len(made) != 1 or len(made[0][0]) != 1:
            raise CannotEncode("a map whose keys are no nodes or numbers is made")
        [([key], value)], kind = made, node.loops[0].domain.type

        def at(other: Value) -> Value:
            match list(self.world.of(kind).cases(other)):
                case [(_, _, [part])]:
                    return replaced(value, [(key, part)])
            raise CannotEncode(f"a dict comprehension over {kind.describe()}")

        return at

    def _extreme(self, node: ir.Fold) -> Any:
        """The greatest or least of some numbers: a new number, known by what is true of it. Of finitely many there is
        one. It depends on every variable that is bound around it."""
        best, is_least = fresh("best", z3.IntSort()), node.kind == "min"
        reached, some, bounds = [], [], []
        is_optional = isinstance(node.type, OptionType)  # with a default that may be None
        for variables, there, _ in self.turns(node.loops):
            value = self.plain(node.element).value if is_optional else self.plain(node.element)
            beyond = less(value, best) if is_least else less(best, value)
            reached.append(exists(variables, and_(there, equal_terms(best, value))))
            some.append(exists(variables, there))
            bounds.append(for_all(variables, under(there, not_(beyond))))
        nothing = not_(or_(*some))
        if node.default is None:
            self.fail_if(nothing, node.site)
        default = None if node.default is None else self.plain(node.default)
        reached.append(nothing if default is None or is_optional else and_(nothing, equal_terms(best, default)))
        extreme = self.world.described(best, and_(or_(*reached), *bounds))
        return merged(nothing, default, Maybe(True, extreme)) if is_optional else extreme


def own_type(node: ir.Expr) -> Type:
    """The type of an index before the compiler made it one of any integer."""
    return own_type(node.value) if isinstance(node, ir.Convert) else node.type


def _counts(value: Any) -> bool:
    """Whether a value can be part of a count."""
    return isinstance(value, Count) or (isinstance(value, int) and not isinstance(value, bool) and value >= 0)


def _count(value: Any) -> Count:
    return value if isinstance(value, Count) else Count((), value)


def _is_enumerable(world: World, kind: Type) -> bool:
    """Return whether a quantifier over a type ranges over its values only.

    The sort of a map, bag or long sequence also has elements whose contents are out of range.
    """
    if isinstance(kind, MapType | BagType) or (isinstance(kind, SeqType) and not world.of(kind).is_short):
        return False
    return all(_is_enumerable(world, part) for part in kind.parts)


def _in_another_type(sizes: Sizes, node: ir.Fold) -> ir.Expr | None:
    """The collection that a comprehension only has in another type, if that is the same function of its elements."""
    whole, kind = converted(node), node.type
    if whole is None or type(whole.type) is not type(kind):
        return None
    return whole if _same_parts(sizes, whole.type.element, kind.element) else None  # type: ignore[attr-defined]


def _same_parts(sizes: Sizes, source: Type, target: Type) -> bool:
    """Whether values of two types are the same terms, without a look at their range."""
    if source == target or isinstance(source, NothingType):
        return True
    return isinstance(source, IntType) and isinstance(target, IntType) and sizes.includes(target, source)
