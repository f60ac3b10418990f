"""The adoption of types and parameters that a model uses, but that are declared outside its class body.

A dataclass's annotations cannot see the class body, so their types are declared in the module. Such a type still needs
a name and an owner: two unnamed `Node(3)` would be one type, and `-p Server=4` would not find it. A declaration holds
no parameter values, so any number of models can adopt it.
"""

import sys
from collections import Counter
from collections.abc import Iterable
from typing import Any
from weakref import WeakSet

from quorate.host.frozen_dict import frozendict
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import named_functions
from quorate.language.code_analysis.constant_reads import is_assigned_in
from quorate.language.code_analysis.placeholder_reads import PlaceholderReads
from quorate.language.declarations import Declaration, Record, RecordConstant, Var
from quorate.language.node_declarations import Node, NodeConstant
from quorate.language.parameter_assumptions import Assume
from quorate.language.params import Expression, Param
from quorate.language.properties.base import Property
from quorate.language.python_types import find_class_records, root_declarations, with_parts
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import is_library_module
from quorate.language.types.python_classes import fields_of, is_data_object

_ADOPTED_TYPES: WeakSet[Declaration] = WeakSet()


def adopt_module_declarations(model: Any) -> None:
    """Make the module-level types and parameters that a model class uses its attributes."""
    own_nodes = [name for name, value in vars(model).items() if isinstance(value, Node)]
    for name, expression in model._declarations(Expression).items():
        expression.__set_name__(model, name)
    read = _read_placeholders(model)
    _adopt_mentioned_types(model, read)
    _adopt_remaining(model, read)
    # Lanes and proofs follow the order in which the node types were declared, which is the module's first.
    adopted = [name for name, value in vars(model).items() if isinstance(value, Node) and name not in own_nodes]
    positions = {id(value): position for position, value in enumerate(_module_values(model.__module__).values())}
    adopted.sort(key=lambda name: positions.get(id(vars(model)[name]), -1))
    for name in (*adopted, *own_nodes) if adopted else ():
        declared = vars(model)[name]
        delattr(model, name)
        setattr(model, name, declared)


def _read_placeholders(model: Any) -> list[Any]:
    """Return the placeholders that a class's own functions may read, and the type of each named record or node."""
    members = list(vars(model).values())
    members += _components(vars(model).get("fairness"))
    # A process and a transaction keep their method as `body`, and a fairness constraint its filter as `where`.
    members += [getattr(member, "__dict__", {}).get(name) for member in members for name in ("body", "where")]
    read = PlaceholderReads(model, named_functions(model, members)).placeholders
    constants = (value for value in read if isinstance(value, RecordConstant | NodeConstant))
    return [*read, *(value.record if isinstance(value, RecordConstant) else value.type for value in constants)]


def _is_open(model: Any, name: str) -> bool:
    """Return True if a model has no attribute `name`, or only a node type whose nodes still have default names."""
    attribute = getattr(model, name, None)
    return not hasattr(model, name) or (isinstance(attribute, Node) and attribute.keeps_default_names)


def _adopt_mentioned_types(model: Any, read: list[Any]) -> None:
    """Adopt the types in the fields of the model's dataclasses, and those that its code names."""
    records = find_class_records(model)
    in_fields = set(map(id, with_parts(records)))
    in_variables = _types_of_variables(model)
    for module in dict.fromkeys([model.__module__, *(record.python_class.__module__ for record in records)]):
        for name, declared in _module_values(module).items():
            if not isinstance(declared, Declaration) or declared.is_variable or declared.name not in (None, name):
                continue
            # An alias of another model's type, as in a refinement mapping, stays that model's.
            is_free = declared.name is None or declared in _ADOPTED_TYPES
            is_used = declared in read or declared in in_variables
            is_available = _is_open(model, name) and getattr(model, name, declared) is declared
            if (id(declared) in in_fields or (is_free and is_used)) and is_available:
                _ADOPTED_TYPES.add(declared)
                setattr(model, name, declared)
                declared.__set_name__(model, name)
    for record in records:
        # Generated code, such as a lemma, names a record type through the model.
        if not hasattr(model, str(record.name)):
            setattr(model, str(record.name), record)


def _types_of_variables(model: Any) -> set[Declaration]:
    """Return the types that must not take the name of the `Var` that holds them, because they have other uses."""
    roots = root_declarations(model)
    held = [declared.of for declared in roots if isinstance(declared, Var)]
    if not held:
        return set()
    uses = Counter([*roots, *(part for declared in with_parts(roots) for part in declared._parts())])
    return {kind for kind in held if isinstance(kind, Record) or (isinstance(kind, Node) and uses[kind] > 1)}


def _adopt_remaining(model: Any, read: list[Any]) -> None:
    """Adopt the other node types and parameters in the model's declarations, and the parameters that its code names."""
    members = list(vars(model).values())
    used = _nodes_and_expressions(
        [*members, *(value for value in read if isinstance(value, Expression | RecordConstant))]
    )
    _reject_namesakes(model, used)
    missing = [declared for declared in used if declared.name is None or not hasattr(model, declared.name)]
    for name, declared in _module_bindings(model, missing):
        if hasattr(model, declared.name or name):
            continue
        if declared.name is None:
            declared.__set_name__(model, name)
            if isinstance(declared, Node):
                declared.keeps_default_names = True
                _ADOPTED_TYPES.add(declared)
        setattr(model, declared.name, declared)


def _reject_namesakes(model: Any, used: list[Node | Expression]) -> None:
    """Reject a module-level parameter that another model has given the name of one of this model's members."""
    for name, value in _module_values(model.__module__).items():
        if isinstance(value, Param) and value.name not in (None, name) and value in used:
            definitions = [vars(base)[value.name] for base in model.__mro__ if value.name in vars(base)]
            if definitions and value not in definitions:
                message = f"another model names the parameter {name} {value.name}, which means something else here"
                raise error_at(model, "Q012", message, value.name, f"rename {value.name}")


def _nodes_and_expressions(roots: Iterable[Any]) -> list[Node | Expression]:
    """Return the node types and the parameter expressions that the members of a class body contain."""
    found = list(roots)
    seen = set(map(id, found))
    for value in found:  # the list grows
        for part in _components(value):
            if id(part) not in seen:
                seen.add(id(part))
                found.append(part)
    return [value for value in found if isinstance(value, Node | Expression)]


def _components(value: Any) -> Iterable[Any]:
    match value:
        case Declaration() | Expression() | Assume() | RecordConstant() | ActionDeclaration() | Property():
            return vars(value).values()
        case dict() | frozendict():
            return [*value, *value.values()]
        case list() | tuple() | set() | frozenset():
            return value
    return fields_of(value).values() if is_data_object(value) else ()


def _module_bindings(model: Any, wanted: list[Node | Expression]) -> list[tuple[str, Any]]:
    """Return the global names of the `wanted` objects. A name that a module assigns precedes one that it imports, so
    that a declaration's name does not depend on which model was loaded first."""
    own = _module_values(model.__module__)
    identities = set(map(id, wanted))
    bindings = [(own, name, value) for name, value in own.items() if id(value) in identities]
    assigned = {id(value) for values, name, value in bindings if is_assigned_in(values, name)}
    # Most expressions, such as `servers + 1`, have no name anywhere, and are not worth a search.
    foreign = {id(value) for value in wanted if isinstance(value, Node | Param)} - assigned
    for module in list(sys.modules.values()) if foreign else ():
        values = getattr(module, "__dict__", {})
        if "__file__" in values and not is_library_module(module):
            bindings += [(values, name, value) for name, value in list(values.items()) if id(value) in foreign]
    bindings.sort(key=lambda binding: not is_assigned_in(*binding[:2]))
    return [(name, value) for _, name, value in bindings]


def _module_values(module: str) -> dict[str, Any]:
    return dict(getattr(sys.modules.get(module), "__dict__", {}))
