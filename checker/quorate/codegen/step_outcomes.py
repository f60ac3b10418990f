"""The outcomes of a step that picks, one for each candidate.

The implementation picks, and not the scheduler. So a step is *lucky*, and no pass may rely on it, if some candidate
disables it. For fairness and `@recoverable` it is also lucky if some candidate changes nothing.
"""

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I1, I64, Value, bool_constant, i64


class StepOutcomes:
    """The locals that classify the outcomes of one step. A pruned outcome counts as enabled."""

    def __init__(self, b: LLVMBuilder) -> None:
        self.b = b
        self.tried = b.variable(I64, i64(0))
        self.enabled = b.variable(I64, i64(0))
        self.stutters = b.variable(I1, bool_constant(False))

    def note_tried(self) -> None:
        self.tried.add(i64(1))

    def note_pruned(self) -> None:
        self.enabled.add(i64(1))

    def note_taken(self, has_changed: Value) -> None:
        self.enabled.add(i64(1))
        self.stutters.set(self.b.or_(self.stutters.get(), self.b.not_(has_changed)))

    def may_be_disabled(self) -> Value:
        """Emit a test that some candidates enable the step, but not all."""
        b = self.b
        is_enabled = b.icmp_unsigned("!=", self.enabled.get(), i64(0))
        return b.and_(is_enabled, b.icmp_unsigned("<", self.enabled.get(), self.tried.get()))

    def may_stutter(self) -> Value:
        """Emit a test that one of several outcomes changes nothing."""
        return self.b.and_(self.stutters.get(), self.b.icmp_unsigned(">", self.tried.get(), i64(1)))
