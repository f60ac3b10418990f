"""What formulas over any number of nodes mean at one size: each symbol has a meaning, and quantifiers go through all
there is. No solver takes part.

Numbers are gone through from `LEAST` to `MOST`, and those around the ones that are in the state or in a formula.
"""

import functools
import itertools
import operator
from collections import Counter

import z3

from quorate.compiler.build import Build
from quorate.formulas.terms import or_, truth
from quorate.formulas.values import CannotEncode, Maybe
from quorate.language.params import resolve
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NetworkType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    UnionType,
)
from quorate.questions.prove.any_number.asker import AnyAsker
from quorate.questions.prove.any_number.sequences import listed
from quorate.questions.prove.any_number.values import SentMessage, each_kind
from quorate.questions.prove.any_number.whole_kinds import HOW_OFTEN

LEAST, MOST = -3, 12
MOST_VALUES = 100
MOST_ELEMENTS = 400
MOST_ASKED = 200_000
"""The most parts of formulas that are looked at in one state."""
OPERATIONS = {
    z3.Z3_OP_ADD: lambda *numbers: sum(numbers),
    z3.Z3_OP_SUB: lambda first, *rest: first - sum(rest),
    z3.Z3_OP_MUL: lambda *numbers: functools.reduce(operator.mul, numbers),
    z3.Z3_OP_UMINUS: operator.neg,
    # what z3 makes of zero is of no interest: such a step or property fails
    z3.Z3_OP_IDIV: lambda x, y: 0 if y == 0 else x // y if y > 0 else -(x // -y),
    z3.Z3_OP_MOD: lambda x, y: 0 if y == 0 else x % abs(y),
    z3.Z3_OP_LE: operator.le,
    z3.Z3_OP_LT: operator.lt,
    z3.Z3_OP_GE: operator.ge,
    z3.Z3_OP_GT: operator.gt,
    z3.Z3_OP_EQ: operator.eq,
    z3.Z3_OP_IFF: operator.eq,
    z3.Z3_OP_XOR: operator.ne,
    z3.Z3_OP_NOT: operator.not_,
    z3.Z3_OP_DISTINCT: lambda *values: len(set(values)) == len(values),
}


MOST_ELEMENTS = 10_000
"""So many possible elements of a set are gone through."""


class TooManyValuesError(Exception):
    """There are too many values to go through."""


class Structure:
    """The formulas of a model at its own parameters, in one native state after the other."""

    def __init__(self, model, properties=None):
        self.model = model
        self.free = [name for name, one in model.parameters().items() if one.choices is None]
        listed_ones = [*model.model_properties(), *model.model_lemmas()] if properties is None else properties
        self.properties = [prop for prop in listed_ones if prop.kind in ("invariant", "step_invariant")]
        self.asker = AnyAsker(Build(model), self.properties, self.free)
        self.world, self.sizes = self.asker.world, self.asker.world.sizes
        self.kinds = {kind.describe(): kind for kind in self._nodes(model)}
        self.tables, self.perhaps, self.known = {}, {}, {}
        self.meanings, self.wholes, self.told = {}, {}, set()
        self.written, self.numbers = set(), []
        self.taken, self.later = None, {}

    @staticmethod
    def _nodes(model):
        """The node types of a model at its parameters."""
        todo, found = [*model.types.values(), *model.variables.values()], []
        while todo:
            kind = todo.pop()
            match kind:
                case NodeType():
                    found.append(kind)
                case MapType():
                    todo += [kind.key_type, kind.value_type]
                case SetType() | SeqType() | BagType():
                    todo.append(kind.element)
                case OptionType():
                    todo.append(kind.of)
                case RecordType():
                    todo += kind.fields.values()
                case UnionType():
                    todo += kind.options
                case NetworkType():
                    todo.append(kind.contents)
        return found

    @staticmethod
    def has_none(formula):
        """Whether something has no formula."""
        try:
            formula()
        except CannotEncode:
            return True
        return False

    # -- a state

    def at(self, state, unknown=None):
        """Let the unknown state before a step be a native one."""
        self.tables, self.perhaps, self.known, self.told = {}, {}, {}, set()
        for (name, kind), value in zip(self.model.variables.items(), unknown or self.asker.before, strict=True):
            self._is(kind, value, state[name])
        self.count_on()

    def count_on(self):
        """Note the numbers to go through, in the list that all formulas have."""
        held = {n for table in self.tables.values() for keys, n in table.items() for n in (*keys, n) if table[keys]}
        near = {n + more for n in held | self.written if type(n) is int and abs(n) < 1000 for more in (-1, 0, 1)}
        self.numbers[:] = sorted({*range(LEAST, MOST), *near})
        self.known = {}

    def given(self, number, arguments):
        """Let the arguments of an action be native values."""
        action = self.asker.system.actions[number]
        declared = next((one for one in self.model.actions if one.name == action.name), None)
        for choice in action.choices:
            symbol = self.world.of(choice.domain.type).unknown(f"{action.name} {number}.{choice.name}")
            native = arguments[choice.name]
            # the type as it is at this size; a message has its own
            kinds = {} if declared is None else declared.arguments
            self._is(kinds.get(choice.name) or native._type, symbol, native)
        self.count_on()

    def _is(self, kind, symbol, native):
        """Let a symbol stand for a native value; None for any."""
        if isinstance(kind, SetType | BagType) and kind.element.cardinality > MOST_ELEMENTS:
            raise TooManyValuesError
        match kind:
            case NetworkType():
                self._is(kind.contents, symbol, native)
            case MapType():
                for key in kind.key_type.values():
                    self._is(kind.value_type, symbol(self.literal(kind.key_type, key)), native and native[key])
            case SetType() | BagType() if kind.element.cardinality > MOST_ELEMENTS:
                raise TooManyValuesError(kind)
            case SetType():
                for item in kind.element.values():
                    self._is(
                        BoolType(), symbol(self.literal(kind.element, item)), native is not None and item in native
                    )
            case BagType():
                often = Counter(native)
                for item in kind.element.values():
                    self._is(HOW_OFTEN, symbol(self.literal(kind.element, item)), often[item])
            case SeqType():
                items = () if native is None else tuple(native)
                self._is(IntType(0, kind.max_len), symbol.length, len(items))
                for place in range(MOST):
                    self._is(kind.element, symbol.at(place), items[place] if place < len(items) else None)
            case OptionType():
                self._is(BoolType(), symbol.present, native is not None)
                self._is(kind.of, symbol.value, native)
            case RecordType():
                parts = (None,) * len(kind.fields) if native is None else native._items
                for part, value, item in zip(kind.fields.values(), symbol, parts, strict=True):
                    self._is(part, value, item)
            case UnionType():
                place = 0 if native is None else kind.position(native._type.name)
                self._is(IntType(0, len(kind.options) - 1), symbol.kind, place)
                for number, option in enumerate(kind.options):
                    self._is(option, symbol.options[number], native if number == place else None)
            case _:
                value = kind.unrank(0) if native is None else native
                if not z3.is_ast(symbol):
                    return
                arguments = tuple(self.value(argument) for argument in symbol.children())
                self.tables.setdefault(symbol.decl().name(), {})[arguments] = self.plain(kind, value)

    @staticmethod
    def plain(kind, native):
        """A native scalar as it is here."""
        return native.index if isinstance(kind, NodeType) else native.name if isinstance(kind, EnumType) else native

    def literal(self, kind, native):
        """A native value as one of the formulas."""
        match kind:
            case NodeType(symmetric=True):
                return z3.Const(f"node {native.index}", self.world.of(kind).sort())
            case NodeType():
                return native.index
            case EnumType():
                return self.world.of(kind).literal(kind.rank(native))
            case OptionType():
                return Maybe(False, None) if native is None else Maybe(True, self.literal(kind.of, native))
            case RecordType():
                return tuple(self.literal(*pair) for pair in zip(kind.fields.values(), native._items, strict=True))
            case UnionType():
                place = [option.name for option in kind.options].index(native._type.name)
                return SentMessage(place, self.literal(kind.options[place], native))
            case SeqType():
                return listed([self.literal(kind.element, item) for item in native])
            case SetType():
                inside = [self.literal(kind.element, item) for item in native]
                return lambda item: or_(*(self.world.of(kind.element).equal(item, one) for one in inside))
            case MapType():
                cells = [
                    (self.literal(kind.key_type, k), self.literal(kind.value_type, native[k])) for k in kind.key_type
                ]
                return lambda key: self.world.of(kind).looked_up(cells, key)
        return native

    # -- formulas

    def value(self, term):
        """What a formula or term is."""
        if not z3.is_ast(term):
            return term
        written = len(self.written)
        meant, _ = self.meaning(term)
        if len(self.written) > written:
            self.count_on()
        return meant(())

    def meaning(self, term):
        """A function from the variables that are bound around a term to its value, and how many of them it needs."""
        if term.get_id() not in self.meanings:
            # the term is kept, so that no other gets its number
            self.meanings[term.get_id()] = term, self._meaning(term)
        return self.meanings[term.get_id()][1]

    def _meaning(self, term):
        if z3.is_var(term):
            place = z3.get_var_index(term) + 1
            return lambda bound: bound[-place], place
        if z3.is_quantifier(term):
            domains = [self.domain(term.var_sort(number)) for number in range(term.num_vars())]
            (body, depth), sign = self.meaning(term.body()), term.is_forall()

            def quantified(bound):
                for values in itertools.product(*domains):
                    if body((*bound, *values)) != sign:
                        return not sign
                return sign

            return self._kept(quantified, max(0, depth - len(domains)))
        parts = [self.meaning(part) for part in term.children()]
        depth = max((depth for _, depth in parts), default=0)
        return self._kept(self._operation(term, [part for part, _ in parts]), depth)

    def _kept(self, function, depth):
        """A function that remembers what it said in this state, by the variables that it needs."""
        key = object()

        def kept(bound):
            place = key, bound[-depth:] if depth else ()
            if place not in self.known:
                if len(self.known) > MOST_ASKED:
                    raise TooManyValuesError
                self.known[place] = function(bound)
            return self.known[place]

        return kept, depth

    def _operation(self, term, parts):
        operation = term.decl().kind()
        match operation:
            case z3.Z3_OP_TRUE | z3.Z3_OP_FALSE:
                return lambda bound: operation == z3.Z3_OP_TRUE
            case z3.Z3_OP_ANUM:
                number = term.as_long()
                self.written.add(number)
                return lambda bound: number
            case z3.Z3_OP_AND:
                return lambda bound: all(part(bound) for part in parts)
            case z3.Z3_OP_OR:
                return lambda bound: any(part(bound) for part in parts)
            case z3.Z3_OP_IMPLIES:
                return lambda bound: not parts[0](bound) or parts[1](bound)
            case z3.Z3_OP_ITE:
                return lambda bound: parts[1 if parts[0](bound) else 2](bound)
            case z3.Z3_OP_DT_CONSTRUCTOR:
                name = term.decl().name()
                return lambda bound: name
            case z3.Z3_OP_UNINTERPRETED:
                function = term.decl()
                return lambda bound: self.symbol(function, tuple(part(bound) for part in parts))
        meant = OPERATIONS[operation]
        return lambda bound: meant(*(part(bound) for part in parts))

    def whole(self, sort):
        """The native values of a map, set or sequence that is part of something."""
        if sort.name() not in self.wholes:
            kind = self.world.wholes[sort.name()]
            known = self.wholes[sort.name()] = list(itertools.islice(self.at_size(kind).values(), MOST_VALUES + 1))
            if len(known) > MOST_VALUES:
                raise TooManyValuesError(sort)
        for number, native in enumerate(self.wholes[sort.name()]):
            kind = self.world.wholes[sort.name()]
            symbol = self.world.of(kind).contents(z3.Const(f"whole {number}", sort))
            if (sort.name(), number) not in self.told:
                self.told.add((sort.name(), number))
                self._is(self.at_size(kind), symbol, native)
        return self.wholes[sort.name()]

    def at_size(self, kind):
        """A type of the formulas as it is at the size of the model."""
        match kind:
            case MapType():
                return MapType(self.at_size(kind.key_type), self.at_size(kind.value_type))
            case SetType():
                return SetType(self.at_size(kind.element))
            case SeqType():
                return SeqType(self.at_size(kind.element), kind.max_len)
            case OptionType():
                return OptionType(self.at_size(kind.of))
            case RecordType():
                fields = {name: self.at_size(part) for name, part in kind.fields.items()}
                return type(kind)(**fields).named(kind.name)
            case UnionType():
                return UnionType(tuple(map(self.at_size, kind.options)))
            case NodeType():
                return self.kinds[kind.describe()]
            case IntType():
                least, most = (resolve(end, self.model.parameters_in_use) for end in kind.ends)
                return IntType(least, most)
        return kind

    def domain(self, sort):
        """All there is of a sort."""
        if sort == z3.BoolSort():
            return [False, True]
        if sort == z3.IntSort():
            return self.numbers
        if sort.kind() == z3.Z3_DATATYPE_SORT:
            return [sort.constructor(number).name() for number in range(sort.num_constructors())]
        if sort.name() in self.kinds:
            return range(self.kinds[sort.name()].n)
        if sort.name() in self.world.wholes:
            return range(len(self.whole(sort)))
        [node] = [node for (node, _), (_, member, _) in self.world._quorums.items() if member.domain(0) == sort]
        nodes = range(self.kinds[node.describe()].n)
        return [frozenset(group) for size in range(len(nodes) + 1) for group in itertools.combinations(nodes, size)]

    def symbol(self, function, arguments):
        """The meaning of a symbol."""
        name = function.name()
        if name in self.tables:
            known = self.tables[name]
            return known[arguments] if arguments in known else next(iter(known.values()))
        if name.endswith("!") and name[:-1] in self.free:
            return self.model.parameters_in_use[name[:-1]]
        if name.startswith(("node ", "whole ")):
            return int(name.split()[1])
        for least, member, is_one in self.world._quorums.values():
            if function == member:
                return arguments[1] in arguments[0]
            if function == is_one:
                return len(arguments[0]) >= self.value(least)
        for claim, described in self.world._described.values():
            if function == described:
                return self._described(claim, described, arguments)
        if name in self.world.totals.known:
            return self.total(self.world.totals.known[name])
        if name.startswith("known "):
            return True
        if name.startswith("perhaps"):
            return self.perhaps.setdefault(name, False)
        return {z3.BoolSort(): False, z3.IntSort(): 0}.get(function.range(), 0)

    def total(self, total):
        """The sum over all there is of some sorts."""
        names = [f"?{place}" for place in range(len(total.sorts))]
        share = total.share(*map(z3.Const, names, total.sorts))
        tables, known, found = self.tables, self.known, 0
        for values in itertools.product(*map(self.domain, total.sorts)):
            told = {name: {(): value} for name, value in zip(names, values, strict=True)}
            self.tables, self.known = tables | told, {}
            found += self.value(share)
        self.tables, self.known = tables, known
        return found

    def _described(self, claim, described, arguments):
        """The number that a claim describes, if there is one within the numbers that are gone through."""
        tables, known = self.tables, self.known
        for number in self.domain(described.range()):
            values = {f"?{place}": {(): value} for place, value in enumerate((number, *arguments))}
            self.tables, self.known = tables | values, {}
            found = self.value(claim)
            self.tables, self.known = tables, known
            if found:
                return number
        return 0

    # -- comparisons

    def agrees(self, kind, term, native):
        """Whether a value of the formulas is a native one."""
        match kind:
            case NetworkType():
                return self.agrees(kind.contents, term, native)
            case MapType():
                keys = kind.key_type.values()
                return all(self.agrees(kind.value_type, term(self.literal(kind.key_type, k)), native[k]) for k in keys)
            case SetType():
                items = kind.element.values()
                return all(self.value(term(self.literal(kind.element, item))) == (item in native) for item in items)
            case BagType():
                often = Counter(native)
                return all(self.value(term(self.literal(kind.element, i))) == often[i] for i in kind.element.values())
            case SeqType():
                items = tuple(native)
                return self.value(term.length) == len(items) and all(
                    self.agrees(kind.element, term.at(place), item) for place, item in enumerate(items)
                )
            case OptionType():
                if self.value(term.present) != (native is not None):
                    return False
                return native is None or self.agrees(kind.of, term.value, native)
            case UnionType():
                found = [(place, fields) for here, place, fields in each_kind(term) if self.value(here)]
                [(place, fields)] = found
                return kind.options[place].name == native._type.name and self.agrees(native._type, fields, native)
            case RecordType():
                parts = zip(kind.fields.values(), term, native._items, strict=True)
                return all(self.agrees(*part) for part in parts)
        return self.value(term) == self.plain(kind, native)

    def untrue_facts(self):
        """What the formulas take for granted of a state or a step, and is not so."""
        # there is a whole for each claim, also of parts that are beyond their types, and those are not gone through
        described = (one for _, one in self.world._described.values() if one.range() == z3.IntSort())
        given = {*self.tables, *(one.name() for one in described)}
        given |= self.world.totals.known.keys()
        given |= {part.name() for _, *parts in self.world._quorums.values() for part in parts}
        taken = [*map(truth, self.sizes.assumptions), *self.world.seldom.values()]
        taken += [fact for about, fact in self.world._facts if about <= given]
        return [fact for fact in taken if not self.value(fact)]

    @staticmethod
    def takes(action, transition):
        """Whether an action receives what a native step does: there is one for each kind of message that is lost."""
        kinds = [choice.domain.type for choice in action.choices if isinstance(choice.domain.type, MessageType)]
        return all(kind.name == transition.arguments[action.choices[0].name]._type.name for kind in kinds)

    def step(self, transition):
        """Whether the formulas of an action allow a native step."""
        kinds = self.model.variables
        for number, action in enumerate(self.asker.system.actions):
            if action.name != transition.action or not self.takes(action, transition):
                continue
            step = self.asker.step(number)
            self.given(number, transition.arguments)
            for _ in range(8):
                # what has no formula may be true or false
                if self.value(step.enabled) and all(
                    self.agrees(kind, term, transition.state[name])
                    for (name, kind), term in zip(kinds.items(), step.after, strict=True)
                ):
                    self.taken = number
                    return True
                if not self.perhaps or all(self.perhaps.values()):
                    break
                self.known = {}
                for name, value in list(self.perhaps.items()):
                    self.perhaps[name] = not value
                    if not value:
                        break
        return False

    def holds_after(self, goal):
        """Whether a property holds after the step that was taken last, as the formulas have it before that."""
        key = goal, self.taken
        if key not in self.later:
            self.later[key] = self.asker.holds(goal, self.asker.step(self.taken).after)
        return self.value(self.later[key])


def compared(probe, model, most):
    """Walk the states reachable natively, at most so many: formulas and native Python must agree on each. How often
    they said what, and what has no formula."""
    structure, found = Structure(model), Counter()
    steps = {action.name for action in structure.asker.system.actions}
    for number, action in enumerate(structure.asker.system.actions):
        if structure.has_none(lambda number=number: structure.asker.step(number)):
            found["no formula"] += 1
            steps.discard(action.name)
    properties = []
    for number, prop in enumerate(structure.properties):
        if structure.has_none(lambda number=number: structure.asker.assumed(number)):
            found["no formula"] += 1
        elif prop.kind == "invariant":
            properties.append((number, prop))
    todo = probe.starts(model)[:most]
    seen = set(todo)
    for state in todo:
        structure.at(state)
        assert not structure.untrue_facts(), state
        for number, prop in properties:
            native = probe.evaluated(prop, model.at(state)) is True
            formula = structure.value(structure.asker.assumed(number))
            # a property that fails somewhere is false, also where native Python does not come to that place
            assert native or not formula, (prop.name, state)
            found["stricter"] += native and not formula
            found[native] += 1
        for step in model.successors(state)[:: max(1, len(seen) // 2)]:
            if step.action in steps:
                structure.at(state)
                assert structure.step(step), (step, state)
                for number, prop in properties:
                    native = step.state is None or probe.evaluated(prop, model.at(step.state)) is True
                    assert native or not structure.holds_after(number), (prop.name, step, state)
                assert not structure.untrue_facts(), (step, state)
                found["steps"] += 1
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    return found
