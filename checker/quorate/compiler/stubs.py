"""The placeholders in an `ir.System` for the actions and conditions that CPython runs (see `fallback.py`).

Machine code looks their results up in numbered tables (`codegen/stubs.py`). To any other reader of the IR, a stub reads
and writes every variable.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from quorate.compiler import ir
from quorate.language.types import BoolType, IntType, MapType, NetworkType, Type

LOOKUP = "interpreted"
"""The operator of an interpreted condition. Its operands are the number of its table, and what it may read."""

type NetworkOperator = Literal["add", "discard", "clear"]


@dataclass(frozen=True)
class NetworkEffect:
    """The code for one kind of update of a network, which a step can request without having read the network.

    The `operands` are the link of a FIFO network, and then the message unless the queue is cleared.
    """

    variable: int
    operator: NetworkOperator
    operands: tuple[ir.Local, ...]
    body: tuple[ir.Statement, ...]


@dataclass(frozen=True)
class InterpretedAction(ir.ActionIR):
    """An action without code. Its body has a guard for each of its sites: first for any runtime error, and then for
    each of its bounds. The last site stands for any other bound."""

    table: int
    written_bounds: tuple[int, ...]
    """The sites of the bounds that the author wrote."""
    is_transient: ir.Expr | None
    """The test that the bound `late=` postpones the step, if that bound applies."""
    effects: tuple[NetworkEffect, ...]

    @property
    def sites(self) -> list[int]:
        return [guard.site for guard in self.body if isinstance(guard, ir.Guard)]

    @property
    def send_sites(self) -> list[int]:
        """The sites of its send markers. The last one stands for any other send."""
        return [node.site for node in self.body if isinstance(node, ir.Branch) and node.site is not None]

    @property
    def inputs(self) -> dict[str, ir.Expr]:
        """What a step depends on beside the state. Machine code packs these values like variables."""
        arguments: dict[str, ir.Expr] = {c.name: ir.Local(c.domain.type, c.slot) for c in self.choices}
        return arguments if self.is_transient is None else {**arguments, "is transient": self.is_transient}

    @property
    def input_types(self) -> tuple[tuple[str, Type], ...]:
        return tuple((name, value.type) for name, value in self.inputs.items())


@dataclass(frozen=True)
class InterpretedCondition(ir.PropertyIR):
    """A property, a constraint or a predicate of a temporal property, without code."""

    table: int = 0


def has_stubs(system: ir.System) -> bool:
    temporal = (condition for prop in system.temporal for condition in prop.conditions)
    parts = (*system.actions, *system.properties, *system.constraints, *temporal)
    return any(isinstance(part, InterpretedAction | InterpretedCondition) for part in parts)


def lookup(table: int, reads: Sequence[ir.Expr], site: int) -> ir.Expr:
    """Return the expression for an interpreted condition, which fails at `site`."""
    return ir.Operate(BoolType(), LOOKUP, (ir.Const(IntType(table, table), table), *reads), site)


def message_count(network: ir.Expr) -> ir.Expr:
    """Return the number of messages in the contents of a network, or in one of its queues."""
    kind: Any = network.type
    is_fifo = isinstance(network.type, MapType)
    most = kind.key_type.cardinality * kind.value_type.max_len if is_fifo else kind.max_elements
    return ir.Operate(IntType(0, most), "len", (network,))


class EffectBuilder:
    """The effects of one stub, which fail at `fault_site`. `locals` grows by their operands."""

    def __init__(self, local_types: Sequence[Type], fault_site: int) -> None:
        self.locals = list(local_types)
        self.fault_site = fault_site

    def of_network(self, variable: int, network: NetworkType, bound_site: int | None) -> Iterator[NetworkEffect]:
        """Yield all effects on a network. A send to a full one is pruned at `bound_site`, or else fails."""
        contents: Any = network.contents
        if network.form != "fifo":
            yield self.on_messages(variable, contents, "add", network.union, bound_site)
            yield self.on_messages(variable, contents, "discard", network.union)
            return
        link, message = self._new_local(contents.key_type), self._new_local(network.union)
        target = ir.Target(contents.value_type, variable, ((link, self.fault_site),))
        queue = ir.Index(contents.value_type, ir.Variable(contents, variable), link, self.fault_site)
        append = ir.Update(target, "append", (message,), self.fault_site)
        yield NetworkEffect(variable, "add", (link, message), (*_room_guard(queue, bound_site), append))
        yield NetworkEffect(variable, "clear", (link,), (ir.Update(target, "clear", (), self.fault_site),))

    def on_messages(
        self, variable: int, contents: Any, operator: NetworkOperator, kind: Type, bound_site: int | None = None
    ) -> NetworkEffect:
        """Return the effect that adds or discards a message of the type `kind` in a set or a bag."""
        message = self._new_local(kind)
        item = message if kind == contents.element else ir.Convert(contents.element, message, ir.NO_SITE)
        update = ir.Update(ir.Target(contents, variable, ()), operator, (item,), self.fault_site)
        guards = _room_guard(ir.Variable(contents, variable), bound_site)
        return NetworkEffect(variable, operator, (message,), (*guards, update))

    def _new_local(self, kind: Type) -> ir.Local:
        self.locals.append(kind)
        return ir.Local(kind, len(self.locals) - 1)


def _room_guard(queue: Any, site: int | None) -> tuple[ir.Guard, ...]:
    if site is None:
        return ()
    capacity = queue.type.max_elements
    has_room = ir.Operate(BoolType(), "lt", (message_count(queue), ir.Const(IntType(capacity, capacity), capacity)))
    return (ir.Guard("within", has_room, site),)
