"""Changes of what a text says of many things: of fewer, or of a single one."""

from __future__ import annotations

import ast
import copy
from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypeAlias

from quorate.analyses.repair.edits import Edit, MethodText
from quorate.analyses.repair.guard_synthesis import Renamed, both
from quorate.analyses.repair.terms_in_scope import MetIntType, Words, alike, type_of
from quorate.language.model import Model
from quorate.language.types import IntType, RecordType, Type

COMPARE: Mapping[type[ast.cmpop], str] = {
    ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.Eq: "==", ast.NotEq: "!=",
}  # fmt: skip
Sized: TypeAlias = Iterator[tuple[Edit, float]]
"""Edits, each with what it costs its reader."""


def narrowed(model: Model, method: MethodText, words: Words) -> Sized:
    """What is counted among messages fulfils one more condition on their fields."""
    for node in method.nodes:
        if not isinstance(node, ast.comprehension) or not isinstance(node.target, ast.Name) or not node.ifs:
            continue
        for name, kind in _fields(model, node.iter):
            for term in [*words.given, *words.state]:
                if alike(term.type, kind):
                    signs = COMPARE.values() if isinstance(kind, IntType) else ("==", "!=")
                    for sign in signs:
                        new = both(node.ifs[-1], f"{node.target.id}.{name} {sign} {term.text}")
                        yield method.edit(node.ifs[-1], "instead", new), 1 + term.size


def _fields(model: Model, domain: ast.expr) -> Iterator[tuple[str, Type]]:
    """The fields of the messages that `network.of(Kind)` goes over."""
    match domain:
        case ast.Call(func=ast.Attribute(attr="of"), args=[ast.Attribute(attr=name)]):
            kind = model.types.get(name)
            if isinstance(kind, RecordType):
                yield from kind.fields.items()


def of_this_one(method: MethodText, words: Words, value: Callable[[ast.expr], Any]) -> Sized:
    """What is asked of any is asked of the one at hand: `any(won(i, e) for e in Epoch)` is `won(i, epoch[i])`. `value`
    is what an expression was when the method was called."""
    for node in method.nodes:
        match node:
            case ast.Call(
                func=ast.Name(id="any"),
                args=[
                    ast.GeneratorExp(
                        elt=asked, generators=[ast.comprehension(target=ast.Name(id=name), iter=domain, ifs=[])]
                    )
                ],
            ):
                kind = _kind_of(value(ast.List([ast.Starred(domain, ast.Load())], ast.Load())))
                for term in [*words.given, *words.state]:
                    if kind is not None and alike(term.type, kind):
                        one = ast.unparse(Renamed({name: term.text}).visit(copy.deepcopy(asked)))
                        yield method.edit(node, "instead", one), 1 + term.size / 2


def _kind_of(values: Any) -> Type | None:
    """The type of some values, as far as they have one."""
    if not isinstance(values, list) or not values:
        return None
    if all(type(one) is int for one in values):
        return MetIntType(min(values), max(values))
    return type_of(values[0])
