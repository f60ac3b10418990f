"""The choice of the steps that an injected crash can interrupt, from the IR of one model instance.

The durable writes between two sends are assumed to be atomic. If none follows a send, a crash inside the step equals a
crash before or after it, together with the loss of messages. Such a step needs no interruption, but the argument fails
on a reliable network.

Any other step is interrupted if a crash explains all that it then skips: its later sends, and the writes to its own
node's state. A shared variable may be a record for the properties, and a guard may forbid the whole step. A step that
would skip either stays atomic, as does one that has no IR, and the verdict names it.
"""

from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.compile import lower_alone
from quorate.compiler.late_writes import LateStatements
from quorate.compiler.lowering.scope import SharedScope
from quorate.compiler.source import SourceCache
from quorate.compiler.unobserved_writes import ActingNode
from quorate.data.proof_scope import AtomicSteps
from quorate.language.actions import Action, written_body
from quorate.language.after_step import after_step_calls
from quorate.language.fair_loss import assumes_delivery
from quorate.language.faults.guards import actor_type
from quorate.language.faults.interrupted_steps import SEND_NUMBER, InterruptedStep, crashing_node, may_send
from quorate.language.model import Model, with_history
from quorate.language.params import evaluate_constant
from quorate.language.processes.declarations import Process
from quorate.language.types import IntType, MapType, NetworkType, NodeType, Type

MAX_SENDS = 64
"""A step that may send more messages stays atomic, because each send multiplies the work."""


def plan_crashes(model: Model) -> None:
    """Drop the interruptions that an instance does not need or cannot have, and record its atomic steps."""
    meta = model._meta
    declared = model._declarations(InterruptedStep)
    if model._keeps_history or not model._resolver.is_concrete:
        kept, atomic = _CrashPlanner(model).plan()
    else:
        # A proof with history variables must cover the steps of a search without them.
        full = with_history(model)._meta
        kept = {action.name: action.arguments[SEND_NUMBER] for action in full.actions if action.name in declared}
        atomic = full.atomic_steps.names
    unused = declared.keys() - kept.keys()
    actions = ((action.name, action) for action in meta.actions if action.name not in unused)
    meta.actions = tuple(
        replace(action, arguments={**action.arguments, SEND_NUMBER: kept[name]}) if name in kept else action
        for name, action in actions
    )
    networks = (kind for kind in meta.variables.values() if isinstance(kind, NetworkType))
    is_reliable = assumes_delivery(model) or any(kind.form != "set" and not kind.loss for kind in networks)
    meta.atomic_steps = AtomicSteps(atomic, is_all=is_reliable)


class _CrashPlanner:
    """The analysis of one instance, whose actions still include every declared interruption."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.shared = SharedScope(model, SourceCache())
        self.variables = list(model._meta.variables.items())
        node_type = model._meta.types[str(model._failing)]
        assert isinstance(node_type, NodeType)
        self.node_type = node_type
        self.networks = {index for index, (_, kind) in enumerate(self.variables) if isinstance(kind, NetworkType)}

    def plan(self) -> tuple[dict[str, Type], tuple[str, ...]]:
        """Return the range of `after_send` for each interruption to keep, and the names of the atomic steps."""
        declared = self.model._declarations(InterruptedStep)
        actions = self.model._meta.actions
        interruptions = {declared[action.name].step: action for action in actions if action.name in declared}
        kept: dict[str, Type] = {}
        atomic: list[str] = []
        for step in actions:
            if step.kind == "init" or step.name in declared or not self._concerns_failing_node(step):
                continue
            sends = self._sends_to_interrupt(step)
            if sends == 0:
                continue
            interruption = interruptions.get(step.name)
            if sends is not None and interruption is not None and self._is_usable(interruption, step):
                kept[interruption.name] = IntType(1, sends)
            else:
                atomic.append(step.name)
        return kept, tuple(atomic)

    def _concerns_failing_node(self, step: Action) -> bool:
        """Return False for a step that never sends, or that involves only nodes of other types."""
        is_involved = actor_type(step) in (self.node_type, None) or self.node_type in step.arguments.values()
        return is_involved and bool(self.networks) and may_send(self.model, step)

    def _sends_to_interrupt(self, step: Action) -> int | None:
        """Return the most sends that precede a durable write, or None if the step must stay atomic."""
        # This is the method that the interruption calls: a scenario's bookkeeping is not part of it.
        method = self.model._meta.lookup(step.name)
        body = written_body(step.body if method is None else method.body)
        variants = lower_alone(self.shared, replace(step, body=body, after_steps=()))
        if variants is None:
            return None
        sends, can_stop = 0.0, True
        for variant in variants:
            late = LateStatements(variant, self.networks, has_free_sizes=not self.model._resolver.is_concrete)
            acting = ActingNode(variant, self.node_type, crashing_node(step, self.node_type))
            for write, preceding in late.writes:
                name, kind = self.variables[write.target.variable]
                if not self._is_node_state(name, kind) or not acting.owns(write, kind):
                    return None
                if self._is_durable(name):
                    sends = max(sends, preceding)
            can_stop &= late.sends <= MAX_SENDS and not any(map(self._limits_step, late.guards))
        return int(sends) if can_stop or not sends else None

    def _is_node_state(self, name: str, kind: Type) -> bool:
        """Return True for a variable with an entry for each node, whose late write a crash may skip."""
        declared = self.model._declared[name]
        is_record = declared._is_history or name in self.model._surviving_records
        # A durable process would resume at the start of the step, with the locals that the step has changed.
        is_position = isinstance(declared, Process) and self._is_durable(name)
        return isinstance(kind, MapType) and kind.key_type == self.node_type and not is_record and not is_position

    def _is_durable(self, name: str) -> bool:
        declared = self.model._declared[name]
        if not self.model._resolver.is_concrete:
            return bool(declared._may_be_durable)
        return bool(evaluate_constant(declared.durable, self.model._meta.parameters_in_use))

    def _limits_step(self, guard: ir.Guard) -> bool:
        """Return True for a `require` or `within` of the model. The bounds of a network concern only the sends."""
        site = self.shared.sites[guard.site]
        return guard.kind in ("require", "within") and not (site.is_capacity or site.is_late)

    def _is_usable(self, interruption: Action, step: Action) -> bool:
        """Return True if an interruption compiles, and no subclass has changed what it was generated from."""
        declared = self.model._meta.lookup(interruption.name)
        is_current = (
            list(interruption.arg_types.values())[:-1] == list(step.arg_types.values())
            and interruption.contents == step.contents
            and declared.after_steps == after_step_calls(step.after_steps)
        )
        return self.model._interrupts_steps and is_current and lower_alone(self.shared, interruption) is not None
