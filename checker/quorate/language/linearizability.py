"""Linearizability (Herlihy and Wing 1990) as an invariant: `atomic = linearizable(Client, Int(0, 2, init=0))`.

The model gains hidden variables and the methods `invoke_*` and `return_*`, which run a subset construction. A
*configuration* is the outcome of one linearization of the history so far: the sequential state, and the results of the
pending operations that it includes. An invocation adds every configuration that linearizes more pending operations. A
return keeps those that agree with its result. The history is linearizable as long as one is left.
"""

import ast
import copy
import re
from dataclasses import dataclass, field
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.collections import Map, set_type
from quorate.language.declarations import (
    MAX_SIZE,
    Bool,
    Declaration,
    Option,
    Record,
    RecordConstant,
    Resolver,
    Union,
    as_declaration,
    unwrap_var,
)
from quorate.language.params import Expression
from quorate.language.properties.base import Property, reachable
from quorate.language.reserved_names import error_at
from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform import linearizability_templates as templates
from quorate.language.transform.generated_functions import compile_function
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import load, subscript
from quorate.language.transform.templates import Template
from quorate.language.types import Type, version_types

CODE = "Q026"


def linearizable(
    clients: Any,
    state: Declaration,
    *,
    operations: Declaration | None = None,
    result: Any = None,
    apply: Any = None,
    capacity: int | Expression = 64,
) -> Property:
    """Declare that the operations of `clients` are linearizable. Each client has at most one pending operation.

    `state` declares the sequential object with its `init=`. It is a register, or a key-value store if it is a `Map`.
    Actions call `self.invoke_read(c)` and `self.return_read(c, value)`, and likewise for `write` and `cas`.

    For another object, `operations` is a union of records, `result` is the type of their results, and the method
    `apply(self, state, operation)` returns the next state and the result. A record `Push` adds the methods
    `invoke_push` and `return_push`. `capacity` limits the number of linearization outcomes that one state tracks.
    """
    declared: Any = state
    if not isinstance(declared, Declaration) or not declared.is_variable or declared.init is ...:
        hint = "write linearizable(Client, Var(Value, init=0)), or Map(Key, Value, init=0) for a key-value store"
        raise DeclarationError(CODE, "linearizable needs the type and initial value of the sequential state", hint)
    records: tuple[Record, ...] = ()
    if any(part is not None for part in (operations, result, apply)):
        if not isinstance(operations, Record | Union) or result is None or not isinstance(apply, FunctionType):
            hint = "write operations=Push | Pop, result=Item, apply=apply, with records Push and Pop and a method apply"
            raise DeclarationError(CODE, "a sequential model needs operations=, result= and apply=", hint)
        records = operations.options if isinstance(operations, Union) else (operations,)
        result = as_declaration(result)
        result = result if isinstance(unwrap_var(result), Option) else Option(result)
    sequential = SequentialModel(as_declaration(clients), state, records, result, apply, capacity)
    return Linearizability("invariant", is_linearizable, sequential=sequential)


def is_linearizable(m: Any) -> bool:
    """The results of the operations agree with some sequential order that respects real time."""
    return m.has_linearization  # type: ignore[no-any-return]


def some_operation_returns(m: Any) -> bool:
    """Some operation returns a result other than None."""
    return m._has_result  # type: ignore[no-any-return]


@dataclass(frozen=True, eq=False)
class SequentialModel:
    """The arguments of `linearizable`. A register or key-value store has no `operations`, `result` and `apply`."""

    clients: Declaration
    state: Declaration
    operations: tuple[Record, ...]
    result: Any
    apply: FunctionType | None
    capacity: int | Expression


@dataclass(frozen=True)
class Linearizability(Property):
    """The invariant that `linearizable` returns."""

    sequential: SequentialModel = field(kw_only=True, repr=False)

    def __set_name__(self, owner: type, name: str) -> None:
        object.__setattr__(self, "given", name)

    @property
    def _is_provable(self) -> bool:
        # An inductive invariant would have to describe the hidden set of configurations.
        return False

    @property
    def _witnesses(self) -> tuple[str, ...]:
        return (some_operation_returns.__name__,)

    def _extend_model(self, model: Any, properties: list[Property]) -> None:
        sequential = self.sequential
        if any(isinstance(other, Linearizability) and other.sequential is not sequential for other in properties):
            hint = "check several registers as one key-value store, or each object in a subclass of its own"
            raise error_at(model, CODE, f"{model.__name__} has two linearizable properties", self.name, hint)
        inherited: dict[str, Any] = getattr(model, "_linearizability_members", {})
        if inherited.get("_sequential") is not sequential:
            members = _generate_members(model, self)
            for name in members.keys() - inherited.keys():
                if hasattr(model, name):
                    message = f"{model.__name__} declares {name}, a name that linearizable needs"
                    raise error_at(model, CODE, message, name, "choose another name")
            # Drop the methods of a replaced property, so that calling one is an error.
            for name, member in (dict.fromkeys(inherited) | members).items():
                setattr(model, name, member)
                if isinstance(member, Declaration | Property):
                    member.__set_name__(model, name)
            model._linearizability_members = members
        elif shadowed := [name for name, member in inherited.items() if model._meta.lookup(name) is not member]:
            message = f"{model.__name__} overrides {shadowed[0]}, which linearizable generates"
            raise error_at(model, CODE, message, shadowed[0], "choose another name")
        if sequential.apply is not None:
            # Every class gets its own, because it may override `apply`.
            model._apply = _compile_apply(model, sequential.apply)
            model._linearizability_members = model._linearizability_members | {"_apply": model._apply}


class _Configurations(Declaration):
    """The variable that holds the set of configurations, as a bit set or in slots, whichever is smaller."""

    def __init__(self, element: Record, sequential: SequentialModel) -> None:
        initial = _InitialConfiguration(element, (("state", sequential.state.init), ("done", None)))
        super().__init__(init={initial}, hidden=True)
        self.element, self.capacity = element, sequential.capacity

    def resolve(self, resolver: Resolver) -> Type:
        element, capacity = resolver.type(self.element), resolver.resolve_int(self.capacity, "capacity")
        if version_types(element):
            raise ParameterError("linearizable does not support Version values", hint="use a bounded Int")
        if not 1 <= capacity <= MAX_SIZE:
            raise ParameterError(f"linearizable has capacity={capacity}: it must be 1..{MAX_SIZE}")
        is_small = element.cardinality <= min(capacity * element.cardinality.bit_length(), MAX_SIZE)
        return set_type(element, None if is_small else capacity, "of linearizations")


class _InitialConfiguration(RecordConstant):
    """A record literal that can be an element of a set although the initial state may be a dict, a list or a set."""

    __hash__ = object.__hash__


def _generate_members(model: Any, prop: Linearizability) -> dict[str, Any]:
    """Return the declarations, methods and reachability property that `prop` adds to a model, by name."""
    sequential = prop.sequential
    members: dict[str, Any] = {"_sequential": sequential, "_capacity": sequential.capacity}
    definitions = templates.subset_construction.statements()
    if sequential.apply is None:
        records, result = _cell_operations(sequential.state)
        members |= records
        definitions += _cell_methods(records)
    else:
        members["_apply"] = None
        records, result = {str(record.name): record for record in sequential.operations}, sequential.result
        if any(model._meta.lookup(name) is None for name in records):
            message = "each operation of linearizable must be a named record of the model"
            raise error_at(model, CODE, message, prop.name, "write Push = Record(item=Item) in the class body")
        for name, record in records.items():
            definitions += _custom_methods(name, record)
    operation = Union(*records.values()) if len(records) > 1 else next(iter(records.values()))
    done = Record(result=result)
    configuration = Record(state=sequential.state, done=Map(sequential.clients, Option(done)))
    namespace = GeneratedModule(f"linearizable in {model.__name__}", templates.GLOBALS).execute(definitions)
    return members | {
        "_Done": done,
        "_Outcome": Record(state=sequential.state, result=result),
        "_Configuration": configuration,
        "_configurations": _Configurations(configuration, sequential),
        # A crash does not cancel an operation, which may still take effect.
        "_pending": Map(sequential.clients, Option(operation), init=None, durable=True, hidden=True),
        "_has_result": Bool(init=False, hidden=True),
        "has_linearization": Bool(init=True),
        "some_operation_returns": reachable(some_operation_returns),
        **{node.name: namespace[node.name] for node in definitions if isinstance(node, ast.FunctionDef)},
    }


def _cell_operations(state: Declaration) -> tuple[dict[str, Record], Declaration]:
    """Return the operations of a register or key-value store by name, and the type of its values."""
    store = unwrap_var(state)
    key: dict[str, Any] = {"key": store.key_type} if isinstance(store, Map) else {}
    value = store.value_type if key else state
    return {
        "ReadOperation": Record(**key),
        "WriteOperation": Record(**key, value=value),
        "CasOperation": Record(**key, expected=value, value=value),
    }, value


def _cell_methods(records: dict[str, Record]) -> list[ast.stmt]:
    """Generate the sequential model and the methods of a register or key-value store."""
    cell, updated = load("state"), load("operation", "value")
    if "key" in records["ReadOperation"].fields:
        cell, updated = subscript(cell, load("operation", "key")), templates.updated_store.expression()
    definitions = templates.cell_apply.statements(CELL=cell, UPDATED=updated)
    results = {"read": templates.stored_result, "write": None, "cas": templates.cas_result}
    for (name, record), (label, result) in zip(records.items(), results.items(), strict=True):
        definitions += _operation_methods(label, name, record, result)
    return definitions


def _custom_methods(name: str, record: Record) -> list[ast.stmt]:
    """Generate the methods of one operation of the user's sequential model. The result defaults to None."""
    label = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).lower()
    methods = _operation_methods(label, name, record, templates.stored_result)
    assert isinstance(methods[-1], ast.FunctionDef)
    methods[-1].args.defaults = [ast.Constant(None)]
    return methods


def _operation_methods(label: str, name: str, record: Record, result: Template | None) -> list[ast.stmt]:
    """Generate `invoke_<label>` and `return_<label>`. `result` reads the operation's result from a configuration."""

    def call(first: int) -> str:
        return f"{label}({', '.join(f'{{{first + index}}}' for index in range(len(record.fields)))})"

    values = {argument: load("operation", argument) for argument in record.fields}
    if result is None:
        body = templates.acknowledge.statements(TEXT=ast.Constant(f"{{0}} returns from {call(1)}"), VALUES=values)
    else:
        body = templates.return_result.statements(
            EXPECTED=result.expression(),
            TEXT=ast.Constant(f"{{0}} returns {{1}} from {call(2)}"),
            WRONG=ast.Constant(f"{{0}} returns {{1}} (expected {{2}}) from {call(3)}"),
            VALUES=values,
        )
    return templates.operation_methods.statements(
        NAME=label,
        RECORD=name,
        CLIENT="client_" if "client" in record.fields else "client",
        ARGUMENTS=tuple(record.fields),
        FIELDS={argument: load(argument) for argument in record.fields},
        INVOKES=ast.Constant(f"{{0}} invokes {call(1)}"),
        RESULT=() if result is None else ("result",),
        RETURN=body,
    )


def _compile_apply(model: Any, declared: FunctionType) -> FunctionType:
    """Return the user's `apply`, or its override, with a record in place of each returned pair."""
    name = declared.__name__
    is_method = any(vars(base).get(name) is declared for base in model.__mro__)
    function = model._meta.lookup(name) if is_method else declared
    tree = copy.deepcopy(find_function_def(function)) if isinstance(function, FunctionType) else None
    if tree is None or len(tree.args.args) != 3:
        hint = f"write def {name}(self, state, operation) in the model's file"
        raise error_at(model, CODE, f"{name} must be a method that takes a state and an operation", name, hint)
    if variables := _variables_read(model, function):
        message = f"{name} uses the variable {variables[0]}, but a sequential model depends only on its arguments"
        raise error_at(model, CODE, message, name, "keep the sequential state in the state argument")
    # A guard would disable the step that feeds the monitor, which must only observe.
    if guards := sorted(CallGraph(model).names([function]) & {"require", "within"}):
        message = f"{name} calls {guards[0]}, but a sequential model must accept every operation"
        raise error_at(model, CODE, message, name, f"call {guards[0]} in the action that invokes the operation")
    for node in ast.walk(tree):
        if isinstance(node, ast.Return):
            if not isinstance(node.value, ast.Tuple) or len(node.value.elts) != 2:
                message = f"the return in line {node.lineno} of {name} is not a pair"
                raise error_at(model, CODE, message, name, "write return next_state, result")
            state, result = node.value.elts
            node.value = templates.outcome.expression(
                node.value, SELF=tree.args.args[0].arg, STATE=state, RESULT=result
            )
    tree.decorator_list = []
    return compile_function(tree, function, {})


def _variables_read(model: Any, function: FunctionType) -> list[str]:
    """List the state variables that a function or its helpers read from the model."""
    variables = {name for name, declared in model._declarations(Declaration).items() if declared.is_variable}
    return [name for name in CallGraph(model).model_attributes([function]) if name in variables]
