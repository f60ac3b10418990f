"""Lowering of what is asked of the dicts of a module, and of tables that a body goes through."""

from __future__ import annotations

import ast
from collections.abc import Iterable
from typing import Any, cast

from quorate.compiler import ir
from quorate.compiler.lowering.collections import CollectionLowerer
from quorate.compiler.lowering.constant_tables import entry, is_dict, written_out
from quorate.compiler.lowering.scope import Static
from quorate.language.types import EnumType, IntType, NodeType

METHODS = {"keys": tuple, "values": lambda table: tuple(table.values())}
"""What gives the elements of a dict, besides the dict itself."""


class LookupLowerer(CollectionLowerer):
    """Lowers looks into a table. A dict is no value of the state: what is asked of it is."""

    def table(self, node: ast.expr) -> dict[Any, Any] | None:
        """The dict that a name stands for, if it is one."""
        named = self.written_out(node) if isinstance(node, ast.Name | ast.Attribute) else None
        return named.value if isinstance(named, Static) and is_dict(named.value) else None

    def elements_written_out(self, node: ast.expr) -> ast.expr:
        """The same expression, or the elements of the table that it names."""
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr in METHODS:
            table = None if node.args else self.table(node.func.value)
            return node if table is None else entry(METHODS[node.func.attr](table), node)
        if not isinstance(node, ast.Name | ast.Attribute):
            return node
        table = self.table(node)
        named = self.written_out(node) if table is None else written_out(tuple(table), node)
        # a frozenset is a call that has the elements as a set
        elements = named.args[0] if isinstance(named, ast.Call) else named
        return elements if isinstance(elements, ast.expr) else node

    def columns(self, width: int, node: ast.expr) -> list[list[ast.expr]] | None:
        """What stands in the rows of a table, column by column, if each row has so many values. A set has no order of
        its own, and is none."""
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "items":
            table = None if node.args else self.table(node.func.value)
            whole = node if table is None else entry(tuple(table.items()), node)
        else:
            whole = self.elements_written_out(node)
        if isinstance(whole, ast.Tuple | ast.List) and whole.elts and _are_rows(whole.elts, width):
            return [list(column) for column in zip(*(row.elts for row in whole.elts), strict=True)]  # type: ignore[attr-defined]
        return None

    def has_pairs(self, width: int, node: ast.expr) -> bool:
        """True if a set in the module has nothing but tuples of so many values."""
        whole = self.elements_written_out(node)
        return isinstance(whole, ast.Set) and _are_rows(whole.elts, width)

    def looked_up(
        self, table: dict[Any, Any], key: ast.expr, node: ast.AST, default: ast.expr | None = None
    ) -> ir.Expr:
        """`TABLE[key]`: the place of the key, and what stands there among the values. A key that is missing has the
        place behind them, where the default is, if there is one."""
        if any(map(is_dict, table.values())):
            cure = "make pairs its keys: TABLE[one, other]"
            raise self.mistake("Q310", "a dict in a dict is no value of the state", node, cure)
        if all(isinstance(one, str) for one in table) and isinstance(kind := self.value(key).type, NodeType | EnumType):
            cure = f"make the members of {kind.describe()} its keys"
            if isinstance(kind, NodeType):
                cure = "make numbers from 0 its keys, write [x.index], and declare the nodes with symmetric=False"
            raise self.mistake(
                "Q303", f"the keys of this table are texts, and {self.words(self.value(key))} is none", node, cure
            )
        parts = [entry(one, node) for one in table.values()]
        values = self.display(ast.Tuple([], ast.Load()), parts if default is None else [*parts, default], None)
        places = IntType(0, len(table))

        def place(conditions: Iterable[ir.Expr]) -> ir.Expr:
            found: ir.Expr = ir.Const(places, len(table))
            for number, same in reversed([*enumerate(conditions)]):
                found = ir.Choose(places, same, ir.Const(places, number), found)
            return found

        if (unlike := self.unlike_parts(key)) and all(type(one) is tuple and len(one) == len(unlike) for one in table):
            before: list[ir.Assign] = []
            held = [self.held(part, before) for part in unlike]
            rows = ([entry(part, node) for part in one] for one in table)
            position = place([self.same_parts(held, row, key) for row in rows])
            position = ir.Do(places, tuple(before), position) if before else position
        else:
            keys = [self.value(entry(one, node)) for one in table]
            position = self.once(self.value(key), lambda known: place([self.equal(known, one, key) for one in keys]))
        return ir.Index(self.element_type(values.type, node), values, position, self.site("key", node))

    def tables_of_parts(self, node: ast.expr, width: int) -> list[ast.expr]:
        """Of a dict whose values are all tuples of so many: a dict for each place in them. Their parts need not be of
        one type."""
        table = self.table(node)
        if table is None or not all(type(one) is tuple and len(one) == width for one in table.values()):
            return []
        parts = ({key: one[place] for key, one in table.items()} for place in range(width))
        return [ast.copy_location(ast.Constant(cast("Any", part)), node) for part in parts]

    def of_table(self, table: dict[Any, Any], function: ast.Attribute, node: ast.Call) -> ir.Expr:
        """A method of a dict."""
        if function.attr == "get" and len(node.args) in (1, 2) and not node.keywords:
            missing = ast.copy_location(ast.Constant(None), node)
            return self.looked_up(table, node.args[0], node, node.args[1] if len(node.args) == 2 else missing)
        cure = "go through its keys, and look into it: for key in TABLE: ... TABLE[key]"
        raise self.mistake("Q212", f"a table of the module has no {function.attr}() here", node, cure)


def _are_rows(elements: list[ast.expr], width: int) -> bool:
    return all(isinstance(row, ast.Tuple | ast.List) and len(row.elts) == width for row in elements)
