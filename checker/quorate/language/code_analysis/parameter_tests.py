"""Rejection of the *silent tests* of a parameter in a declaration (Q012), such as `1 if fast is True else 2`.

A declaration runs once, while a parameter is still a `Param` object, so a test of it would have one result for all its
values. Most tests call a method of the parameter, which raises an error (`params.py`). The silent ones call none: `is`,
`match`, `isinstance`, a comparison of its name or text, and a use of a set or a dict that has it as a key. Such a
collection may only be passed to a declaration, as in `init={limit}`.

`SilentTests` finds them by abstract interpretation of the class bodies and modules that a model reads, and of the
user's functions that those call (*helpers*). An expression evaluates to a list of its possible values: real objects
from the loaded module, the syntax trees of local functions, and the stand-ins below. An empty list means that no value
is known, and causes no error.

The analysis is a heuristic. It ignores control flow, and assumes that a library call on a parameter returns or stores
that parameter, so it may reject a harmless test. It skips `assert`, recursive calls and the bodies of library
functions, and tracks no aliases of a mutated object, so it may miss a test.
"""

import ast
import enum
import functools
import inspect
import operator
from collections import ChainMap
from collections.abc import Hashable, Iterable, Mapping, Sequence, Set
from functools import partial
from types import FunctionType, MethodType
from typing import Any

from quorate.data.errors import Diagnostic
from quorate.host.frozen_dict import frozendict
from quorate.host.signatures import signature_of
from quorate.language.code_analysis.call_graph import definition_tree, is_library_function
from quorate.language.declarations import RecordConstant
from quorate.language.params import Bound, Expression, Param, untestable_error
from quorate.language.placeholders.values import parts_of, placeholders_in
from quorate.language.source.locations import node_span
from quorate.language.source.scopes import visible_names

IDENTITY_HINT = "; if this value is never a parameter, write == in place of `is`"
STORING_METHODS = ("add", "append", "extend", "insert", "setdefault", "update")
_SPREAD = ""
"""The keyword under which a call passes the values of its `*` and `**` arguments."""
_COMPUTED = Param(0)
"""A stand-in for a parameter, or an expression over one, that no module or class has a name for."""
_DESCRIPTION = Param(0)
"""A stand-in for the name, text or class of a parameter, which even `==` compares silently."""


class _Derived(Param):
    """A stand-in for a value that may be a parameter, or hold one in any attribute or element. `cls` is its class, if
    that is known."""

    def __init__(self, cls: type | None = None) -> None:
        super().__init__(0)
        self.cls = cls


class SilentTests:
    """The `errors` in some statements of the file `path`, whose outer names have the `values`.

    Each call of a helper gets its own instance. `callers` is the call stack, which is empty in a module or class body.
    """

    def __init__(self, path: str, values: Mapping[str, Any], callers: tuple[object, ...] = ()) -> None:
        self.errors: list[Diagnostic] = []
        self._path = path
        self._values = values
        self._callers = callers
        self._locals: ChainMap[str, list[Any]] = ChainMap()
        self._returned: list[Any] = []
        self._calls: dict[Hashable, tuple[object, list[Any]]] = {}
        """The arguments and results of the calls so far, which all nested analyses share. A script's top level may
        call a whole application, whose call tree is exponential."""

    # -- expressions

    def evaluate_all(self, nodes: Iterable[ast.AST]) -> list[Any]:
        """Analyze statements or expressions, add to `errors`, and return the distinct values of the expressions."""
        values = (value for node in nodes for value in self._evaluate(node))
        return list({id(value): value for value in values}.values())

    def _evaluate(self, node: ast.AST) -> list[Any]:
        match node:
            case ast.Name(name) | ast.Attribute(ast.Name("self"), name) if name in self._locals:
                return self._locals[name]
            case ast.Name(name) if name in self._values:
                return [self._values[name]]
            case ast.Attribute(owner, name):
                return [part for value in self._evaluate(owner) for part in self._member(value, name)]
            case ast.Lambda():
                return [node]
            case ast.Subscript(table, key):
                return self._look_up(node, self._evaluate(table), key)
            case ast.Tuple(items) | ast.List(items):
                parts = tuple(_likeliest(self._evaluate(item)) for item in items)
                # After `*`, the positions are unknown.
                return [parts, *(_derived(parts) if any(isinstance(item, ast.Starred) for item in items) else ())]
            case ast.Set(items):
                return [_set_of(self.evaluate_all(items))]
            case ast.Dict(keys, items):
                values = [self._evaluate(item) for item in items]
                unpacked = [value for key, own in zip(keys, values, strict=True) if key is None for value in own]
                inner_keys = [part for value in unpacked for part in _elements(value)]
                names = [key.value for key in keys if isinstance(key, ast.Constant)]
                if len(names) == len(keys):
                    return [dict(zip(names, map(_likeliest, values), strict=True))]
                return [_set_of([*inner_keys, *self.evaluate_all(filter(None, keys))]), *_derived(values)]
            case ast.SetComp(key):
                return [_set_of(self._comprehend(node, key))]
            case ast.DictComp(mapping, None):
                merged = self._comprehend(node, mapping)
                return [_set_of([key for value in merged for key in _elements(value)]), *_derived(merged)]
            case ast.DictComp(key, ast.expr() as value):
                return [_set_of(self._comprehend(node, key)), *_derived(self._comprehend(node, value))]
            case ast.ListComp(item) | ast.GeneratorExp(item):
                return [tuple(self._comprehend(node, item))]
            case ast.NamedExpr(target, value):
                values = self._evaluate(value)
                self._bind(target, values)
                return values
            case ast.FormattedValue(value):
                return [_DESCRIPTION for part in self._evaluate(value) if isinstance(part, Expression)]
            case ast.JoinedStr(parts):
                return self.evaluate_all(parts)
            case ast.Starred(value):
                sources = self._evaluate(value)
                self._reject_parameter_keys(node, sources)
                return _derived(sources)
            case ast.BinOp() | ast.UnaryOp() | ast.BoolOp() | ast.IfExp():
                operands = self.evaluate_all(ast.iter_child_nodes(node))
                if isinstance(getattr(node, "op", None), ast.BitAnd | ast.BitXor | ast.Sub):
                    # On sets, these operators compare the elements.
                    self._reject_parameter_keys(node, operands)
                return operands
            case ast.Constant(None):
                return [object()]  # `_compare` treats None like any other sentinel.
            case ast.Call():
                return self._call(node)
        self._execute(node)
        return []

    def _comprehend(
        self, node: ast.SetComp | ast.DictComp | ast.ListComp | ast.GeneratorExp, item: ast.expr
    ) -> list[Any]:
        """Return the values of a comprehension's `item`."""
        self._locals = self._locals.new_child()
        self.evaluate_all([*node.generators, *ast.iter_child_nodes(node)])
        values = self._evaluate(item)
        self._locals = self._locals.parents
        return values

    def _member(self, owner: Any, name: str) -> list[Any]:
        """Return the values of an attribute. This analyzes a property, and binds a method."""
        cls = owner.cls if isinstance(owner, _Derived) else type(owner)
        member = inspect.getattr_static(cls, name, None) if cls and not hasattr(cls, "_meta") else None
        getter = member.fget if isinstance(member, property) else getattr(member, "func", None)
        if isinstance(getter, FunctionType):
            return self._call_function(getter, [[owner]], {})
        if isinstance(member, FunctionType):
            return [MethodType(member, owner)]
        return [_Derived() if isinstance(owner, _Derived) else _attribute(owner, name)]

    def _look_up(self, node: ast.expr, tables: list[Any], key: ast.expr) -> list[Any]:
        """Return the entries that a key may select, which are all entries if the key is unknown."""
        keys = self._evaluate(key)
        self._reject(node, [value for value in keys if value is _DESCRIPTION])
        self._reject_parameter_keys(node, tables)
        keys = [key.value] if isinstance(key, ast.Constant) else keys
        entries = (table.items() if isinstance(table, Mapping) else enumerate(parts_of(table)) for table in tables)
        items = [item for pairs in entries for index, item in pairs if not keys or index in keys]
        unknown = [table for table in tables if isinstance(table, _Derived) or isinstance(key, ast.Slice)]
        return items + _derived(unknown)

    # -- statements

    def _execute(self, node: ast.AST) -> None:
        """Record the bindings and the tests of a node that has no known value."""
        match node:
            case ast.FunctionDef():
                self.evaluate_all([*node.decorator_list, node.args])
                if self._callers:
                    self._locals[node.name] = [node]
            case ast.Assert():
                pass
            case ast.ClassDef() if not self._callers:
                # The caller analyzes each class that the model reads, with the values of its attributes.
                self.evaluate_all(node.bases)
            case ast.Assign(_, value) | ast.AnnAssign(_, _, ast.expr() as value):
                values = self._evaluate(value)
                targets = node.targets if isinstance(node, ast.Assign) else [node.target]
                # A module or a class has its actual values.
                for target in targets if self._callers else ():
                    self._bind(target, values)
            case ast.For(target, source, rest) | ast.comprehension(target, source, rest):
                sources = self._evaluate(source)
                self._reject_parameter_keys(source, sources)
                self._bind(target, [part for value in sources for part in _elements(value)])
                self._execute_loop(rest)
                self.evaluate_all(getattr(node, "orelse", ()))
            case ast.While(condition, body, otherwise):
                self._execute_loop([condition, *body])
                self.evaluate_all(otherwise)
            case ast.AugAssign(target, operation, value):
                self._bind(target, self._evaluate(ast.copy_location(ast.BinOp(target, operation, value), node)))
            case ast.Return(ast.expr() as value):
                self._returned += self._evaluate(value)
            case ast.Yield(ast.expr() as value) | ast.YieldFrom(value):
                self._returned += _derived(self._evaluate(value))
            case ast.Match(subject, cases):
                # Any other pattern compares with `==`.
                if any(isinstance(part, ast.MatchSingleton | ast.MatchClass) for part in ast.walk(node)):
                    self._reject(subject, self._evaluate(subject))
                self.evaluate_all(cases)
            case ast.Compare(left, operators, rights):
                for first, test, second in zip([left, *rights], operators, rights, strict=False):
                    self._compare(node, first, test, second)
            case _:
                self.evaluate_all(ast.iter_child_nodes(node))

    def _execute_loop(self, body: Sequence[ast.AST]) -> None:
        """Analyze the body of a loop until it passes a parameter to no further local."""
        previous = None
        while previous != (holders := {name for name, values in self._locals.items() if _has_parameter(values)}):
            previous = holders
            self.evaluate_all(body)

    def _bind(self, target: ast.expr, values: list[Any]) -> None:
        """Add to the possible values of a target. A local keeps its earlier ones, since the assignment may not run."""
        match target:
            case ast.Name(name) | ast.Attribute(ast.Name("self"), name):
                self._locals[name] = [*self._locals.maps[0].get(name, ()), *values]
            case ast.Attribute(owner) | ast.Subscript(owner) | ast.Starred(owner):
                self._bind(owner, _derived(values))
        parts = getattr(target, "elts", ())
        has_rest = any(isinstance(part, ast.Starred) for part in parts)
        for position, part in enumerate(parts):
            items = [item for value in values for item in _elements(value)[position : position + 1]]
            unknown = [value for value in values if has_rest or isinstance(value, _Derived)]
            self._bind(part, items + _derived(unknown))

    # -- calls

    def _call(self, node: ast.Call) -> list[Any]:
        arguments = [self._evaluate(argument) for argument in node.args]
        keywords = {keyword.arg: self._evaluate(keyword.value) for keyword in node.keywords if keyword.arg}
        spread = [keyword.value for keyword in node.keywords if not keyword.arg]
        spread += [argument for argument in node.args if isinstance(argument, ast.Starred)]
        if spread:
            keywords[_SPREAD] = self.evaluate_all(spread)
        passed = [value for values in (*arguments, *keywords.values()) for value in values]
        owners: list[Any] = []
        # The methods of a dict and some built-ins are modeled by name. Any other call is analyzed for each callee.
        match node.func:
            case ast.Attribute(table, name):
                owners = self._evaluate(table)
                self._reject_parameter_keys(node, owners)
                if owners and all(isinstance(owner, Mapping) for owner in owners):
                    if name in ("get", "pop") and arguments:
                        return self._look_up(node, owners, node.args[0]) + self.evaluate_all(node.args[1:])
                    if name in ("items", "keys", "values"):
                        return [list(getattr(owner, name)()) for owner in owners]
            case ast.Name("dict") if not arguments and _SPREAD not in keywords:
                return [{name: _likeliest(values) for name, values in keywords.items()}]
            case ast.Name("set" | "frozenset" | "dict" as name):
                keys = _set_of([part for values in arguments for value in values for part in _elements(value)])
                return [keys, *(_derived(passed) if name == "dict" else ())]
            case ast.Name("list" | "tuple" | "reversed" | "iter") if len(arguments) == 1:
                self._reject_parameter_keys(node, arguments[0])
                return [tuple(part for value in arguments[0] for part in _elements(value))]
            case ast.Name("isinstance") if _may_name_a_value_class(node.args[-1], arguments[-1]):
                self._reject(node, [value for value in arguments[0] if isinstance(value, Expression)])
            case ast.Name("type" | "str" | "repr" | "id" | "hash") if len(arguments) == 1:
                return [_DESCRIPTION for value in arguments[0] if isinstance(value, Expression)]
        results: list[Any] = []
        callees = self._evaluate(node.func)
        if any(value is operator.is_ or value is operator.is_not for value in (*callees, *passed)):
            self._reject(node, passed)
        if not any(map(_is_declaration_or_helper, callees)):
            self._reject_parameter_keys(node, passed)
        for callee in callees or [None]:
            if isinstance(callee, MethodType) and _is_helper(callee.__func__):
                results += self._call_helper(callee.__func__, [[callee.__self__], *arguments], keywords)
            elif isinstance(callee, ast.Lambda | ast.FunctionDef) or _is_helper(callee):
                results += self._call_helper(callee, arguments, keywords)
            elif _is_parameter_class(callee):
                results.append(_COMPUTED)
            elif not _is_declaration_or_helper(callee):
                results += self._call_unknown(node, callee, [*owners, *passed], arguments, keywords)
        return results

    def _call_helper(self, helper: Any, arguments: Sequence[Any], keywords: Mapping[str, Any]) -> list[Any]:
        """Analyze a call of a function object, or of the tree of a local function, which sees the present locals."""
        if not isinstance(helper, ast.Lambda | ast.FunctionDef):
            function = getattr(helper, "__wrapped__", helper)
            has_receiver = function.__code__.co_varnames[:1] == ("cls",)
            return self._call_function(function, [[], *arguments] if has_receiver else arguments, keywords)
        if helper in self._callers:
            return []
        nested = SilentTests(self._path, self._values, (*self._callers, helper))
        nested._calls = self._calls
        nested._locals = self._locals.new_child(_bound_arguments(helper.args, arguments, keywords))
        results = nested.evaluate_all([helper.body] if isinstance(helper, ast.Lambda) else helper.body)
        self.errors += nested.errors
        return results + nested._returned

    def _call_unknown(
        self, node: ast.Call, callee: Any, inputs: list[Any], arguments: Sequence[Any], keywords: Mapping[str, Any]
    ) -> list[Any]:
        """Analyze a call of a class or of a library function, which may put a parameter among its `inputs` anywhere."""
        cls = callee if isinstance(callee, type) else None
        inputs = [*inputs, callee] if isinstance(callee, partial) else list(inputs)
        for item in inputs:  # the list grows
            inputs += [item.func, *item.args, *item.keywords.values()] if isinstance(item, partial) else []
        fields = [vars(item) for item in inputs if _is_plain_object(item)]
        results = [_Derived(cls)] if _has_parameter([inputs, fields]) else []
        if _is_helper(constructor := _attribute(cls, "__init__")):
            self._call_function(constructor, [[], *arguments], keywords)
        if _is_helper(constructor := _attribute(cls, "__post_init__")):
            self._call_function(constructor, [results], {})
        if results and cls in (None, map, filter, partial):
            for helper in inputs:
                if isinstance(helper, ast.Lambda | ast.FunctionDef) or _is_helper(helper):
                    self._call_helper(helper, [], {_SPREAD: results})
        if isinstance(node.func, ast.Attribute) and node.func.attr in STORING_METHODS:
            self._bind(node.func.value, results)
        # The stand-in for a partial function only holds the inputs for its later calls.
        held = (item for item in inputs if item is not functools.Placeholder)
        return [*results, partial(print, *held)] if cls is partial else results

    def _call_function(
        self, function: FunctionType, arguments: Sequence[Any], keywords: Mapping[str, Any]
    ) -> list[Any]:
        """Analyze the body of a function object, once for each distinct set of arguments, and return its results."""
        tree = None if is_library_function(function) or function in self._callers else definition_tree(function)
        if tree is None:
            return []
        bound = _bound_arguments(tree.args, arguments, keywords)
        call = function, _memo_key(tuple(map(tuple, bound.values())))
        if call in self._calls:
            return list(self._calls[call][1])
        code = function.__code__
        callee = SilentTests(code.co_filename, visible_names(function), (*self._callers, function))
        callee._calls = self._calls
        parameters = signature_of(function, follow_wrapped=False).parameters
        defaults = {name: [parameter.default] for name, parameter in parameters.items()}
        callee._locals.update({name: [] for name in (*code.co_varnames, *code.co_cellvars)} | defaults)
        callee._locals.update({name: values for name, values in bound.items() if values})
        callee.evaluate_all(tree.body)
        self.errors += callee.errors
        # Keeping the arguments alive keeps their ids unique.
        self._calls[call] = bound, list(callee._returned)
        return callee._returned

    # -- errors

    def _compare(self, node: ast.Compare, left: ast.expr, test: ast.cmpop, right: ast.expr) -> None:
        firsts = self._evaluate(left)
        seconds = self._evaluate(right)
        operands = [*firsts, *seconds]
        if not isinstance(test, ast.Is | ast.IsNot):
            descriptions = [part for value in operands for part in (value, *_elements(value)) if part is _DESCRIPTION]
            self._reject(node, descriptions)
            self._reject_parameter_keys(node, operands)
        # No parameter is None or another sentinel, so that test has the right answer.
        elif not any({type(value) for value in side} == {object} for side in (firsts, seconds)):
            self._reject(node, operands, IDENTITY_HINT)

    def _reject(self, node: ast.expr, values: list[Any], advice: str = "") -> None:
        if _has_parameter(values):
            error = untestable_error()
            hint = f"{error.hint}{advice}"
            self.errors.append(Diagnostic(error.code, str(error), node_span(node, self._path), hint))

    def _reject_parameter_keys(self, node: ast.expr, values: list[Any]) -> None:
        """Reject a use of a set or a dict with a parameter as a key, which may equal another key."""
        self._reject(node, [list(value) for value in values if isinstance(value, Set | Mapping)])


# -- abstract values


def _memo_key(value: Any) -> object:
    """Return a key that is equal for two values only if the analysis cannot distinguish them."""
    if type(value) in (tuple, list):
        return type(value), *map(_memo_key, value)
    if type(value) in (dict, frozendict):
        return dict, _memo_key(list(value.items()))
    is_blank = type(value) is object or (type(value) is set and not value)
    return (type(value),) if is_blank else id(value)


def _set_of(keys: list[Any]) -> set[Param]:
    """Return the stand-in for a set or for the keys of a dict, which records only whether it has a parameter."""
    return {_COMPUTED} if _has_parameter(keys) else set()


def _derived(values: Sequence[Any]) -> list[Any]:
    """Return the values of an unknown computation on some values."""
    return [_Derived()] if _has_parameter(values) else []


def _likeliest(values: list[Any]) -> Any:
    """Return the one of an expression's values that most likely is a parameter."""
    return max(values, key=_has_parameter, default=None)


def _bound_arguments(
    signature: ast.arguments, arguments: Sequence[list[Any]], keywords: Mapping[str, list[Any]]
) -> dict[str, list[Any]]:
    """Return the values of a function's parameters in a call."""
    positional = [parameter.arg for parameter in (*signature.posonlyargs, *signature.args)]
    names = [*positional, *(parameter.arg for parameter in signature.kwonlyargs)]
    spread = keywords.get(_SPREAD, [])
    named = dict(keywords)
    for table in spread:
        named |= {name: [value] for name, value in table.items()} if isinstance(table, Mapping) else {}
    unknown = _derived([table for table in spread if not isinstance(table, Mapping)])
    named |= dict(zip(positional, arguments, strict=False))
    bound = {name: named.get(name, unknown) for name in names}
    if signature.vararg:
        bound[signature.vararg.arg] = [tuple(map(_likeliest, arguments[len(positional) :])), *unknown]
    if signature.kwarg:
        others = {name: _likeliest(values) for name, values in named.items() if name not in (_SPREAD, *names)}
        bound[signature.kwarg.arg] = [others, *unknown]
    return bound


def _is_plain_object(value: Any) -> bool:
    """Return True for an instance of one of the user's classes, or a namespace."""
    is_own = type(value).__module__.partition(".")[0] not in ("ast", "builtins", "quorate")
    return is_own and hasattr(value, "__dict__") and not callable(value) and not hasattr(value, "_meta")


def _is_helper(callee: Any) -> bool:
    function = getattr(callee, "__wrapped__", callee)
    return isinstance(function, FunctionType) and not is_library_function(function)


def _is_declaration_or_helper(callee: Any) -> bool:
    function = callee.__func__ if isinstance(callee, MethodType) else callee
    is_declaration = not isinstance(callee, _Derived) and str(getattr(callee, "__module__", "")).startswith("quorate.")
    return is_declaration or _is_helper(function)


def _attribute(owner: Any, name: str) -> Any:
    """Return an attribute without running the user's code, or None if it is unknown."""
    # The `name` of a parameter is easily taken for that of its enum member.
    if isinstance(owner, Expression) and name == "name":
        return _DESCRIPTION if isinstance(getattr(owner, "default", None), enum.Enum) else None
    if hasattr(type(owner), "_meta"):
        return None  # A model instance has values.
    if isinstance(owner, staticmethod | classmethod):
        return owner.__func__
    is_named_tuple = isinstance(owner, tuple) and name in getattr(owner, "_fields", ())
    return getattr(owner, name) if is_named_tuple else inspect.getattr_static(owner, name, None)


def _elements(value: Any) -> list[Any]:
    if isinstance(value, _Derived):
        return [_Derived()]
    return list(value if isinstance(value, Mapping) else parts_of(value))


def _has_parameter(value: Any) -> bool:
    return any(
        _has_parameter(part.fields) if isinstance(part, RecordConstant) else isinstance(part, Expression)
        for part in placeholders_in(value)
    )


def _may_name_a_value_class(node: ast.expr, values: list[Any]) -> bool:
    """Return True if the second argument of `isinstance` may be the class of a parameter's value."""
    has_builtin = any(getattr(part, "id", None) in ("bool", "int", "type") for part in ast.walk(node))
    return has_builtin or any(isinstance(value, enum.EnumMeta) for value in values)


def _is_parameter_class(value: Any) -> bool:
    return value is Param or value is Bound
