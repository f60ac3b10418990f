"""The state of emitting one generated function: its builder, locals, error handlers and coverage recorder."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field

from quorate.codegen import collections
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.coverage_codegen import CoverageRecorder
from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal
from quorate.codegen.llvm.module import I1, I64, BasicBlock, Value
from quorate.codegen.llvm.words import is_unrolled
from quorate.codegen.packing import access, ranking
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import StateLayout, is_narrow
from quorate.compiler import ir
from quorate.language.types import BoolType, Type

NO_COVERAGE = CoveragePlan(0, ())


@dataclass
class EmitFrame:
    """The frame of one action or property: state addresses, locals, jump labels and the runtime error handler."""

    states: tuple[Value, ...]
    local_types: tuple[Type, ...]
    on_fault: Callable[[int], None]
    slots: dict[int, MutableLocal | PackedRef] = field(default_factory=dict)
    labels: dict[int, BasicBlock] = field(default_factory=dict)
    picks: dict[int, tuple[Value, MutableLocal]] = field(default_factory=dict)
    """For the slot of each pick, the position of the current candidate and the number of candidates."""


@dataclass(frozen=True)
class Dispatchers:
    """The functions in `expressions` and `statements` that emit any IR node.

    They import the module of each kind of node, so those modules reach them through the context, not by import.
    """

    expression: Callable[[EmitContext, ir.Expr], Value]
    reference: Callable[[EmitContext, ir.Expr], PackedRef]
    statements: Callable[[EmitContext, tuple[ir.Statement, ...]], None]


@dataclass
class EmitContext:
    """The first argument of the functions that emit IR nodes. Create it with `statements.new_context`."""

    b: LLVMBuilder
    system: ir.System
    layout: StateLayout
    frame: EmitFrame
    dispatchers: Dispatchers
    coverage: CoverageRecorder
    use_tables: bool = True
    """False in a table's initializer, which runs once and gets plain code that depends on no other table."""
    on_guard: Callable[[str, int], None] | None = None
    """The handler for a false `require` or `within`, given its kind and site. Only actions have such guards."""
    divert_update: Callable[[ir.Update], bool] | None = None
    """A handler that may emit other code for an update of a collection, and then returns True."""
    load_precomputed: Callable[[ir.Fold], Value | None] | None = None
    """In a step invariant, the function that returns a quantifier's value if it was computed for the old state."""
    outermost_loop: Callable[[], AbstractContextManager[Value]] | None = None
    """In a step invariant, the replacement for the first loop emitted, which skips the unchanged keys of a map."""

    def for_table_initializer(self, b: LLVMBuilder, frame: EmitFrame) -> EmitContext:
        """Return the context for a function that fills a lookup table at load time."""
        coverage = CoverageRecorder(b, NO_COVERAGE)
        return EmitContext(b, self.system, self.layout, frame, self.dispatchers, coverage, use_tables=False)

    # -- recursion into the IR

    def emit(self, node: ir.Expr) -> Value:
        """Emit an expression and return its value in register form."""
        return self.dispatchers.expression(self, node)

    def emit_ref(self, node: ir.Expr) -> PackedRef:
        """Emit an expression and return a reference to its value in memory."""
        return self.dispatchers.reference(self, node)

    def emit_members(self, node: ir.Expr) -> PackedRef:
        """Return a reference to a collection, for reading only the bits of its elements. Unlike `emit_ref`, this does
        not copy a set out of a wide state, so the set's last word may hold other variables too."""
        if isinstance(node, ir.Variable) and not is_unrolled(self.layout.words):
            return self.variable_ref(node.index, node.state)
        return self.emit_ref(node)

    def emit_statements(self, body: tuple[ir.Statement, ...]) -> None:
        self.dispatchers.statements(self, body)

    # -- runtime errors

    def fail_if(self, condition: Value, site: int) -> None:
        with self.b.if_(condition, likely=False):
            self.frame.on_fault(site)

    def fail_at(self, site: int) -> Callable[[Value], None]:
        return lambda condition: self.fail_if(condition, site)

    def fail_guard(self, kind: str, site: int) -> None:
        """Emit the end of a step whose `require` or `within` is false."""
        assert self.on_guard is not None
        if self.system.sites[site].is_capacity:
            self.coverage.end_step(is_pruned=True)
        self.on_guard(kind, site)

    # -- locals and variables

    def variable_ref(self, index: int, state: int) -> PackedRef:
        return access.state_var_ref(self.b, self.layout, *self.system.variables[index], self.frame.states[state])

    def local_storage(self, slot: int) -> MutableLocal | PackedRef:
        """Return the storage of a local, allocating it on first use."""
        if slot not in self.frame.slots:
            kind = self.frame.local_types[slot]
            if kind.is_scalar:
                self.frame.slots[slot] = self.b.variable(I1 if isinstance(kind, BoolType) else I64)
            else:
                self.frame.slots[slot] = access.allocate(self.b, kind)
        return self.frame.slots[slot]

    def assign_local(self, slot: int, value: Value) -> None:
        storage = self.local_storage(slot)
        if isinstance(storage, MutableLocal):
            storage.set(value)
        elif is_narrow(storage.type):
            self.b.store(access.to_packed(self.b, storage.type, value), storage.address)
        else:
            access.store(self.b, storage, value)

    # -- operations that depend on `use_tables`

    def unrank(self, kind: Type, rank: Value) -> Value:
        return ranking.unrank(self.b, kind, rank, use_tables=self.use_tables)

    def each_element(self, ref: PackedRef, option: int | None = None) -> AbstractContextManager[Value]:
        return collections.each_element(self.b, ref, option, use_tables=self.use_tables)
