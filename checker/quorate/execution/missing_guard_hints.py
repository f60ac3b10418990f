"""What a step that fails lacks: mostly a `require` that says when it is possible."""

from __future__ import annotations

import ast
import dataclasses
import linecache
import re

from quorate.data.trace import Fault
from quorate.language.model import Model
from quorate.language.types import IntType, MapType, RecordType, SeqType, Type
from quorate.language.types.networks import FULL

CURES = {
    "range": "write {condition} above it, or within(...) if the range only limits the search",
    "capacity": "write {condition} above it, or declare more room",
    "index": "write require(len(...) > ...) above it",
    "empty": "write require(...) above it, or give min and max a default=",
    "none": "write require(... is not None) above it",
    "division": "write require(... != 0) above it",
    "shift": "write require(... >= 0) above it",
    "key": "write require(...) above it, for the keys that there are",
}
"""What to write, for each kind of fault that a condition prevents."""


FULL_NETWORK_CURE = "declare a larger capacity=, or bound the search with within(...) above the send"


def is_full_network(fault: Fault | None) -> bool:
    """Return True if a step failed because a network has no room. That is a bound of the model, not a protocol bug."""
    return fault is not None and fault.kind == "capacity" and fault.message.startswith(FULL)


def with_cure(fault: Fault, model: Model) -> Fault:
    """A fault of a step whose message also says what would keep the step from failing, where a condition does."""
    if fault.kind not in CURES:
        return fault
    cure = FULL_NETWORK_CURE if is_full_network(fault) else CURES[fault.kind]
    cure = cure.format(condition=_condition(fault, model))
    if fault.action in getattr(model, "_made_steps", ()):
        # a transaction would wait there, with all its locks
        cure = re.sub(r"require\((.*?)\) above it", r"if \1: above it", cure)
    return dataclasses.replace(fault, message=f"{fault.message}: {cure}")


def _condition(fault: Fault, model: Model) -> str:
    """What a step asks for that counts to the end of a range, or fills a collection."""
    line = "" if fault.span is None else linecache.getline(fault.span.path, fault.span.line).strip()
    try:
        statement = ast.parse(line).body[0]
    except (SyntaxError, IndexError):
        return "require(...)"
    match statement:
        case ast.AugAssign(target, ast.Add() | ast.Sub() as op, ast.Constant(int(number))):
            kind = _type_of(target, model)
            if isinstance(kind, IntType):
                up = isinstance(op, ast.Add) == (number > 0)
                end = kind.hi - abs(number) + 1 if up else kind.lo + abs(number) - 1
                return f"require({ast.unparse(target)} {'<' if up else '>'} {end})"
        case ast.Expr(ast.Call(ast.Attribute(place, "add" | "append"))):
            kind = _type_of(place, model)
            most = kind.max_len if isinstance(kind, SeqType) else getattr(kind, "capacity", None)
            return f"require(len({ast.unparse(place)}) < {most})" if most else "require(...)"
    return "require(...)"


def _type_of(place: ast.expr, model: Model) -> Type | None:
    """The type of a place of the state, as far as it is plain from how it is written."""
    match place:
        case ast.Attribute(ast.Name(), name):
            return model.variables.get(name)
        case ast.Attribute(record, name):
            owner = _type_of(record, model)
            return owner.fields.get(name) if isinstance(owner, RecordType) else None
        case ast.Subscript(value):
            owner = _type_of(value, model)
            return owner.value_type if isinstance(owner, MapType) else None
    return None
