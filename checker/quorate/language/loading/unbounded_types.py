"""A scan of a file that failed to load, for all state types that lack a bound: `int`, `str`, `list` and `dict`.

Python stops at the first one, and no longer knows how its element types were written. Each hint here is the text that
replaces the marked source. As in `size_hints`, its numbers are only examples.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator

from quorate.data.errors import Diagnostic, join_names
from quorate.language.loading.dict_uses import DictUses, is_empty_dict
from quorate.language.size_hints import EXAMPLE_SIZE, integers_in
from quorate.language.source.locations import node_span

CONTAINERS = ("Var", "Option", "Map", "Set", "Seq", "Bag", "Tuple", "Union", "Record", "Message", "Network")
TYPED_CALLS = (*CONTAINERS, "action", "receive", "init")
"""The calls whose arguments are types."""
GENERICS = ("set", "frozenset", "tuple", "Optional", "Union")
ADVICE = {
    "Int": ("Q004", "Int takes the lowest and the highest value"),
    "Literal": ("Q005", "Literal lists all the strings, which must be identifiers"),
    "Seq": ("Q003", "max_len is the most elements that the sequence can hold"),
    "Map": ("Q003", "a Map has every key, and iterates in the order of the keys"),
}
"""For each bounded replacement, the code of the error and the meaning of the bound."""


class UnboundedTypeScan:
    """The errors for the types that a file's declarations use, also through its classes and aliases."""

    def __init__(self, tree: ast.Module, path: str, nodes: Collection[ast.AST], imported: Collection[str]) -> None:
        """`nodes` is the code that runs while the file loads, and `imported` has the names that the file imports."""
        self.tree = tree
        self.path = path
        self.imported = imported
        self.definitions: dict[str, ast.ClassDef | ast.expr] = {}
        self.owners: dict[ast.expr, str] = {}
        for node in nodes:
            match node:
                case ast.ClassDef(name):
                    self.definitions[name] = node
                case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.Call() as value):
                    self.definitions.setdefault(name, value)
                    self.owners[value] = name

    def errors(self, call: ast.Call) -> Iterator[Diagnostic]:
        """Yield the errors in a declaration or a decorator, and in the definitions that it refers to."""
        pending: list[tuple[str, ast.expr | ast.AnnAssign]] = [(self.owners.get(call, ""), call)]
        for name, node in pending:  # the list grows
            rewrite = _BoundedType(self.tree, name, node, self.definitions)
            if rewrite.replaced:
                yield self._error(name, node, rewrite)
            if rewrite.dict_uses is not None:
                yield from rewrite.dict_uses.errors(self.path)
            pending += [part for used in rewrite.names for part in self._parts(used) if part not in pending]

    def _parts(self, name: str) -> list[tuple[str, ast.expr | ast.AnnAssign]]:
        definition = self.definitions[name]
        if not isinstance(definition, ast.ClassDef):
            return [(name, definition)]
        fields = [field for field in definition.body if isinstance(field, ast.AnnAssign)]
        inherited = [(name, base) for base in definition.bases if ast.unparse(base) in self.definitions]
        return [*inherited, *((ast.unparse(field.target), field) for field in fields)]

    def _error(self, name: str, node: ast.expr | ast.AnnAssign, rewrite: _BoundedType) -> Diagnostic:
        kinds = list(dict.fromkeys(rewrite.replaced.values()))
        separator = ", with your own numbers:" if {"Int", "Seq"} & {*kinds} else ";"
        hint = f"write {rewrite.source}{separator} {'; '.join(ADVICE[kind][1] for kind in kinds)}"
        if rewrite.has_unknown_uses:
            hint += "; None stands for a missing key, so make `in`, len() and loops skip None"
        for needed in ("Annotated", *kinds):
            if needed in rewrite.source and needed not in self.imported:
                hint += f"; add from {'typing' if needed in ('Annotated', 'Literal') else 'quorate'} import {needed}"
        message = f"{name or 'this declaration'} needs a bounded type in place of {join_names(list(rewrite.replaced))}"
        return Diagnostic(ADVICE[kinds[-1]][0], message, node_span(node, self.path), hint)


class _BoundedType:
    """The `source` of a declaration or a field with a bounded type for each unbounded one.

    `replaced` maps each unbounded type to its key in ADVICE, and `names` has the file's definitions that are used.
    """

    def __init__(self, tree: ast.Module, name: str, node: ast.expr | ast.AnnAssign, defined: Collection[str]) -> None:
        self.tree = tree
        self.name = name
        self.defined = defined
        self.replaced: dict[str, str] = {}
        self.names: list[str] = []
        self.dict_uses: DictUses | None = None
        self.has_unknown_uses = False
        inits = (keyword.value for keyword in getattr(node, "keywords", ()) if keyword.arg == "init")
        self.initial = node.value if isinstance(node, ast.AnnAssign) else next(inits, None)
        # Without an initial value, an expression is an alias, whose name is not that of the dict.
        depth = None if self.initial is None else 0
        source = self._field(node) if isinstance(node, ast.AnnAssign) else self._type(node, depth)
        self.source = source if '"' in source else source.replace("'", '"')

    def _field(self, field: ast.AnnAssign) -> str:
        kind = self._type(field.annotation, depth=0)
        if kind.startswith(("Int(", "Seq(", "Map(")):
            kind = f"Annotated[{ast.unparse(field.annotation)}, {kind}]"
        if self.initial is None:
            return f"{self.name}: {kind}"
        if self.dict_uses is not None and is_empty_dict(self.initial):
            return f"{self.name}: {kind} = field(default_factory=lambda: {self.dict_uses.initial})"
        return f"{self.name}: {kind} = {ast.unparse(self.initial)}"

    def _type(self, node: ast.expr, depth: int | None = None) -> str:
        """Return the bounded form of a type. `depth` is the number of subscripts that lead to a value of this type
        from the declared name, or None if it takes more than subscripts."""
        match node:
            case ast.Name(name) if name in self.defined:
                self.names.append(name)
            case ast.BinOp(left, ast.BitOr(), right):
                return f"{self._type(left)} | {self._type(right)}"
            case ast.Tuple(items) if len(items) > 1:
                return f"({', '.join(map(self._type, items))})"
            case ast.Call(ast.Name(callee) | ast.Attribute(_, callee)) if callee in TYPED_CALLS:
                return self._call(node, callee, depth)
            case ast.Name(name):
                return self._generic(node, name, [], depth)
            case ast.Subscript(ast.Name(name), ast.Tuple(items)):
                return self._generic(node, name, items, depth)
            case ast.Subscript(ast.Name(name), item):
                return self._generic(node, name, [item], depth)
        return ast.unparse(node)

    def _call(self, call: ast.Call, callee: str, depth: int | None) -> str:
        depths = {("Var", 0): depth, ("Map", 1): None if depth is None else depth + 1}
        arguments = [self._type(item, depths.get((callee, position))) for position, item in enumerate(call.args)]
        for keyword in call.keywords:
            if keyword.arg == "init" and self.dict_uses is not None and is_empty_dict(keyword.value):
                arguments.append("init=None")
            elif keyword.arg in ("init", None):
                arguments.append(ast.unparse(keyword))
            else:
                arguments.append(f"{keyword.arg}={self._type(keyword.value)}")
        return f"{ast.unparse(call.func)}({', '.join(arguments)})"

    def _generic(self, node: ast.expr, name: str, items: list[ast.expr], depth: int | None) -> str:
        is_variadic = name == "tuple" and (not items or ast.unparse(items[-1]) == "...")
        if name == "int":
            numbers = [0, *integers_in(ast.walk(self.initial or node))]
            bounded = f"Int({min(numbers)}, {max(*numbers, EXAMPLE_SIZE)})"
        elif name == "str":
            bounded = f"Literal{self._strings() or ['a', 'b']}"
        elif name in ("list", "List") or is_variadic:
            size = max(EXAMPLE_SIZE, len(getattr(self.initial, "elts", ())))
            bounded = f"Seq({self._type(items[0]) if items else 'T'}, max_len={size})"
        elif name in ("dict", "Dict"):
            key, value = map(self._type, items) if len(items) == 2 else ("K", "V")
            bounded = self._map(key, value, depth)
        elif name == "Annotated" and len(items) == 2:
            return f"Annotated[{ast.unparse(items[0])}, {self._type(items[1])}]"
        elif name in GENERICS and items:
            return f"{name}[{', '.join(map(self._type, items))}]"
        else:
            return ast.unparse(node)
        self.replaced[ast.unparse(node)] = bounded.partition("(")[0].partition("[")[0]
        return bounded

    def _map(self, key: str, value: str, depth: int | None) -> str:
        parts = () if self.initial is None else ast.walk(self.initial)
        if any(isinstance(part, ast.DictComp) or getattr(part, "attr", None) == "fromkeys" for part in parts):
            # The dict starts with its keys.
            return f"Map({key}, {value})"
        uses = DictUses(self.tree, self.name, depth or 0, key, value)
        if depth is None:
            self.has_unknown_uses = True
        else:
            self.dict_uses = uses
        return f"Map({key}, {uses.value_type})"

    def _strings(self) -> list[str]:
        """Return the strings in the initial value, and in the statements and tests that mention the declared name."""
        places = [] if self.initial is None else [self.initial]
        for node in ast.walk(self.tree):
            is_simple = isinstance(node, ast.Assign | ast.AugAssign | ast.Expr | ast.Compare)
            if is_simple and any(getattr(part, "attr", None) == self.name for part in ast.walk(node)):
                places.append(node)
            elif isinstance(node, ast.keyword) and node.arg == self.name:
                places.append(node.value)
        values = (part.value for place in places for part in ast.walk(place) if isinstance(part, ast.Constant))
        return sorted({value for value in values if isinstance(value, str) and value.isidentifier()})
