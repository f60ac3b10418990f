"""Translation of LLVM IR to WebAssembly, which must reject every unsupported construct. The translated code is run by
`make test-browser`."""

from types import SimpleNamespace

import pytest

from quorate import check
from quorate.codegen.llvm import backend as llvm
from quorate.data.errors import InternalError
from quorate.extensions.playground.wasm.shared_library import object_code
from quorate_models.gossip import Gossip
from quorate_models.raft import Raft
from quorate_models.raft_tla import RaftTla
from quorate_models.two_phase_commit import ManagerCrashes, TwoPhaseCommit

MAGIC = b"\0asm\1\0\0\0"

FUNCTION = """define i64 @f(i64 %a) nounwind {{
entry.0:
{}
ret i64 %.1
}}
"""


def test_function_compiles_to_a_wasm_module():
    assert object_code(FUNCTION.format("%.1 = add i64 %a, 1")).startswith(MAGIC)


@pytest.mark.parametrize(
    "line",
    [
        "%.1 = fadd double %a, 1.0",
        "%.1 = freeze i64 %a",
        "%.1 = add nuw i64 %a, 1",
        "%.1 = add i64 %a, undef",
        "%.1 = add i64 %a, %b",
        "%.1 = call i64 @llvm.bswap.i64(i64 %a)",
        "%.1 = getelementptr i64, ptr %a, i32 1",
        "%.1 = load volatile i64, ptr %a",
        "fence seq_cst",
        # Recursive calls would share the stack array.
        "%.2 = alloca [2 x i64], align 8\n%.1 = call i64 @f(i64 %a)",
        "store atomic i64 %a, ptr %a",
        "switch i64 %a, label %entry.0 []",
        # Narrow integers are zero-extended in their registers, so signed operations would be wrong.
        "%.2 = trunc i64 %a to i8\n%.3 = ashr i8 %.2, 1\n%.1 = zext i8 %.3 to i64",
        "%.2 = trunc i64 %a to i8\n%.3 = icmp slt i8 %.2, 1\n%.1 = zext i1 %.3 to i64",
    ],
)
def test_unsupported_instruction_is_an_error(line):
    with pytest.raises(InternalError, match=r"cannot translate .* to WebAssembly"):
        object_code(FUNCTION.format(line))


@pytest.mark.slow
@pytest.mark.parametrize(
    "model",
    [
        TwoPhaseCommit(resource_managers=7),
        ManagerCrashes(resource_managers=2),
        Raft(servers=2, in_flight=1),
        Gossip(),
        RaftTla(servers=2),
    ],
    ids=lambda model: type(model).__name__,
)
def test_all_ir_generated_by_a_check_is_translatable(model, monkeypatch, tmp_path):
    """Regression: LLVM loop hints made the browser build reject half of the bundled models."""
    texts = []

    def translated(text, *, quick, unroll):
        texts.append(text)
        assert object_code(text).startswith(MAGIC)
        return llvm.object_code(text, quick=True, unroll=False)

    backend = SimpleNamespace(**{**vars(llvm), "object_code": translated})
    monkeypatch.setattr("quorate.codegen.llvm.jit.backend", lambda: backend)
    check(model, cache_dir=tmp_path, with_digest=True, threads=1)
    assert len(texts) > 2


def test_irreducible_loop_is_an_error():
    text = """define i64 @f(i1 %a) nounwind {
entry.0:
br i1 %a, label %one.1, label %two.2
one.1:
br label %two.2
two.2:
br label %one.1
}
"""
    with pytest.raises(InternalError, match="irreducible loop"):
        object_code(text)
