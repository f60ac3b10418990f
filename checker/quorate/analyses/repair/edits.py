"""Small changes of the methods of a model, as syntax trees: one by itself, or many among which a variable chooses."""

from __future__ import annotations

import ast
import copy
import functools
import itertools
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any, Literal, TypeAlias

from quorate.compiler.source import SourceFunction
from quorate.data.errors import LoadError, Span
from quorate.language.actions import require
from quorate.language.source.parse_cache import run_text, text_of

SWITCH = "mend_"
"""The variable that says which of many changes is in force. It never changes, and 0 stands for none."""
PLACE = ", mended>"
"""How the places of edited texts end."""
NEVER = "require(False)"
"""What has a step never happen."""
How: TypeAlias = Literal["before", "after", "instead", "only if", "without", "fair", "declared"]


@dataclass(frozen=True)
class Edit:
    """One change in a method. `part` is a statement or an expression, by its number in the order of `ast.walk`. The
    text `new` stands before or after it, or instead of it; or it is a condition, and the statement happens only if it
    is true; or the statement is gone. Or `new` is what the decorator says besides: `fair="weak"`; or what the
    declaration of a variable does: `durable=True`."""

    method: str
    part: int
    how: How
    new: str


Choices: TypeAlias = Sequence[tuple[int | None, Edit]]
"""Edits of one method, each with the value of the switch at which it is in force; None if it always is."""


APART = ("fair", "declared")
"""How edits are made that no method has in it: each such change is compiled by itself."""


@dataclass(frozen=True)
class VariableText:
    """The declaration of a variable in its file."""

    path: str
    call: ast.expr


class MethodText:
    """A method that steps are made of, with its text. `me` is what it calls the model, `arguments` are the others."""

    def __init__(self, owner: type, source: SourceFunction) -> None:
        self.owner, self.source, self.name = owner, source, source.name
        self.me, *self.arguments = source.parameters
        self.whole = self
        """The method whose text is changed: of a step of a process another one."""
        # operators are one object in all trees
        self.nodes = source.nodes
        self._numbers = {id(n): k for k, n in enumerate(self.nodes) if isinstance(n, ast.stmt | ast.expr)}

    @property
    def path(self) -> str:
        """The file that it stands in."""
        return self.source.path

    @property
    def names(self) -> dict[str, Any]:
        """The names that it sees besides its own."""
        return self.source.code.__globals__

    @functools.cached_property
    def body(self) -> list[ast.stmt]:
        """Its statements, without the docstring unless that is all."""
        tree = self.source.tree
        return tree.body[1 if ast.get_docstring(tree, clean=False) is not None else 0 :] or tree.body

    @functools.cached_property
    def places(self) -> set[tuple[str, str]]:
        """The variables that it mentions, as `places_in` has them."""
        return places_in(self.source.tree, self.me)

    @functools.cached_property
    def mentioned(self) -> set[str]:
        """The names of these variables."""
        return {name for name, _ in self.places}

    @functools.cached_property
    def known_of_all(self) -> set[str]:
        """The variables of which it looks at many cells."""
        bound = bound_in(self.source.tree)
        return {name for name, key in self.places if bound.intersection(re.findall(r"\w+", key))}

    @functools.cached_property
    def targets(self) -> set[int]:
        """The ids of all parts of what its assignments write to: there `self.x[k]` does not read `x`."""
        written = [node.targets for node in self.nodes if isinstance(node, ast.Assign)]
        written += [[node.target] for node in self.nodes if isinstance(node, ast.AugAssign)]
        return {id(part) for targets in written for target in targets for part in ast.walk(target)}

    @functools.cached_property
    def read(self) -> set[str]:
        """The names of what it looks at. To count something up is not to look at it."""
        parts = [node for node in self.nodes if isinstance(node, ast.Attribute) and id(node) not in self.targets]
        return {node.attr for node in parts if isinstance(node.ctx, ast.Load)}

    def parts_of(self, node: ast.AST) -> list[tuple[str, int]]:
        """A statement or an expression, and all in it, as edits name them: by method and number."""
        return [(self.name, self._numbers[id(part)]) for part in ast.walk(node) if id(part) in self._numbers]

    def edit(self, part: ast.stmt | ast.expr, how: How, new: str) -> Edit:
        """An edit at a statement or an expression of this method."""
        return Edit(self.name, self._numbers[id(part)], how, new)


def places_in(tree: ast.AST, me: str) -> set[tuple[str, str]]:
    """The attributes of the state that a text mentions, each with the key of the cell, if it is one."""
    found, inner = set(), set()
    for node in ast.walk(tree):
        match node:
            case ast.Subscript(value=ast.Attribute(value=ast.Name(id=name)) as whole, slice=key) if name == me:
                found.add((whole.attr, ast.unparse(key)))
                inner.add(id(whole))
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if name == me and id(node) not in inner:
                found.add((attribute, ""))
    return found


def bound_in(tree: ast.AST) -> set[str]:
    """The names that stand for one thing after another in a text."""
    targets = [node.target for node in ast.walk(tree) if isinstance(node, ast.comprehension | ast.For)]
    return {name.id for target in targets for name in ast.walk(target) if isinstance(name, ast.Name)}


def is_require(node: ast.AST) -> bool:
    """True for a statement `require(...)`."""
    return (
        isinstance(node, ast.Expr)
        and isinstance(node.value, ast.Call)
        and isinstance(node.value.func, ast.Name)
        and node.value.func.id == "require"
    )


_serial = itertools.count()


def edited(method: MethodText, choices: Choices) -> FunctionType:
    """The method with some edits, its text where the compiler finds it."""
    tree = _rewritten(method, choices)
    tree.decorator_list, tree.returns = [], None
    for argument in tree.args.args:
        argument.annotation = None
    lines = ast.unparse(ast.fix_missing_locations(tree)).splitlines()
    # `super()` finds its class under this name
    text = "\n".join(["def make(__class__):", *(f"    {line}" for line in lines), f"    return {method.name}", ""])
    scope = {"require": require} | method.names
    made: FunctionType = run_text(text, f"<{method.name} {next(_serial)}{PLACE}", scope)["make"](method.owner)
    return made


def with_edits(method: MethodText, edits: Sequence[Edit]) -> ast.FunctionDef:
    """The tree of the method with some edits, all of them in force."""
    return _rewritten(method, [(None, edit) for edit in edits])


def _rewritten(method: MethodText, choices: Choices) -> ast.FunctionDef:
    tree = copy.deepcopy(method.source.tree)
    made: ast.FunctionDef = _Rewriter(tree, choices, method.me).visit(tree)
    return made


class _Rewriter(ast.NodeTransformer):
    """Puts edits into a tree of its own."""

    def __init__(self, tree: ast.FunctionDef, choices: Choices, me: str) -> None:
        nodes, self.me = list(ast.walk(tree)), me
        self.at: dict[int, list[tuple[int | None, Edit]]] = {}
        for choice in choices:
            self.at.setdefault(id(nodes[choice[1].part]), []).append(choice)

    def _is(self, number: int, operator: str = "==") -> ast.expr:
        return expression(f"{self.me}.{SWITCH} {operator} {number}")

    def _unless(self, number: int | None, condition: str) -> ast.expr:
        """A condition that has to be true only where the switch has this value."""
        made = expression(condition)
        return made if number is None else ast.BoolOp(ast.Or(), [self._is(number, "!="), made])

    def visit(self, node: ast.AST) -> Any:
        """The node with its edits; several statements may take the place of one."""
        here = self.at.get(id(node), [])
        by_how: Mapping[How, Choices] = {
            how: [choice for choice in here if choice[1].how == how]
            for how in ("before", "after", "instead", "only if", "without")
        }
        made: Any = self.generic_visit(node)
        if by_how["instead"]:
            made = self._instead(by_how["instead"], made)
        for number, _ in by_how["without"]:
            made = ast.Pass() if number is None else ast.If(self._is(number, "!="), _listed(made), [])
        if by_how["only if"]:
            conditions = [self._unless(number, edit.new) for number, edit in by_how["only if"]]
            made = ast.If(_all(conditions), _listed(made), [])
        if by_how["before"] or by_how["after"]:
            return [*self._more(by_how["before"]), *_listed(made), *self._more(by_how["after"])]
        return made

    def _more(self, choices: Choices) -> Iterable[ast.stmt]:
        """Statements that are added."""
        for number, edit in choices:
            new = ast.parse(edit.new).body
            if number is None:
                yield from new
            elif len(new) == 1 and is_require(new[0]):
                condition = ast.unparse(new[0].value.args[0])  # type: ignore[attr-defined]
                call = ast.Call(ast.Name("require", ast.Load()), [self._unless(number, condition)], [])
                yield ast.Expr(call)
            else:
                yield ast.If(self._is(number), new, [])

    def _instead(self, choices: Choices, old: Any) -> Any:
        """What stands in the place of a node."""
        if choices[0][0] is None:
            return self._new(choices[0][1], old)
        numbers = [number for number, _ in choices if number is not None]
        test = self._is(numbers[0]) if len(numbers) == 1 else expression(f"{self.me}.{SWITCH} in {tuple(numbers)}")
        return self._if(test, self._one_of(choices, old), old, old)

    def _one_of(self, choices: Choices, old: Any) -> Any:
        """One of some changes, chosen by halves: a chain would be nested too deeply."""
        if len(choices) == 1:
            return self._new(choices[0][1], old)
        half = len(choices) // 2
        middle = choices[half][0]
        assert middle is not None
        return self._if(
            self._is(middle, "<"), self._one_of(choices[:half], old), self._one_of(choices[half:], old), old
        )

    @staticmethod
    def _new(edit: Edit, old: Any) -> Any:
        return expression(edit.new) if isinstance(old, ast.expr) else ast.parse(edit.new).body

    @staticmethod
    def _if(test: ast.expr, then: Any, otherwise: Any, old: Any) -> Any:
        if isinstance(old, ast.expr):
            return ast.IfExp(test, then, otherwise)
        return ast.If(test, _listed(then), _listed(otherwise))


def refused(error: LoadError) -> set[int]:
    """The numbers of the changes that mistakes in edited texts are in, as far as their places tell."""
    places = [mistake.span for mistake in error.diagnostics if mistake.span is not None]
    return {number for place in places if place.path.endswith(PLACE) for number in _in_force_at(place)}


def _in_force_at(place: Span) -> set[int]:
    """The values of the switch at which a place of an edited text counts; none if it always does."""
    found = set[int]()
    # the outermost parts come first
    for node in ast.walk(text_of(place.path).tree):
        match node:
            case ast.If(test=ast.Compare(left=ast.Attribute(attr=name)) as test, body=body) if name == SWITCH:
                then = any(_covers(one, place) for one in body)
            case ast.IfExp(test=ast.Compare(left=ast.Attribute(attr=name)) as test, body=body) if name == SWITCH:
                then = _covers(body, place)
            case ast.BoolOp(values=[ast.Compare(left=ast.Attribute(attr=name)) as test, body]) if name == SWITCH:
                then = _covers(body, place)
            case _:
                continue
        if _covers(node, place):
            value = ast.literal_eval(test.comparators[0])
            if isinstance(test.ops[0], ast.Lt):
                found = {number for number in found if (number < value) == then}
            elif then:
                found = set(value) if isinstance(value, tuple) else {value}
    return found


def _covers(node: ast.stmt | ast.expr, place: Span) -> bool:
    begins, ends = (node.lineno, node.col_offset), (node.end_lineno or 0, node.end_col_offset or 0)
    return begins <= (place.line, place.column) and (place.end_line, place.end_column) <= ends


def expression(text: str) -> ast.expr:
    """The tree of an expression."""
    return ast.parse(text, mode="eval").body


def _listed(made: Any) -> list[ast.stmt]:
    return made if isinstance(made, list) else [made]


def _all(conditions: list[ast.expr]) -> ast.expr:
    """All of some conditions, joined by halves."""
    if len(conditions) == 1:
        return conditions[0]
    half = len(conditions) // 2
    return ast.BoolOp(ast.And(), [_all(conditions[:half]), _all(conditions[half:])])
