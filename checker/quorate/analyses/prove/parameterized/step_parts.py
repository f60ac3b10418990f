"""The parts into which `checkpoint` statements split a step.

A part starts before the step or at a checkpoint, and ends at the next checkpoint that it reaches or after the step. If
each part preserves the invariants, the step does. This is sound under these conditions:

* Every state invariant is proved part by part, never on the whole step, because a later part assumes it.
* A part that ends at a checkpoint also proves its fact.
* Arguments, locals and branch conditions keep the values that they got before the checkpoint.
* Step invariants do not compose. They, runtime errors, capacities and liveness use the whole step.
* No checkpoint is in a loop, so each is passed at most once.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.statements import ParameterizedExecutor, ParameterizedStep, execute_action
from quorate.analyses.prove.parameterized.unrolling import with_unrolling
from quorate.analyses.prove.parameterized.values import Value
from quorate.compiler import ir
from quorate.compiler.checkpoints import CHECKPOINT, checkpoint_fact
from quorate.compiler.ir_walk import walk_ir
from quorate.smt.terms import BoolTerm, and_, not_, or_
from quorate.smt.values import CannotEncode


@dataclass(frozen=True)
class StepPart:
    """A transition, and the condition that it ends at a checkpoint whose fact is false."""

    step: ParameterizedStep
    fact_fails: BoolTerm = False


def split_action(
    theory: ModelTheory, system: ir.System, number: int, before: list[Value], limits: Mapping[int, int]
) -> list[StepPart]:
    """Return the parts of an action, each from the state `before`, or none if it is not split."""
    _reject_checkpoints_in_loops(system.actions[number], system)
    encode = partial(_encode_parts, theory, system, number, before, limits)
    return with_unrolling(encode, lambda parts: all(part.step.is_exact for part in parts))


def _encode_parts(
    theory: ModelTheory, system: ir.System, number: int, before: list[Value], limits: Mapping[int, int], unrolls: bool
) -> list[StepPart]:
    action = system.actions[number]
    name = f"{action.name} {number}"
    parts = []
    starts: list[int | None] = [None] if list(_checkpoint_sites(action.body, system)) else []
    for start in starts:  # the list grows
        first = before if start is None else _arbitrary_state(theory, system)
        executor = _PartExecutor(theory, system, [list(first), first], name, limits)
        executor.unrolls = unrolls
        executor.start_at(start, before)
        step = execute_action(executor, action)
        if executor.has_started:
            parts.append(StepPart(step, executor.fact_fails))
        starts += [site for site in executor.ends if site not in starts]
    return parts if len(starts) > 1 else []


def _arbitrary_state(theory: ModelTheory, system: ir.System) -> list[Value]:
    return [theory.encoding(kind).unknown(f"earlier {name}") for name, kind in system.variables]


def _checkpoint_sites(code: object, system: ir.System) -> Iterator[int]:
    guards = (node for node in walk_ir(code) if isinstance(node, ir.Guard))
    return (guard.site for guard in guards if system.sites[guard.site].kind == CHECKPOINT)


def _reject_checkpoints_in_loops(action: ir.ActionIR, system: ir.System) -> None:
    for node in walk_ir(action.body):
        for site in _checkpoint_sites(node, system) if isinstance(node, ir.For | ir.Fold) else ():
            error = CannotEncode("unsupported checkpoint inside a loop")
            error.site = site
            raise error


class _PartExecutor(ParameterizedExecutor):
    """An executor of one part. Before the part starts, it only computes locals; after its end, it changes nothing."""

    has_ended: BoolTerm = False
    fact_fails: BoolTerm = False

    def start_at(self, site: int | None, state: Sequence[Value]) -> None:
        self._start, self._state = site, state
        self.has_started = site is None
        self.ends: list[int] = []

    def path_condition(self) -> BoolTerm:
        return and_(super().path_condition(), not_(self.has_ended))

    def exec_statement(self, node: ir.Statement) -> None:
        if not isinstance(node, ir.Guard) or self.system.sites[node.site].kind != CHECKPOINT:
            super().exec_statement(node)
        elif node.site == self._start:
            self._begin(node)
        # Where the state is still that of the start, a split would only forget the guards.
        elif self.has_started and any(new is not old for new, old in zip(self.states[0], self._state, strict=True)):
            self._end(node)

    def _begin(self, node: ir.Guard) -> None:
        self.has_started = True
        self.running = self.path_condition()
        self.path[:] = [True] * len(self.path)
        self.states[0][:] = self._state
        self.exec_guard("require", self.evaluate(checkpoint_fact(node)), node.site)

    def _end(self, node: ir.Guard) -> None:
        is_reached = self.path_condition()
        if and_(self.running, is_reached) is not False:
            self.ends.append(node.site)
            is_false = not_(self.evaluate(checkpoint_fact(node)))
            self.fact_fails = or_(self.fact_fails, and_(is_reached, is_false))
            self.has_ended = or_(self.has_ended, is_reached)
