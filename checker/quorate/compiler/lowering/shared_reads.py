"""Explanation of a loop whose order matters only because it reads one entry of a map whose entries it writes.

`for s in self.Server: del self.wal[s][len(self.wal[new]):]` is an example. One iteration writes the entry that the
others read, but the loop becomes order-independent once the read precedes it. Only hints use this module.
"""

import dataclasses
from collections.abc import Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import locals_read, map_children, read_set, walk_ir, write_set
from quorate.compiler.lowering.loop_order import LoopOrder
from quorate.compiler.speculation_safety import may_fail
from quorate.data.reasons.symmetry import SharedRead, advise_on_shared_read, describe_shared_read
from quorate.language.types import Type

UNUSED_SLOT = -1


def find_shared_read(
    loop: ir.For, part: Any, variables: Sequence[tuple[str, Type]], sites: Sequence[ir.Site]
) -> SharedRead | None:
    """Return the reads that make a loop depend on its order, or None unless moving them before it is enough."""
    varying_slots = LoopOrder(loop, part, variables).varying_slots
    targets = [node for node in walk_ir(loop.body) if isinstance(node, ir.Target)]
    # A loop that writes the same entry in every iteration needs its current value, so that read cannot move.
    per_iteration = [target for target in targets if locals_read(target) & varying_slots]
    written = write_set(loop.body)
    movable = written - {target.variable for target in targets if target not in per_iteration}
    reads: dict[str, ir.Index] = {}

    def is_movable(node: Any) -> bool:
        if not isinstance(node, ir.Index) or not read_set(node.container) & movable:
            return False
        return not (locals_read(node) & varying_slots or read_set(node.index) & written or may_fail(node))

    def hoist(node: Any) -> Any:
        match node:
            case ir.Operate(kind, "len", (ir.Index() as entry,)) if is_movable(entry):
                reads[f"len({sites[entry.site].span.text()})"] = entry
                return ir.Local(kind, UNUSED_SLOT)
            case ir.Index(kind) if is_movable(node):
                reads[sites[node.site].span.text()] = node
                return ir.Local(kind, UNUSED_SLOT)
        is_leaf = not isinstance(node, tuple) and next(walk_ir(node), None) is None
        return node if is_leaf else map_children(node, hoist)

    hoisted = dataclasses.replace(loop, body=hoist(loop.body))
    if not reads or LoopOrder(hoisted, part, variables).order_dependence() is not None:
        return None
    first = next(iter(reads.values()))
    target = next(target for target in per_iteration if target.variable in read_set(first.container))
    key_sites = [step[1] for step in target.path if not isinstance(step, str)]
    return SharedRead(tuple(reads), sites[key_sites[-1]].span.text(), sites[first.site].span)


def explain_set_order(
    error: CompileError, loop: ir.For, part: Any, variables: Sequence[tuple[str, Type]], sites: Sequence[ir.Site]
) -> CompileError:
    """Return the error for a loop over a set, with a better hint if a shared read is the only cause."""
    shared = find_shared_read(loop, part, variables, sites)
    if shared is None:
        return error
    diagnostic = error.diagnostic
    hint = f"the loop {describe_shared_read(shared)}; {advise_on_shared_read(shared)}"
    return CompileError(diagnostic.code, diagnostic.message, diagnostic.span, hint, is_limit=True)
