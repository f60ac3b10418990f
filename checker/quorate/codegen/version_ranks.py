"""Code generation for version normalization: each version is replaced by its rank among the versions in use.

Renumbering preserves order, so sorted collections stay sorted.
"""

from collections.abc import Callable

from quorate.codegen import collections
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I64, POINTER, VOID, Function, Module, Value, i64
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef, state_var_ref
from quorate.codegen.packing.layout import StateLayout, is_narrow
from quorate.language.types import (
    BagType,
    GivenType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
    version_types,
)


def emit_renumbering(module: Module, variables: tuple[tuple[str, Type], ...], layout: StateLayout) -> Function | None:
    """Return `renumber_versions(state)`, emitting it on first use, or None if the state has no versions."""
    counters = [(name, kind) for name, kind in variables if isinstance(kind, GivenType)]
    if not counters or "renumber_versions" in module.functions:
        return module.functions.get("renumber_versions")
    b, (state,) = begin_function(module, "renumber_versions", VOID, state=POINTER)
    b.function.internal = True
    b.function.attributes.append("noinline")
    for name, counter in counters:
        emitter = _VersionRankEmitter(b, counter.of)
        refs = [
            state_var_ref(b, layout, other, kind, state)
            for other, kind in variables
            if counter.of in version_types(kind)
        ]
        for ref in refs:
            emitter.collect_used_versions(ref)
        count = state_var_ref(b, layout, name, counter, state)
        access.store(emitter.b, count, emitter.renumber_counter(access.load(emitter.b, count)))
        used = emitter.used.get()
        # Usually the versions in use have no gaps, and nothing needs renumbering.
        with b.if_(b.icmp_unsigned("!=", b.and_(used, b.add(used, i64(1))), i64(0))):
            for ref in refs:
                emitter.renumber(ref)
    b.ret_void()
    return b.function


class _VersionRankEmitter:
    """Emitter of the code that renumbers versions: it collects those in use, then replaces each with its rank."""

    def __init__(self, builder: LLVMBuilder, version_type: VersionType) -> None:
        self.b = builder
        self.version_type = version_type
        self.used = builder.variable(I64, i64(0))

    def collect_used_versions(self, ref: PackedRef) -> None:
        self._visit_versions(
            ref, lambda v: self._mark_used(self.b.shl(i64(1), access.load(self.b, v)), v.type), writes=False
        )

    def _mark_used(self, bits: Value, kind: Type) -> None:
        """Mark each version `v` in the bitset `bits` as used, and also `v + 1` to `v + kind.headroom`."""
        assert isinstance(kind, VersionType)
        for offset in range(kind.max_added_offset + 1):
            self.used.set(self.b.or_(self.used.get(), self.b.shl(bits, i64(offset))))

    def renumber_counter(self, counter: Value) -> Value:
        """Return the new value of the version counter. All versions must have been collected first."""
        b = self.b
        if not self.version_type.plus:
            return b.popcount(self.used.get())
        # Keep the last issued version: its distance from a sum matters, since the sum may be issued next.
        has_issued = b.icmp_unsigned("!=", counter, i64(0))
        last = b.select(has_issued, b.sub(counter, i64(1)), i64(0))
        self._mark_used(b.select(has_issued, b.shl(i64(1), last), i64(0)), self.version_type)
        return b.select(has_issued, b.add(self._rank_of(last), i64(1)), i64(0))

    def renumber(self, ref: PackedRef) -> None:
        """Replace every version stored in `ref` with its rank."""
        self._visit_versions(
            ref, lambda leaf: access.store(self.b, leaf, self._rank_of(access.load(self.b, leaf))), writes=True
        )

    def _rank_of(self, version: Value) -> Value:
        b = self.b
        below = b.sub(b.shl(i64(1), version), i64(1))
        return b.popcount(b.and_(self.used.get(), below))

    def _visit_versions(self, ref: PackedRef, visit: Callable[[PackedRef], None], *, writes: bool) -> None:
        """Call `visit` on each version nested in `ref`. With `writes`, store unpacked copies back afterward."""
        kind = ref.type
        b = self.b
        if self.version_type not in version_types(kind):
            return
        match kind:
            case VersionType():
                visit(ref)
            case RecordType():
                for name in kind.fields:
                    self._visit_versions(access.field_ref(b, ref, name), visit, writes=writes)
            case OptionType():
                value = access.load(b, ref)
                with b.if_(access.is_some(b, kind, value)):
                    if not is_narrow(kind):
                        self._visit_versions(access.payload_ref(b, kind, kind.of, value), visit, writes=writes)
                        return
                    inner = access.spill(b, kind.of, access.unwrap(b, kind, value))
                    self._visit_versions(inner, visit, writes=writes)
                    if writes:
                        access.store(b, ref, access.wrap_some(b, kind, access.load(b, inner)))
            case UnionType():
                value = access.load(b, ref)
                for tag, option in enumerate(kind.options):
                    with b.if_(access.has_tag(b, kind, tag, value)):
                        if not is_narrow(kind):
                            self._visit_versions(access.payload_ref(b, kind, option, value), visit, writes=writes)
                            continue
                        inner = access.spill(b, option, access.extract_message(b, kind, tag, value))
                        self._visit_versions(inner, visit, writes=writes)
                        if writes:
                            access.store(b, ref, access.wrap_message(b, kind, option, access.load(b, inner)))
            case MapType():
                with b.for_range(0, kind.key_type.cardinality) as key:
                    self._visit_versions(access.cell_ref(b, ref, key), visit, writes=writes)
            case SeqType():
                with b.for_range(i64(0), access.seq_length(b, ref)) as index:
                    self._visit_versions(access.cell_ref(b, ref, index), visit, writes=writes)
            case SetType() if kind.has_bits:
                self._visit_bitset(ref, visit, writes=writes)
            case SetType() | BagType():
                with b.for_range(0, kind.slots) as index:
                    self._visit_versions(access.cell_ref(b, ref, index), visit, writes=writes)

    def _visit_bitset(self, ref: PackedRef, visit: Callable[[PackedRef], None], *, writes: bool) -> None:
        """Visit the versions in a bitset. With `writes`, rebuild the set, because its elements change rank."""
        kind = ref.type
        assert isinstance(kind, SetType)
        if isinstance(kind.element, VersionType) and not writes:
            self._mark_used(access.load(self.b, ref), kind.element)
            return
        rebuilt = access.allocate_zeroed(self.b, kind)
        with collections.each_element(self.b, ref) as element:
            inner = access.spill(self.b, kind.element, element)
            self._visit_versions(inner, visit, writes=writes)
            if writes:
                collections.add(self.b, rebuilt, access.load(self.b, inner), lambda _: None)
        if writes:
            access.store(self.b, ref, access.load(self.b, rebuilt))
