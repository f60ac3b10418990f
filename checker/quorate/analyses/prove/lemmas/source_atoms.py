"""Conditions out of a model's own text: what its guards and properties say with `any`, `all`, `sum` or `len`, and with
numbers.

They bring what no type tells: that a quorum has voted, or that some node was there for which a step was possible.
"""

from __future__ import annotations

import ast
import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

from quorate.analyses.prove.lemmas.bound_variables import all_parts, numbers_of
from quorate.analyses.prove.lemmas.helper_calls import helper_applications, is_condition
from quorate.analyses.prove.lemmas.inlining import Helpers
from quorate.analyses.prove.lemmas.integer_sorts import with_declared_types
from quorate.analyses.prove.lemmas.vocabulary import Phrase
from quorate.compiler.source import SourceFunction, Sources
from quorate.data.errors import LoadError
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.types import BagType, EnumType, MapType, MessageType, NetworkType, SetType, Type

INNER = ("one", "other", "another", "further")
"""The variables that a phrase binds itself: no vocabulary has these names."""
CALLED = ("any", "all", "sum", "len", "min", "max", "set")
FREE = re.compile(r"FREE(\d+)_")
DOUBLE = re.compile(rf"\b(?:{'|'.join(CALLED)})\(\(")
WEIGHT = 3.0
LONGEST = 160
"""Nobody reads more than so many letters as one condition."""
Free = Mapping[str, Type]


def phrases_of(model: Model) -> list[Phrase]:
    """What the guards and invariants of a model say, each phrase once."""
    reader = _Reader(with_declared_types(model)[0])
    found = dict.fromkeys([*reader.of_actions(), *reader.of_properties(), *reader.of_helpers()])
    return [one for one in found if len(one.text) <= LONGEST]


class _Reader:
    def __init__(self, model: Model) -> None:
        self.model, self.sources = model, Sources()
        kinds = itertools.chain.from_iterable(map(all_parts, self.model.types.values()))
        self.known = {kind.enum.__name__ for kind in kinds if isinstance(kind, EnumType)} | {*CALLED}
        self.helpers = Helpers(self.model, self._function)
        self.network = next((n for n, kind in self.model.variables.items() if isinstance(kind, NetworkType)), "")

    def _function(self, code: Any) -> SourceFunction | None:
        try:
            return self.sources.function(code)
        except LoadError:
            return None

    # -- actions

    def of_actions(self) -> Iterator[Phrase]:
        """What a step is possible for, and that there is somebody for whom it is."""
        for action in self.model.actions:
            function = self._function(action.body)
            if function is not None:
                yield from self._of_action(action, function)

    def _of_action(self, action: Action, function: SourceFunction) -> Iterator[Phrase]:
        me, *others = function.parameters
        free: dict[str, Type] = {name: kind for name, kind in action.arguments.items() if name in others}
        guards = [part for condition in self.helpers.required(function, me) for part in _conjuncts(condition)]
        if isinstance(action.message, MessageType) and others:
            received = others[0]
            fields = {f"{received}.{name}": kind for name, kind in action.message.fields.items()}
            given = ", ".join(f"{name}={received}.{name}" for name in action.message.fields)
            arrived = f"{me}.{action.message.name}({given}) in {me}.{self.network}"
            guards = [ast.parse(arrived, mode="eval").body, *guards]
            free |= fields
        for guard in guards:
            for leaf in _leaves(guard):
                text = self._text(leaf, me, free)
                if text is not None and _tells(leaf):
                    yield _phrase(text, free, _weight(leaf))
            if isinstance(guard, ast.BoolOp) and (text := self._text(guard, me, free)) and self._is_of_no_state(text):
                # such as who stands beside whom
                yield _phrase(text, free, 1.0)
        texts = ((guard, self._text(guard, me, free)) for guard in guards)
        said = [f"({text})" if isinstance(guard, ast.BoolOp) else text for guard, text in texts if text is not None]
        for place, kind in enumerate(free.values()):
            about = [text for text in said if f"FREE{place}_" in text]
            home = next((home for home, own in self.model.types.items() if own == kind), None)
            if len(about) > 1 and home is not None and home not in self.model.variables:
                whole = " and ".join(about).replace(f"FREE{place}_", INNER[-1])
                if FREE.search(whole):
                    yield _phrase(f"any({whole} for {INNER[-1]} in m.{home})", free, WEIGHT)

    def _is_of_no_state(self, text: str) -> bool:
        return not {*re.findall(r"\bm\.(\w+)", text)} - {*self.model.parameters(), *numbers_of(self.model)}

    # -- properties

    def of_properties(self) -> Iterator[Phrase]:
        """What the invariants say with `any`, `all` and numbers."""
        for prop in self.model.model_properties():
            function = self._function(prop.predicate) if prop.kind == "invariant" else None
            if function is not None and function.parameters:
                me = function.parameters[0]
                yield from self._inside(self.helpers.said(function.tree, me), me, {})

    def _inside(self, node: ast.AST, me: str, free: Free) -> Iterator[Phrase]:
        """The phrases in an expression whose free variables have these types."""
        if isinstance(node, ast.GeneratorExp):
            free = dict(free)
            for loop in node.generators:
                kind = self._element(loop.iter, me)
                if isinstance(loop.target, ast.Name) and kind is not None:
                    free[loop.target.id] = kind
        for child in ast.iter_child_nodes(node):
            if isinstance(child, ast.Compare | ast.Call) and _tells(child):
                plain = next(iter(_leaves(child)))
                text = self._text(plain, me, free)
                if text is not None and (FREE.search(text) or isinstance(plain, ast.Compare)):
                    yield _phrase(text, free, _weight(plain))
            yield from self._inside(child, me, free)

    def _element(self, node: ast.expr, me: str) -> Type | None:
        """The type of what a loop goes through: a type of the model, or a collection in its state."""
        depth = 0
        while isinstance(node, ast.Subscript):
            node, depth = node.value, depth + 1
        if not (isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == me):
            return None
        kind = self.model.types.get(node.attr)
        for _ in range(depth):
            kind = kind.value_type if isinstance(kind, MapType) else None
        if node.attr in self.model.variables:
            return kind.element if isinstance(kind, SetType | BagType) else None
        return kind

    # -- helpers

    def of_helpers(self) -> Iterator[Phrase]:
        """Yield the model's boolean helpers, such as `majority`, applied to all state of a fitting type."""
        for call, free in helper_applications(self.model):
            condition = self.helpers.said(call, "m")
            if is_condition(condition) and (text := self._text(condition, "m", free)) is not None:
                yield _phrase(text, free, WEIGHT)

    # -- texts

    def _text(self, node: ast.expr, me: str, free: Free) -> str | None:
        """An expression over `m`, its free variables marked; None if it speaks of anything else."""
        marks = _PhraseMaker(node, me, free, self.known)
        text = ast.unparse(marks.visit(ast.parse(ast.unparse(node), mode="eval").body))
        return None if marks.strange else _without_double(text)


class _PhraseMaker(ast.NodeTransformer):
    """Gives the variables of an expression the names that they have in a phrase."""

    def __init__(self, node: ast.expr, me: str, free: Free, known: set[str]) -> None:
        self.me, self.free, self.known = me, list(free), known
        bound = [
            part for loop in ast.walk(node) if isinstance(loop, ast.comprehension) for part in ast.walk(loop.target)
        ]
        inner = dict.fromkeys(part.id for part in bound if isinstance(part, ast.Name))
        self.inner = dict(zip(inner, INNER[:-1], strict=False))
        self.strange = len(inner) > len(self.inner)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        whole = ast.unparse(node)
        return ast.Name(f"FREE{self.free.index(whole)}_") if whole in self.free else self.generic_visit(node)

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if node.id in self.inner:
            return ast.Name(self.inner[node.id])
        if node.id == self.me:
            return ast.Name("m")
        if node.id in self.free:
            return ast.Name(f"FREE{self.free.index(node.id)}_")
        self.strange |= node.id not in self.known
        return node


def _without_double(text: str) -> str:
    """A text without the second parentheses that `ast.unparse` puts around `any((... for ...))`."""
    for found in reversed(list(DOUBLE.finditer(text))):
        first = found.end() - 1
        depth, last = 1, first
        while depth:
            last += 1
            depth += {"(": 1, ")": -1}.get(text[last], 0)
        if text[last + 1] == ")":
            text = text[:first] + text[first + 1 : last] + text[last + 1 :]
    return text


def _phrase(text: str, free: Free, weight: float) -> Phrase:
    """A phrase with places for those variables that are in the text."""
    used = list(dict.fromkeys(int(place) for place in FREE.findall(text)))
    kinds = list(free.values())
    plain = text.replace("{", "{{").replace("}", "}}")
    placed = FREE.sub(lambda found: f"{{{used.index(int(found[1]))}}}", plain)
    # of three nodes each is the first, the last or between them: much can be said of these that is true of few only
    return Phrase(placed, tuple(kinds[n] for n in used), weight, rich=bool(re.search(r"\.index == ", text)))


def _conjuncts(node: ast.expr) -> list[ast.expr]:
    """The conditions that all hold where a condition does."""
    if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.And):
        return [part for value in node.values for part in _conjuncts(value)]
    return [node]


NEGATED: Mapping[type[ast.cmpop], type[ast.cmpop]] = {
    ast.NotEq: ast.Eq, ast.NotIn: ast.In, ast.IsNot: ast.Is, ast.GtE: ast.Lt, ast.Gt: ast.LtE,
}  # fmt: skip


def _leaves(node: ast.expr) -> Sequence[ast.expr]:
    """The conditions that a condition is made of, none of them negated."""
    if isinstance(node, ast.BoolOp):
        return [leaf for value in node.values for leaf in _leaves(value)]
    if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        return _leaves(node.operand)
    if (
        isinstance(node, ast.Compare)
        and len(node.ops) == 1
        and not any(isinstance(n, ast.Call) for n in ast.walk(node))
    ):
        positive = NEGATED.get(type(node.ops[0]))
        if positive is not None:
            return [ast.Compare(node.left, [positive()], node.comparators)]
    return [node]


def _tells(node: ast.expr) -> bool:
    """Whether a condition says more than the types do: with a number, or by going through something."""
    if isinstance(node, ast.Call):
        return isinstance(node.func, ast.Name) and node.func.id in ("any", "all")
    if not isinstance(node, ast.Compare):
        return False
    sides = [node.left, *node.comparators]
    if any(isinstance(side, ast.Call) and isinstance(side.func, ast.Name) and side.func.id in CALLED for side in sides):
        return True
    return any(
        isinstance(side, ast.BinOp) or (isinstance(side, ast.Constant) and type(side.value) is int) for side in sides
    )


def _weight(node: ast.expr) -> float:
    """How hard a condition is to read."""
    return WEIGHT if any(isinstance(part, ast.Call) for part in ast.walk(cast(ast.AST, node))) else 1.0
