"""Warnings about timers that a crash keeps from expiring, which would hide every behavior after the timeout."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.ir_walk import read_set, walk_ir, write_set
from quorate.data.errors import Diagnostic, join_names
from quorate.language.model import Model
from quorate.language.timers import TICK, timer_variables
from quorate.language.types import NodeType


def crashed_timer_warnings(model: Model, system: ir.System) -> Iterator[Diagnostic]:
    """Warn about each timer whose handlers, the actions that read and write it, do not run when the timer does."""
    node_type = model._meta.types.get(str(model._failing))
    if "crash" not in model.fault_actions or not isinstance(node_type, NodeType):
        return
    # Imported lazily, because most models have no injected faults.
    from quorate.language.faults.guards import FaultGuards

    guards = FaultGuards(model, node_type, ["crash"])
    actions = {a.name: a for a in model._meta.actions if a.name != TICK and a.name not in model.fault_actions}
    for name in timer_variables(type(model)):
        index = list(model._meta.variables).index(name)
        handlers = [a for a in system.actions if a.name in actions and index in read_set(a.body) & write_set(a.body)]
        # The number of nodes that must be up for each handler to run.
        needed = {a.name: guards.count_required_up(actions[a.name]) for a in handlers}
        observers = sorted({a.name for a in handlers if needed[a.name] == 0 and _reads_ticks_left(a, index)})
        is_paused = name in model._paused_timers
        if is_paused and observers:
            message = f"{name} pauses while its node is down, although {join_names(observers)} can still run"
            hint = (
                f"if a Party keeps these timers, make it the first key: Map(party, Map({node_type.name}, Timer(...)))"
            )
        elif needed and is_paused and min(needed.values()) > 1:
            message = f"time stops if {name} is due while the other node of {join_names([*needed])} is down"
            hint = "handle the timeout in an action whose only node argument is the timer's own node"
        elif needed and not is_paused and min(needed.values()) > 0:
            message = f"time stops if {name} is due while a crash disables {join_names([*needed])}"
            hint = f"declare it as Map({node_type.name}, Timer(...)), or handle it in an action without that node type"
        else:
            continue
        yield Diagnostic("Q909", message, declaration_span(model, name), hint, "warning")


def _reads_ticks_left(action: ir.ActionIR, variable: int) -> bool:
    """Return True if an action reads a timer other than to test whether it is off."""

    def count_reads(root: object) -> int:
        return sum(isinstance(node, ir.Variable) and node.index == variable for node in walk_ir(root))

    def is_none(operand: ir.Expr) -> bool:
        value = operand.value if isinstance(operand, ir.Convert) else operand
        return isinstance(value, ir.Const) and value.value is None

    operations = [node for node in walk_ir(action.body) if isinstance(node, ir.Operate)]
    off_tests = [op for op in operations if any(map(is_none, op.arguments))]
    return count_reads(action.body) > count_reads(tuple(off_tests))
