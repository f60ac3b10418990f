"""Tests that the cache keys of z3 results include the z3 version and the digest of Quorate's source."""

import pytest

from quorate import Map, Model, Node, Option, action, invariant, require
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.symmetry import SymmetryBreak
from quorate.host import cache
from quorate.host.deadline import Deadline
from quorate.search.symmetry.smt_check_cache import recheck_asymmetries
from quorate.smt import cache_key


class Queue(Model):
    """Each waits for another."""

    N = Node(3)
    behind = Map(N, Option(N), init=None)

    @action(i=N, j=N)
    def wait(self, i, j):
        require(i != j)
        self.behind[i] = j

    @invariant
    def not_for_itself(self):
        return all(self.behind[i] != i for i in self.N)


def kept(folder):
    """Populate the symmetry and proof caches in `folder`, and return the names of the cache files."""
    build = ModelBuild(Queue(), folder)
    system = build.system(build.model._meta.model_properties())
    part, node = system.actions[0], build.model._meta.types["N"]
    recheck_asymmetries(system, folder, {node: {part: SymmetryBreak(part.name, "N", "ends early")}}, Deadline())
    ProofCache(build, Queue._meta.model_properties()).add({})
    names = {entry.name for entry in folder.glob("*.*")}
    assert len({name.partition(".")[2] for name in names}) == 2
    return names


@pytest.mark.parametrize(("module", "changed"), [(cache_key, "z3_version"), (cache, "source_digest")])
def test_cache_key_changes_with_z3_version_or_source_digest(module, changed, tmp_path, monkeypatch):
    """Regression test: a proof cached by one z3 version was reused with another."""
    before = kept(tmp_path)
    assert kept(tmp_path) == before
    monkeypatch.setattr(module, changed, lambda *_: "another")
    assert len(kept(tmp_path) - before) == len(before)


def test_cache_key_z3_version_matches_the_installed_library():
    import z3

    numbers = z3.get_version_string()
    assert numbers in cache_key.z3_version()
