"""Lowering of calls: built-in functions, methods of collections, helpers inlined, quantifiers."""

from __future__ import annotations

import ast
import enum
import types
from abc import abstractmethod
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import Mistake
from quorate.compiler.diagnostics import builtin_hints
from quorate.compiler.lowering.aggregates import ExtremeLowerer
from quorate.compiler.lowering.coercion import BOOL, NOTHING, bounds, in_words, set_made, united
from quorate.compiler.lowering.constant_tables import is_dict
from quorate.compiler.lowering.expressions import READS
from quorate.compiler.lowering.names import Lowered
from quorate.compiler.lowering.python_containers import made_as
from quorate.compiler.lowering.scope import Method, Self, Static
from quorate.data.errors import nearest
from quorate.language.actions import require, within
from quorate.language.declaration_hints import fields_of
from quorate.language.declarations import Declaration
from quorate.language.enabled import EnabledError, guard_of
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

BUILTINS = (any, all, sum, min, max, len, set, frozenset, list, tuple, abs, int, bool, isinstance)
"""The built-in functions of the language."""
UPDATES = {
    "add": SetType | BagType,
    "discard": SetType | BagType,
    "append": SeqType,
    "pop": SeqType,
    "clear": SetType | BagType | SeqType,
    "extend": SeqType,
}
"""The methods that change a collection of the state, and which have them."""


class CallLowerer(ExtremeLowerer):
    """Lowers calls of functions and of methods of collections."""

    @abstractmethod
    def inline(self, method: Method, node: ast.Call) -> tuple[tuple[ir.Statement, ...], ir.Expr | None]:
        """Inline a helper: its statements and its value (in `functions`)."""

    def call(self, node: ast.Call, expected: Type | None) -> Lowered:
        if isinstance(node.func, ast.Attribute) and not _is_super(node.func.value):
            found = self.collection_method(node, node.func)
            if found is not None:
                return found
            if node.func.attr == "enabled" and not hasattr(type(self.model), "enabled"):
                owner = self.lower(node.func.value)
                if isinstance(owner, Self):
                    return self.is_enabled(node, owner)
        function = self.callee(node)
        match function:
            case Method():
                return self.helper(function, node)
            case Static(RecordType() as record):
                return self.make(record, node)
            case Static(value) if value in (require, within):
                raise self.mistake(
                    "Q505", f"{value.__name__} is a statement of its own", node, "put it on a line by itself"
                )
            case Static(types.FunctionType() as plain) if not builtin_hints.is_pythons(plain):
                return self.helper(Method(plain, None), node)
            case Static(Property() as prop):
                return self.helper(Method(prop.predicate, None), node)
            case Static(value):
                return self.builtin(value, node, expected)
        raise self.mistake("Q211", "this cannot be called", node.func)

    def is_enabled(self, node: ast.Call, owner: Self) -> ir.Expr:
        """Lowers `self.enabled(step, ...)` to a call of a helper that is made of the step's method."""
        cure = "name a step of the model, and its arguments: self.enabled(self.enter, i)"
        if not node.args:
            raise self.mistake("Q616", "enabled needs a step", node, cure)
        asked = ast.copy_location(ast.Call(node.args[0], node.args[1:], node.keywords), node)
        step = self.callee(asked) if isinstance(node.args[0], ast.Attribute) else None
        if not isinstance(step, Method) or step.owner is None:
            raise self.mistake("Q616", f"{ast.unparse(node.args[0])} is no step", node.args[0], cure)
        taken = {id(one.body): one for one in self.model.actions}.get(id(step.function))
        kinds = {} if taken is None else taken.kinds
        given = dict(zip(taken.names if taken else (), asked.args, strict=False))
        for name, argument in (given | {str(one.arg): one.value for one in asked.keywords}).items():
            if name in kinds:
                # reports an argument of the wrong type
                self.converted(argument, kinds[name])
        try:
            return self.helper(Method(guard_of(self.model, step.function), owner), asked)
        except EnabledError as error:
            raise self.mistake("Q616", error.message, node, error.hint) from None

    def callee(self, node: ast.Call) -> Lowered:
        """What a call calls; `super().name` is the method of the next class."""
        function = node.func
        if isinstance(function, ast.Attribute) and _is_super(function.value):
            above, owner = self.above(function.value)
            for base in above:
                if function.attr in vars(base):
                    return self.bound(vars(base)[function.attr], owner)
            raise self.mistake("Q203", f"no base class has a method {function.attr}", function)
        if isinstance(function, ast.Attribute) and isinstance(self.lower(function.value), Self):
            model = type(self.model)
            if not hasattr(model, function.attr):
                known = [name for name, value in vars(model).items() if callable(value)]
                cure = nearest(function.attr, known) or f"write def {function.attr}(self, ...) in the model"
                raise self.mistake("Q203", f"{model.__name__} has no method {function.attr}", function, cure)
        return self.lower(function)

    def above(self, node: ast.expr) -> tuple[tuple[type, ...], Self]:
        """The classes in which `super()` looks, and the model in the state that it is bound to."""
        function, model_class = self.scope.function, type(self.model)
        # where Python itself keeps the class whose body a method stands in
        own = self.closure(self.scope).get("__class__")
        owner = self.scope.names.get(function.parameters[0]) if function.parameters else None
        arguments = isinstance(node, ast.Call) and node.args
        if own is None or arguments or not isinstance(owner, Self) or function.in_comprehension(node):
            what = "super() has no arguments, and stands in a method, outside of comprehensions"
            raise self.mistake("Q210", what, node, "call it in a statement of its own, and use the value")
        if own not in model_class.__mro__:
            what = f"super() works in {own.__name__} and its subclasses, and {model_class.__name__} is none of them"
            raise self.mistake("Q203", what, node, f"derive {model_class.__name__} from {own.__name__}")
        order = model_class.__mro__
        return order[order.index(own) + 1 :], owner

    # -- methods of collections

    def collection_method(self, node: ast.Call, function: ast.Attribute) -> ir.Expr | None:
        """A reading method of a collection in the state, or None if the call is something else."""
        owner = self.lower(function.value)
        if isinstance(owner, Static) and is_dict(owner.value):
            return self.of_table(owner.value, function, node)
        if isinstance(owner, Static | Self | Method):
            return None
        owner = self.present(owner, function.value)
        kind = owner.type
        if node.keywords and builtin_hints.of_method(kind, function.attr, "", ""):
            raise self.no_method(function, kind, node)
        arguments = self.positional(node)
        network = self.network_of(owner) is not None
        if function.attr == "count" and len(arguments) == 1 and (network or isinstance(kind, SeqType | BagType)):
            return self.count(owner, self.value(arguments[0], self.element_type(kind, node)), node)
        if function.attr == "index" and len(arguments) == 1 and isinstance(kind, SeqType):
            return self.index(owner, self.value(arguments[0], kind.element), node)
        if function.attr == "isdisjoint" and len(arguments) == 1 and isinstance(kind, SetType):
            return self.disjoint(owner, self.value(arguments[0], kind), node)
        if function.attr in ("issubset", "issuperset") and len(arguments) == 1 and isinstance(kind, SetType):
            op = ast.LtE() if function.attr == "issubset" else ast.GtE()
            return self.subset(owner, op, self.value(arguments[0], kind), node)
        if function.attr in ("of", *READS):
            raise self.mistake(
                "Q405", f".{function.attr}() is only for iterating over", node, "use it in a `for` or comprehension"
            )
        if function.attr in ("add", "append", "discard", "send", "clear", "extend", "pop", "remove", "update"):
            cure = f"write x = {ast.unparse(node)} first" if function.attr == "pop" else "put it on a line by itself"
            what = f".{function.attr}() changes the state and is a statement of its own"
            raise self.mistake("Q505", what, node, cure)
        raise self.no_method(function, kind, node)

    def no_method(self, function: ast.Attribute, kind: Type, node: ast.Call) -> Mistake:
        """A method of Python's collections that those of a state do not have."""
        argument = ast.unparse(node.args[0]) if node.args else "x"
        cure = builtin_hints.of_method(kind, function.attr, ast.unparse(function.value), argument)
        known = [name for name, kinds in UPDATES.items() if isinstance(kind, kinds)]
        hint = cure or nearest(function.attr, known) or (f"it has {', '.join(known)}" if known else "assign it a value")
        return self.mistake("Q212", f"{in_words(kind)} has no method {function.attr}", node, hint)

    def disjoint(self, left: ir.Expr, right: ir.Expr, node: ast.Call) -> ir.Expr:
        """Whether two sets have no element in common."""
        both = (
            united(left.type, right.type)
            if isinstance(left.type, SetType) and isinstance(right.type, SetType)
            else None
        )
        if both is None:
            raise self.mistake("Q301", f"this is {self.words(right)}, not a set of such elements", node)
        pair = (self.convert(left, both, node), self.convert(right, both, node))
        common = ir.Operate(both, "intersection", pair, self.site("capacity", node))
        return ir.Operate(BOOL, "eq", (self.length(common), ir.Const(IntType(0, 0), 0)))

    def index(self, whole: ir.Expr, item: ir.Expr, node: ast.Call) -> ir.Expr:
        """The first place of an item in a sequence; that there is none is a fault."""
        element = self.element_type(whole.type, node)
        places = IntType(0, max(0, bounds(self.length(whole).type)[1] - 1))

        def first(known: ir.Expr) -> ir.Expr:
            place = ir.Local(places, self.slot(places))
            same = self.equal(ir.Index(element, known, place, self.site("index", node)), sought, node)
            loop = ir.Loop(place.slot, ir.Range(places, ir.Const(IntType(0, 0), 0), self.length(known)), (), (same,))
            return ir.Fold(places, "min", (loop,), place, None, self.site("empty", node))

        before: list[ir.Assign] = []
        whole, sought = self.held(whole, before), self.held(item, before)
        found = first(whole)
        return ir.Do(places, tuple(before), found) if before else found

    def positional(self, node: ast.Call) -> list[ast.expr]:
        if node.keywords:
            raise self.mistake("Q210", "this is called without keywords", node)
        return node.args

    # -- records

    def make(self, record: RecordType, node: ast.Call) -> ir.Expr:
        if node.args:
            raise self.mistake("Q207", f"{record.name} is made with its fields by name", node.args[0], _by_name(record))
        given = {keyword.arg: keyword.value for keyword in node.keywords}
        for keyword in node.keywords:
            if keyword.arg not in record.fields:
                hint = nearest(str(keyword.arg), record.fields) or f"its fields are {', '.join(record.fields)}"
                raise self.mistake("Q205", f"{record.name} has no field {keyword.arg}", keyword, hint)
        missing = [name for name in record.fields if name not in given]
        if missing:
            raise self.mistake("Q206", f"{record.name} is made without {_fields(missing)}", node, _by_name(record))
        return ir.Make(record, tuple(self.converted(given[name], kind) for name, kind in record.fields.items()))

    # -- built-in functions

    def builtin(self, function: Any, node: ast.Call, expected: Type | None) -> ir.Expr:
        if function in (any, all):
            return self.quantifier(function.__name__, node)
        if function is sum:
            self.single(node)
            return self.fold("sum", node)
        if function in (min, max):
            return self.extreme(function.__name__, node)
        if function not in BUILTINS:
            raise self.no_function(function, node)
        arguments = self.positional(node)
        if function is len and len(arguments) == 1:
            return self.len(arguments[0])
        if function is isinstance and len(arguments) == 2:
            names = self.asked_for(arguments[1])
            if names is None:
                what = f"isinstance needs a Record or Message, and {ast.unparse(arguments[1])} is neither"
                raise self.mistake("Q211", what, node, builtin_hints.of_function(function))
            return self.once(self.value(arguments[0]), lambda value: self.is_of(value, names, node))
        if function in (set, frozenset) and len(arguments) <= 1:
            return self.as_set(function, node, arguments, expected)
        if function in (list, tuple) and len(arguments) <= 1:
            return self.as_sequence(function, node, arguments, expected)
        if function is abs and len(arguments) == 1:
            return self.operate("abs", (self.value(arguments[0]),), node)
        if function in (int, bool) and len(arguments) == 1:
            if function is bool:
                return self.condition(arguments[0])
            value = self.value(arguments[0])
            if value.type == BOOL:
                return self.operate("int", (value,), node)
            if isinstance(value.type, OptionType) and isinstance(value.type.of, IntType):
                value = ir.Convert(value.type.of, value, self.site("none", node))
            if not isinstance(value.type, IntType):
                raise self.mistake("Q305", f"{self.words(value)} is no number", arguments[0])
            return value
        raise self.mistake("Q210", f"{function.__name__} takes one argument here", node)

    def no_function(self, function: Any, node: ast.Call) -> Mistake:
        """What is called is no part of the language: a function of Python's, a type, a class."""
        written = ast.unparse(node.func)
        if isinstance(function, type) and (fields := fields_of(function)):
            form = ", ".join(f"{field}=..." for field in fields)
            cure = f"declare {written} = Record({form}) in the class body, and write self.{written}({form})"
        elif isinstance(function, type) and issubclass(function, Declaration):
            cure = "types are declared in the class body; a value of a Record E is self.E(...)"
        elif isinstance(function, enum.EnumMeta):
            cure = f"write a member, such as {written}.{next(iter(function.__members__), 'WAITING')}"
        else:
            cure = (
                builtin_hints.of_function(function) or "write it as a method of the model, with what the language has"
            )
        return self.mistake("Q211", f"{written} cannot be called in a model", node, cure)

    def len(self, node: ast.expr) -> ir.Expr:
        node = self.elements_written_out(node)
        lowered = self.lower(node)
        if isinstance(lowered, Static):
            return self.number_of_values(self.domain_type(lowered, node), node)
        return self.length(self.present(self.as_value(lowered, node), node))

    def as_sequence(self, builtin: type, node: ast.Call, arguments: list[ast.expr], expected: Type | None) -> ir.Expr:
        """`list(...)` and `tuple(...)`."""
        if not arguments:
            kind = expected if isinstance(expected, SeqType) else SeqType(NOTHING, 0)
            return ir.Display(made_as(builtin, kind, NOTHING), (), self.site("range", node))
        if isinstance(arguments[0], ast.GeneratorExp):
            return self.comprehension_of(builtin, arguments[0], expected)
        with self.names():
            loop, element = self.ranging(arguments[0])
        self.ordered(loop.domain, arguments[0])
        kind = made_as(builtin, SeqType(element.type, min(4096, self.turns((loop,)))), element.type)
        return ir.Fold(kind, "seq", (loop,), element, None, self.site("capacity", node))

    def as_set(self, builtin: type, node: ast.Call, arguments: list[ast.expr], expected: Type | None) -> ir.Expr:
        """`set(...)` and `frozenset(...)`."""
        if isinstance(expected, OptionType):
            expected = expected.of
        if not arguments:
            kind = expected if isinstance(expected, SetType) else SetType(NOTHING)
            return ir.Display(made_as(builtin, kind, NOTHING), (), self.site("capacity", node))
        if isinstance(arguments[0], ast.GeneratorExp):
            return self.comprehension_of(builtin, arguments[0], expected)
        lowered = self.lower(arguments[0])
        if isinstance(lowered, Static):
            return self.full(builtin, self.domain_type(lowered, node), node)
        value = self.value(arguments[0])
        if isinstance(value.type, SetType):
            # the same elements, in a set of Python's own
            return ir.Do(made_as(builtin, value.type, value.type.element), (), value)
        if isinstance(value.type, MapType):
            return self.full(builtin, value.type.key_type, node)
        element = self.element_type(value.type, node)
        slot = self.slot(element)
        self.must_be_hashable(ir.Local(element, slot), "be in a set", arguments[0])
        loop = ir.Loop(slot, ir.Elements(element, value), (), ())
        kind = set_made(element, bounds(self.length(value).type)[1], expected)
        made = made_as(builtin, kind, element)
        return ir.Fold(made, "set", (loop,), ir.Local(element, slot), None, self.site("capacity", node))

    def full(self, builtin: type, element: Type, node: ast.AST) -> ir.Expr:
        """The set of all values of a type."""
        return ir.Operate(made_as(builtin, self.set_of(element, node), element), "full", ())

    # -- quantifiers and other folds

    def quantifier(self, kind: str, node: ast.Call) -> ir.Expr:
        source = self.single(node)
        if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp):
            return self.quantified(kind, source)
        with self.names():
            loop, element = self.ranging(source)
            if element.type != BOOL:
                cure = "write .values() for what the map holds" if self.is_map(source) else None
                raise self.mistake("Q306", f"{kind} ranges over booleans", source, cure)
            return ir.Fold(BOOL, kind, (loop,), element, None, self.site("range", node))

    def helper(self, method: Method, node: ast.Call) -> ir.Expr:
        """A helper called for its value."""
        was, self.pure = self.pure, True
        try:
            body, result = self.inline(method, node)
        finally:
            self.pure = was
        if result is None:
            name = getattr(method.function, "__name__", "this")
            what = f"{name} returns nothing, so it has no value here"
            raise self.mistake("Q311", what, node, "return the value, or call it as a statement")
        return ir.Do(result.type, body, result) if body else result


def _fields(names: list[str]) -> str:
    return f"its field{'s' if len(names) > 1 else ''} {', '.join(names)}"


def _by_name(record: RecordType) -> str:
    """How a record is made."""
    return f"write {record.name}({', '.join(f'{name}=...' for name in record.fields)})"


def _is_super(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "super"
