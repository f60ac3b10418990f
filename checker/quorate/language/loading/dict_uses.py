"""Hints that rewrite the uses of a dict, for a `Map` whose entries are `[value]`, or `[]` for a missing key.

A Map has every key. Changing only the declaration would silently change `len`, `in` and each loop over the dict.
An entry is a list, and not a value or None, so that Python's own operations are exact: `d[k][0]` and `d[k].pop()` fail
for a missing key, and None can be a value. Only the order of the keys is lost.
"""

from __future__ import annotations

import ast
import linecache
from collections.abc import Iterator, Mapping

from quorate.data.errors import Diagnostic
from quorate.language.hints.size_hints import unparse_with
from quorate.language.loading.dict_places import DictPlaces, NoRewriteError
from quorate.language.source.locations import node_span
from quorate.language.source.writes import own_write, writes_in

ENTRIES = "each entry becomes [value], or [] for a missing key"
ITERATING_FUNCTIONS = (
    *("len", "bool", "require", "within", "list", "tuple", "set", "frozenset", "sorted", "min", "max", "sum"),
    *("any", "all", "iter", "enumerate", "zip"),
)
"""The functions that cannot tell a dict or a view from the list of its elements."""
VIEWS = {"keys": "k", "values": "v[0]", "items": "(k, v[0])"}


class DictUses:
    """The errors for the uses of all dicts of a file. One statement may use several, and gets one rewrite."""

    def __init__(self, tree: ast.Module, path: str, depths: Mapping[ast.AST, int]) -> None:
        """`depths` has the declarations of the dicts, as for `DictPlaces`."""
        self.path = path
        self.places = DictPlaces(tree, depths)
        self.parents = self.places.parents
        self.is_dict = self.places.is_dict
        # The read that is left of each `setdefault` whose write has moved before its statement.
        self.hoisted: dict[ast.AST, str] = {}

    def errors(self, node: ast.AST) -> Iterator[Diagnostic]:
        """Yield an error for each outermost use in a node."""
        if isinstance(node, ast.expr | ast.stmt):
            try:
                hint = (source := self._rewrite(node)) and f"write {source}"
            except NoRewriteError as reason:
                hint = f"change this by hand, because {reason}"
            if hint:
                yield Diagnostic("Q003", f"this must change with the dict: {ENTRIES}", node_span(node, self.path), hint)
                return
        for child in ast.iter_child_nodes(node):
            yield from self.errors(child)

    def _rewrite(self, node: ast.AST) -> str | None:
        return self.hoisted.get(node) or self._statement(node) or self._operation(node) or self._whole_dict(node)

    def _edits(self, node: ast.AST) -> Iterator[tuple[ast.AST, ast.expr]]:
        """Yield each outermost use below a node, with its replacement."""
        for child in ast.iter_child_nodes(node):
            if source := self._rewrite(child):
                yield child, ast.parse(source, mode="eval").body
            else:
                yield from self._edits(child)

    def _source(self, node: ast.expr) -> str:
        return self._rewrite(node) or unparse_with(node, dict(self._edits(node)))

    def _map(self, node: ast.expr) -> str:
        """Return the source of the Map that replaces the dict at `node`."""
        if isinstance(node, ast.Subscript):
            return f"{self._map(node.value)}[{self._source(node.slice)}]"
        return f"{self._source(node.value)}.{node.attr}" if isinstance(node, ast.Attribute) else ast.unparse(node)

    def _entry(self, mapping: ast.expr, key: ast.expr) -> str:
        return f"{self._map(mapping)}[{self._source(key)}]"

    def _has_key(self, mapping: ast.expr, key: ast.expr) -> str:
        """Return the test that guards a subscript. Unlike a subscript, it accepts a key outside the key type."""
        _check_repeatable(mapping, key)
        test = ast.Compare(ast.parse(self._source(key), mode="eval").body, [ast.In()], [ast.Name(self._list(mapping))])
        return ast.unparse(test)

    def _statement(self, node: ast.AST) -> str | None:
        match node:
            case ast.Assign([ast.Subscript(mapping, key)], value) if self.is_dict(mapping):
                return f"{self._entry(mapping, key)} = [{self._source(value)}]"
            case ast.Assign([ast.Attribute() | ast.Subscript() as mapping], value) if self.is_dict(mapping):
                _check_repeatable(mapping)
                empty = f"{{k: [] for k in {self._map(mapping)}}}"
                return f"{self._map(mapping)} = {empty}{'' if is_empty_dict(value) else f' | {self._entries(value)}'}"
            case ast.Expr(ast.Call(ast.Attribute(mapping, "clear"))) if self.is_dict(mapping):
                _check_repeatable(mapping)
                empty = f"{{k: [] for k in {self._map(mapping)}}}"
                # Only the assignment compiles, but a local that refers to the dict would not see it.
                has_alias = self.places.name(mapping) in map(self.places.name, self.places.aliases)
                return f"{self._map(mapping)}.update({empty})" if has_alias else f"{self._map(mapping)} = {empty}"
            case ast.Expr(ast.Call(ast.Attribute(mapping, "pop"), [key, ast.Constant()])) if self.is_dict(mapping):
                if self._has_own_line(node):
                    return f"if {self._has_key(mapping, key)}: {self._entry(mapping, key)}.pop()"
            case ast.Expr(first) | ast.Assign(_, first) | ast.Return(ast.expr() as first) | ast.AugAssign(first):
                return self._leading_setdefault(node, first)
        return None

    def _has_own_line(self, statement: ast.stmt) -> bool:
        span = node_span(statement, self.path)
        line = linecache.getline(self.path, span.line)
        return line.partition("#")[0].strip() == span.text()

    def _leading_setdefault(self, statement: ast.stmt, part: ast.expr) -> str | None:
        """Move the write of a `setdefault` before its statement, which is exact if `part` is evaluated first."""
        match part:
            case ast.Call(ast.Attribute(mapping, "setdefault"), [key, *default]) if self.is_dict(mapping):
                _check_repeatable(mapping, key)
                # The read must find the entry that was written, so nothing may change the key in between.
                has_effect = any(self._helpers(node) or own_write(node) for node in ast.walk(part))
                if has_effect or any(map(self.is_dict, ast.walk(key))):
                    return None
                entry = self._entry(mapping, key)
                write = f"{entry} = [next(iter({entry}), {self._source(default[0]) if default else None})]"
                if self.parents[part] is statement and isinstance(statement, ast.Expr):
                    return write
                self.hoisted[part] = f"{entry}[0]"
                return f"{write}; {unparse_with(statement, dict(self._edits(statement)))}"
            case ast.Call(inner) | ast.Attribute(inner) | ast.Subscript(inner):
                return self._leading_setdefault(statement, inner)
        return None

    def _entries(self, value: ast.expr) -> str:
        """Return the source of the entries for the keys that an ordinary dict has."""
        if self.is_dict(value):
            return f"{{k: [v[0]] for k, v in {self._map(value)}.items() if v}}"
        source = self._source(value) if isinstance(value, ast.Dict | ast.DictComp) else f"dict({self._source(value)})"
        return f"{{k: [v] for k, v in {source}.items()}}"

    def _operation(self, node: ast.AST) -> str | None:
        match node:
            case ast.Subscript(mapping, key, context) if self.is_dict(mapping):
                if isinstance(context, ast.Store) and not isinstance(self.parents[node], ast.AugAssign):
                    raise NoRewriteError("only a plain assignment can store [value]")
                return f"{self._entry(mapping, key)}[0]"
            case ast.Call(ast.Name("len"), [mapping]) if self.is_dict(mapping):
                return f"sum(len(v) for v in {self._map(mapping)}.values())"
            case ast.Call(ast.Attribute(mapping, method), arguments, []) if self.is_dict(mapping):
                return self._method(node, mapping, method, arguments)
            case ast.Name("KeyError" | "IndexError") if not isinstance(self.parents[node], ast.Raise | ast.Call):
                raise NoRewriteError("a missing key will raise IndexError, and not KeyError")
            case ast.Call() if self.places.sets_dict_field(node):
                raise NoRewriteError("it gives a value to a dict field, which needs an entry for every key")
        return None

    def _method(self, call: ast.expr, mapping: ast.expr, method: str, arguments: list[ast.expr]) -> str | None:
        match method, arguments:
            case "pop", [key]:
                return f"{self._entry(mapping, key)}.pop()"
            case ("get", [key, *default]) | ("pop", [key, *default]) if all(map(_cannot_fail, default)):
                value = f"{self._entry(mapping, key)}{'[0]' if method == 'get' else '.pop()'}"
                return f"({value} if {self._has_key(mapping, key)} else {self._source(*default) if default else None})"
            case "update", [other]:
                return f"{self._map(mapping)}.update({self._entries(other)})"
            case "keys" | "values" | "items", [] if self._is_iterated(call):
                self._check_loop(call, mapping, method)
                return self._list(mapping, method)
            case "keys", [] if isinstance(self.parents[call], ast.Compare):
                return f"{{{self._each(mapping, 'k')}}}"
        return None

    def _whole_dict(self, node: ast.AST) -> str | None:
        """Return a copy for any other use of a dict, unless the use could tell the copy from the dict."""
        if not isinstance(node, ast.expr) or node in self.places.aliases.values():
            return None
        if self.places.holds_dicts(node) and not self._is_iterated(node):
            raise NoRewriteError("the dicts inside it are used under another name")
        if not self.is_dict(node):
            return None
        if self._is_iterated(node):
            self._check_loop(node, node, "keys")
            return self._list(node)
        if self._is_only_read(node):
            return f"{{{self._each(node, 'k: v[0]')}}}"
        raise NoRewriteError("it may change the dict or keep a reference to it, and has no exact rewrite")

    def _each(self, mapping: ast.expr, element: str) -> str:
        return f"{element} for k, v in {self._map(mapping)}.items() if v"

    def _list(self, mapping: ast.expr, view: str = "keys") -> str:
        return f"[{self._each(mapping, VIEWS[view])}]"

    def _check_loop(self, iterable: ast.expr, mapping: ast.expr, view: str) -> None:
        """Refuse to loop over a copy if the loop or its helpers change the dict, other than at the current key."""
        if not isinstance(loop := self.parents[iterable], ast.For):
            return
        key = {"keys": loop.target, "items": getattr(loop.target, "elts", [None])[0]}.get(view)
        current = getattr(key, "id", None)
        code: list[ast.stmt] = [*loop.body]
        for statement in code:  # the list grows
            for node in ast.walk(statement):
                code += [helper for helper in self._helpers(node) if helper not in code]
                match node:
                    case ast.Subscript(_, ast.Name(index), ast.Store()) if statement in loop.body and index == current:
                        pass
                    case ast.Subscript(owner, _, ast.Store() | ast.Del()) | ast.Attribute(
                        owner, "pop" | "popitem" | "clear" | "update" | "setdefault"
                    ) if self.places.name(owner) == self.places.name(mapping) and self.is_dict(owner):
                        raise NoRewriteError("the loop changes the dict, which a loop over a copy would not notice")

    def _helpers(self, node: ast.AST) -> list[ast.FunctionDef]:
        """Return the functions of the file that a node may call."""
        match node:
            case ast.Call(ast.Name(callee) | ast.Attribute(_, callee)):
                return [part for part in self.parents if isinstance(part, ast.FunctionDef) and part.name == callee]
        return []

    def _is_iterated(self, node: ast.expr, follows_calls: bool = True) -> bool:
        """Return True if the list of its elements can stand for the dict or the view at `node`."""
        match parent := self.parents[node]:
            case ast.For(_, operand) | ast.comprehension(_, operand) if node is operand:
                return True
            case ast.If() | ast.While() | ast.UnaryOp() | ast.Assert() | ast.comprehension() | ast.Starred():
                return isinstance(getattr(node, "ctx", ast.Load()), ast.Load)
            case ast.IfExp(operand) | ast.Compare(_, [ast.In() | ast.NotIn()], [operand]):
                return node is operand
            case ast.BoolOp():
                return self._is_iterated(parent, follows_calls=False)
            case ast.Call(ast.Name(callee)) if callee in ITERATING_FUNCTIONS:
                return True
        uses = self._uses_in_helper(node) if follows_calls else None
        return uses is not None and all(self._is_iterated(use, follows_calls=False) for use in uses)

    def _is_only_read(self, node: ast.expr, follows_calls: bool = True) -> bool:
        """Return True if a copy can stand for the dict at `node`."""
        match parent := self.parents[node]:
            case ast.Compare(_, operators):
                return not any(isinstance(operator, ast.Is | ast.IsNot) for operator in operators)
            case ast.Subscript(_, _, ast.Load()) | ast.BinOp() | ast.Attribute(_, "get" | "copy"):
                return True
            case ast.Call(ast.Name("dict" | "deepcopy") | ast.Attribute(ast.Name("copy"))):
                return True
            case ast.Dict(keys, values):
                return node in values and keys[values.index(node)] is None
            case ast.Attribute(_, "keys" | "values" | "items") if isinstance(view := self.parents[parent], ast.Call):
                return self._is_iterated(view, follows_calls) or self._is_only_read(view, follows_calls)
        uses = self._uses_in_helper(node) if follows_calls else None
        return uses is not None and all(self._is_iterated(use, False) or self._is_only_read(use, False) for use in uses)

    def _uses_in_helper(self, node: ast.expr) -> list[ast.expr] | None:
        """Return the uses of the parameter that receives `node`, if that is an argument of a helper without writes."""
        call = self.parents[node]
        match call, self._helpers(call):
            case ast.Call(_, arguments, []), [helper] if node in arguments and not writes_in(helper):
                if len(arguments) <= len(helper.args.args) and not helper.args.defaults:
                    # Counting from the end skips `self`.
                    parameter = helper.args.args[arguments.index(node) - len(arguments)].arg
                    return [part for part in ast.walk(helper) if isinstance(part, ast.Name) and part.id == parameter]
        return None


def is_empty_dict(node: ast.expr) -> bool:
    return ast.unparse(node) in ("{}", "dict()", "field(default_factory=dict)", "field(default_factory=lambda: {})")


def _cannot_fail(default: ast.expr) -> bool:
    """Return True for a default value that need not be evaluated if the key is present."""
    match default:
        case ast.Constant() | ast.Name() | ast.UnaryOp(_, ast.Constant()) | ast.Attribute(ast.Name("self")):
            return True
        case ast.Attribute(ast.Name(enum)):
            return enum[0].isupper()
    return ast.unparse(default) in ("()", "[]", "set()", "frozenset()")


def _check_repeatable(*nodes: ast.expr) -> None:
    """Refuse a rewrite that repeats an expression which may have an effect."""
    for part in (part for node in nodes for part in ast.walk(node)):
        is_call = isinstance(part, ast.Call) and ast.unparse(part.func) not in ITERATING_FUNCTIONS
        if is_call or isinstance(part, ast.NamedExpr | ast.Yield):
            raise NoRewriteError(f"{ast.unparse(part)} would be evaluated twice: assign it to a local first")
