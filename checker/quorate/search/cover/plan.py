"""The side conditions of the covering search. A cell that meets none of them stays in the key, which is exact."""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import partial
from types import MappingProxyType
from typing import NamedTuple

from quorate.codegen.packing.layout import width
from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.losses import with_idle_losses
from quorate.compiler.stubs import InterpretedAction, InterpretedCondition
from quorate.data.covering import KeptMessages
from quorate.data.errors import Span
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.model import Model
from quorate.language.types import BagType, MapType, NetworkType, NodeType, SetType, Type
from quorate.language.types.networks import SparseSetType
from quorate.search.cover.accesses import AccessedCell, CellAccess, KnownValues, actor_type, cells_of, find_accesses
from quorate.search.cover.dead_fields import ActorStep, DeadField, can_be_role, dead_roles, zero_names_a_node
from quorate.search.cover.engine.model_code import MAX_CHANNELS, MAX_MESSAGE_BITS
from quorate.search.cover.fairness_groups import GroupNumbering

WRITE_WEIGHT = 10
"""How much more than a read a write suggests that its key is the actor."""


class CellUse(NamedTuple):
    """An access by an action, whose `actor` it has, or by a property."""

    part: ir.ActionIR | ir.PropertyIR
    actor: ir.Expr | None
    access: CellAccess

    @property
    def is_by_step_invariant(self) -> bool:
        return isinstance(self.part, ir.PropertyIR) and self.part.is_step_invariant


class CoverPlan:
    """The way in which the covering search treats each cell of a system.

    `declared` has the types of the model's variables, and `span_of` locates a member of the model. `footprints` has the
    accesses of the stubs that their IR does not show, by table.
    """

    def __init__(
        self,
        system: ir.System,
        declared: Mapping[str, Type],
        span_of: Callable[[str], Span | None],
        footprints: Mapping[int, list[CellAccess]] = MappingProxyType({}),
    ) -> None:
        def accesses_of(part: ir.ActionIR | ir.PropertyIR) -> list[CellAccess]:
            learned = (
                footprints.get(part.table, []) if isinstance(part, InterpretedAction | InterpretedCondition) else []
            )
            return find_accesses(system, part) + learned

        self.system = system
        self.full_variables = system.variables
        """The variables of the exact search's states."""
        self.span_of = span_of
        self.cells = {cell: kind for n in range(len(system.variables)) for cell, kind in cells_of(system, n).items()}
        self.accesses = list(map(accesses_of, system.actions))
        self.actors = [choose_actor(accesses) for accesses in self.accesses]
        """The actor of each action, in terms of its arguments. None is the one actor of all other actions."""
        self.uses = defaultdict[AccessedCell, list[CellUse]](list)
        for action, actor, accesses in zip(system.actions, self.actors, self.accesses, strict=True):
            for access in accesses:
                self.uses[access.cell].append(CellUse(action, actor, access))
        for prop in (*system.properties, *system.constraints):
            for access in accesses_of(prop):
                self.uses[access.cell].append(CellUse(prop, None, access))
        networks = {n: kind for n, kind in enumerate(declared.values()) if isinstance(kind, NetworkType)}
        self.channels: list[AccessedCell] = []
        """The message types that are compared by inclusion."""
        self.kept: list[KeptMessages] = []
        for variable, network in networks.items():
            self._classify_messages(variable, network)
        self.maskable = [cell for cell in self.channels if self._may_be_dead(cell)]
        self.private = [cell for cell in self.cells if cell.variable not in networks and self._is_private(cell)]
        self.tallies = [cell for cell in self.private if _is_collection(self.cells[cell])]
        self.dead_fields = list(self._find_dead_fields(self.private))
        self.groups = [GroupNumbering()] * len(system.actions)
        """Only liveness distinguishes the fairness groups of an action."""

    def owner_type(self, cell: AccessedCell) -> Type | None:
        return actor_type(self.system.variables[cell.variable][1])

    def capacity(self, variable: int) -> int | None:
        kind = self.system.variables[variable][1]
        return None if isinstance(kind, SparseSetType) else getattr(kind, "capacity", None)

    def channel_types(self) -> dict[str, set[str]]:
        """Return the names of the message types that are channels, by the name of their network."""
        types = defaultdict[str, set[str]](set)
        for cell in self.channels:
            types[self.system.variables[cell.variable][0]].add(self.cells[cell].name or "")
        return dict(types)

    def reduces_whole(self, networks: Collection[str]) -> bool:
        """Return True if all message types of these networks are channels."""
        return all(cell in self.channels for cell in self.cells if self.system.variables[cell.variable][0] in networks)

    def kept_of(self, networks: Collection[str]) -> KeptMessages:
        """Return the first obstacle for some networks that `reduces_whole` denies."""
        cells = (cell for cell in self.cells if self.system.variables[cell.variable][0] in networks)
        names = {*networks, *map(self.name, cells)}
        return next(kept for kept in self.kept if kept.name in names)

    def name(self, cell: AccessedCell) -> str:
        if isinstance(cell.part, int):
            return self.cells[cell].describe()
        variable = self.system.variables[cell.variable][0]
        return variable if cell.part is None else f"{variable}.{cell.part}"

    def span_of_use(self, use: CellUse) -> Span | None:
        return self.span_of(use.part.name) if use.access.site is None else self.system.sites[use.access.site].span

    # -- messages

    def _classify_messages(self, variable: int, network: NetworkType) -> None:
        name = self.system.variables[variable][0]
        if network.form != "set":
            self.kept.append(KeptMessages(name, "bag" if network.form == "bag" else "fifo", self.span_of(name)))
            return
        obstacles = {cell: self._obstacle(cell) for cell in cells_of(self.system, variable)}
        self.kept += filter(None, obstacles.values())
        qualified = [cell for cell, obstacle in obstacles.items() if obstacle is None]
        if len(self.channels) + len(qualified) > MAX_CHANNELS:
            self.kept.append(KeptMessages(name, "size", self.span_of(name)))
        elif self.capacity(variable) is None or self._shows_overflow(variable, qualified):
            self.channels += qualified
        elif qualified:
            uses = (use for cell in qualified for use in self.uses[cell])
            discarder = next((part.name for part, _, access in uses if access.mode == "discard"), "")
            self.kept.append(KeptMessages(name, "capacity", self.span_of(name), discarder))

    def _obstacle(self, cell: AccessedCell) -> KeptMessages | None:
        """Return why a state with more of these messages may not simulate one with fewer, or None if it does."""
        for use in self.uses[cell]:
            if use.access.mode not in ("add", "discard", "receive"):
                return KeptMessages(self.name(cell), "read", self.span_of_use(use), use.part.name)
        if width(self.cells[cell]) > MAX_MESSAGE_BITS:
            return KeptMessages(self.name(cell), "size", self.span_of(self.system.variables[cell.variable][0]))
        return None

    def _shows_overflow(self, variable: int, qualified: Collection[AccessedCell]) -> bool:
        """Return True if each overflow of a capacity leaves too many messages in a state that the search reaches."""
        if len(qualified) < len(cells_of(self.system, variable)) or any(map(self._is_discarded, qualified)):
            return False
        return not self.system.constraints and not any(_may_stop_after_send(a, variable) for a in self.system.actions)

    def _is_discarded(self, cell: AccessedCell) -> bool:
        return any(access.mode == "discard" for _, _, access in self.uses[cell])

    def _may_be_dead(self, cell: AccessedCell) -> bool:
        # Even a message that has no effect takes up room.
        return self.capacity(cell.variable) is None and not self._is_discarded(cell)

    # -- private cells

    def foreign_uses(self, cell: AccessedCell) -> list[CellUse]:
        """Return the accesses to a cell by the steps of actors that do not own it. No actor owns a message."""
        uses = [use for use in self.uses[cell] if isinstance(use.part, ir.ActionIR)]
        if isinstance(cell.part, int):
            return uses
        if self.owner_type(cell) is None:
            return [use for use in uses if use.actor is not None]
        return [use for use in uses if not is_at_actor(use.access, use.actor)]

    def _is_private(self, cell: AccessedCell) -> bool:
        """Return True if only the steps of its own actor access a cell."""
        uses = self.uses[cell]
        return bool(uses) and not self.foreign_uses(cell) and all(isinstance(use.part, ir.ActionIR) for use in uses)

    def is_used_by_stub(self, cell: AccessedCell) -> bool:
        """Return True if the IR does not show all that the steps do with a cell."""
        return any(isinstance(use.part, InterpretedAction) for use in self.uses[cell])

    def _is_role(self, cell: AccessedCell) -> bool:
        writes = ((access, actor) for _, actor, access in self.uses[cell] if access.mode != "read")
        return can_be_role(self.cells[cell]) and all(is_at_actor(access, actor) for access, actor in writes)

    def _find_dead_fields(self, private: Collection[AccessedCell]) -> Iterator[DeadField]:
        roles = [cell for cell in self.cells if self.owner_type(cell) is not None and self._is_role(cell)]
        steps = [
            (ActorStep(action, actor, KnownValues(action)), {access.cell for access in accesses})
            for action, actor, accesses in zip(self.system.actions, self.actors, self.accesses, strict=True)
            if actor is not None
        ]
        for cell in private:
            kind = self.cells[cell]
            if cell in roles or zero_names_a_node(kind) or self.is_used_by_stub(cell):
                continue
            for role in (role for role in roles if self.owner_type(role) == self.owner_type(cell)):
                if self.is_used_by_stub(role):
                    continue
                relevant = [step for step, accessed in steps if cell in accessed or role in accessed]
                if values := dead_roles(relevant, cell, kind, role, self.cells[role].cardinality):
                    yield DeadField(cell, role, values)


def plan_covering(
    model: Model, system: ir.System, footprints: Mapping[int, list[CellAccess]] = MappingProxyType({})
) -> CoverPlan:
    """Return the plan for a system of a model."""
    variables = model._meta.variables
    span_of = partial(declaration_span, model)
    # The loss of a channel's message leads to a covered state, so the search need not take it.
    plan = CoverPlan(with_idle_losses(system, variables), variables, span_of, footprints)
    return (
        plan if plan.reduces_whole(fair_loss_networks(variables)) else CoverPlan(system, variables, span_of, footprints)
    )


def choose_actor(accesses: Collection[CellAccess]) -> ir.Expr | None:
    """Return the key at which an action does most of its work. Any choice is sound."""
    weights = Counter[ir.Expr]()
    for access in accesses:
        if access.key is not None:
            weights[access.key] += WRITE_WEIGHT if access.mode == "write" else 1
    return max(weights, key=lambda key: (isinstance(key.type, NodeType), weights[key]), default=None)


def type_of(actor: ir.Expr | None) -> Type | None:
    return None if actor is None else actor.type


def is_at_actor(access: CellAccess, actor: ir.Expr | None) -> bool:
    return actor is not None and access.key == actor


def _is_collection(kind: Type) -> bool:
    return any(isinstance(part, SetType | MapType | BagType) for part in kind.walk())


def _may_stop_after_send(action: ir.ActionIR, network: int) -> bool:
    def is_send(node: object) -> bool:
        return isinstance(node, ir.Update) and node.target.variable == network

    has_sent = False
    for node in walk_ir(action.body):
        # Each statement of a loop follows the sends of the previous iteration.
        has_sent |= any(map(is_send, walk_ir(node))) if isinstance(node, ir.For) else is_send(node)
        if has_sent and isinstance(node, ir.Guard) and node.kind != "assert":
            return True
    return False
