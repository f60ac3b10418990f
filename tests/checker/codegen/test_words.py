"""Copies and comparisons of word arrays, on both sides of the length from which the C library performs them."""

import ctypes
import json
import shutil
import subprocess

import pytest

from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import NO_OPTIMIZE, ModuleSource, compile_module
from quorate.codegen.llvm.module import I64, POINTER, VOID, Module, i64
from quorate.codegen.llvm.words import ALL_BITS, MAX_UNROLLED_WORDS, WordArray, copy_words, differing_bits
from quorate.extensions.playground.wasm.shared_library import object_code

COUNTS = [MAX_UNROLLED_WORDS, MAX_UNROLLED_WORDS + 1, 100]
RUN_IN_NODE = """
const [binary, calls] = JSON.parse(require("fs").readFileSync(0, "utf8"));
const memory = new WebAssembly.Memory({initial: 1});
const table = new WebAssembly.Table({initial: 0, element: "anyfunc"});
const env = {memory, __memory_base: 0, __indirect_function_table: table};
const {exports} = new WebAssembly.Instance(new WebAssembly.Module(Buffer.from(binary, "hex")), {env});
console.log(JSON.stringify(calls.map(([name, left, right]) => {
  const arrays = [8192, 16384].map(address => new BigUint64Array(memory.buffer, address, left.length));
  arrays[0].set(left.map(BigInt));
  arrays[1].set(right.map(BigInt));
  return [Number(exports[name](8192, 16384) ?? 0), Array.from(arrays[0], Number)];
})));
"""


def word_functions(count):
    module = Module()
    b, (left, right) = begin_function(module, "copy", VOID, left=POINTER, right=POINTER)
    copy_words(b, left, right, count)
    b.ret_void()
    b, (left, right) = begin_function(module, "store", VOID, left=POINTER, right=POINTER)
    WordArray.load(b, right, count).store(left)
    b.ret_void()
    b, (left, right) = begin_function(module, "equals", I64, left=POINTER, right=POINTER)
    b.ret(b.zext(WordArray.load(b, left, count).equals(WordArray.load(b, right, count)), I64))
    b, (left, right) = begin_function(module, "agrees", I64, left=POINTER, right=POINTER)
    difference = differing_bits(b, left, right, dict.fromkeys(range(count), ALL_BITS))
    b.ret(b.zext(b.icmp_unsigned("==", difference, i64(0)), I64))
    return module


def calls_and_results(count):
    """Return calls on arrays with one word too many, and for each its result and the left array afterwards."""
    left = list(range(count + 1))
    calls, results = [], []
    for position in range(count + 1):
        right = [word + (1 << 50) * (word == position) for word in left]
        calls += [["equals", left, right], ["agrees", left, right]]
        results += [[int(position == count), left]] * 2
    right = [word + 1000 for word in left]
    calls += [["copy", left, right], ["store", left, right]]
    results += [[0, [*right[:count], left[count]]]] * 2
    return calls, results


@pytest.mark.parametrize("count", COUNTS)
@pytest.mark.parametrize("quick", [True, False])
def test_machine_code_copies_and_compares_exactly_the_given_words(count, quick, monkeypatch):
    monkeypatch.delenv(NO_OPTIMIZE, raising=False)
    code = compile_module(ModuleSource(word_functions, count), None, quick=quick)

    def run(name, *words):
        left, right = ((ctypes.c_uint64 * len(array))(*array) for array in words)
        result_type = None if name in ("copy", "store") else ctypes.c_int64
        return [code.function(name, result_type, [ctypes.c_void_p] * 2)(left, right) or 0, list(left)]

    calls, results = calls_and_results(count)
    assert [run(*call) for call in calls] == results


@pytest.mark.skipif(shutil.which("node") is None, reason="Node.js is not installed")
@pytest.mark.parametrize("count", COUNTS)
def test_webassembly_copies_and_compares_exactly_the_given_words(count):
    calls, results = calls_and_results(count)
    request = json.dumps([object_code(str(word_functions(count))).hex(), calls])
    node = subprocess.run(["node", "-e", RUN_IN_NODE], input=request, capture_output=True, text=True, check=True)
    assert json.loads(node.stdout) == results
