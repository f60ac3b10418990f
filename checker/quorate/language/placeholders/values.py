"""What a placeholder means in a model instance, for the compiler and for CPython."""

import copy
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.declarations import Declaration, RecordConstant
from quorate.language.node_declarations import NodeConstant, Party
from quorate.language.params import Expression, NodeCount, parameters_in
from quorate.language.placeholders.class_constants import resolve_constant
from quorate.language.type_forms.aliases import aliased_type, calling_model
from quorate.language.types import Compound, ModelFault, RecordType, UnionType, as_pattern_class
from quorate.language.types.python_classes import fields_of, is_data_object

Placeholder = Expression | Declaration | RecordConstant | NodeConstant
COLLECTIONS = (tuple, list, set, frozenset, deque)


def parts_of(value: Any) -> Iterable[Any]:
    """Return the keys, elements or fields of a constant."""
    # A part of the state has no placeholder, and a search records which of its entries a step reads.
    if isinstance(value, Compound) or type(value).__module__.startswith("quorate."):
        return ()
    if isinstance(value, Mapping):
        return (*value, *value.values())
    if isinstance(value, COLLECTIONS):
        return value
    return fields_of(value).values() if is_data_object(value) else ()


def placeholders_in(value: Any) -> list[Placeholder]:
    """Return the placeholders in a constant, which may itself be one."""
    return [part for part in _with_parts([value]) if isinstance(part, Placeholder)]


def contains_itself(value: Any) -> bool:
    return any(part is value for part in _with_parts([*parts_of(value)]))


def _with_parts(parts: list[Any]) -> list[Any]:
    seen = set()
    for part in parts:  # the list grows
        if id(part) not in seen:
            seen.add(id(part))
            parts += parts_of(part)
    return parts


def bind_placeholder(placeholder: Placeholder, model: Any) -> Any:
    """Return the value of a parameter, the type of a declaration, or the type of a named record or node.

    Raises DeclarationError unless the placeholder belongs to the model. An equal name is not enough.
    """
    match placeholder:
        case Expression():
            for parameter in parameters_in(placeholder):
                definitions = (vars(base).get(parameter.name or "") for base in type(model).__mro__)
                is_own = parameter in definitions and parameter.name in model._meta.parameters_in_use
                if not is_own and not isinstance(parameter, NodeCount):
                    raise _foreign_error(parameter, "parameter", model)
            return placeholder.resolve(model._meta.parameters_in_use)
        case RecordConstant(declared, _) | NodeConstant(declared, _):
            return bind_placeholder(declared, model)
        case Party() if model._declared.get(placeholder.name) is placeholder:
            return model._meta.types[placeholder.name].unrank(0)
    kind = aliased_type(model, placeholder)
    if kind is None:
        raise _foreign_error(placeholder, "type", model)
    return kind


def _foreign_error(placeholder: Expression | Declaration, noun: str, model: Any) -> DeclarationError:
    if model._meta.lookup(placeholder.name or "") is None:
        message = f"{placeholder} is not a {noun} of {type(model).__name__}"
        return DeclarationError("Q310", message, "declare it in the class body, and read it through self")
    message = f"{placeholder} has a value here only as an attribute of the model"
    return DeclarationError("Q310", message, f"write self.{placeholder.name}")


def read_constant(value: Any, finish: Callable[[Any], Any] = lambda resolved: resolved) -> Any:
    """Return a constant as the running model sees it. A declaration that calls the same code gets the placeholders."""
    model = calling_model() if placeholders_in(value) else None
    return value if model is None else finish(_resolve(value, model))


def _resolve(value: Any, model: Any) -> Any:
    """Return a copy of a constant in which each placeholder is replaced by its value."""
    if isinstance(value, Placeholder):
        return _value_of(value, model)
    if not placeholders_in(value):
        return value
    if contains_itself(value):
        raise ModelFault("type", "a constant that contains itself cannot hold a parameter, a type or a node")
    if is_data_object(value) and isinstance(value, tuple):
        return type(value)(**_resolve(fields_of(value), model))
    if is_data_object(value):
        # The constructor would run `__post_init__` again.
        resolved = copy.copy(value)
        for name, item in fields_of(value).items():
            object.__setattr__(resolved, name, _resolve(item, model))
        return resolved
    if isinstance(value, Mapping):
        # A copy keeps the factory of a `defaultdict`.
        table = copy.copy(value) if isinstance(value, dict) else {}
        table.clear()
        for key, item in value.items():
            table[_resolve(key, model)] = _resolve(item, model)
        return table
    return type(value)(_resolve(item, model) for item in value)


def _value_of(placeholder: Placeholder, model: Any) -> Any:
    bound = bind_placeholder(placeholder, model)
    match placeholder:
        case Expression() | Party():
            return bound
        case NodeConstant(_, index):
            return bound[index]
        case RecordConstant():
            # Each read constructs a new record, as the literal would.
            return model._interpreter.visible_value(bound, resolve_constant(placeholder, model._resolver))
    kind = model._interpreter.visible_type(bound)
    return as_pattern_class(kind) if isinstance(kind, RecordType | UnionType) and not isinstance(kind, type) else kind
