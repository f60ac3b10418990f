"""Lowering of comprehensions, dict displays and the iterables of `for` loops."""

from __future__ import annotations

import ast
import itertools
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.coercion import BOOL, NOTHING, infer_set_type, int_bounds, int_range
from quorate.compiler.lowering.constant_lookups import LookupLowerer
from quorate.compiler.lowering.conversion import ZERO, with_prelude
from quorate.compiler.lowering.expressions import VIEW_METHODS
from quorate.compiler.lowering.python_containers import inherit_tags, tag_native
from quorate.compiler.lowering.scope import StaticValue
from quorate.language.types import (
    BoolType,
    EnumType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    SetType,
    Type,
    VersionType,
)

Comprehension = ast.GeneratorExp | ast.SetComp | ast.ListComp
AnyComprehension = ast.GeneratorExp | ast.SetComp | ast.ListComp | ast.DictComp


class ComprehensionLowerer(LookupLowerer):
    # -- comprehensions

    def lower_comprehension(self, node: AnyComprehension, expected: Type | None) -> ir.Expr:
        if isinstance(node, ast.GeneratorExp):
            raise self.error(
                "Q403", "a generator is not a value", node, "pass it to any, all, sum, min, max, set or list"
            )
        if isinstance(node, ast.DictComp):
            return self.lower_dict_comprehension(node, expected)
        return self.lower_comprehension_as(set if isinstance(node, ast.SetComp) else list, node, expected)

    def lower_comprehension_as(self, builtin: type, node: Comprehension, expected: Type | None) -> ir.Expr:
        """Lower a comprehension whose elements are collected into `builtin`: list, tuple, set or frozenset."""
        if isinstance(expected, OptionType):
            expected = expected.of
        with self.nested_scope():
            loops = tuple(self.lower_loops(node.generators))
            hint = expected.element if isinstance(expected, SetType | SeqType) else None
            element = self.lower_value(node.elt, hint)
            if hint is not None and self.is_subtype(element.type, hint):
                element = self.convert(element, hint, node.elt)
            max_size = self.length_limit(self.max_iterations(loops))
            result: Type = SeqType(element.type, max_size)
            if builtin in (set, frozenset):
                self.check_hashable(element, "be in a set", node.elt)
                result = infer_set_type(element.type, max_size, expected)
            else:
                for loop in loops:
                    self.check_iteration_order(loop.domain, node)
        kind = "seq" if isinstance(result, SeqType) else "set"
        native_type = tag_native(builtin, result, element.type)
        return ir.Fold(native_type, kind, loops, element, None, self.new_site("capacity", node))

    def lower_quantifier(self, kind: str, node: Comprehension) -> ir.Expr:
        """Lower `any` or `all`. As in Python, only a generator short-circuits; a list or set is fully evaluated."""
        with self.nested_scope():
            loops = tuple(self.lower_loops(node.generators))
            condition = self.lower_condition(node.elt)
        if isinstance(node, ast.GeneratorExp):
            return ir.Fold(BOOL, kind, loops, condition, None, self.new_site("range", node))
        counted = condition if kind == "any" else ir.Operate(BOOL, "not", (condition,))
        hit = ir.Operate(IntType(0, 1), "int", (counted,))
        n = ir.Fold(int_range(0, self.max_iterations(loops)), "sum", loops, hit, None, self.new_site("overflow", node))
        return ir.Operate(BOOL, "gt" if kind == "any" else "eq", (n, ZERO))

    def lower_dict_comprehension(self, node: ast.DictComp, expected: Type | None) -> ir.Expr:
        with self.nested_scope():
            loops = self.lower_loops(node.generators)
            key = self.lower_value(node.key)
            covers_type = len(loops) == 1 and not loops[0].conditions and isinstance(loops[0].domain, ir.AllOf)
            if not covers_type or key != ir.Local(key.type, loops[0].slot):
                raise self.error(
                    "Q404",
                    "a dict comprehension must cover every key of the map",
                    node,
                    "write {k: ... for k in self.Keys} over all keys",
                )
            value_type = expected.value_type if isinstance(expected, MapType) else None
            value = self.lower_value(node.value, value_type)
            if value_type is not None and self.is_subtype(value.type, value_type):
                value = self.convert(value, value_type, node.value)
            map_type = tag_native(dict, MapType(key.type, value.type), value.type)
            return ir.Fold(map_type, "map", tuple(loops), value, None, self.new_site("range", node))

    def lower_dict_display(self, node: ast.Dict, expected: Type | None) -> ir.Expr:
        """Lower a dict display, whose keys must be constants that cover the whole key type."""
        expected = expected.of if isinstance(expected, OptionType) else expected
        target = expected if isinstance(expected, MapType) else None
        keys = [self.lower_value(key, target and target.key_type) for key in node.keys if key is not None]
        kind = target.key_type if target else keys[0].type if keys else NOTHING
        constant_keys = {key.value for key in keys if isinstance(key, ir.Const) and self.is_subtype(key.type, kind)}
        # Only an expected map type can determine the range of integer keys.
        has_key_type = isinstance(kind, BoolType | EnumType) or (target is not None and kind.is_scalar)
        if not has_key_type or len(constant_keys) < len(node.keys) or len(constant_keys) < kind.cardinality:
            hint = "write self.m[key] = value for one key, and {k: ... for k in self.Worker} for all"
            raise self.error("Q404", "a dict literal must list every key of the map as a constant", node, hint)
        prelude: list[ir.Assign] = []
        values = [self.hoist(self.lower_value(value, target and target.value_type), prelude) for value in node.values]
        value_type = values[0].type
        for value in values:
            value_type = self.common_type(ir.Local(value_type, 0), value, node)
        if target is not None and self.is_subtype(value_type, target.value_type):
            value_type = inherit_tags(target.value_type, value_type)
        *others, last = [self.convert(value, value_type, node) for value in values]
        loop_key = ir.Local(kind, self.new_slot(kind))
        for key, value in reversed([*zip(keys, others, strict=False)]):
            last = ir.Choose(value_type, self.equals(loop_key, key, node), value, last)
        map_type = tag_native(dict, MapType(kind, value_type), value_type)
        loop = ir.Loop(loop_key.slot, ir.AllOf(kind), (), ())
        result = ir.Fold(map_type, "map", (loop,), last, None, self.new_site("range", node))
        return with_prelude(prelude, result)

    def max_iterations(self, loops: tuple[ir.Loop, ...]) -> int:
        count = 1
        for loop in loops:
            match loop.domain:
                case ir.AllOf(kind):
                    count *= kind.cardinality
                case ir.Range(_, start, stop):
                    count *= max(0, int_bounds(stop.type)[1] - int_bounds(start.type)[0])
                case ir.Elements(_, container, _):
                    count *= int_bounds(self.length_of(container).type)[1]
        return count

    def lower_loops(self, generators: list[ast.comprehension]) -> list[ir.Loop]:
        loops = []
        for generator in generators:
            slot, domain, lets = self.bind_loop_target(generator.target, generator.iter)
            conditions: tuple[ir.Expr, ...] = ()
            for condition in generator.ifs:
                conditions = (*conditions, self.lower_condition(condition))
                self.narrow_types(condition, True)
            loops.append(ir.Loop(slot, domain, lets, conditions))
        return loops

    @contextmanager
    def nested_scope(self) -> Iterator[None]:
        """Discard the name bindings and type narrowings made inside the `with` block on exit."""
        names, assigned = dict(self.scope.names), set(self.scope.assigned)
        try:
            with self.narrowing_scope():
                yield
        finally:
            self.scope.names, self.scope.assigned = names, assigned

    # -- loop domains

    def bind_loop_target(
        self, target: ast.expr, source: ast.expr, prelude: list[ir.Assign] | None = None
    ) -> tuple[int, ir.Domain, tuple[ir.Assign, ...]]:
        """Bind a `for` target to `source`, and return the loop's slot, domain and per-iteration assignments.

        Pass `prelude` if the loop body may write to the state. It receives the snapshots to take before the loop.
        """
        if isinstance(target, ast.Tuple) and (columns := self.table_columns(len(target.elts), source)):
            return self._bind_rows(target, columns, source, prelude)
        domain, view = self.lower_iterable(source)
        if prelude is not None and view != "keys":
            mapping = view if isinstance(view, ir.Expr) else view[0]
            snapshot = self.new_slot(mapping.type)
            prelude.append(ir.Assign(snapshot, mapping))
            frozen = ir.Local(mapping.type, snapshot)
            view = frozen if isinstance(view, ir.Expr) else [frozen]
        slot = self.new_slot(domain.type)
        value: ir.Expr = ir.Local(domain.type, slot)
        if view == "keys" and isinstance(target, ast.Tuple) and self.is_set_of_rows(len(target.elts), source):
            assert isinstance(domain.type, SeqType)
            kind, indices = domain.type.element, _column_indices(target)
            values = [ir.Index(kind, value, index, self.new_site("index", source)) for index in indices]
            return self._bind_names(target, values, slot, domain)
        if view == "keys":
            return self._bind_names(target, [value], slot, domain)
        if isinstance(view, ir.Expr):
            assert isinstance(view.type, MapType)
            item = ir.Index(view.type.value_type, view, value, self.new_site("key", source))
            return self._bind_names(target, [item], slot, domain)
        mapping = view[0]
        assert isinstance(mapping.type, MapType)
        item = ir.Index(mapping.type.value_type, mapping, value, self.new_site("key", source))
        return self._bind_names(target, [value, item], slot, domain)

    def _bind_rows(
        self, target: ast.Tuple, columns: list[list[ast.expr]], source: ast.expr, prelude: list[ir.Assign] | None
    ) -> tuple[int, ir.Domain, tuple[ir.Assign, ...]]:
        """Iterate over a table by row index, so that its columns may have different types."""
        row_count = len(columns[0])
        indices = IntType(0, row_count - 1)
        slot = self.new_slot(indices)
        cells: list[ir.Expr] = []
        for column in columns:
            values = self.lower_display(ast.Tuple(column, ast.Load()), column, None)
            if prelude is not None:
                # The loop body may change the values in the rows.
                snapshot = self.new_slot(values.type)
                prelude.append(ir.Assign(snapshot, values))
                values = ir.Local(values.type, snapshot)
            row = ir.Local(indices, slot)
            cells.append(ir.Index(self.element_type(values.type, source), values, row, self.new_site("index", source)))
        ends = ZERO, ir.Const(IntType(row_count, row_count), row_count)
        return self._bind_names(target, cells, slot, ir.Range(indices, *ends))

    def _bind_names(
        self, target: ast.expr, values: Sequence[ir.Expr], slot: int, domain: ir.Domain
    ) -> tuple[int, ir.Domain, tuple[ir.Assign, ...]]:
        targets = target.elts if isinstance(target, ast.Tuple) else [target]
        if len(targets) != len(values) or not all(isinstance(name, ast.Name) for name in targets):
            raise self.unsupported(target, "this loop target", "use one name, or two with map.items()", "Q107")
        lets = []
        for name, value in zip(targets, values, strict=True):
            assert isinstance(name, ast.Name)
            if isinstance(value, ir.Local):
                self.scope.names[name.id] = value.slot
            else:
                value_slot = self.new_slot(value.type)
                lets.append(ir.Assign(value_slot, value))
                self.scope.names[name.id] = value_slot
            self.scope.assigned.add(name.id)
        return slot, domain, tuple(lets)

    def lower_iterable(self, source: ast.expr) -> tuple[ir.Domain, Any]:
        """Return the domain that a loop ranges over, and a marker for what each iteration binds.

        The marker is "keys" for the element itself, a map for `map[element]`, or `[map]` for both as a pair.
        """
        source = self.expand_table(source)
        if isinstance(source, ast.Call):
            if isinstance(source.func, ast.Name) and self.lower(source.func) == StaticValue(range):
                return self.range_domain(source), "keys"
            if isinstance(source.func, ast.Attribute) and source.func.attr in ("of", *VIEW_METHODS):
                return self.method_call_domain(source, source.func)
            if (endless := self._infinite_iterator_name(source.func)) is not None:
                hint = "iterate over range(...) instead"
                raise self.error("Q402", f"{endless} may be infinite", source, hint)
        if isinstance(source, ast.Tuple | ast.List) and source.elts:
            value: ir.Expr = self.lower_display(source, source.elts, None)
            return ir.Elements(self.element_type(value.type, source), value), "keys"
        lowered = self.lower(source)
        if isinstance(lowered, StaticValue):
            return ir.AllOf(self.domain_type(lowered, source)), "keys"
        value = self.unwrap(self.lower_value(source), source)
        if isinstance(value.type, MapType):
            return ir.AllOf(value.type.key_type), "keys"
        if isinstance(value.type, IntType):
            raise self.error("Q401", "a number cannot be iterated over", source, "write range(...)")
        return ir.Elements(self.element_type(value.type, source), value), "keys"

    def _infinite_iterator_name(self, function: ast.expr) -> str | None:
        """Return the name of `function` if it may create an infinite iterator, like `itertools.count`."""
        if isinstance(function, ast.Name) and function.id in self.scope.names:
            return None
        try:
            callee = self.lower(function)
        except CompileError:
            return None
        endless = {itertools.count: "count", itertools.cycle: "cycle", itertools.repeat: "repeat", iter: "iter"}
        if isinstance(callee, StaticValue):
            return next((name for factory, name in endless.items() if callee.value is factory), None)
        return None

    def range_domain(self, source: ast.Call) -> ir.Range:
        arguments = source.args
        if source.keywords or not arguments:
            raise self.error("Q210", "range takes one or two positional arguments", source)
        if len(arguments) > 2:
            raise self.unsupported(source, "a range with a step", "multiply inside the loop")
        values = [self._range_bound(argument) for argument in arguments]
        start: ir.Expr = values[0] if len(values) == 2 else ZERO
        stop = values[-1]
        lo, hi = int_bounds(start.type)[0], int_bounds(stop.type)[1]
        return ir.Range(int_range(lo, max(lo, hi - 1)), start, stop)

    def _range_bound(self, node: ast.expr) -> ir.Expr:
        value = self.unwrap_optional_of(self.lower_value(node), IntType, node)
        if not isinstance(value.type, IntType) or isinstance(value.type, VersionType):
            hint = "iterate over a variable that holds versions" if isinstance(value.type, VersionType) else None
            raise self.error("Q305", f"range needs integers, got {self.describe(value)}", node, hint)
        return value

    def method_call_domain(self, source: ast.Call, function: ast.Attribute) -> tuple[ir.Domain, Any]:
        owner = self.as_value(self.lower(function.value), function.value)
        if function.attr in ("values", "items"):
            owner = self.unwrap(owner, function.value, MapType)
        if function.attr == "of":
            kind = self.network_type(owner)
            message = self.lower(source.args[0]) if len(source.args) == 1 else None
            if kind is None or not isinstance(message, StaticValue) or message.value not in kind.messages:
                raise self.error("Q405", ".of(...) takes a message type of a network", source)
            option = kind.messages.index(message.value)
            return ir.Elements(kind.messages[option], owner, option), "keys"
        if not isinstance(owner.type, MapType) or self.is_fifo_network(owner) or source.args:
            raise self.error("Q212", f"{self.describe(owner)} has no method {function.attr}", source)
        keys = ir.AllOf(owner.type.key_type)
        return keys, {"keys": "keys", "values": owner, "items": [owner]}[function.attr]

    def loop_over(self, source: ast.expr) -> tuple[ir.Loop, ir.Expr]:
        """Return a loop over the iterable `source`, and the expression for its current element."""
        name = ast.copy_location(ast.Name("·", ast.Load()), source)
        slot, domain, lets = self.bind_loop_target(name, source)
        return ir.Loop(slot, domain, lets, ()), self.lower_value(name)

    def loop_over_value(self, value: ir.Expr, node: ast.AST) -> tuple[ir.Loop, ir.Expr]:
        element = self.element_type(value.type, node)
        slot = self.new_slot(element)
        return ir.Loop(slot, ir.Elements(element, value), (), ()), ir.Local(element, slot)


def _column_indices(row: ast.Tuple) -> list[ir.Expr]:
    return [ir.Const(IntType(i, i), i) for i in range(len(row.elts))]
