"""LLVM code generation for graph algorithms: breadth-first search, SCC decomposition and fair-cycle detection.

The graph is in compressed sparse row form. State s has the edges `offsets[s]` (u64) up to `offsets[s + 1]`, each with a
target (u32, or `NO_TARGET`) and a label (u16). Per state, `marks` has a `StateMark` byte and `low` a u32.
"""

import ctypes
import enum
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import I1, I8, I16, I32, I64, POINTER, VOID, Module, Value, bool_constant, i32, i64
from quorate.search.liveness.edges_codegen import NO_TARGET

EXCLUDED = 0xFFFF_FFFF
"""The `low` value of a state outside the subgraph. Component ids count down from just below it."""
_NOT_ROOT = 1 << 31
PREFETCH_EDGES = 16
"""The number of a state's edges whose targets are prefetched when the SCC search enters the state."""
NO_EDGE = 0xFFFF_FFFF_FFFF_FFFF
"""The edge reported when a breadth-first search stops at a goal state rather than a goal edge."""


class BfsGoalField(enum.IntEnum):
    """Indices into the u64 array that tells `bfs_level` which goals to stop at, besides states marked WANTED."""

    GROUPS = 0  # address: the fairness group that each label takes (u16)
    ENABLING = 1  # address: the fairness group that each label enables (u16)
    PENDING = 2  # address: the `FairnessGoal` of each group (u8)
    STAMPS = 3  # address: one zeroed u64 per group
    WEAK_COUNT = 4  # the number of groups that are `FairnessGoal.WEAK`
    END = 5  # stop at an edge to this state; `NO_TARGET` for none


class FairnessGoal(enum.IntEnum):
    """The kind of goal that a cycle search still has to reach to satisfy one fairness constraint."""

    NOTHING = 0
    STRONG = 1  # an edge of the group
    WEAK = 2  # an edge of the group, or a state in which the group is disabled


class StateMark(enum.IntFlag):
    """Bit flags that the graph algorithms keep in one byte per state, in the `marks` array."""

    INSIDE = 1  # in the subgraph under analysis
    SEEN = 2  # visited by the breadth-first search
    WANTED = 4  # a goal of the breadth-first search
    FAIR = 8  # on a fair cycle
    REACHES_GOAL = 16  # can reach a goal state
    REACHES_UNKNOWN = 32  # can reach a state whose edges are not all known
    MUST_LEAVE = 64  # cannot stutter, so the state alone is not a cycle


class GraphKernel:
    """The compiled graph algorithms, shared by all models.

    `bfs_level(offsets, targets, labels, marks, parents, queue, first, last, goal, hit) -> queue length`
        Expands `queue[first:last]` (u32) within the INSIDE states. New states are marked SEEN and appended, and their
        predecessors go to `parents` (u32). At the first goal (see `BfsGoalField`) it stops and writes two u64 to `hit`:
        the edge and its source, or `NO_EDGE` and the state. Otherwise `hit` is unchanged.
    `find_sccs(offsets, targets, low, order, path, cursors, count) -> ordered`
        Finds the SCCs of the states whose `low` is 0 (the others have `EXCLUDED`). Afterwards `low` holds component
        ids, and `order` (u32) lists the `ordered` states by component in reverse topological order. `path` and
        `cursors` are scratch arrays of `count` u32.
    `mark_fair(offsets, targets, labels, marks, low, order, ordered, groups, enabling, strong, presence, group_count,
    scratch, acceptance, required)`
        Marks the components that have a fair cycle as FAIR. A single state has one unless it is MUST_LEAVE or fairness
        forbids stuttering there. `groups` to `presence` are the arrays of a `FairnessTable` with `group_count`
        groups, and `scratch` has 3 zeroed u64 for each group. The `acceptance` bits (u16) of the
        cycle's states must cover the mask `required`. Decided states lose INSIDE. If only part of a component may have
        a fair cycle, that part stays INSIDE for another round. Returns the number of such components.
    `propagate(offsets, targets, marks, low, order, ordered)`
        Copies REACHES_GOAL and REACHES_UNKNOWN from each state to all states that can reach it.
    `drop_forced(offsets, targets, labels, groups, low, states, count)`
        Clears the byte in `states` of each state that has an edge of a fairness group, but none within its component.
    """

    def __init__(self, cache_dir: Path | None) -> None:
        code = compile_module(ModuleSource(_build_module), cache_dir)
        int64 = ctypes.c_int64
        bfs_types = [*[ADDRESS] * 6, int64, int64, ADDRESS, ADDRESS]
        self.bfs_level: Callable[..., int] = code.function("bfs_level", int64, bfs_types)
        self.find_sccs: Callable[..., int] = code.function("find_sccs", int64, [ADDRESS] * 6 + [int64])
        fair_types = [*[ADDRESS] * 6, int64, *[ADDRESS] * 4, int64, ADDRESS, ADDRESS, int64]
        self.mark_fair: Callable[..., int] = code.function("mark_fair", int64, fair_types)
        self.propagate: Callable[..., None] = code.function("propagate", None, [ADDRESS] * 5 + [int64])
        self.drop_forced: Callable[..., None] = code.function("drop_forced", None, [ADDRESS] * 6 + [int64])


def _build_module() -> Module:
    module = Module()
    _emit_bfs_level(module)
    _emit_find_sccs(module)
    _FairSccEmitter(module).emit()
    _emit_propagate_marks(module)
    _emit_drop_forced(module)
    return module


def edge_range(b: LLVMBuilder, offsets: Value, state: Value) -> tuple[Value, Value]:
    """Emit the index of a state's first edge, and the index one past its last."""
    return b.load_at(offsets, state), b.load_at(offsets, b.add(state, i64(1)))


def for_each_edge(b: LLVMBuilder, offsets: Value, state: Value) -> AbstractContextManager[Value]:
    return b.for_range(*edge_range(b, offsets, state))


def _store_truncated(b: LLVMBuilder, base: Value, index: Value, value: Value, kind: str = I32) -> None:
    b.store_at(base, index, b.trunc(value, kind))


def _has_bit(b: LLVMBuilder, bits: Value, bit: int) -> Value:
    return b.icmp_unsigned("!=", b.and_(bits, i64(bit)), i64(0))


def _emit_bfs_level(module: Module) -> None:
    b, (offsets, targets, labels, marks, parents, queue, first, last, goal, hit) = begin_function(
        module,
        "bfs_level",
        I64,
        offsets=POINTER,
        targets=POINTER,
        labels=POINTER,
        marks=POINTER,
        parents=POINTER,
        queue=POINTER,
        first=I64,
        last=I64,
        goal=POINTER,
        hit=POINTER,
    )
    groups, enabling, pending, stamps = (b.load_at(goal, cell, POINTER) for cell in range(BfsGoalField.WEAK_COUNT))
    weak_count, end = b.load_at(goal, BfsGoalField.WEAK_COUNT), b.load_at(goal, BfsGoalField.END)
    tail = b.variable(I64, last)

    def load_fairness_goal(table: Value, edge: Value) -> tuple[Value, Value]:
        group = b.load_zext(table, b.load_zext(labels, edge, I16), I16)
        return group, b.load_zext(pending, group, I8)

    def emit_return_hit(edge: Value, state: Value) -> None:
        b.store_at(hit, 0, edge)
        b.store_at(hit, 1, state)
        b.ret(tail.get())

    def stop_if_goal(state: Value, mark: Value) -> None:
        """Emit a return if the state is marked WANTED or an unmet weakly fair group is disabled in it."""
        with b.if_(_has_bit(b, mark, StateMark.WANTED)):
            emit_return_hit(i64(NO_EDGE), state)
        with b.if_(b.icmp_unsigned("!=", weak_count, i64(0))):
            enabled, stamp = b.variable(I64, i64(0)), b.add(state, i64(1))
            with for_each_edge(b, offsets, state) as edge:
                group, kind = load_fairness_goal(enabling, edge)
                is_new = b.icmp_unsigned("!=", b.load_at(stamps, group), stamp)
                with b.if_(b.and_(b.icmp_unsigned("==", kind, i64(FairnessGoal.WEAK)), is_new)):
                    b.store_at(stamps, group, stamp)
                    enabled.add(i64(1))
            with b.if_(b.icmp_unsigned("<", enabled.get(), weak_count)):
                emit_return_hit(i64(NO_EDGE), state)

    with b.for_range(first, last) as position:
        state = b.load_zext(queue, position, I32)
        with for_each_edge(b, offsets, state) as edge, b.region("outside") as outside:
            target = b.load_zext(targets, edge, I32)
            b.branch_if(b.icmp_unsigned("==", target, i64(NO_TARGET)), outside)
            mark = b.load_zext(marks, target, I8)
            b.branch_if(b.not_(_has_bit(b, mark, StateMark.INSIDE)), outside)
            _, kind = load_fairness_goal(groups, edge)
            with b.if_(b.or_(b.icmp_unsigned("==", target, end), b.icmp_unsigned("!=", kind, i64(0)))):
                emit_return_hit(edge, state)
            b.branch_if(_has_bit(b, mark, StateMark.SEEN), outside)
            _store_truncated(b, marks, target, b.or_(mark, i64(StateMark.SEEN)), I8)
            _store_truncated(b, parents, target, state)
            _store_truncated(b, queue, tail.get(), target)
            tail.add(i64(1))
            stop_if_goal(target, mark)
    b.ret(tail.get())
    b.finish()


def _emit_find_sccs(module: Module) -> None:
    """Emit Pearce's algorithm (A space-efficient algorithm for finding strongly connected components, 2016, section 3)
    with an explicit stack. States not yet assigned to a component are stacked at the end of `order`."""
    b, (offsets, targets, low, order, path, cursors, count) = begin_function(
        module,
        "find_sccs",
        I64,
        offsets=POINTER,
        targets=POINTER,
        low=POINTER,
        order=POINTER,
        path=POINTER,
        cursors=POINTER,
        count=I64,
    )
    ordered, waiting = b.variable(I64, i64(0)), b.variable(I64, count)
    index, scc_id = b.variable(I64, i64(1)), b.variable(I64, i64(EXCLUDED - 1))
    depth = b.variable(I64, i64(0))

    def push_state(state: Value) -> None:
        _store_truncated(b, low, state, index.get())
        index.add(i64(1))
        _store_truncated(b, path, depth.get(), state)
        b.store_at(cursors, depth.get(), i32(0))
        depth.add(i64(1))
        # Edge targets are scattered in memory, so prefetch them.
        first, end = edge_range(b, offsets, state)
        limit = b.add(first, i64(PREFETCH_EDGES))
        with b.for_range(first, b.select(b.icmp_unsigned("<", end, limit), end, limit)) as edge:
            b.prefetch(b.gep(low, b.load_zext(targets, edge, I32), I32))

    def assign_to_scc(state: Value) -> None:
        _store_truncated(b, low, state, scc_id.get())
        _store_truncated(b, order, ordered.get(), state)
        ordered.add(i64(1))

    with b.for_range(0, count) as root, b.if_(b.icmp_unsigned("==", b.load_zext(low, root, I32), i64(0))):
        push_state(root)
        with b.while_(lambda: b.icmp_unsigned("!=", depth.get(), i64(0))), b.region("next") as next_frame:
            frame = b.sub(depth.get(), i64(1))
            state, position = b.load_zext(path, frame, I32), b.load_zext(cursors, frame, I32)
            first, end = edge_range(b, offsets, state)
            not_root = b.variable(I64, b.and_(position, i64(_NOT_ROOT)))
            lowest = b.variable(I64, b.load_zext(low, state, I32))
            edge = b.variable(I64, b.add(first, b.and_(position, i64(_NOT_ROOT - 1))))
            with b.while_(lambda: b.icmp_unsigned("<", edge.get(), end)):
                target = b.load_zext(targets, edge.get(), I32)
                with b.if_(b.icmp_unsigned("!=", target, i64(NO_TARGET))):
                    target_low = b.load_zext(low, target, I32)
                    with b.if_(b.icmp_unsigned("==", target_low, i64(0))):
                        # Resume at this edge once the target is finished.
                        _store_truncated(b, cursors, frame, b.or_(b.sub(edge.get(), first), not_root.get()))
                        _store_truncated(b, low, state, lowest.get())
                        push_state(target)
                        b.branch(next_frame)
                    with b.if_(b.icmp_unsigned("<", target_low, lowest.get())):
                        lowest.set(target_low)
                        not_root.set(i64(_NOT_ROOT))
                edge.add(i64(1))
            _store_truncated(b, low, state, lowest.get())
            depth.add(i64(-1))
            with b.if_else(b.icmp_unsigned("!=", not_root.get(), i64(0))) as (waits, is_root):
                with waits:
                    waiting.add(i64(-1))
                    _store_truncated(b, order, waiting.get(), state)
                with is_root:
                    with b.region("done") as done, b.while_(lambda: b.icmp_unsigned("<", waiting.get(), count)):
                        member = b.load_zext(order, waiting.get(), I32)
                        b.branch_if(b.icmp_unsigned("<", b.load_zext(low, member, I32), lowest.get()), done)
                        waiting.add(i64(1))
                        assign_to_scc(member)
                        index.add(i64(-1))
                    assign_to_scc(state)
                    index.add(i64(-1))
                    scc_id.add(i64(-1))
    b.ret(ordered.get())


class _SccScanEmitter:
    """A helper that emits loops over SCCs, which are stored as contiguous ranges of the `order` array."""

    def __init__(self, b: LLVMBuilder, low: Value, order: Value, ordered: Value) -> None:
        self.b, self.low, self.order, self.ordered = b, low, order, ordered

    def scc_id_at(self, position: Value) -> Value:
        return self.b.load_zext(self.low, self.state_at(position), I32)

    def state_at(self, position: Value) -> Value:
        return self.b.load_zext(self.order, position, I32)

    def find_scc_end(self, begin: Value) -> Value:
        b, scc_id = self.b, self.scc_id_at(begin)
        end = b.variable(I64, b.add(begin, i64(1)))
        with b.region("end") as done, b.while_(lambda: b.icmp_unsigned("<", end.get(), self.ordered)):
            b.branch_if(b.icmp_unsigned("!=", self.scc_id_at(end.get()), scc_id), done)
            end.add(i64(1))
        return end.get()


def _emit_propagate_marks(module: Module) -> None:
    b, (offsets, targets, marks, low, order, ordered) = begin_function(
        module,
        "propagate",
        VOID,
        offsets=POINTER,
        targets=POINTER,
        marks=POINTER,
        low=POINTER,
        order=POINTER,
        ordered=I64,
    )
    sccs = _SccScanEmitter(b, low, order, ordered)
    begin = b.variable(I64, i64(0))
    with b.while_(lambda: b.icmp_unsigned("<", begin.get(), ordered)):
        end = sccs.find_scc_end(begin.get())
        bits = b.variable(I64, i64(0))
        with b.for_range(begin.get(), end) as position:
            state = sccs.state_at(position)
            bits.set(b.or_(bits.get(), b.load_zext(marks, state, I8)))
            with for_each_edge(b, offsets, state) as edge:
                target = b.load_zext(targets, edge, I32)
                with b.if_(b.icmp_unsigned("!=", target, i64(NO_TARGET))):
                    bits.set(b.or_(bits.get(), b.load_zext(marks, target, I8)))
        inherited = b.and_(bits.get(), i64(StateMark.REACHES_GOAL | StateMark.REACHES_UNKNOWN))
        with b.for_range(begin.get(), end) as position:
            state = sccs.state_at(position)
            _store_truncated(b, marks, state, b.or_(b.load_zext(marks, state, I8), inherited), I8)
        begin.set(end)
    b.ret_void()


class _FairSccEmitter:
    """The emitter of `GraphKernel.mark_fair`, which decides for each SCC whether it has a fair cycle."""

    def __init__(self, module: Module) -> None:
        self.b, arguments = begin_function(
            module,
            "mark_fair",
            I64,
            offsets=POINTER,
            targets=POINTER,
            labels=POINTER,
            marks=POINTER,
            low=POINTER,
            order=POINTER,
            ordered=I64,
            groups=POINTER,
            enabling=POINTER,
            strong=POINTER,
            presence=POINTER,
            group_count=I64,
            scratch=POINTER,
            acceptance=POINTER,
            required=I64,
        )
        self.offsets, self.targets, self.labels, self.marks, self.low, order, self.ordered, *rest = arguments
        self.groups, self.enabling, self.strong, self.presence, self.group_count, *rest = rest
        scratch, self.acceptance, self.required = rest
        # Per group: the number of the SCC's states that enable it, whether it is taken, and the last state counted.
        self.enabled, self.taken = scratch, self.b.gep(scratch, self.group_count)
        self.stamps = self.b.gep(self.taken, self.group_count)
        self.sccs = _SccScanEmitter(self.b, self.low, order, self.ordered)

    def emit(self) -> None:
        b = self.b
        unsettled, begin = b.variable(I64, i64(0)), b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_unsigned("<", begin.get(), self.ordered)):
            end = self.sccs.find_scc_end(begin.get())
            is_accepting = self.scan_component(begin.get(), end)
            unfair, partly_unfair = self.check_starvation(b.sub(end, begin.get()))
            rejected = b.or_(b.not_(is_accepting), unfair)
            with b.if_else(b.or_(rejected, b.not_(partly_unfair))) as (settled, refined):
                with settled:
                    fair = b.select(rejected, i64(0), i64(int(StateMark.FAIR)))
                    with b.for_range(begin.get(), end) as position:
                        self.remove_state(self.sccs.state_at(position), fair)
                with refined:
                    unsettled.add(i64(1))
                    self.remove_unfair_states(begin.get(), end)
            begin.set(end)
        b.ret(unsettled.get())

    def remove_state(self, state: Value, extra_marks: Value) -> None:
        b = self.b
        mark = b.and_(b.load_zext(self.marks, state, I8), i64(~int(StateMark.INSIDE)))
        _store_truncated(b, self.marks, state, b.or_(mark, extra_marks), I8)

    def load_fairness_group(self, table: Value, edge: Value) -> Value:
        return self.b.load_zext(table, self.b.load_zext(self.labels, edge, I16), I16)

    def scan_component(self, begin: Value, end: Value) -> Value:
        """Emit a scan of the fairness groups enabled and taken in an SCC. Return a test for an accepting cycle."""
        b = self.b
        # Once every group is known to be taken, the remaining edges can be skipped.
        untaken = b.variable(I64, i64(0))
        with b.for_range(1, self.group_count) as group:
            is_marker = b.icmp_unsigned("==", b.load_zext(self.presence, group, I16), i64(0))
            b.store_at(self.enabled, group, i64(0))
            b.store_at(self.taken, group, b.zext(is_marker, I64))
            untaken.add(b.zext(b.not_(is_marker), I64))
        scc_id, visited = self.sccs.scc_id_at(begin), b.variable(I64, i64(0))
        has_acceptance = b.icmp_unsigned("!=", self.required, i64(0))
        with b.for_range(begin, end) as position:
            state, stamp = self.sccs.state_at(position), b.add(position, i64(1))
            with b.if_(has_acceptance):
                visited.set(b.or_(visited.get(), b.load_zext(self.acceptance, state, I16)))
            with b.if_(b.icmp_unsigned("!=", untaken.get(), i64(0))), for_each_edge(b, self.offsets, state) as edge:
                # Nothing reads the count of group 0.
                group = self.load_fairness_group(self.enabling, edge)
                with b.if_(b.icmp_unsigned("!=", b.load_at(self.stamps, group), stamp)):
                    b.store_at(self.stamps, group, stamp)
                    b.store_at(self.enabled, group, b.add(b.load_at(self.enabled, group), i64(1)))
                group = self.load_fairness_group(self.groups, edge)
                with b.if_(b.icmp_unsigned("!=", group, i64(0))), b.region("outside") as outside:
                    b.branch_if(b.icmp_unsigned("!=", b.load_at(self.taken, group), i64(0)), outside)
                    target = b.load_zext(self.targets, edge, I32)
                    b.branch_if(b.icmp_unsigned("==", target, i64(NO_TARGET)), outside)
                    b.branch_if(b.icmp_unsigned("!=", b.load_zext(self.low, target, I32), scc_id), outside)
                    b.store_at(self.taken, group, i64(1))
                    untaken.add(i64(-1))
        # Reset the stamps, because the next call reuses the positions.
        with b.for_range(1, self.group_count) as group:
            b.store_at(self.stamps, group, i64(0))
        single = b.icmp_unsigned("==", b.sub(end, begin), i64(1))
        transient = b.and_(
            single, _has_bit(b, b.load_zext(self.marks, self.sccs.state_at(begin), I8), StateMark.MUST_LEAVE)
        )
        return b.and_(b.not_(transient), b.icmp_unsigned("==", b.and_(visited.get(), self.required), self.required))

    def is_starved(self, group: Value) -> Value:
        """Emit a test that a fairness group is enabled somewhere in the SCC, but neither taken nor excused in it."""
        b = self.b
        enabled = b.load_at(self.enabled, group)
        # A state that enables a group also has its message, so the counts differ only if another state excuses it.
        present = b.load_at(self.enabled, b.load_zext(self.presence, group, I16))
        is_owed = b.and_(b.icmp_unsigned("!=", enabled, i64(0)), b.icmp_unsigned("==", enabled, present))
        return b.and_(is_owed, b.icmp_unsigned("==", b.load_at(self.taken, group), i64(0)))

    def check_starvation(self, size: Value) -> tuple[Value, Value]:
        """Emit two tests on the fairness groups that an SCC enables but never takes: whether any is enabled in every
        state, and whether any is strongly fair."""
        b = self.b
        weak, strong = b.variable(I1, bool_constant(False)), b.variable(I1, bool_constant(False))
        with b.for_range(1, self.group_count) as group, b.if_(self.is_starved(group)):
            with b.if_(b.icmp_unsigned("==", b.load_at(self.enabled, group), size)):
                weak.set(bool_constant(True))
            with b.if_(b.icmp_unsigned("!=", b.load_zext(self.strong, group, I8), i64(0))):
                strong.set(bool_constant(True))
        return weak.get(), strong.get()

    def remove_unfair_states(self, begin: Value, end: Value) -> None:
        """Emit code that removes an SCC's states that enable a strongly fair group which the SCC never takes."""
        b = self.b
        with b.for_range(begin, end) as position:
            state = self.sccs.state_at(position)
            with b.region("kept") as done, for_each_edge(b, self.offsets, state) as edge:
                group = self.load_fairness_group(self.enabling, edge)
                with b.if_(b.icmp_unsigned("!=", group, i64(0))):
                    strong = b.icmp_unsigned("!=", b.load_zext(self.strong, group, I8), i64(0))
                    with b.if_(b.and_(strong, self.is_starved(group))):
                        self.remove_state(state, i64(0))
                        b.branch(done)


def _emit_drop_forced(module: Module) -> None:
    arrays = dict.fromkeys(("offsets", "targets", "labels", "groups", "low", "states"), POINTER)
    b, (offsets, targets, labels, groups, low, states, count) = begin_function(
        module, "drop_forced", VOID, **arrays, count=I64
    )
    with b.for_range(0, count) as state, b.region("decided") as decided:
        b.branch_if(b.icmp_unsigned("==", b.load_zext(states, state, I8), i64(0)), decided)
        fair_groups = b.variable(I64, i64(0))
        with for_each_edge(b, offsets, state) as edge:
            target = b.load_zext(targets, edge, I32)
            with b.if_(b.icmp_unsigned("!=", target, i64(NO_TARGET))):
                b.branch_if(b.icmp_unsigned("==", b.load_at(low, target, I32), b.load_at(low, state, I32)), decided)
            fair_groups.set(b.or_(fair_groups.get(), b.load_zext(groups, b.load_zext(labels, edge, I16), I16)))
        _store_truncated(b, states, state, b.zext(b.icmp_unsigned("==", fair_groups.get(), i64(0)), I64), I8)
    b.ret_void()
