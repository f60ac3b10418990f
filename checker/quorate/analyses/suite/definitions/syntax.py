"""The canonical form of a function's source, without comments, formatting and the names of variables."""

import ast
import enum
from collections import ChainMap
from collections.abc import Collection, Iterable, Mapping
from types import FunctionType
from typing import Any

from quorate.compiler.source import COMPREHENSIONS, SourceFunction, assigned_names
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.source.scopes import closure_values

IGNORED_FIELDS = {"annotation", "ctx", "decorator_list", "kind", "returns", "type_comment", "type_params"}
HIGHER_ORDER = ("enabled", "filter", "map")
"""The functions whose first argument is a function."""


class CanonicalSyntax:
    """The `text` of a function or a slice of it, in which locals are numbered and other names are placeholders.

    `values` has the value of each global, and `variables` the name of each state variable, in order of occurrence.
    `scope` replaces the globals of the function. Given the `class_members` of the model, `Role.LEADER` stands for that
    member alone, so that the other members of its enum do not matter.
    """

    def __init__(
        self,
        function: FunctionType,
        tree: ast.FunctionDef,
        state: Collection[str],
        fields: Collection[str],
        scope: Mapping[str, Any] | None = None,
        class_members: Mapping[str, Any] | None = None,
    ) -> None:
        self.values: list[Any] = [function.__defaults__, list((function.__kwdefaults__ or {}).values())]
        self.variables: list[str] = []
        self.attributes: dict[str, None] = {}
        """The names of all other attributes."""
        self.members: dict[str, bool] = {}
        """The attributes that may belong to the model, each with True if it may be used as a method."""
        self.inherited: set[str] = set()
        """The members that are read from `super()`."""
        self.keywords: list[tuple[str, str]] = []
        """The callee and the name of each keyword argument."""
        self.parameters = [node.arg for node in ast.walk(tree.args) if isinstance(node, ast.arg)]
        self._state = state
        self._class_members = class_members
        self._fields = fields
        self._globals = ChainMap(closure_values(function), function.__globals__) if scope is None else scope
        self._callables = _callable_nodes(tree)
        self._numbers: dict[object, int] = {}
        local_names = (*self.parameters, *SourceFunction(function, tree, "").local_names)
        if scope is not None:
            # A part of a function may read a local that it does not assign.
            names = (node.id for node in ast.walk(tree) if isinstance(node, ast.Name))
            local_names += tuple(name for name in names if name.startswith("local "))
        self.text = self._dump([tree.args, tree.body], dict.fromkeys(local_names, tree))

    def _dump(self, node: Any, binders: Mapping[str, ast.AST]) -> str:
        """Serialize a node. `binders` maps each local to the function, lambda or comprehension that binds it."""
        match node:
            case list():
                return f"[{', '.join(filter(None, (self._dump(item, binders) for item in node)))}]"
            case ast.Expr(value=ast.Constant()) | ast.Pass():
                return ""
            case ast.Assert(test):
                return f"Assert({self._dump(test, binders)})"
            case ast.AnnAssign(target, _, ast.expr() as value):
                return self._dump(ast.Assign([target], value), binders)
            case ast.Name(name) | ast.arg(name):
                return self._dump_name(name, binders)
            case ast.MatchAs(pattern, str(name)):
                return f"MatchAs({self._dump(pattern, binders)}, {self._dump_name(name, binders)})"
            case ast.Attribute():
                return self._dump_attribute(node, binders)
            case ast.Lambda(arguments):
                names = [part.arg for part in ast.walk(arguments) if isinstance(part, ast.arg)]
                return self._dump_scope(node, names, [*arguments.defaults, *arguments.kw_defaults], binders)
            case ast.Call(callee, _, keywords):
                self.keywords += [(_last_name(callee), keyword.arg or "") for keyword in keywords]
        if isinstance(node, COMPREHENSIONS):
            targets = assigned_names(part for loop in node.generators for part in ast.walk(loop.target))
            return self._dump_scope(node, targets, node.generators[0].iter, binders)
        return self._dump_fields(node, binders) if isinstance(node, ast.AST) else ascii(node)

    def _dump_scope(self, node: ast.AST, names: Iterable[str], outside: Any, binders: Mapping[str, ast.AST]) -> str:
        """Serialize a node that binds `names`. Python evaluates its part `outside` in the enclosing scope."""
        return self._dump(outside, binders) + self._dump_fields(node, {**binders, **dict.fromkeys(names, node)})

    def _dump_fields(self, node: ast.AST, binders: Mapping[str, ast.AST]) -> str:
        # Empty fields are omitted, because new Python versions add some.
        fields = [(name, value) for name, value in ast.iter_fields(node) if value is not None and value != []]
        parts = (f"{name}={self._dump(value, binders)}" for name, value in fields if name not in IGNORED_FIELDS)
        return f"{type(node).__name__}({', '.join(parts)})"

    def _dump_name(self, name: str, binders: Mapping[str, ast.AST]) -> str:
        if name in binders:
            return f"%{self._numbers.setdefault((binders[name], name), len(self._numbers))}"
        if name in self._globals:
            self.values.append(self._globals[name])
            return "@"
        return name

    def _enum_member(self, node: ast.Attribute, binders: Mapping[str, ast.AST]) -> enum.Enum | None:
        match node.value:
            case _ if self._class_members is None:
                return None
            case ast.Name(name) if name not in binders:
                owner = self._globals.get(name)
            case ast.Attribute(ast.Name(model), name) if model in self.parameters:
                owner = self._class_members.get(name)
            case _:
                return None
        if not isinstance(owner, enum.EnumMeta):
            return None
        # A method of the enum may depend on any member.
        return None if has_own_methods(owner) else owner.__members__.get(node.attr)

    def _dump_attribute(self, node: ast.Attribute, binders: Mapping[str, ast.AST]) -> str:
        if (member := self._enum_member(node, binders)) is not None:
            self.values.append(member)
            return "@"
        owner = self._dump(node.value, binders)
        owner_name = node.value.id if isinstance(node.value, ast.Name) else None
        self.attributes[node.attr] = None
        if isinstance(node.value, ast.Call) and _last_name(node.value.func) == "super":
            self.inherited.add(node.attr)
        # In a method, `m.term` is a message's field even if the model has a variable `term`.
        is_field = node.attr in self._fields and "self" in self.parameters and owner_name != "self"
        if node.attr in self._state and owner_name in self.parameters and not is_field:
            self.variables.append(node.attr)
            return f"{owner}.$"
        if owner != "@" and not isinstance(node.value, ast.Attribute):
            is_method = node in self._callables or owner_name in self.parameters[:1]
            self.members[node.attr] = self.members.get(node.attr, False) or is_method
        return f"{owner}.{node.attr}"


def has_own_methods(members: enum.EnumMeta) -> bool:
    """Return True if an enum defines a method or a property, including an operator such as `__lt__`."""
    attributes = {name: value for name, value in vars(members).items() if name not in members.__members__}
    operators = (value for value in attributes.values() if isinstance(value, FunctionType))
    return any(not name.startswith("_") for name in attributes) or not all(map(is_library_function, operators))


def _callable_nodes(tree: ast.AST) -> set[ast.AST]:
    """Return the expressions that are called, or passed to a function that calls them."""
    nodes: set[ast.AST] = set()
    for call in (node for node in ast.walk(tree) if isinstance(node, ast.Call)):
        nodes.add(call.func)
        nodes.update(keyword.value for keyword in call.keywords if keyword.arg == "key")
        if _last_name(call.func) in HIGHER_ORDER:
            nodes.update(call.args[:1])
    return nodes


def _last_name(callee: ast.expr) -> str:
    return callee.attr if isinstance(callee, ast.Attribute) else getattr(callee, "id", "")
