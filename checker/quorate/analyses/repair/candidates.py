"""Small changes of a model that may mend it: made of its own words, in the methods that a failure runs through."""

from __future__ import annotations

import ast
import functools
import itertools
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.analyses.repair.call_samples import NotedCalls
from quorate.analyses.repair.edits import NEVER, Edit, MethodText, is_require, places_in
from quorate.analyses.repair.guard_synthesis import OPPOSITE, Condition, ConditionFinder, both
from quorate.analyses.repair.quantifier_edits import COMPARE, narrowed, of_this_one
from quorate.analyses.repair.results import Cost
from quorate.analyses.repair.terms_in_scope import MetIntType, Words, type_of
from quorate.language.model import Model
from quorate.language.types import IntType, MapType, NodeType, RecordType

DROPPED = 4.0
"""What it costs to take away what somebody wrote."""
HALF = 2.0
"""What it costs to have a step do only a part of what it does."""
HIDES = 3.0
"""What it costs to note otherwise what nobody reads but the promises."""


@dataclass(frozen=True)
class Candidate:
    """A change. `size` is what it costs its reader, `keeps` the share of known good steps that it leaves possible.
    Where its `conditions` are true at each call, it changes nothing."""

    edits: tuple[Edit, ...]
    size: float
    keeps: float = 1.0
    conditions: tuple[Condition, ...] = ()
    cost: Cost = ""

    @property
    def idea(self) -> frozenset[tuple[str, frozenset[str]]]:
        """What it speaks of, and where: to compare the same things by another sign is the same idea, to set one to the
        other is not."""
        said = [(one.method, one.text) for one in self.conditions] or [(one.method, one.new) for one in self.edits]
        return frozenset((method, frozenset(re.findall(r"[^\W\d]\w*| = ", text))) for method, text in said)

    @property
    def joined(self) -> frozenset[str]:
        """The actions that no longer happen by themselves, since they are a part of others."""
        return frozenset(edit.method for edit in self.edits if edit.new == NEVER)


class Candidates:
    """All small changes of the methods that a failure runs through."""

    def __init__(
        self, model: Model, methods: Mapping[str, MethodText], situations: NotedCalls, *, goes_on: bool = False
    ) -> None:
        """The failure may be a run that `goes_on`. Then something does not happen that ought to, in any method."""
        self.model, self.methods, self.situations = model, methods, situations
        self.goes_on = goes_on
        self.conditions = ConditionFinder(model, methods, situations)
        called = {name for name, calls in situations.of.items() if goes_on or any(one.good is None for one in calls)}
        self.touched = [method for name, method in methods.items() if name in called]
        self.others = [method for name, method in methods.items() if goes_on and name not in called]

    def all(self) -> list[Candidate]:
        """Each of them once, in no order that means anything."""
        found: dict[tuple[Edit, ...], Candidate] = {}
        for method in self.touched:
            conditions = self.conditions.of(method)
            for one in itertools.chain(
                self._guards(method, conditions),
                self._changed(method),
                self._among_many(method),
                self._only_if(method, conditions),
                self._assigned(method),
                self._dropped(method),
                self._replaced(method),
                self._exchanged(method),
            ):
                found.setdefault(one.edits, one)
        for method in self.others:
            found |= {one.edits: one for one in (*self._changed(method), *self._dropped(method))}
        for method in (*self.touched, *self.others) if self.goes_on else ():
            found |= {one.edits: one for one in self._fair(method)}
        for one in self._joined():
            found.setdefault(one.edits, one)
        return [self._with_outcomes(one) for one in found.values()]

    def _with_outcomes(self, one: Candidate) -> Candidate:
        """A candidate, which costs more if it notes otherwise what no step reads: it may hide a failure."""
        written = [edit for edit in one.edits if edit.how in ("instead", "without", "only if")]
        hides = any((edit.method, edit.part) in self._outcomes for edit in written)
        return replace(one, size=one.size + HIDES) if hides else one

    @functools.cached_property
    def _outcomes(self) -> set[tuple[str, int]]:
        """The parts of the text that note whether something is so in a variable that no step reads."""
        every = [*self.touched, *self.others]
        read = {name for method in self.methods.values() for name in method.read}
        return {
            part
            for method in every
            for node in method.nodes
            if isinstance(node, ast.Assign) and writes(node, method.me) and _is_truth(node.value)
            if not any(name in read for target in node.targets for name, _ in places_in(target, method.me))
            for part in method.parts_of(node)
        }

    def without(self) -> dict[str, Candidate]:
        """The model without each step of the failure, by the name of the action. That is no way to mend it, but shows
        what a failure cannot do without."""
        steps = [method for method in self.touched if self._is_step(method)]
        return {one.name: Candidate((one.edit(one.body[0], "before", NEVER),), 0) for one in steps}

    def _is_step(self, method: MethodText) -> bool:
        return method.name in self.situations.actions

    def _guards(self, method: MethodText, conditions: Sequence[Condition]) -> Iterator[Candidate]:
        """A step has one more `require`; or what a method decides by asks for more."""
        decisions = list(_decisions(method))
        for one in conditions:
            if self._is_step(method):
                yield Candidate((_one_more_require(method, one.text),), one.size, one.keeps, (one,))
            for node, target in decisions:
                if not target or target not in one.text:
                    edit = method.edit(node, "instead", both(node, one.text))
                    yield Candidate((edit,), one.size + 0.2 * len(decisions), one.keeps, (one,))

    def _changed(self, method: MethodText) -> Iterator[Candidate]:
        """One comparison, number or word is another."""
        fixed = {id(part) for node in method.nodes for part in _units(node)}
        for top in method.body:
            for node in ast.walk(top):
                if isinstance(node, ast.expr) and id(node) not in fixed:
                    for new, size in _others(node, lambda part: self._may_be_number(method, part)):
                        yield Candidate((method.edit(node, "instead", new),), size)
                elif (
                    isinstance(node, ast.Assign) and writes(node, method.me) and self._may_be_number(method, node.value)
                ):
                    least = f"max({ast.unparse(node.targets[0])}, {ast.unparse(node.value)})"
                    yield Candidate((method.edit(node.value, "instead", least),), 2.6)

    def _may_be_number(self, method: MethodText, part: ast.expr) -> bool:
        """False for a part of a method that was no number when it was called."""
        value = self._value(method, part)
        return value is None or type(value) is int

    def _value(self, method: MethodText, part: ast.expr) -> Any:
        """What a part of a method was when it was first called; None where that is not known."""
        try:
            function = eval(f"lambda {', '.join([method.me, *method.arguments])}: {ast.unparse(part)}", method.names)
            call = next(iter(self.situations.of.get(method.name, ())))
            return function(call.view, **call.arguments)
        except Exception:  # noqa: BLE001 - a local name, or what may be wrong with any part of a text
            return None

    def _dropped(self, method: MethodText) -> Iterator[Candidate]:
        """One thing less is written; or, where something does not happen that ought to, one condition less is asked."""
        for node in method.body:
            if writes(node, method.me) or (self.goes_on and is_require(node)):
                yield Candidate((method.edit(node, "without", ""),), DROPPED)

    def _fair(self, method: MethodText) -> Iterator[Candidate]:
        """A step that can be taken is taken at last. The weakest promise costs least."""
        action = self.situations.actions.get(method.name)
        if action is None or method.name in self.model.fault_actions:
            return
        per = f", fair_per={tuple(method.arguments)}" if method.arguments else ""
        strengths = {'fair="weak"': 3.0, f'fair="weak"{per}': 3.5, 'fair="strong"': 4.5, f'fair="strong"{per}': 5.0}
        if method.whole is not method:
            # a process is fair as a whole, for each node
            strengths = {'fair="weak"': 3.0, 'fair="strong"': 4.5} if action.fair is None else {}
        for new, size in strengths.items():
            if eval(f"dict({new})") != {
                "fair": action.fair,
                **({"fair_per": action.fair_per} if action.fair_per else {}),
            }:
                yield Candidate((method.edit(method.source.tree, "fair", new),), size, cost="happens")

    def _exchanged(self, method: MethodText) -> Iterator[Candidate]:
        """Two things are written in the other order."""
        for one, other in itertools.pairwise(method.body):
            if writes(one, method.me) and writes(other, method.me):
                first, second = ast.unparse(other), ast.unparse(one)
                yield Candidate((method.edit(one, "instead", first), method.edit(other, "instead", second)), 2)

    def _replaced(self, method: MethodText) -> Iterator[Candidate]:
        """Another value of the same kind is written, or returned."""
        words = Words(self.model, method.me, self.situations.scope(method.name), method.names)
        for node in method.nodes:
            if isinstance(node, ast.Return | ast.Assign) and node.value is not None and not _is_truth(node.value):
                kind = type_of(self._value(method, node.value))
                kind = MetIntType(kind.lo, kind.hi) if isinstance(kind, IntType) else kind
                for text, size in () if kind is None else words.values(kind):
                    if text != ast.unparse(node.value):
                        yield Candidate((method.edit(node.value, "instead", text),), size + 3)

    def _among_many(self, method: MethodText) -> Iterator[Candidate]:
        """What is said of many things is said of fewer, or of a single one."""
        words = Words(self.model, method.me, self.situations.scope(method.name), method.names)
        found = of_this_one(method, words, lambda part: self._value(method, part))
        for edit, size in itertools.chain(narrowed(self.model, method, words), found):
            yield Candidate((edit,), size)

    def _only_if(self, method: MethodText, conditions: Sequence[Condition]) -> Iterator[Candidate]:
        """Something is written on a condition."""
        written = [top for top in method.body if writes(top, method.me)]
        more = 1.5 + HALF * (len(written) > 1)
        for top in written:
            for one in conditions:
                yield Candidate((method.edit(top, "only if", one.text),), one.size + more, one.keeps, (one,))

    def _assigned(self, method: MethodText) -> Iterator[Candidate]:
        """One more assignment, at the end."""
        last = method.body[-1]
        if not self._is_step(method) and not any(writes(node, method.me) for node in method.nodes):
            return
        if isinstance(last, ast.Return):
            return
        words = Words(self.model, method.me, self.situations.scope(method.name), method.names)
        for place in words.state:
            if not isinstance(place.type, MapType | RecordType):
                for value, size in words.values(place.type):
                    if value != place.text:
                        new = f"{place.text} = {value}"
                        yield Candidate((method.edit(last, "after", new),), place.size + size + 1.5)
        for name, kind in words.variables.items():
            if isinstance(kind, MapType) and isinstance(kind.key_type, NodeType) and kind.key_type in words.nodes:
                for value, size in words.values(kind.value_type):
                    each = f"for k in {method.me}.{words.nodes[kind.key_type]}:"
                    new = f"{each}\n    {method.me}.{name}[k] = {value}"
                    yield Candidate((method.edit(last, "after", new),), size + 3)

    def _joined(self) -> Iterator[Candidate]:
        """Two steps are one: the second happens at once, and no more by itself."""
        steps = [one for one in self.touched if self._is_step(one) and one.whole is one]
        steps = [one for one in steps if self.situations.actions[one.name].message is None]
        for first, second in itertools.permutations(steps, 2):
            mine, theirs = self.situations.scope(first.name), self.situations.scope(second.name)
            stays = any(
                isinstance(n, ast.Return) or (isinstance(n, ast.Name) and n.id == "super") for n in second.nodes
            )
            if stays or first.me != second.me or not all(mine.get(name) == kind for name, kind in theirs.items()):
                continue
            asked = {ast.dump(statement) for statement in first.body if is_require(statement)}
            body = "\n".join(ast.unparse(one) for one in second.body if ast.dump(one) not in asked)
            never = second.edit(second.body[0], "before", NEVER)
            yield Candidate((first.edit(first.body[-1], "after", body), never), 3)


def _one_more_require(method: MethodText, condition: str) -> Edit:
    """One more `require` behind those that a method begins with."""
    new = f"require({condition})"
    first = next((n for n, statement in enumerate(method.body) if not is_require(statement)), len(method.body))
    return method.edit(method.body[first - 1], "after", new) if first else method.edit(method.body[0], "before", new)


def _decisions(method: MethodText) -> Iterator[tuple[ast.expr, str]]:
    """The conditions in a method that it answers, branches by or keeps, each with where it is kept."""
    for node in method.nodes:
        match node:
            case ast.If(test=test):
                yield test, ""
            case ast.Return(value=ast.expr() as value) if _is_truth(value):
                yield value, ""
            case ast.Assign(targets=[target], value=value) if _is_truth(value):
                yield value, ast.unparse(target)


def _is_truth(node: ast.expr) -> bool:
    """True for an expression that is a condition by its looks."""
    match node:
        case ast.Compare() | ast.BoolOp() | ast.Constant(value=bool()) | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.Call(func=ast.Name(id="any" | "all")):
            return True
    return False


def _units(node: ast.AST) -> Sequence[ast.expr]:
    """The numbers in a text that nobody miscounts: what is counted by, and what is multiplied."""
    match node:
        case ast.AugAssign(value=ast.Constant() as one):
            return [one]
        case ast.Assign(value=ast.BinOp(right=ast.Constant() as one)) if counts(node):
            return [one]
        case ast.GeneratorExp(elt=ast.Constant() as one):
            return [one]
        case ast.BinOp(op=ast.Mult() | ast.FloorDiv() | ast.Mod(), left=left, right=right):
            return [left, right]
    return []


def counts(node: ast.Assign | ast.AugAssign) -> bool:
    """True for `x += 1` and `x = x + 1`."""
    match node:
        case ast.AugAssign():
            return True
        case ast.Assign(targets=[target], value=ast.BinOp(left=left)):
            return ast.unparse(target) == ast.unparse(left)
    return False


def _others(node: ast.expr, may_be_number: Callable[[ast.expr], bool]) -> Iterator[tuple[str, float]]:
    """What may have been meant in place of an expression, with what it costs."""
    match node:
        case ast.Compare(ops=[op], left=left, comparators=[right]) if type(op) in COMPARE:
            signs = list(COMPARE.items()) if may_be_number(left) else [(ast.Eq, "=="), (ast.NotEq, "!=")]
            for other, sign in signs:
                if other is not type(op):
                    # nobody writes the very opposite of what was meant
                    size = 3 if other is OPPOSITE[type(op)] else 1.2
                    yield f"{ast.unparse(left)} {sign} {ast.unparse(right)}", size
            if may_be_number(left) and isinstance(right, ast.Attribute):
                yield from ((f"{ast.unparse(node)} {sign} 1", 2.5) for sign in "+-")
        case ast.BinOp(op=ast.Add() | ast.Sub(), left=left, right=ast.Constant(value=1)):
            yield ast.unparse(left), 1.5
        case ast.Constant(value=bool(value)):
            yield str(not value), 1
        case ast.Constant(value=int(value)):
            yield str(value + 1), 2
            if value:
                yield str(value - 1), 2
        case ast.BoolOp(op=op, values=values):
            yield ast.unparse(ast.BoolOp(ast.Or() if isinstance(op, ast.And) else ast.And(), values)), len(values) - 0.5
            for number in range(len(values)):
                rest = values[:number] + values[number + 1 :]
                # a condition that is asked for is there for a reason
                size = 1 if isinstance(op, ast.Or) else 2.5
                yield ast.unparse(rest[0] if len(rest) == 1 else ast.BoolOp(op, rest)), size


def writes(node: ast.AST, me: str) -> bool:
    """True for a statement that changes the state, or calls something that may."""
    match node:
        case ast.Assign(targets=targets):
            return any(isinstance(one, ast.Name) and one.id == me for target in targets for one in ast.walk(target))
        case ast.AugAssign(target=target):
            return any(isinstance(one, ast.Name) and one.id == me for one in ast.walk(target))
        case ast.Expr(value=ast.Call(func=ast.Attribute())):
            return True
    return False
