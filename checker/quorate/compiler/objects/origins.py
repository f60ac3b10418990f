"""The origins of IR expressions: the existing objects that Python's value of an expression may contain."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import combinations, product, starmap
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes
from quorate.compiler.objects.aliases import AliasTracker, Origin, merge
from quorate.compiler.objects.marks import ObjectMarks
from quorate.compiler.objects.paths import (
    ANY,
    NEW,
    SIZE,
    Path,
    PathKey,
    Root,
    Step,
    key_of,
    local,
    map_keys,
    position_of,
    slice_keys,
    step_into,
)
from quorate.language.types import NetworkType, OptionType, RecordType, SeqType, SetType, Type

KEEPS_ELEMENTS = ("union", "intersection", "difference", "symmetric_difference", "ascending", "descending")
"""The operators that compare the elements of their operands, and return a new collection of some of them."""
COLLECTION_FOLDS = ("seq", "set", "map")


class OriginAnalysis:
    """The rules for expressions. Evaluating an expression also notes the stale copies that it reads.

    Expressions contain statements and loops, for which the subclass has the rules.
    """

    def __init__(self, marks: ObjectMarks, variables: Sequence[Type]) -> None:
        self.marks = marks
        self.variables = variables
        self.tracker = AliasTracker()
        self.has_unknown_origin = False
        """True after an expression that has no rule, and whose value may therefore contain any object."""
        # The slots of the enclosing comprehension clauses, now and at the binding of each root.
        self.clauses: tuple[int, ...] = ()
        self.bound_in: dict[Root, tuple[int, ...]] = {}

    def run_block(self, body: Iterable[ir.Statement]) -> None:
        raise NotImplementedError

    def enter_loop(self, slot: int, domain: ir.Domain) -> None:
        raise NotImplementedError

    def next_element(self, slot: int, domain: ir.Domain) -> None:
        raise NotImplementedError

    def forget_own_locals(self, block: ir.Do) -> None:
        raise NotImplementedError

    def read(self, node: Any) -> None:
        """Evaluate an expression, or all expressions in a node, for the whole value."""
        if isinstance(node, ir.Expr):
            self._read_all(self.origins(node))
        else:
            for child in child_nodes(node):
                self.read(child)

    def assume(self, condition: ir.Expr, outcome: bool) -> None:
        """Note the keys that differ if a condition has this outcome."""
        match condition:
            case ir.Operate(_, "not", (operand,)):
                self.assume(operand, not outcome)
            case ir.Lazy(_, operator, operands) if (operator == "and") == outcome:
                for operand in operands:
                    self.assume(operand, outcome)
            case ir.Operate(_, operator, (left, right)):
                if operator in (("lt", "gt") if outcome else ("eq", "le", "ge")):
                    self.tracker.assume_unequal(key_of(left), key_of(right))

    def origins(self, value: ir.Expr) -> list[Origin]:
        """Evaluate an expression, and return the existing objects in its value."""
        origins = self._evaluate(value)
        if not value.type.is_mutable or self.marks.deep_copies.get(value):
            self._read_all(origins)
            # If two parts of the original are one object, so are the two parts of a deep copy.
            self.has_unknown_origin |= value.type.is_mutable and self._may_repeat_object(origins)
            return []
        if not has_mutable_parts(value.type):
            # The parts are only values, so they have been copied by now.
            self._read_all(origin for origin in origins if origin.part)
            origins = [origin for origin in origins if not origin.part]
        if (identity := self.marks.constants.get(value)) is not None:
            origins = [*origins, Origin((), (Root("constant", identity),))]
        return origins

    def elements(self, origins: Iterable[Origin], keys: PathKey = ANY) -> list[Origin]:
        """Return the origins of a new collection that has the elements at `keys` of another."""
        copied = []
        for part, source, is_repeated in origins:
            if part:
                copied.append(Origin((ANY, *part[1:]), source, is_repeated))
            else:
                self.tracker.locate((*source, keys))
                copied.append(Origin((ANY,), (*source, keys), is_repeated))
        return copied

    def _may_repeat_object(self, origins: Sequence[Origin]) -> bool:
        """Return True if a value may contain one object twice."""
        sources = [origin.source for origin in origins]
        other_paths = [name.path for source in sources for name in self.tracker.other_names(source)]
        pairs = [*combinations(sources, 2), *product(sources, other_paths)]
        return any(origin.is_repeated for origin in origins) or any(starmap(self.tracker.overlap, pairs))

    def _read_all(self, origins: Iterable[Origin]) -> None:
        for origin in origins:
            self.tracker.read(origin.source)

    def _evaluate(self, value: ir.Expr) -> list[Origin]:
        if (operand := self.marks.converted(value)) is not None:
            return self.origins(operand)
        if (original := self.marks.shallow_copies.get(value)) is not None:
            return self.elements(self.origins(original))
        match value:
            case ir.Const():
                return []
            case ir.Local(_, slot):
                return [Origin((), (local(slot),))]
            case ir.Variable(_, index):
                # Reading a message from a network copies it.
                is_network = isinstance(self.variables[index], NetworkType)
                return [] if is_network else [Origin((), (Root("variable", index),))]
            case ir.Field(_, record, name):
                return self._select(self.origins(record), step_into(record.type, name))
            case ir.Index(_, container, index):
                self.read(index)
                return self._select(self.origins(container), step_into(container.type, index))
            case ir.Choose(_, condition, then, otherwise):
                self.read(condition)
                return [*self._conditional_origins(then), *self._conditional_origins(otherwise)]
            case ir.Lazy(_, _, (first, *others)):
                self.read(first)
                for operand in others:
                    self._read_all(self._conditional_origins(operand))
                return []
            case ir.Do(_, (), result):
                # This is the IR of `set(x)` and `dict(x)`.
                return self.elements(self.origins(result))
            case ir.Do(_, body, result):
                self.run_block(body)
                origins = self.origins(result)
                if not origins:
                    self.forget_own_locals(value)
                return origins
            case ir.Make(RecordType() as kind, fields):
                return self._build(zip((step_into(kind, name) for name in kind.fields), fields, strict=True))
            case ir.Display(SeqType(), elements):
                return self._build((PathKey("constant", position), item) for position, item in enumerate(elements))
            case ir.Display(_, elements):
                self.read(elements)
                return self._build((ANY, item) for item in elements)
            case ir.Slice(_, sequence, start, stop):
                self.read((start, stop))
                return self.elements(self.origins(sequence), slice_keys(value))
            case ir.Fold():
                return self._fold(value)
            case ir.Operate():
                return self._operate(value)
        return self._without_rule(value)

    def _conditional_origins(self, value: ir.Expr) -> list[Origin]:
        """Evaluate an expression that Python may skip, and whose assertions therefore need not hold afterwards."""
        before = self.tracker.facts
        origins = self.origins(value)
        if self.tracker.facts is not before:
            self.tracker.facts = merge(before, self.tracker.facts) or before
        return origins

    def _operate(self, value: ir.Operate) -> list[Origin]:
        match value.operator, value.arguments:
            case ("len" | "tag", (operand,)) | ("eq", (operand, ir.Const(_, None))):
                last = (SIZE,) if value.operator == "len" else ()
                for origin in self.origins(operand):
                    if not origin.part:
                        self.tracker.locate((*origin.source, *last))
                return []
            case "concat", operands:
                return [origin for operand in operands for origin in self.elements(self.origins(operand))]
            case operator, operands if operator in KEEPS_ELEMENTS:
                origins = [origin for operand in operands for origin in self.origins(operand)]
                self._read_all(origins)
                return self.elements(origins)
            case "full" | "least" | "greatest" | "combinations" | "permutations", operands:
                # The result is new. It can contain an existing object only if an operand has one as an element.
                if not any(map(_has_changeable_elements, (operand.type for operand in operands))):
                    self.read(operands)
                    return []
        return self._without_rule(value)

    def _without_rule(self, value: ir.Expr) -> list[Origin]:
        self.read(tuple(child_nodes(value)))
        self.has_unknown_origin |= value.type.is_mutable
        return []

    def _build(self, parts: Iterable[tuple[Step, ir.Expr]]) -> list[Origin]:
        """Return the origins of a new record or collection, given its parts."""
        return [origin._replace(part=(step, *origin.part)) for step, part in parts for origin in self.origins(part)]

    def _select(self, origins: Iterable[Origin], step: Step) -> list[Origin]:
        """Return the origins of a field or an element."""
        selected = []
        for part, source, is_repeated in origins:
            if not part:
                selected.append(Origin((), (*source, step), is_repeated))
            elif self.tracker.may_equal(part[0], step):
                selected.append(Origin(part[1:], source, is_repeated and len(part) > 1))
        return selected

    def _fold(self, fold: ir.Fold) -> list[Origin]:
        """Evaluate one arbitrary iteration of a comprehension. It writes nothing that the next iteration reads."""
        outer_clauses = self.clauses
        unequal = self.tracker.facts.unequal
        if self.tracker.facts.aliases:
            # The objects of an earlier evaluation are other objects.
            roots = {path[0] for alias in self.tracker.facts.aliases for path in (alias.one, alias.other)}
            self.tracker.drop_roots({root for root in roots if root.made_by == fold.site})
        for loop in fold.loops:
            self.enter_loop(loop.slot, loop.domain)
            self.clauses += (loop.slot,)
            self.next_element(loop.slot, loop.domain)
            self.run_block(loop.lets)
            for condition in loop.conditions:
                self.read(condition)
                self.assume(condition, True)
        elements = self.origins(fold.element)
        if fold.kind not in ("seq", "map"):
            self._read_all(elements)
        origins = list(dict.fromkeys(origin for element in elements for origin in self._outside_fold(fold, element)))
        if self.marks.repeated.get(fold):
            origins.append(Origin((ANY,), (NEW._replace(made_by=fold.site),), is_repeated=True))
        self.clauses = outer_clauses
        self.tracker.facts = replace(self.tracker.facts, unequal=unequal)
        if self.tracker.facts.aliases:
            self.tracker.drop_roots({root for root in self.bound_in if self._is_local_to(fold, root)})
        return origins if fold.default is None else [*origins, *self.origins(fold.default)]

    def _outside_fold(self, fold: ir.Fold, element: Origin) -> Iterable[Origin]:
        """Yield the origins that an element gives a comprehension, by paths that outlive the iteration."""
        source = _through_iterator(fold, element.source)
        self.tracker.locate(element.source)
        prefix = (ANY,) if fold.kind in COLLECTION_FOLDS else ()
        names: list[tuple[Path, Path]] = [((), source)]
        if self._is_local_to(fold, source[0]):
            names += ((name.below, name.path) for name in self.tracker.other_names(source))
        for below, path in names:
            repeats = element.is_repeated or self._repeats(fold, path)
            if self._is_local_to(fold, path[0]):
                self.tracker.read(path)
                # An object from outside repeats only if its outer name does, and that has an origin of its own.
                repeats = repeats and all(self._is_made_in(fold, name) for name in self.tracker.all_paths(path))
                path = (path[0]._replace(made_by=fold.site), *path[1:])
            part = (*prefix, *_without_symbols((*element.part, *below)))
            yield Origin(part, _without_symbols(path), repeats)

    def _repeats(self, fold: ir.Fold, path: Path) -> bool:
        """Return True if two iterations of a comprehension may give a path the same place."""
        clauses = self.bound_in.get(path[0], ())
        is_constant = any(loop.slot not in clauses and not _varies_with(loop, path) for loop in fold.loops)
        return is_constant and self.marks.repeated.get(fold) is not False

    def _is_made_in(self, fold: ir.Fold, path: Path) -> bool:
        return self._is_local_to(fold, path[0]) or path[0].made_by is not None

    def _is_local_to(self, fold: ir.Fold, root: Root) -> bool:
        return any(loop.slot in self.bound_in.get(root, ()) for loop in fold.loops)


def _through_iterator(fold: ir.Fold, path: Path) -> Path:
    """Replace a variable of a comprehension, at the start of a path, by the element that it holds."""
    for loop in fold.loops:
        if path[0] == local(loop.slot) and isinstance(loop.domain, ir.Elements):
            return (Root("iterator", loop.slot), position_of(loop.slot), *path[1:])
    return path


def has_mutable_parts(kind: Type) -> bool:
    inner = kind.of if isinstance(kind, OptionType) else kind
    return any(part.is_mutable for part in inner.parts)


def _has_changeable_elements(kind: Type) -> bool:
    """Return True if the elements of a collection are, or contain, objects other than tuples."""
    inner = (part for element in kind.parts for part in element.walk())
    return any(part.is_mutable and part.made_as != {tuple} and not getattr(part, "is_tuple", False) for part in inner)


def has_distinct_values(domain: ir.Domain) -> bool:
    return not isinstance(domain, ir.Elements) or isinstance(domain.container.type, SetType)


def _varies_with(loop: ir.Loop, path: Path) -> bool:
    """Return True if no two iterations of a clause give a path the same place."""
    kind = loop.domain.type
    if not isinstance(loop.domain, ir.Elements) and not kind.is_parametric and kind.cardinality == 1:
        return True
    variable = key_of(ir.Local(kind, loop.slot))
    return position_of(loop.slot) in path or (has_distinct_values(loop.domain) and variable in path)


def _without_symbols(path: Path) -> Path:
    """Make the keys of a path unknown if they may depend on the variables of a comprehension."""
    return map_keys(path, lambda key: ANY if key.reads else key)
