"""The bounds checks of `support/checked_builder.py` report exactly the invalid accesses."""

import ctypes

import pytest
from checked_builder import checking_bounds
from hidden_bugs import take_entries

from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import I8, I32, I64, VOID, Module, bool_constant, i64
from quorate.codegen.llvm.vectors import add_words
from quorate.search.visited_set import compile_visited_set

ARRAYS = {
    "table": lambda b: b.module.global_array("numbers", 4),
    "stack": lambda b: b.stack_array(I64, 4),
    "selected": lambda b: b.select(bool_constant(False), b.stack_array(I64, 9), b.stack_array(I32, 8)),
}
"""Arrays of 32 bytes."""
ACCESSES = {
    "load": (lambda b, array, index: b.load_at(array, index), range(4)),
    "store": (lambda b, array, index: b.store_at(array, index, i64(1)), range(4)),
    "interior": (lambda b, array, index: b.load_at(b.gep(array, 1), index), range(-1, 3)),
    "unaligned load": (lambda b, array, index: b.load_unaligned(b.gep(array, index, I8)), range(25)),
    "unaligned store": (lambda b, array, index: b.store_unaligned(i64(1), b.gep(array, index, I8)), range(25)),
    "vector": (lambda b, array, index: add_words(b, array, b.gep(array, index), 2), range(3)),
    "constant": (lambda b, array, index: b.load_at(array, 4), range(0)),
}
"""Each kind of access, with its valid indices."""


@pytest.mark.usefixtures("bounds_checks")
@pytest.mark.parametrize("array", ARRAYS)
@pytest.mark.parametrize("access", ACCESSES)
def test_only_invalid_accesses_are_reported(array, access, bug_log):
    emit, valid = ACCESSES[access]
    module = Module()
    b, (argument,) = begin_function(module, "run", VOID, index=I64)
    emit(b, ARRAYS[array](b), argument)
    b.ret_void()
    run = compile_module(ModuleSource(lambda: module), None).function("run", None, [ctypes.c_int64])
    for index in valid:
        run(index)
    assert take_entries(bug_log) == []
    for index in (valid.start - 1, valid.stop, 2**55):
        run(index)
        (entry,) = take_entries(bug_log)
        assert "test_bounds_checks.py:" in entry
        assert "out of bounds" in entry


@pytest.mark.slow
def test_caches_keep_checked_and_unchecked_code_apart(tmp_path, monkeypatch):
    def is_checked():
        return b"report_out_of_bounds" in compile_visited_set(1, tmp_path).objects[0]

    # The optimizer removes the checks that cannot fail.
    monkeypatch.setenv("QUORATE_NO_OPTIMIZE", "1")
    assert not is_checked()
    with checking_bounds():
        assert is_checked()
    assert not is_checked()
