"""Lowering of calls: built-in functions, collection methods, record constructors and inlined helpers."""

from __future__ import annotations

import ast
import enum
import types
from abc import abstractmethod
from typing import Any

from quorate.compiler import builtin_hints, ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.aggregates import AggregateLowerer
from quorate.compiler.lowering.coercion import (
    BOOL,
    NOTHING,
    describe_type,
    infer_set_type,
    int_bounds,
    set_op_type,
)
from quorate.compiler.lowering.constant_tables import is_dict_table
from quorate.compiler.lowering.conversion import ZERO, with_prelude
from quorate.compiler.lowering.expressions import VIEW_METHODS
from quorate.compiler.lowering.names import Lowered
from quorate.compiler.lowering.python_containers import tag_native
from quorate.compiler.lowering.scope import Method, ModelRef, StaticValue
from quorate.data.errors import did_you_mean
from quorate.language.actions import require, within
from quorate.language.declaration_hints import field_names
from quorate.language.declarations import Declaration
from quorate.language.enabled import EnabledError, derive_guard
from quorate.language.properties.base import Property
from quorate.language.types import (
    BagType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

SUPPORTED_BUILTINS = (any, all, sum, min, max, len, set, frozenset, list, tuple, abs, int, bool, isinstance)
MUTATING_METHODS = {
    "add": SetType | BagType,
    "discard": SetType | BagType,
    "append": SeqType,
    "pop": SeqType,
    "clear": SetType | BagType | SeqType,
    "extend": SeqType,
}
"""The methods that mutate a state collection, mapped to the types that have them."""


class CallLowerer(AggregateLowerer):
    @abstractmethod
    def inline_call(self, method: Method, node: ast.Call) -> tuple[tuple[ir.Statement, ...], ir.Expr | None]:
        """Inline a helper call, and return its statements and result (implemented in `functions`)."""

    def lower_call(self, node: ast.Call, expected: Type | None) -> Lowered:
        if isinstance(node.func, ast.Attribute) and not is_super_method(node.func):
            result = self.lower_collection_method(node, node.func)
            if result is not None:
                return result
            if node.func.attr == "enabled" and not hasattr(type(self.model), "enabled"):
                owner = self.lower(node.func.value)
                if isinstance(owner, ModelRef):
                    return self.lower_enabled(node, owner)
        function = self.resolve_callee(node)
        match function:
            case Method():
                return self.lower_helper_call(function, node)
            case StaticValue(RecordType() as record):
                return self.construct_record(record, node)
            case StaticValue(value) if value in (require, within):
                raise self.error(
                    "Q505", f"{value.__name__} cannot be used in an expression", node, "put it on its own line"
                )
            case StaticValue(types.FunctionType() as helper) if not builtin_hints.is_stdlib_function(helper):
                return self.lower_helper_call(Method(helper, None), node)
            case StaticValue(Property() as prop):
                return self.lower_helper_call(Method(prop.predicate, None), node)
            case StaticValue(value):
                return self.lower_builtin(value, node, expected)
        raise self.error("Q211", "this value is not callable", node.func)

    def lower_enabled(self, node: ast.Call, owner: ModelRef) -> ir.Expr:
        """Lower `self.enabled(step, ...)` to a call of the guard function derived from the step's method."""
        hint = "pass an action and its arguments: self.enabled(self.enter, i)"
        if not node.args:
            raise self.error("Q616", "enabled needs an action", node, hint)
        step_call = ast.copy_location(ast.Call(node.args[0], node.args[1:], node.keywords), node)
        step = self.resolve_callee(step_call) if isinstance(node.args[0], ast.Attribute) else None
        if not isinstance(step, Method) or step.owner is None:
            raise self.error("Q616", f"{ast.unparse(node.args[0])} is not an action", node.args[0], hint)
        action = {id(action.body): action for action in self.model._meta.actions}.get(id(step.function))
        kinds = {} if action is None else action.arg_types
        positional = dict(zip(action.arg_names if action else (), step_call.args, strict=False))
        for name, argument in (positional | {str(kw.arg): kw.value for kw in step_call.keywords}).items():
            if name in kinds:
                # Called only to report an argument of the wrong type.
                self.lower_as(argument, kinds[name])
        try:
            return self.lower_helper_call(Method(derive_guard(self.model, step.function), owner), step_call)
        except EnabledError as error:
            raise self.error("Q616", error.message, node, error.hint) from None

    def resolve_callee(self, node: ast.Call) -> Lowered:
        """Resolve the target of a call. `super().name` follows the method resolution order."""
        function = node.func
        if isinstance(function, ast.Attribute) and is_super_method(function):
            bases, owner = self.resolve_super(function.value)
            for base in bases:
                if function.attr in vars(base):
                    return self.bind_class_attribute(vars(base)[function.attr], owner)
            raise self.error("Q203", f"no base class has a method {function.attr}", function)
        if isinstance(function, ast.Attribute) and isinstance(self.lower(function.value), ModelRef):
            model = type(self.model)
            if not hasattr(model, function.attr):
                methods = [name for name, value in vars(model).items() if callable(value)]
                hint = did_you_mean(function.attr, methods) or f"write def {function.attr}(self, ...) in the model"
                raise self.error("Q203", f"{model.__name__} has no method {function.attr}", function, hint)
        return self.lower(function)

    def resolve_super(self, node: ast.expr) -> tuple[tuple[type, ...], ModelRef]:
        """Return the classes that `super()` searches, and the model reference that it is bound to."""
        function, model_class = self.scope.function, type(self.model)
        # Python stores a method's defining class in the `__class__` cell.
        cls = self.closure_variables(self.scope).get("__class__")
        owner = self.scope.names.get(function.parameters[0]) if function.parameters else None
        arguments = isinstance(node, ast.Call) and node.args
        if cls is None or arguments or not isinstance(owner, ModelRef) or function.in_comprehension(node):
            message = "super() is supported only without arguments, in a method, and outside comprehensions"
            raise self.error("Q210", message, node, "assign the result of super().method(...) to a local first")
        if cls not in model_class.__mro__:
            message = f"super() is used in {cls.__name__}, which is not a base class of {model_class.__name__}"
            raise self.error("Q203", message, node, f"derive {model_class.__name__} from {cls.__name__}")
        mro = model_class.__mro__
        return mro[mro.index(cls) + 1 :], owner

    # -- collection methods

    def lower_collection_method(self, node: ast.Call, function: ast.Attribute) -> ir.Expr | None:
        """Lower a call of a read-only collection method, or return None for any other call."""
        owner = self.lower(function.value)
        if isinstance(owner, StaticValue) and is_dict_table(owner.value):
            return self.lower_dict_method(owner.value, function, node)
        if isinstance(owner, StaticValue | ModelRef | Method):
            return None
        owner = self.unwrap(owner, function.value)
        kind = owner.type
        if node.keywords and builtin_hints.hint_for_method(kind, function.attr, "", ""):
            raise self.unknown_method_error(function, kind, node)
        arguments = self.positional_args(node)
        is_network = self.network_type(owner) is not None
        if function.attr == "count" and len(arguments) == 1 and (is_network or isinstance(kind, SeqType | BagType)):
            return self.lower_count(owner, self.lower_value(arguments[0], self.element_type(kind, node)), node)
        if function.attr == "index" and len(arguments) == 1 and isinstance(kind, SeqType):
            return self.lower_index_of(owner, self.lower_value(arguments[0], kind.element), node)
        if function.attr == "isdisjoint" and len(arguments) == 1 and isinstance(kind, SetType):
            return self.lower_isdisjoint(owner, self.lower_value(arguments[0], kind), node)
        if function.attr in ("issubset", "issuperset") and len(arguments) == 1 and isinstance(kind, SetType):
            op = ast.LtE() if function.attr == "issubset" else ast.GtE()
            return self.compare_sets(owner, op, self.lower_value(arguments[0], kind), node)
        if function.attr in ("of", *VIEW_METHODS):
            raise self.error(
                "Q405", f".{function.attr}() can only be iterated over", node, "use it in a `for` or comprehension"
            )
        if function.attr in ("add", "append", "discard", "send", "clear", "extend", "pop", "remove", "update"):
            hint = f"write x = {ast.unparse(node)} first" if function.attr == "pop" else "put it on its own line"
            message = f".{function.attr}() changes the state, so it cannot be used in an expression"
            raise self.error("Q505", message, node, hint)
        raise self.unknown_method_error(function, kind, node)

    def unknown_method_error(self, function: ast.Attribute, kind: Type, node: ast.Call) -> CompileError:
        argument = ast.unparse(node.args[0]) if node.args else "x"
        fix = builtin_hints.hint_for_method(kind, function.attr, ast.unparse(function.value), argument)
        names = [name for name, kinds in MUTATING_METHODS.items() if isinstance(kind, kinds)]
        hint = (
            fix
            or did_you_mean(function.attr, names)
            or (f"its methods are {', '.join(names)}" if names else "assign it a value")
        )
        return self.error("Q212", f"{describe_type(kind)} has no method {function.attr}", node, hint)

    def lower_isdisjoint(self, left: ir.Expr, right: ir.Expr, node: ast.Call) -> ir.Expr:
        common = (
            set_op_type(left.type, right.type)
            if isinstance(left.type, SetType) and isinstance(right.type, SetType)
            else None
        )
        if common is None:
            raise self.error("Q301", f"expected a set with the same element type, got {self.describe(right)}", node)
        pair = (self.convert(left, common, node), self.convert(right, common, node))
        overlap = ir.Operate(common, "intersection", pair, self.new_site("capacity", node))
        return ir.Operate(BOOL, "eq", (self.length_of(overlap), ZERO))

    def lower_index_of(self, sequence: ir.Expr, item: ir.Expr, node: ast.Call) -> ir.Expr:
        """Lower `sequence.index(item)`. A missing item is a runtime error."""
        element = self.element_type(sequence.type, node)
        indices = IntType(0, max(0, int_bounds(self.length_of(sequence).type)[1] - 1))
        prelude: list[ir.Assign] = []
        sequence, item = self.hoist(sequence, prelude), self.hoist(item, prelude)
        i = ir.Local(indices, self.new_slot(indices))
        matches = self.equals(ir.Index(element, sequence, i, self.new_site("index", node)), item, node)
        loop = ir.Loop(i.slot, ir.Range(indices, ZERO, self.length_of(sequence)), (), (matches,))
        return with_prelude(prelude, ir.Fold(indices, "min", (loop,), i, None, self.new_site("empty", node)))

    def positional_args(self, node: ast.Call) -> list[ast.expr]:
        if node.keywords:
            raise self.error("Q210", "this call takes no keyword arguments", node)
        return node.args

    # -- records

    def construct_record(self, record: RecordType, node: ast.Call) -> ir.Expr:
        if node.args:
            raise self.error(
                "Q207", f"{record.name} takes its fields as keyword arguments", node.args[0], _call_hint(record)
            )
        values = {keyword.arg: keyword.value for keyword in node.keywords}
        for keyword in node.keywords:
            if keyword.arg not in record.fields:
                hint = did_you_mean(str(keyword.arg), record.fields) or f"its fields are {', '.join(record.fields)}"
                raise self.error("Q205", f"{record.name} has no field {keyword.arg}", keyword, hint)
        missing = [name for name in record.fields if name not in values]
        if missing:
            raise self.error("Q206", f"{record.name} is missing {_list_fields(missing)}", node, _call_hint(record))
        return ir.Make(record, tuple(self.lower_as(values[name], kind) for name, kind in record.fields.items()))

    # -- built-in functions

    def lower_builtin(self, function: Any, node: ast.Call, expected: Type | None) -> ir.Expr:
        if function in (any, all):
            return self.lower_any_all(function.__name__, node)
        if function is sum:
            self.sole_argument(node)
            return self.lower_fold("sum", node)
        if function in (min, max):
            return self.lower_min_max(function.__name__, node)
        if function not in SUPPORTED_BUILTINS:
            raise self.uncallable_error(function, node)
        arguments = self.positional_args(node)
        if function is len and len(arguments) == 1:
            return self.lower_len(arguments[0])
        if function is isinstance and len(arguments) == 2:
            names = self.isinstance_names(arguments[1])
            if names is None:
                message = f"isinstance needs a Record or Message, and {ast.unparse(arguments[1])} is neither"
                raise self.error("Q211", message, node, builtin_hints.hint_for_function(function))
            return self.eval_once(self.lower_value(arguments[0]), lambda value: self.is_instance(value, names, node))
        if function in (set, frozenset) and len(arguments) <= 1:
            return self.lower_set(function, node, arguments, expected)
        if function in (list, tuple) and len(arguments) <= 1:
            return self.lower_list(function, node, arguments, expected)
        if function is abs and len(arguments) == 1:
            return self.apply_op("abs", (self.lower_value(arguments[0]),), node)
        if function in (int, bool) and len(arguments) == 1:
            if function is bool:
                return self.lower_condition(arguments[0])
            value = self.lower_value(arguments[0])
            if value.type == BOOL:
                return self.apply_op("int", (value,), node)
            value = self.unwrap_optional_of(value, IntType, node)
            if not isinstance(value.type, IntType):
                raise self.error("Q305", f"int needs an integer or a boolean, got {self.describe(value)}", arguments[0])
            return value
        raise self.error("Q210", f"{function.__name__} takes one argument here", node)

    def uncallable_error(self, function: Any, node: ast.Call) -> CompileError:
        """Return the compile error for calling a Python function, type or class that models cannot use."""
        name = ast.unparse(node.func)
        if isinstance(function, type) and (fields := field_names(function)):
            keywords = ", ".join(f"{field}=..." for field in fields)
            hint = f"declare {name} = Record({keywords}) in the class body, and write self.{name}({keywords})"
        elif isinstance(function, type) and issubclass(function, Declaration):
            hint = "declare types in the class body; to construct a Record E, write self.E(...)"
        elif isinstance(function, enum.EnumMeta):
            hint = f"write a member, such as {name}.{next(iter(function.__members__), 'WAITING')}"
        else:
            hint = builtin_hints.hint_for_function(function) or "reimplement it as a method of the model"
        return self.error("Q211", f"{name} cannot be called in a model", node, hint)

    def lower_len(self, node: ast.expr) -> ir.Expr:
        node = self.expand_table(node)
        lowered = self.lower(node)
        if isinstance(lowered, StaticValue):
            return self.lower_cardinality(self.domain_type(lowered, node), node)
        return self.length_of(self.unwrap(self.as_value(lowered, node), node))

    def lower_list(self, builtin: type, node: ast.Call, arguments: list[ast.expr], expected: Type | None) -> ir.Expr:
        """Lower `list(...)` or `tuple(...)`."""
        if not arguments:
            kind = expected if isinstance(expected, SeqType) else SeqType(NOTHING, 0)
            return ir.Display(tag_native(builtin, kind, NOTHING), (), self.new_site("range", node))
        if isinstance(arguments[0], ast.GeneratorExp):
            return self.lower_comprehension_as(builtin, arguments[0], expected)
        with self.nested_scope():
            loop, element = self.loop_over(arguments[0])
        self.check_iteration_order(loop.domain, arguments[0])
        kind = tag_native(builtin, SeqType(element.type, self.length_limit(self.max_iterations((loop,)))), element.type)
        return ir.Fold(kind, "seq", (loop,), element, None, self.new_site("capacity", node))

    def lower_set(self, builtin: type, node: ast.Call, arguments: list[ast.expr], expected: Type | None) -> ir.Expr:
        """Lower `set(...)` or `frozenset(...)`."""
        if isinstance(expected, OptionType):
            expected = expected.of
        if not arguments:
            kind = expected if isinstance(expected, SetType) else SetType(NOTHING)
            return ir.Display(tag_native(builtin, kind, NOTHING), (), self.new_site("capacity", node))
        if isinstance(arguments[0], ast.GeneratorExp):
            return self.lower_comprehension_as(builtin, arguments[0], expected)
        lowered = self.lower(arguments[0])
        if isinstance(lowered, StaticValue):
            return self.universal_set(builtin, self.domain_type(lowered, node), node)
        value = self.lower_value(arguments[0])
        if isinstance(value.type, SetType):
            # The elements are unchanged, but the type now records a native Python set.
            return ir.Do(tag_native(builtin, value.type, value.type.element), (), value)
        if isinstance(value.type, MapType):
            return self.universal_set(builtin, value.type.key_type, node)
        element = self.element_type(value.type, node)
        slot = self.new_slot(element)
        self.check_hashable(ir.Local(element, slot), "be in a set", arguments[0])
        loop = ir.Loop(slot, ir.Elements(element, value), (), ())
        kind = infer_set_type(element, int_bounds(self.length_of(value).type)[1], expected)
        set_type = tag_native(builtin, kind, element)
        return ir.Fold(set_type, "set", (loop,), ir.Local(element, slot), None, self.new_site("capacity", node))

    def universal_set(self, builtin: type, element: Type, node: ast.AST) -> ir.Expr:
        """Build the set of all values of the type `element`."""
        return ir.Operate(tag_native(builtin, self.universal_set_type(element, node), element), "full", ())

    # -- quantifiers and helper calls

    def lower_any_all(self, kind: str, node: ast.Call) -> ir.Expr:
        source = self.sole_argument(node)
        if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp):
            return self.lower_quantifier(kind, source)
        with self.nested_scope():
            loop, element = self.loop_over(source)
            if element.type != BOOL:
                hint = "iterating over a map yields its keys: write .values()" if self.is_state_map(source) else None
                raise self.error("Q306", f"{kind} needs booleans", source, hint)
            return ir.Fold(BOOL, kind, (loop,), element, None, self.new_site("range", node))

    def lower_helper_call(self, method: Method, node: ast.Call) -> ir.Expr:
        """Inline a helper that is called for its value. The helper may not write to the state."""
        was_pure, self.pure = self.pure, True
        try:
            body, result = self.inline_call(method, node)
        finally:
            self.pure = was_pure
        if result is None:
            name = getattr(method.function, "__name__", "this")
            message = f"{name} returns nothing, so it has no value here"
            raise self.error("Q311", message, node, "return the value, or call it as a statement")
        return with_prelude(body, result)


def _list_fields(names: list[str]) -> str:
    return f"the field{'s' if len(names) > 1 else ''} {', '.join(names)}"


def _call_hint(record: RecordType) -> str:
    """Return a hint that shows how to call the constructor of `record`."""
    return f"write {record.name}({', '.join(f'{name}=...' for name in record.fields)})"


def is_super_method(node: ast.expr) -> bool:
    """Return True for `super().name`."""
    match node:
        case ast.Attribute(ast.Call(ast.Name("super"))):
            return True
    return False
