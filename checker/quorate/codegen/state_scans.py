"""Code generation for the entry points that evaluate a property in a range of stored states."""

from contextlib import nullcontext

from quorate.codegen.context import EmitFrame
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.entry_points import EntryPointEmitter
from quorate.codegen.kernel_abi import ExpansionStop, Job
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I64, POINTER, Module, i64
from quorate.codegen.llvm.words import copy_words
from quorate.codegen.packing.layout import StateLayout
from quorate.codegen.property_memo import PropertyMemo
from quorate.codegen.statements import new_context
from quorate.codegen.units import load_site
from quorate.compiler import ir


class StateScanEmitter(EntryPointEmitter):
    """Base class for emitters of `NAME_K(job)`, which evaluates property K in the states FIRST .. END and returns where
    it stopped: END, or a state with a runtime error (see `Job.STOP_REASON`)."""

    def __init__(
        self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: CoveragePlan, name: str
    ) -> None:
        b, (job,) = begin_function(module, f"{name}_{number}", I64, job=POINTER)
        self.property = system.properties[number]
        frame = EmitFrame((), self.property.locals, self.emit_fault)
        super().__init__(new_context(b, system, layout, frame, plan), job)
        self.state = b.stack_array(I64, layout.words)
        frame.states = (self.state, self.state)

    def emit_function(self) -> None:
        b = self.b
        words = self.layout.words
        store = b.load_at(self.job, int(Job.STORE), POINTER)
        self.current = b.variable(I64, self.load_job(Job.FIRST))
        end = self.load_job(Job.END)
        with b.region("done") as self.done, b.while_(lambda: b.icmp_unsigned("<", self.current.get(), end)):
            source = b.gep(store, b.mul(self.current.get(), i64(words)))
            copy_words(b, self.state, source, words)
            self.visit_state()
            self.current.add(i64(1))
        self.ctx.coverage.flush(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        b.ret(self.current.get())

    def visit_state(self) -> None:
        """Emit the code that evaluates the property in the current state."""
        raise NotImplementedError

    def emit_fault(self, site: int) -> None:
        self.store_job(Job.STOP_REASON, i64(int(ExpansionStop.FAULT)))
        self.store_job(Job.DETAIL, load_site(self.b, site))
        self.b.branch(self.done)


class PropertyCheckEmitter(StateScanEmitter):
    """Emitter of `property_K(job)`, which finds the first state that violates an invariant or reaches a goal."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: CoveragePlan) -> None:
        super().__init__(module, system, layout, number, plan, "property")
        self.memo = PropertyMemo.for_property(self.b, system, layout, self.property)

    def visit_state(self) -> None:
        b = self.b
        with nullcontext() if self.memo is None else self.memo.if_unseen(self.state):
            holds = self.ctx.emit(self.property.condition)
            with b.if_(holds if self.property.kind == "reachable" else b.not_(holds), likely=False):
                b.branch(self.done)
