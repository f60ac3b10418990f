"""An estimate of the work that Python needs for one sampled state of a large instance, made before it is built."""

import math
from collections.abc import Iterable, Mapping
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.language.params import Constant, evaluate_constant
from quorate.language.types import (
    UNBOUNDED,
    BagType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)


class SampleCost:
    """The cost of a sample at the parameter `values`, if its collections have at most `size` elements."""

    def __init__(self, values: Mapping[str, Constant], size: int) -> None:
        self.values = values
        self.size = size
        self._longest_range = size

    def of(self, systems: Iterable[ir.System]) -> int:
        """Return the most cells in one variable or argument, or loop iterations in one action or property."""
        costs = [0]
        for system in systems:
            parts = (*system.actions, *system.properties)
            constants = (node for node in walk_ir(parts) if isinstance(node, ir.Const) and node.source is not None)
            numbers = [self._value(node.source) for node in constants if isinstance(node.type, IntType)]
            self._longest_range = max([self.size, *numbers])
            costs += [self._cells(kind) for _, kind in system.variables]
            costs += [self._cells(choice.domain.type) for action in system.actions for choice in action.choices]
            costs += map(self._iterations, parts)
        return max(costs)

    def _value(self, constant: Any) -> int:
        return int(evaluate_constant(constant, self.values))

    def _cardinality(self, kind: Type) -> int:
        match kind:
            case IntType():
                lo, hi = kind.bounds
                return max(1, self._value(hi) - self._value(lo) + 1)
            case NodeType():
                return self._value(kind.size)
            case RecordType():
                return math.prod(map(self._cardinality, kind.parts))
            case OptionType() | UnionType():
                return 1 + sum(map(self._cardinality, kind.parts))
        return UNBOUNDED if kind.is_parametric else kind.cardinality

    def _length(self, kind: Type) -> int:
        match kind:
            case SetType():
                return min(self.size, self._cardinality(kind.element))
            case SeqType() | BagType():
                return min(self.size, kind.max_elements)
        return self.size

    def _cells(self, kind: Type) -> int:
        match kind:
            case MapType():
                return self._cardinality(kind.key_type) * self._cells(kind.value_type)
            case SeqType() | SetType() | BagType():
                return self._length(kind) * self._cells(kind.element)
        return max(1, sum(map(self._cells, kind.parts)))

    def _iterations(self, node: Any) -> int:
        inner = max(map(self._iterations, child_nodes(node)), default=1)
        match node:
            case ir.Fold(loops=loops):
                return inner * math.prod(self._domain_size(loop.domain) for loop in loops)
            case ir.For(domain=domain):
                return inner * self._domain_size(domain)
            case ir.Operate(type=SetType(element=element), operator="full"):
                return self._cardinality(element)
        return inner

    def _domain_size(self, domain: ir.Domain) -> int:
        match domain:
            case ir.AllOf(kind):
                return self._cardinality(kind)
            case ir.Range(kind):
                return min(kind.cardinality, self._longest_range)
            case ir.Elements(_, container):
                return self._length(container.type)
