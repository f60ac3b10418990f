"""The choice of round variables, and the side conditions of rounds that the IR shows.

A search by *rounds* explores only the runs that are sorted by a per-node integer, such as a term. Sorting swaps steps
of different *actors* (nodes), so these must commute unless one sends what the other receives. Each *cell* (a variable,
field or message type) that steps change must therefore be one of:

* a *channel* (a message type of a network that keeps its messages) from which no step discards;
* *own*: steps access it only at their actor;
* *history*: a set to which steps only add;
* a *budget*: each use is a guard `x < LIMIT` with one limit, directly followed by `x += 1`. A run spends the same
  total in any order, so its guards still hold.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.data.covering import RoundObstacle
from quorate.language.types import IntType, SetType, Type
from quorate.search.cover.accesses import AccessedCell, is_message_set
from quorate.search.cover.dead_fields import zero_names_a_node
from quorate.search.cover.plan import CoverPlan, type_of

MAX_RESET_CELLS = 63
MIN_ROUNDS = 3


@dataclass(frozen=True)
class Budget:
    """The numbers of the actions that spend a budget, and its guards."""

    actions: frozenset[int]
    guards: tuple[ir.Guard, ...]


@dataclass(frozen=True)
class RoundPlan:
    """The round `variables` by the type of their actors, and the cells to `reset` in a frozen actor.

    `senders` are the types of the actors that have no variable and receive nothing. All their steps belong to the first
    round. The actors of any other type without a variable never freeze.
    """

    variables: dict[Type | None, AccessedCell]
    senders: frozenset[Type | None]
    reset: tuple[AccessedCell, ...]
    budgets: tuple[Budget, ...]


def plan_rounds(plan: CoverPlan) -> RoundPlan | RoundObstacle | None:
    """Return how to search by rounds, or what prevents it. Return None if no variable suggests rounds."""
    variables = choose_round_variables(plan)
    if not variables:
        return None
    shared = [cell for cell in plan.cells if _is_changed(plan, cell) and plan.foreign_uses(cell)]
    compiled = [cell for cell in shared if not plan.is_used_by_stub(cell)]
    budgets = {cell: budget for cell in compiled if (budget := _as_budget(plan.system, cell.variable))}
    if obstacle := next(_obstacles(plan, shared, budgets), None):
        return obstacle
    receivers = {type_of(plan.actors[n]) for n, action in enumerate(plan.system.actions) if action.receives is not None}
    senders = frozenset(map(type_of, plan.actors)) - receivers - variables.keys()
    private = [cell for cell in plan.private if plan.owner_type(cell) in senders | variables.keys()]
    reset = [cell for cell in private if cell not in variables.values() and not zero_names_a_node(plan.cells[cell])]
    return RoundPlan(variables, senders, tuple(reset[:MAX_RESET_CELLS]), tuple(budgets.values()))


def choose_round_variables(plan: CoverPlan) -> dict[Type | None, AccessedCell]:
    """Choose the per-actor integer that the most actions access, of those whose highest value a message can carry.
    Each other type of actor gets its best one with the same highest value. Any choice is sound except a dead field,
    whose reset would lower the rank."""
    actor_types = {actor.type for actor in plan.actors if actor is not None}
    dead = {rule.cell for rule in plan.dead_fields}
    fields = (part for cell in plan.channels for part in plan.cells[cell].walk())
    carried = {part.hi for part in fields if isinstance(part, IntType)}
    highest = {
        cell: kind.hi
        for cell, kind in plan.cells.items()
        if isinstance(kind, IntType) and kind.cardinality >= MIN_ROUNDS and kind.hi in carried
        if plan.owner_type(cell) in actor_types and _is_changed(plan, cell) and cell not in dead
    }

    def importance(cell: AccessedCell) -> tuple[int, int]:
        uses = [use for use in plan.uses[cell] if isinstance(use.part, ir.ActionIR)]
        return len({id(use.part) for use in uses}), len(uses)

    ranked = sorted(highest, key=importance, reverse=True)
    # In a dictionary, the last cell of each type wins.
    return {plan.owner_type(cell): cell for cell in reversed(ranked) if highest[cell] == highest[ranked[0]]}


def _is_changed(plan: CoverPlan, cell: AccessedCell) -> bool:
    # Receiving from a bag or a queue removes the message, but that access counts as a read.
    is_received = any(action.receives == cell.variable for action in plan.system.actions)
    is_consumed = is_received and not is_message_set(plan.system.variables[cell.variable][1])
    return is_consumed or any(use.access.mode != "read" for use in plan.uses[cell])


def _obstacles(
    plan: CoverPlan, shared: list[AccessedCell], budgets: dict[AccessedCell, Budget]
) -> Iterator[RoundObstacle]:
    for constraint in plan.system.constraints:
        yield RoundObstacle("constraint", constraint.name, plan.span_of(constraint.name))
    for cell in shared:
        uses = plan.uses[cell]
        if cell in plan.channels:
            offending = [use for use in uses if use.access.mode == "discard"]
        elif cell in budgets or (not plan.is_used_by_stub(cell) and _is_history(plan.system, cell.variable)):
            offending = [use for use in uses if use.is_by_step_invariant]
        else:
            offending = plan.foreign_uses(cell)
        for use in offending:
            span = plan.span_of_use(use)
            yield RoundObstacle("discard" if cell in plan.channels else "shared", use.part.name, span, plan.name(cell))


def _mentions(code: object, variable: int) -> int:
    """Return how often some code reads or writes a variable."""
    nodes = list(walk_ir(code))
    reads = sum(isinstance(node, ir.Variable) and node.index == variable for node in nodes)
    return reads + sum(isinstance(node, ir.Target) and node.variable == variable for node in nodes)


def _is_history(system: ir.System, variable: int) -> bool:
    updates = (node for node in walk_ir(system.actions) if isinstance(node, ir.Update) and node.operator == "add")
    targets = [update.target.type for update in updates if update.target.variable == variable]
    # Whether an addition overflows a capacity would depend on the order.
    has_no_capacity = all(isinstance(kind, SetType) and kind.has_bits for kind in targets)
    return has_no_capacity and len(targets) == _mentions(system.actions, variable)


def _as_budget(system: ir.System, variable: int) -> Budget | None:
    kind = system.variables[variable][1]
    spendings = [(n, *found) for n, action in enumerate(system.actions) for found in _spendings(action, variable)]
    limits = {limit for _, _, limit in spendings}
    # The guard reads the variable, and the increment reads and writes it.
    is_only_spent = 3 * len(spendings) == _mentions(system.actions, variable)
    if not (isinstance(kind, IntType) and is_only_spent and len(limits) == 1 and min(limits) <= kind.hi):
        return None
    return Budget(frozenset(number for number, _, _ in spendings), tuple(guard for _, guard, _ in spendings))


def _spendings(action: ir.ActionIR, variable: int) -> Iterator[tuple[ir.Guard, int]]:
    """Yield each guard `x < LIMIT` that `x += 1` directly follows, with its limit."""
    blocks = [getattr(node, name, ()) for node in walk_ir(action) for name in ("body", "then", "otherwise")]
    for statements in (pair for block in blocks if isinstance(block, tuple) for pair in pairwise(block)):
        match statements:
            case (
                ir.Guard("within" | "require", ir.Operate(_, "lt", (ir.Variable(_, tested), ir.Const(_, int(limit))))),
                ir.Store(ir.Target(_, stored), ir.Convert(_, ir.Operate(_, "add", (ir.Variable(_, read), increment)))),
            ) if tested == stored == read == variable and isinstance(increment, ir.Const) and increment.value == 1:
                yield statements[0], limit
