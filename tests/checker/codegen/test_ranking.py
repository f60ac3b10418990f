"""Unranking through lookup tables."""

import ctypes

import pytest

from quorate import Bool, Int, Message, Model
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import NO_OPTIMIZE, ModuleSource, compile_module
from quorate.codegen.llvm.lookup_tables import emit_module_init
from quorate.codegen.llvm.module import I64, Module
from quorate.codegen.packing.ranking import rank, unrank
from quorate.language.types.records import UnionType


class Messages(Model):
    Small = Message(a=Int(0, 2), b=Int(0, 2))
    Huge = Message(a=Int(0, 2**28 - 1), b=Int(0, 2**28 - 1))
    done = Bool(init=False)


@pytest.mark.never_sampled
@pytest.mark.parametrize("names", [("Small", "Huge"), ("Huge", "Small")])
def test_a_union_reads_only_inside_the_tables_of_its_options(names, monkeypatch):
    """A union unranks every option and then selects one. The other options' tables were read out of bounds, which
    crashed a search if that memory was not mapped. The ranks of `Huge` are far enough away to crash every time."""
    # The optimizer may drop a load whose result is not selected.
    monkeypatch.setenv(NO_OPTIMIZE, "1")
    kind = UnionType(tuple(getattr(Messages(), name) for name in names))
    module = Module()
    b, (position,) = begin_function(module, "round_trip", I64, position=I64)
    b.ret(rank(b, kind, unrank(b, kind, position, use_tables=True)))
    b.finish()
    emit_module_init(module)
    compiled = compile_module(ModuleSource(lambda: module), None)
    round_trip = compiled.function("round_trip", ctypes.c_int64, [ctypes.c_int64])
    ranks = [*range(12), 2**55, *range(kind.cardinality - 12, kind.cardinality)]
    assert [round_trip(position) for position in ranks] == ranks
