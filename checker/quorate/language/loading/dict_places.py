"""The expressions of a file that refer to a dict of the state. The file failed to load, so only its syntax is known."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Mapping


class NoRewriteError(Exception):
    """The reason why a use of a dict must be changed by hand."""


class DictPlaces:
    """The attributes that are dicts, and the locals that are bound only to one of them."""

    def __init__(self, tree: ast.Module, depths: Mapping[ast.AST, int]) -> None:
        """`depths` has each field or `Var(...)` that declares a dict, with the number of subscripts that lead to it."""
        self.depths = depths
        self.parents = {child: node for node in ast.walk(tree) for child in ast.iter_child_nodes(node)}
        # For each attribute name, its declaration in each class or record that has one.
        self.members: dict[str, dict[str, ast.AST]] = defaultdict(dict)
        for node, parent in self.parents.items():
            match node, parent:
                case ((ast.AnnAssign(ast.Name(name)) | ast.FunctionDef(name)), ast.ClassDef(owner)):
                    declared = getattr(node, "value", node)
                    self.members[name][owner] = declared if declared in depths else node
                case ast.Assign([ast.Name(name)], value), ast.ClassDef(owner):
                    self.members[name][owner] = value
                case ast.keyword(str(name), value), ast.Call(ast.Name("Record" | "Message")):
                    self.members[name][ast.unparse(parent)] = value
        # For each read of a local that is bound only to a dict, that dict.
        self.aliases: dict[ast.AST, ast.AST] = {}
        for function in self.parents:
            if isinstance(function, ast.FunctionDef):
                self._find_aliases(function)

    def _find_aliases(self, function: ast.FunctionDef) -> None:
        nodes = list(ast.walk(function))
        for node in nodes:
            match node:
                case ast.Assign([ast.Name(name) as target], value) if self._depths(value) == {0}:
                    uses = [use for use in nodes if name in (getattr(use, "id", None), getattr(use, "arg", None))]
                    reads = [use for use in uses if isinstance(use, ast.Name) and isinstance(use.ctx, ast.Load)]
                    if {*uses} - {*reads} == {target}:
                        self.aliases |= dict.fromkeys(reads, value)

    def name(self, node: ast.AST) -> str | None:
        """Return the attribute that an expression is, or is an entry of."""
        if node in self.aliases or isinstance(node, ast.Subscript):
            return self.name(node.value if isinstance(node, ast.Subscript) else self.aliases[node])
        return getattr(node, "attr", None)

    def is_dict(self, node: ast.AST) -> bool:
        depths = self._depths(node)
        if 0 in depths and len(depths) > 1:
            raise NoRewriteError("several classes have an attribute of this name, and this may be the dict")
        return 0 in depths

    def holds_dicts(self, node: ast.AST) -> bool:
        """Return True for a Map of dicts that is used as a whole."""
        parent = self.parents[node]
        return any(self._depths(node)) and not (isinstance(parent, ast.Subscript) and parent.value is node)

    def sets_dict_field(self, call: ast.Call) -> bool:
        """Return True for a constructor or a `replace` that has an argument for a dict field."""
        callee = ast.unparse(call.func).rpartition(".")[2]
        for field in self.depths:
            if isinstance(field, ast.AnnAssign) and isinstance(owner := self.parents[field], ast.ClassDef):
                is_named = any(keyword.arg == ast.unparse(field.target) for keyword in call.keywords)
                position = [part for part in owner.body if isinstance(part, ast.AnnAssign)].index(field)
                if callee in (owner.name, "replace", "_replace") and is_named:
                    return True
                if callee == owner.name and len(call.args) > position:
                    return True
        return False

    def _depths(self, node: ast.AST) -> set[int | None]:
        """Return the number of subscripts from an expression to a dict, or None, for each meaning that it may have."""
        match node:
            case ast.Subscript(value):
                return {depth - 1 if depth else None for depth in self._depths(value)}
            case ast.Attribute(owner, name) if name in self.members and not self._is_called(node):
                classes = self._classes(owner)
                declarations = [member for cls, member in self.members[name].items() if cls in classes]
                return {self.depths.get(member) for member in declarations or self.members[name].values()}
        return {0 if node in self.aliases else None}

    def _is_called(self, node: ast.AST) -> bool:
        return getattr(self.parents[node], "func", None) is node

    def _classes(self, node: ast.AST) -> set[str]:
        """Return the names that the declared type of an expression mentions."""
        match node:
            case ast.Subscript(value):
                return self._classes(value)
            case ast.Attribute(_, name) if name in self.members:
                types = (member for member in self.members[name].values() if not isinstance(member, ast.FunctionDef))
                parts = (part for member in types for part in ast.walk(member))
                return {part.id for part in parts if isinstance(part, ast.Name)}
            case ast.Name("self"):
                while node in self.parents and not isinstance(node, ast.ClassDef):
                    node = self.parents[node]
                return {getattr(node, "name", "")}
        return set()
