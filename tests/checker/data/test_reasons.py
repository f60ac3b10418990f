"""Each sentence about a result is made from data, in one place. Only a set that is complete can be trusted there."""

import ast
from pathlib import Path

import pytest

from quorate.analyses.prove.proof_cache import Kept, read, write
from quorate.data.reasons.unproved import QueryTimedOut, SolverSaid
from quorate.data.verdict import Preservation, Proof

REASONS = "checker/quorate/data/reasons"


def classes(tree: ast.Module) -> set[str]:
    """The dataclasses of a module: what may have happened."""
    return {node.name for node in tree.body if isinstance(node, ast.ClassDef)}


def worded(tree: ast.Module) -> set[str]:
    """The names in the functions of a module, which are there to put its classes into words."""
    functions = [node for node in tree.body if isinstance(node, ast.FunctionDef)]
    return {node.id for function in functions for node in ast.walk(function) if isinstance(node, ast.Name)}


def made(tree: ast.Module) -> set[str]:
    """The names that a module calls."""
    return {ast.unparse(node.func).rpartition(".")[2] for node in ast.walk(tree) if isinstance(node, ast.Call)}


@pytest.fixture(scope="module")
def reasons(repository: Path) -> dict[str, ast.Module]:
    """The modules of the place, by their names."""
    return {path.stem: ast.parse(path.read_bytes()) for path in (repository / REASONS).glob("*.py")}


def test_each_reason_has_a_sentence(reasons):
    """That each member of a union has one, mypy sees; a class that was left out of its union would not be missed."""
    assert classes(reasons["inconclusive"])
    assert {name: classes(tree) - worded(tree) for name, tree in reasons.items()} == {name: set() for name in reasons}


@pytest.mark.slow
def test_each_reason_is_given_by_somebody(repository, reasons):
    calls = set[str]()
    for root in ("checker", "reports"):
        for path in (repository / root).rglob("*.py"):
            if REASONS not in path.as_posix():
                calls |= made(ast.parse(path.read_bytes()))
    assert set().union(*map(classes, reasons.values())) - calls == set()


def test_a_reason_that_is_kept_with_a_proof_comes_back(tmp_path):
    """The cache has JSON, in which a reason has no class."""
    parts = (Preservation("vote", "unknown", 1.0, SolverSaid("incomplete")), Preservation("lose", "preserved", 0.5))
    proof = Proof("unknown", why=QueryTimedOut(), actions=parts)
    write(tmp_path / "proofs", Kept({"safe": proof}))
    assert read(tmp_path / "proofs").proofs == {"safe": proof}
