"""A scan of a file that failed to load, for all state types that lack a bound: `int`, `str`, `list` and `dict`.

Python stops at the first one, and no longer knows how its element types were written. Each hint here is the text that
replaces the marked source. As in `size_hints`, its numbers are only examples.
"""

import ast
import re
from collections.abc import Collection, Iterator, Mapping

from quorate.data.errors import Diagnostic, join_names
from quorate.language.hints.size_hints import EXAMPLE_SIZE, integers_in
from quorate.language.source.locations import node_span

CONTAINERS = ("Var", "Option", "Map", "Set", "Seq", "Bag", "Tuple", "Union", "Record", "Message", "Network")
TYPED_CALLS = (*CONTAINERS, "action", "receive", "init")
"""The calls whose arguments are types."""
GENERICS = ("set", "frozenset", "tuple", "Optional", "Union")
EMPTY_DICTS = ("{}", "dict()", "field(default_factory=dict)", "field(default_factory=lambda: {})")
MISSING_KEYS = (
    "None stands for a missing key, so make `in`, len() and loops skip None "
    "(docs/reference/language/types.md#dicts-with-missing-keys)"
)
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
        for rewrite in self._rewrites(call):
            if rewrite.replaced:
                yield self._error(rewrite)

    def _rewrites(self, call: ast.Call) -> Iterator[_BoundedType]:
        pending: list[tuple[str, ast.expr | ast.AnnAssign]] = [(self.owners.get(call, ""), call)]
        for name, node in pending:  # the list grows
            rewrite = _BoundedType(self.tree, name, node, self.definitions)
            yield rewrite
            pending += [part for used in rewrite.names for part in self._parts(used) if part not in pending]

    def _parts(self, name: str) -> list[tuple[str, ast.expr | ast.AnnAssign]]:
        definition = self.definitions[name]
        if not isinstance(definition, ast.ClassDef):
            return [(name, definition)]
        fields = [field for field in definition.body if isinstance(field, ast.AnnAssign)]
        inherited = [(name, base) for base in definition.bases if ast.unparse(base) in self.definitions]
        return [*inherited, *((ast.unparse(field.target), field) for field in fields)]

    def _error(self, rewrite: _BoundedType) -> Diagnostic:
        kinds = list(dict.fromkeys(rewrite.replaced.values()))
        separator = ", with your own numbers:" if {"Int", "Seq"} & {*kinds} else ";"
        hint = f"write {rewrite.source}{separator} {'; '.join(ADVICE[kind][1] for kind in kinds)}"
        hint += "".join(f"; {note}" for note in dict.fromkeys(rewrite.notes))
        for needed in ("Annotated", "Option", *ADVICE):
            if re.search(rf"\b{needed}[(\[]", rewrite.source) and needed not in self.imported:
                hint += f"; add from {'typing' if needed in ('Annotated', 'Literal') else 'quorate'} import {needed}"
        name = rewrite.name or "this declaration"
        message = f"{name} needs a bounded type in place of {join_names(list(rewrite.replaced))}"
        return Diagnostic(ADVICE[kinds[-1]][0], message, node_span(rewrite.node, self.path), hint)


class _BoundedType:
    """The `source` of a declaration or a field with a bounded type for each unbounded one.

    `replaced` maps each unbounded type to its key in ADVICE, and `names` has the file's definitions that are used.
    `dict_depth` is the number of subscripts that lead to a dict with missing keys. `notes` end the hint.
    """

    def __init__(
        self, tree: ast.Module, name: str, node: ast.expr | ast.AnnAssign, defined: Mapping[str, ast.AST]
    ) -> None:
        self.node = node
        self.tree = tree
        self.name = name
        self.defined = defined
        self.replaced: dict[str, str] = {}
        self.names: list[str] = []
        self.notes: list[str] = []
        self.renamed: dict[str, str] = {}
        self.dict_depth: int | None = None
        self.new_initial: str | None = None
        inits = (keyword.value for keyword in getattr(node, "keywords", ()) if keyword.arg == "init")
        self.initial = node.value if isinstance(node, ast.AnnAssign) else next(inits, None)
        # Without an initial value, an expression is an alias, whose name is not that of the dict.
        depth = None if self.initial is None else 0
        source = self._field(node) if isinstance(node, ast.AnnAssign) else self._type(node, depth)
        self.source = source if '"' in source else source.replace("'", '"')
        for old, new in self.renamed.items():
            self.source = self.source.replace(f'"{old}"', f'"{new}"')
            self.notes.append(f'change "{old}" to "{new}" by hand, wherever it is a value of {name}')

    def _field(self, field: ast.AnnAssign) -> str:
        kind = self._type(field.annotation, depth=0)
        if kind.startswith(("Int(", "Seq(", "Map(")):
            kind = f"Annotated[{ast.unparse(field.annotation) if self.dict_depth is None else 'dict'}, {kind}]"
        if self.initial is None:
            return f"{self.name}: {kind}"
        if self.new_initial is not None:
            return f"{self.name}: {kind} = field(default_factory=lambda: {self.new_initial})"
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
            if keyword.arg == "init" and self.new_initial is not None:
                arguments.append(f"init={self.new_initial}")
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
        initial = self.initial
        for _ in range(depth or 0):
            initial = initial.value if isinstance(initial, ast.DictComp) else initial
        parts = () if initial is None else ast.walk(initial)
        if any(isinstance(part, ast.DictComp) or getattr(part, "attr", None) == "fromkeys" for part in parts):
            # The dict starts with its keys.
            return f"Map({key}, {value})"
        self.notes.append(MISSING_KEYS)
        if depth is not None:
            self.dict_depth = depth
            self.new_initial = self._initial_entries(initial, key) if initial else None
        if initial and not self.new_initial:
            self.notes.append("change the initial value by hand, because it needs an entry for every key")
        return f"Map({key}, Option({value}))"

    def _initial_entries(self, initial: ast.expr, key_type: str) -> str | None:
        is_empty = ast.unparse(initial) in EMPTY_DICTS
        if is_empty and not isinstance(self.node, ast.AnnAssign):
            # This is one value for all keys.
            return "None"
        keys = None if self.dict_depth else self._values(ast.parse(key_type, mode="eval").body)
        if keys and is_empty:
            return f"{{k: None for k in {keys}}}"
        if keys and isinstance(initial, ast.Dict) and all(initial.keys):
            return f"{{k: None for k in {keys}}} | {ast.unparse(initial)}"
        return None

    def _values(self, kind: ast.AST) -> str | None:
        """Return the source of the values of a type. A class body can iterate over a declaration only by its name."""
        match kind:
            case ast.Name("bool") | ast.Call(ast.Name("Bool")):
                return "(False, True)"
            case ast.Call(ast.Name("Int"), [low, high]):
                return f"range({ast.unparse(low)}, {ast.unparse(high)} + 1)"
            case ast.Subscript(ast.Name("Literal"), values):
                return ast.unparse(values if isinstance(values, ast.Tuple) else ast.List([values]))
            case ast.Name(name):
                match definition := self.defined.get(name):
                    case None | ast.Call():
                        return name
                    case ast.ClassDef(_, bases):
                        return name if any(ast.unparse(base).endswith("Enum") for base in bases) else None
                return None if isinstance(definition, ast.Name) else self._values(definition)
        return None

    def _strings(self) -> list[str]:
        """Return the strings in the initial value, and in the statements and tests that mention the declared name."""
        places = [] if self.initial is None else [self.initial]
        for node in ast.walk(self.tree):
            is_simple = isinstance(node, ast.Assign | ast.AugAssign | ast.Expr | ast.Compare)
            if is_simple and any(getattr(part, "attr", None) == self.name for part in ast.walk(node)):
                places.append(node)
            elif isinstance(node, ast.keyword) and node.arg == self.name:
                places.append(node.value)
        # A string may also arrive as an argument of the action.
        names = {part.id for place in places for part in ast.walk(place) if isinstance(part, ast.Name)}
        for function in ast.walk(self.tree):
            if isinstance(function, ast.FunctionDef) and not {*places}.isdisjoint(ast.walk(function)):
                keywords = (word for call in function.decorator_list for word in getattr(call, "keywords", ()))
                places += [keyword.value for keyword in keywords if keyword.arg in names]
        values = (part.value for place in places for part in ast.walk(place) if isinstance(part, ast.Constant))
        strings = sorted({value for value in values if isinstance(value, str)})
        self.renamed |= {string: _identifier(string) for string in strings if _identifier(string) != string}
        return list(dict.fromkeys(map(_identifier, strings)))


def _identifier(string: str) -> str:
    """Return a string that a Literal accepts: the string itself, or a similar one."""
    name = re.sub(r"\W", "_", string).lstrip("_") or "empty"
    return name if name.isidentifier() else f"text_{name}"
