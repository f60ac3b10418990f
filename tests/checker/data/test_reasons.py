"""Completeness of the reason classes: each one has a message and is used, and reasons survive caching."""

import ast
from pathlib import Path

import pytest

from quorate.analyses.prove.proof_cache import CachedProofs, ProofCache
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.unproved import QueryTimedOut, SolverGaveUp
from quorate.data.verdict import Preservation, Proof
from quorate_models.lock_server import LockServer

REASONS = (
    "checker/quorate/data/reasons/*.py",
    "checker/quorate/extensions/conformance/reasons.py",
    "checker/quorate/extensions/receipt/receipt_*.py",
)


def classes(tree: ast.Module) -> set[str]:
    return {node.name for node in tree.body if isinstance(node, ast.ClassDef)}


def worded(tree: ast.Module) -> set[str]:
    """Return the names used in a module's top-level functions, which format its classes as messages."""
    functions = [node for node in tree.body if isinstance(node, ast.FunctionDef)]
    return {node.id for function in functions for node in ast.walk(function) if isinstance(node, ast.Name)}


def made(tree: ast.Module) -> set[str]:
    """Return the names that a module calls."""
    return {ast.unparse(node.func).rpartition(".")[2] for node in ast.walk(tree) if isinstance(node, ast.Call)}


def reason_files(repository: Path) -> set[Path]:
    return {path for pattern in REASONS for path in repository.glob(pattern)}


@pytest.fixture(scope="module")
def reasons(repository: Path) -> dict[str, ast.Module]:
    """Return the parsed modules that define reasons, by name."""
    return {path.stem: ast.parse(path.read_bytes()) for path in reason_files(repository)}


def test_each_reason_has_a_message(reasons):
    """Mypy checks that each member of a union is handled, but misses a class omitted from the union."""
    assert classes(reasons["inconclusive"])
    assert {name: classes(tree) - worded(tree) for name, tree in reasons.items()} == {name: set() for name in reasons}


@pytest.mark.slow
def test_each_reason_is_instantiated_somewhere(repository, reasons):
    calls = set[str]()
    definitions = reason_files(repository)
    for root in ("checker", "reports"):
        for path in (repository / root).rglob("*.py"):
            if path not in definitions:
                calls |= made(ast.parse(path.read_bytes()))
    assert set().union(*map(classes, reasons.values())) - calls == set()


def test_reason_round_trips_through_the_proof_cache(tmp_path):
    """The cache stores JSON, so the reason's class has to be restored on reading."""
    parts = (Preservation("vote", "unknown", 1.0, SolverGaveUp("incomplete")), Preservation("lose", "preserved", 0.5))
    proof = Proof("unknown", why=QueryTimedOut(), actions=parts)
    cache = ProofCache(ModelBuild(LockServer, tmp_path), ())
    cache.write(CachedProofs({"safe": proof}))
    assert cache.read().proofs == {"safe": proof}
