"""Warnings about timers that a crash keeps from expiring, which would hide every behavior after the timeout."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.ir_walk import read_set, write_set
from quorate.data.errors import Diagnostic, join_names
from quorate.language.faults.guards import FaultGuards
from quorate.language.model import Model
from quorate.language.timers import TICK, timer_variables
from quorate.language.types import NodeType


def crashed_timer_warnings(model: Model, system: ir.System) -> Iterator[Diagnostic]:
    """Warn about each timer whose handlers, the actions that read and write it, do not run when the timer does."""
    node_type = model.types[str(model._failing)]
    assert isinstance(node_type, NodeType)
    guards = FaultGuards(model, node_type, ["crash"])
    actions = {a.name: a for a in model.actions if a.name != TICK and a.name not in model.fault_actions}
    for name in timer_variables(type(model)):
        index = list(model.variables).index(name)
        handlers = [a.name for a in system.actions if index in read_set(a.body) & write_set(a.body)]
        # How many nodes must be up for each handler to run
        needed = {handler: guards.count_required_up(actions[handler]) for handler in handlers if handler in actions}
        is_paused = name in model._paused_timers
        if is_paused and (observers := [handler for handler, count in needed.items() if count == 0]):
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
