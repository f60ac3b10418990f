"""Hints for runtime errors in a step, most of which suggest the missing `require` guard."""

import ast
import dataclasses
import linecache
import re
from contextlib import suppress

from quorate.data.trace import Fault
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.transform.generated_steps import transaction_steps
from quorate.language.types import IntType, MapType, NetworkType, RecordType, SeqType, Type
from quorate.language.types.networks import NETWORK_FULL

GUARD_HINTS = {
    "range": "write {condition} above it, or within(...) if the range only limits the search",
    "capacity": "write {condition} above it, or declare a larger capacity",
    "index": "write require(len(...) > ...) above it",
    "empty": "write require(...) above it, or give min and max a default=",
    "none": "write require(... is not None) above it",
    "division": "write require(... != 0) above it",
    "shift": "write require(... >= 0) above it",
    "key": "write require(...) above it to check that the key exists",
    "reference": "read what you need before that line, or bind the local again after it",
}
"""The hint for each kind of fault that has a usual remedy, which is mostly a guard."""


def is_full_network(fault: Fault | None) -> bool:
    """Return True if a step failed because a network is full, which is a bound of the model and not a protocol bug."""
    return fault is not None and fault.kind == "capacity" and fault.message.startswith(NETWORK_FULL)


def with_hint(fault: Fault, model: Model) -> Fault:
    """Return the fault with a hint appended to its message, if a guard could have prevented it."""
    if fault.kind not in GUARD_HINTS:
        return fault
    hint = GUARD_HINTS[fault.kind].format(condition=_suggest_guard(fault, model))
    if is_full_network(fault):
        hint = _hint_for_failed_send(fault, model)
    if fault.action in transaction_steps(model):
        # A `require` would block a transaction while it holds its locks, so suggest an `if`.
        hint = re.sub(r"require\((.*?)\) above it", r"if \1: above it", hint)
    return dataclasses.replace(fault, message=f"{fault.message}: {hint}")


def full_network_hint(model: Model, name: str) -> str:
    """Suggest a fix for an overflow of the network `name`."""
    declared = model._declared[name]
    kind = model._meta.variables[name]
    assert isinstance(declared, Network)
    assert isinstance(kind, NetworkType)
    if not declared._needs_capacity(kind):
        return "delete capacity=, which this network does not need"
    if kind.form == "set":
        # A bound on its length would limit the messages of a whole run, and so hide bugs.
        return "declare a larger capacity=, since this network keeps every message"
    if declared._may_be_set:
        return "declare a larger capacity="
    return 'declare a larger capacity=, or add when_full="prune" to the Network to bound the search'


def _hint_for_failed_send(fault: Fault, model: Model) -> str:
    """Return the hint for the network that the failing `send` names, or else one that suits every bounded network."""
    with suppress(SyntaxError):
        match ast.parse("" if fault.span is None else fault.span.text()).body:
            case [ast.Expr(ast.Call(ast.Attribute(ast.Attribute(_, name) as network, "send")))]:
                capacity = getattr(model._declared.get(name), "capacity", None)
                if isinstance(_location_type(network, model), NetworkType) and capacity is not None:
                    return full_network_hint(model, name)
    hints = {
        full_network_hint(model, name)
        for name, declared in model._declared.items()
        if isinstance(declared, Network) and declared.capacity is not None
    }
    return hints.pop() if len(hints) == 1 else "declare a larger capacity="


def _suggest_guard(fault: Fault, model: Model) -> str:
    """Return a `require` that keeps the failing statement from overflowing an integer range or a collection."""
    line = "" if fault.span is None else linecache.getline(fault.span.path, fault.span.line).strip()
    try:
        statement = ast.parse(line).body[0]
    except SyntaxError, IndexError:
        return "require(...)"
    match statement:
        case ast.AugAssign(target, ast.Add() | ast.Sub() as op, ast.Constant(int(delta))):
            kind = _location_type(target, model)
            if isinstance(kind, IntType):
                is_increment = isinstance(op, ast.Add) == (delta > 0)
                limit = kind.hi - abs(delta) + 1 if is_increment else kind.lo + abs(delta) - 1
                return f"require({ast.unparse(target)} {'<' if is_increment else '>'} {limit})"
        case ast.Expr(ast.Call(ast.Attribute(collection, "add" | "append"))):
            kind = _location_type(collection, model)
            capacity = kind.max_len if isinstance(kind, SeqType) else getattr(kind, "capacity", None)
            return f"require(len({ast.unparse(collection)}) < {capacity})" if capacity else "require(...)"
    return "require(...)"


def _location_type(node: ast.expr, model: Model) -> Type | None:
    """Return the type of the state location that an expression denotes, if its syntax determines it."""
    match node:
        case ast.Attribute(ast.Name(), name):
            return model._meta.variables.get(name)
        case ast.Attribute(record, name):
            owner = _location_type(record, model)
            return owner.fields.get(name) if isinstance(owner, RecordType) else None
        case ast.Subscript(value):
            owner = _location_type(value, model)
            return owner.value_type if isinstance(owner, MapType) else None
    return None
