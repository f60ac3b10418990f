"""What is kept between runs has a name that tells all that it was made of."""

import pytest

from quorate import Map, Model, Node, Option, action, invariant, require
from quorate.analyses.prove.proof_cache import keep_proofs
from quorate.compiler.build import Build
from quorate.data.reasons.symmetry import TellsApart
from quorate.host.deadline import Patience
from quorate.search.symmetry.smt_check_cache import second_look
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
    """The names of what is kept of the answers of z3 on a model."""
    build = Build(Queue(), folder)
    system = build.system(build.model.model_properties())
    part, node = system.actions[0], build.model.types["N"]
    second_look(system, folder, {node: {part: TellsApart(part.name, "N", "ends early")}}, Patience())
    keep_proofs(build, {})
    names = {entry.name for entry in folder.iterdir()}
    assert len({name.partition(".")[2] for name in names}) == 2
    return names


@pytest.mark.parametrize("changed", ["z3_version", "source_digest"])
def test_an_answer_of_z3_is_asked_for_again_with_another_version(changed, tmp_path, monkeypatch):
    """What one z3 had proved was once taken as proved by another."""
    before = kept(tmp_path)
    assert kept(tmp_path) == before
    monkeypatch.setattr(cache_key, changed, lambda *_: "another")
    assert len(kept(tmp_path) - before) == len(before)


def test_the_version_of_z3_is_known_without_loading_it():
    import z3

    numbers = z3.get_version_string()
    assert numbers in cache_key.z3_version()
