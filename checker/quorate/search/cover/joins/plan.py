"""The side conditions of joins, and a system in which the bags and FIFO networks have become channels.

The code of such a system only names the messages that a step receives, sends and discards, and the links that it
clears. The engine applies these to its joined networks (decision 33), together with losses, duplicates and the capacity
of each queue. A *channel* is a type of message that code only sends, receives and discards (decision 32). The sets that
replace the networks never hold a message, so their capacity is irrelevant.
"""

from collections.abc import Callable, Collection, Container, Iterable, Mapping, Set
from dataclasses import replace
from typing import Any, cast

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, locals_read, map_children, read_set, walk_ir
from quorate.compiler.losses import reads_networks
from quorate.compiler.stubs import InterpretedAction, InterpretedCondition
from quorate.data.errors import Span, UsageError
from quorate.language.types import BoolType, MapType, NetworkType, Type, UnionType, loss_actions
from quorate.language.types.networks import SparseSetType
from quorate.search.cover.accesses import AccessedCell, CellAccess
from quorate.search.cover.plan import CoverPlan, is_at_actor, type_of

MAX_LINKS = 256


def without_network_readers(
    properties: Iterable[ir.PropertyIR], networks: Set[int], footprints: Mapping[int, list[CellAccess]]
) -> tuple[ir.PropertyIR, ...]:
    """Return the properties that are not known to read one of the `networks`. Another engine must check the others.

    If a condition in CPython turns out to read one, its footprint grows, and the next plan omits it.
    """

    def variables_read(prop: ir.PropertyIR) -> set[int]:
        if isinstance(prop, InterpretedCondition):
            return {access.cell.variable for access in footprints.get(prop.table, [])}
        return read_set(prop)

    return tuple(prop for prop in properties if networks.isdisjoint(variables_read(prop)))


def without_network_bounds(system: ir.System, duplicating: Container[str]) -> ir.System:
    """Return a system without the `duplicating` actions, in which neither a capacity nor `late=` prunes a step."""

    def is_bound(node: Any, late_locals: set[int]) -> bool:
        match node:
            # The guards of a stub (code in CPython) read nothing. They only list its sites.
            case ir.Guard(_, condition, site) if system.sites[site].is_capacity or system.sites[site].is_late:
                return bool(read_set(condition) or locals_read(condition))
            case ir.Assign(slot):
                return slot in late_locals
        return False

    def relax(node: Any, late_locals: set[int]) -> Any:
        if isinstance(node, tuple):
            node = tuple(item for item in node if not is_bound(item, late_locals))
        if isinstance(node, InterpretedAction) and node.is_transient is not None:
            node = replace(node, is_transient=ir.Const(BoolType(), False))
        return map_children(node, lambda child: relax(child, late_locals)) if child_nodes(node) else node

    def late_locals_of(action: ir.ActionIR) -> set[int]:
        guards = (node for node in walk_ir(action) if isinstance(node, ir.Guard))
        return locals_read(tuple(guard for guard in guards if system.sites[guard.site].is_late))

    actions = (action for action in system.actions if action.name not in duplicating)
    return replace(system, actions=tuple(relax(action, late_locals_of(action)) for action in actions))


class JoinPlan(CoverPlan):
    """The plan for a system `without_network_bounds`. It omits the properties that read a bag or a queue, and
    raises UsageError if other code does.

    `networks` has the declared bags and FIFO networks by index. Each FIFO network gets an extra variable, to which a
    step sends the links that it clears. `cleared` maps the index of that variable to the index of its network.
    """

    def __init__(
        self,
        system: ir.System,
        declared: Mapping[str, Type],
        span_of: Callable[[str], Span | None],
        footprints: Mapping[int, list[CellAccess]],
    ) -> None:
        kinds = enumerate(declared.values())
        self.networks = {n: kind for n, kind in kinds if isinstance(kind, NetworkType) and kind.form != "set"}
        names = [system.variables[index][0] for index in self.networks]
        rewriter = _ChannelRewriter(system, self.networks)
        losses = loss_actions({name: declared[name] for name in names})
        # The sets of a lossy queue include its losses, and a network with fewer messages in a bag is always included.
        actions = [action for action in system.actions if action.name not in losses]
        properties = without_network_readers(system.properties, self.networks.keys(), footprints)
        system = replace(system, actions=tuple(actions), properties=properties, temporal=())
        parts = (*actions, *system.constraints)
        tables = (part.table for part in parts if isinstance(part, InterpretedAction | InterpretedCondition))
        learned = {access.cell.variable for table in tables for access in footprints.get(table, [])}
        # `joinable_system` has already omitted the compiled guards that read a network, where it could.
        if reads_networks(system, names) or not learned.isdisjoint(self.networks):
            raise UsageError("the model reads a bag or a queue, other than in a compiled guard")
        rewritten = replace(system, variables=tuple(rewriter.variables), actions=rewriter.rewrite(system.actions))
        as_sets = {
            name: NetworkType(cast("UnionType", kind.parts[0]).options, "set", kind, loss=False)
            for index, (name, kind) in enumerate(rewriter.variables)
            if index in self.networks or index in rewriter.cleared
        }
        super().__init__(rewritten, {**declared, **as_sets}, span_of, footprints)
        self.full_variables = system.variables
        self.cleared = rewriter.cleared
        self.tallies = []
        links = sum(kind.contents.parts[0].cardinality for kind in self.networks.values() if kind.form == "fifo")
        if not self.reduces_whole(as_sets) or links > MAX_LINKS:
            raise UsageError("the messages have too many bits, types or links")

    def _shows_overflow(self, variable: int, qualified: Collection[AccessedCell]) -> bool:
        """Return False, since a joined network does not count its messages. A set with a capacity stays in the key."""
        return False

    def wide_actions(self) -> set[int]:
        """Return the actions that access a cell at another node, where the handlers access only their own.

        They get actors of their own (`layout.py`). That keeps the handlers' views small, and affects only the speed.
        """

        def foreign_cells(number: int) -> set[tuple[Any, ...]]:
            actor = self.actors[number]
            accesses = (access for access in self.accesses[number] if self.owner_type(access.cell) is not None)
            return {(type_of(actor), access.cell) for access in accesses if not is_at_actor(access, actor)}

        actions = self.system.actions
        handlers = (number for number, action in enumerate(actions) if action.receives is not None)
        usual = set[tuple[Any, ...]]().union(*map(foreign_cells, handlers))
        return {number for number in range(len(actions)) if foreign_cells(number) - usual}


class _ChannelRewriter:
    """The `variables` of a system in which each of the `networks` is a set, and its code for these."""

    def __init__(self, system: ir.System, networks: Mapping[int, NetworkType]) -> None:
        self.networks = networks
        self.variables = list(system.variables)
        self.cleared: dict[int, int] = {}
        for index, network in networks.items():
            name = self.variables[index][0]
            self.variables[index] = name, SparseSetType(network.union, capacity=1)
            if isinstance(network.contents, MapType):
                links = network.contents.key_type
                union = links if isinstance(links, UnionType) else UnionType((links,))
                self.cleared[len(self.variables)] = index
                self.variables.append((f"cleared links of {name}", SparseSetType(union, capacity=1)))

    def _update(self, variable: int, operator: str, item: ir.Expr, site: int) -> ir.Update:
        kind = self.variables[variable][1]
        element = item if item.type == kind.parts[0] else ir.Convert(kind.parts[0], item, ir.NO_SITE)
        return ir.Update(ir.Target(kind, variable, ()), operator, (element,), site)

    def rewrite(self, node: Any) -> Any:
        match node:
            case ir.Variable(_, index) if index in self.networks:
                return replace(node, type=self.variables[index][1])
            case ir.Update(ir.Target(_, index), "add" | "append" | "discard", (item,)) if index in self.networks:
                return self._update(index, "discard" if node.operator == "discard" else "add", item, node.site)
            case ir.Update(ir.Target(_, index, ((link, _),)), "clear") if index in self.networks:
                [variable] = (added for added, network in self.cleared.items() if network == index)
                return self._update(variable, "add", link, node.site)
            case ir.Target(_, index) if index in self.networks:
                raise UsageError("the model changes a bag or a queue, other than by send, discard and clear")
        return map_children(node, self.rewrite) if child_nodes(node) else node
