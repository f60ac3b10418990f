"""The intended meaning of the encoder's symbols in one native state of a small instance."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Iterator
from typing import Any

import z3

from quorate.analyses.prove.parameterized.scalar_encodings import IN
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.validation.evaluator import (
    Candidates,
    Environment,
    FormulaEvaluator,
    SampleUndecided,
)
from quorate.analyses.prove.parameterized.validation.terms import PlainTerm, TermConverter
from quorate.analyses.prove.parameterized.validation.value_correspondence import ValueView
from quorate.analyses.prove.parameterized.values import Value, fresh, numbered
from quorate.language.model import Model
from quorate.language.types import BagType, IntType, SetType, Type

INTEGERS = tuple(range(-1, 7))
"""The integers that are tried for a variable without bounds."""
EXTREMES = tuple(sorted(range(-40, 130), key=abs))
"""The integers among which a minimum or maximum is sought."""
MAX_VALUES = 32
"""The largest type of collections that a quantifier enumerates."""
MAX_GUESSES = 64
UNSEEN = "a collection that occurs nowhere in the sample"


class Structure(FormulaEvaluator):
    """Interprets state symbols by tables, and counts, totals, quorums and extremes by their real values."""

    def __init__(self, world: World) -> None:
        super().__init__()
        self.world, self.terms = world, TermConverter()
        self.tables: dict[str, dict[tuple[Any, ...], Any]] = {}
        self.guesses: dict[str, bool] = {}
        """The values of the conditions that have no formula; one that is missing is set to True when it is read."""
        self._defaults: dict[str, PlainTerm] = {}
        self._sparse: set[str] = set()
        self._contents: dict[Type, ValueView] = {}
        self._definitions: dict[str, tuple[str, Any, PlainTerm]] = {}
        self._collections: dict[str, dict[Any, None]] = {}
        self._types: dict[str, Type] = {}
        self._domains: dict[str, tuple[Collection[Any], bool]] = {}
        self._parameters: dict[str, Any] = {}

    # -- loading a sample

    def resize(self, model: Model, types: Iterable[tuple[Type, Type]]) -> None:
        """Switch to an instance of the model. `types` pairs types of the encoding with those of the instance."""
        self._parameters = {str(one): model.parameters_in_use[name] for name, one in self.world.sizes.symbols.items()}
        self._types, self._domains, pending = {}, {}, list(types)
        while pending:
            general, concrete = pending.pop()
            self._types[general.describe()] = self._types[repr(general)] = concrete
            pending += zip(general.parts, concrete.parts, strict=True)
        self.clear()

    def clear(self) -> None:
        """Forget the current sample."""
        self.tables, self.guesses, self.memo, self._collections = {}, {}, {}, {}
        for sort, kind in list(self.world.wholes.items()):
            concrete = self._types.get(sort)
            if concrete is not None and _is_ranked(concrete) and concrete.cardinality <= MAX_VALUES:
                for native in concrete.values():
                    self.collection(kind, native)

    def unknown(self, kind: Type, value: Value, variables: Any = ()) -> ValueView:
        """Return the view of an unknown value, whose functions `assign` can then interpret."""
        view = ValueView(self.world, self.terms, kind, value, variables)
        for leaf in view.leaves():
            assert leaf.term is not None
            if isinstance(leaf.kind, IntType):
                self._defaults[leaf.term.data] = self.terms.of(self.world.sizes.term(leaf.kind.ends[0]))
        pending = [view]
        while pending:
            part = pending.pop()
            pending += part.parts
            if isinstance(part.kind, SetType | BagType):
                self._sparse.update(leaf.term.data for leaf in part.leaves() if leaf.term is not None)
        return view

    def assign(self, view: ValueView, native: Any, env: tuple[Any, ...] = ()) -> None:
        """Interpret the functions of an unknown value so that it equals a native value."""
        for term, values, scalar in view.scalars(native, lambda element: (), self.collection, env):
            arguments = tuple([self.value(arg, values) for arg in term.args])
            self.tables.setdefault(term.data, {})[arguments] = scalar
            self.work += 8
        self.memo = {}

    def collection(self, kind: Type, native: Any) -> None:
        """Make a native collection an element of the sort that encodes its type."""
        members = self._collections.setdefault(repr(kind), {})
        if native not in members:
            members[native] = None
            if kind not in self._contents:
                whole = fresh("whole", z3.DeclareSort(repr(kind)))
                self._contents[kind] = self.unknown(kind, self.world.of(kind).contents(whole), [whole])
                self.define()
            self.assign(self._contents[kind], native, (native,))

    def define(self) -> None:
        """Read the definitions of the abstract symbols that the encoder has introduced so far."""
        known, of, world = self._definitions, self.terms.of, self.world
        for name, total in world.totals.known.items():
            if name not in known:
                things = [fresh("thing", sort) for sort in total.sorts]
                known[name] = (
                    "total",
                    (total.counts, *map(self.terms.sort, total.sorts)),
                    of(total.share(*things), things),
                )
        for claim, function in world.descriptions():
            if function.name() not in known:
                sorts = [function.range(), *map(function.domain, range(function.arity()))]
                value, *around = numbered([fresh("part", sort) for sort in sorts])
                known[function.name()] = "described", self.terms.sort(sorts[0]), of(claim, [*around, value])
        for node, least, member, is_quorum in world.quorums():
            if member.name() not in known:
                known[member.name()] = "member", (member.domain(0).name(), node), of(least)
                known[is_quorum.name()] = "quorum", None, of(least)

    def interprets(self, name: str) -> bool:
        """Return whether a function has its intended meaning in the current sample, and not just a default."""
        if name in self._definitions:
            meaning, sort, _ = self._definitions[name]
            # a described collection may be out of range, and then has no native value
            return meaning != "described" or sort == "Int"
        return name in self.tables

    def each_guess(self) -> Iterator[None]:
        """Set `guesses` to each combination of values, for the conditions that the caller's evaluations read."""
        pending = [dict[str, bool]()]
        for _ in range(MAX_GUESSES):
            fixed = pending.pop()
            self.guesses, self.memo = dict(fixed), {}
            yield
            read = list(self.guesses.items())
            pending += [dict(read[:i]) | {read[i][0]: False} for i in range(len(fixed), len(read))]
            if not pending:
                return
        raise SampleUndecided

    # -- the interpretation

    def apply(self, name: str, arguments: tuple[Any, ...]) -> Any:
        table = self.tables.get(name)
        if table is not None and arguments in table:
            return table[arguments]
        if name in self._definitions:
            key = name, arguments
            if key not in self.memo:
                self.memo[key] = self._defined(*self._definitions[name], arguments)
            return self.memo[key]
        if name.startswith(IN) and arguments and arguments[0] is UNSEEN:
            raise SampleUndecided
        if name in self._sparse:
            return 0 if name in self._defaults else False
        if name in self._defaults:
            return self.value(self._defaults[name])
        if name in self._parameters:
            return self._parameters[name]
        match name.split(" "):
            case ["known", _, *_] if arguments:
                return True
            case ["node", number] if number.isdigit():
                return int(number)
            case ["perhaps", _, _, _]:
                return self.guesses.setdefault(name, True)
        # unspecified, like the content of an absent option: any value must do
        return 0 if self.terms.ranges[name] == "Int" else next(iter(self.domain(self.terms.ranges[name])[0]))

    def _defined(self, meaning: str, data: Any, body: PlainTerm, arguments: tuple[Any, ...]) -> Any:
        match meaning:
            case "member":
                return arguments[1] in arguments[0]
            case "quorum":
                return len(arguments[0]) >= self.value(body)
            case "total":
                counted = body if data[0] else PlainTerm("distinct", (body, PlainTerm("literal", data=0)))
                return sum(self.value(body, env) for env in self.solutions(data[1:], counted, True, ()))
            case "described" if data == "Int":
                for number in EXTREMES:
                    if self.value(body, (*arguments, number)):
                        return number
                raise SampleUndecided
            case "described":
                members = list(self._collections.get(data, ()))
                return next((member for member in members if self.value(body, (*arguments, member))), UNSEEN)
        raise NotImplementedError(meaning)

    def support(self, name: str) -> Collection[tuple[Any, ...]] | None:
        if name not in self._sparse or name.startswith(IN):
            return None
        return self.tables.get(name, {}).keys()

    def candidates(self, term: PlainTerm, wanted: bool, index: int, env: Environment) -> Candidates:
        if wanted and term.op == "apply" and self._definitions.get(term.data, ("",))[0] == "member":
            quorum, node = term.args
            if node.op == "variable" and node.data == index and not quorum.free & ((2 << index) - 1):
                return set(self.value(quorum, env))
        return super().candidates(term, wanted, index, env)

    def domain(self, sort: str) -> tuple[Collection[Any], bool]:
        if sort not in self.world.wholes:
            if sort not in self._domains:
                self._domains[sort] = self._elements(sort)
            return self._domains[sort]
        members, concrete = list(self._collections.get(sort, ())), self._types.get(sort)
        return members, concrete is not None and len(members) == concrete.cardinality

    def _elements(self, name: str) -> tuple[Collection[Any], bool]:
        sort = self.terms.sorts[name]
        if sort.kind() == z3.Z3_INT_SORT:
            return INTEGERS, False
        if sort.kind() == z3.Z3_BOOL_SORT:
            return (False, True), True
        if sort.kind() == z3.Z3_DATATYPE_SORT:
            return [sort.constructor(i).name() for i in range(sort.num_constructors())], True
        for meaning, data, _ in self._definitions.values():
            if meaning == "member" and data[0] == name:
                nodes = range(self.value(self.terms.of(self.world.sizes.size(data[1]))))
                if len(nodes) > 10:
                    raise SampleUndecided
                subsets = (itertools.combinations(nodes, size) for size in range(len(nodes), -1, -1))
                return list(map(frozenset, itertools.chain.from_iterable(subsets))), True
        if name not in self._types:
            raise SampleUndecided
        return range(self._types[name].cardinality), True


def _is_ranked(kind: Type) -> bool:
    return kind.has_order and all(map(_is_ranked, kind.parts))
