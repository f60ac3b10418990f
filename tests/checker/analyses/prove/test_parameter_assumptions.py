"""What a parameterized proof knows about the parameters: a node type's minimum size, and the model's `Assume`."""

import pytest

import quorate
from quorate import Assume, Model, Node, Param, Set, action, invariant, require
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover, query_solver, scalar_encodings
from quorate.analyses.prove.parameterized.small_instance_check import small_instances
from quorate.compiler.build import ModelBuild
from quorate.data.errors import DeclarationError
from quorate.data.proof_scope import ParameterRange
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.never_sampled


@pytest.fixture(autouse=True)
def small_resource_limit(monkeypatch):
    """Give up on false claims early. A short `query_time` would also stop true ones on a busy machine."""
    monkeypatch.setattr(query_solver, "MAX_SECONDS", 1.0)


def attempt(model, free):
    return prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), free, ProofOptions(), Deadline()
    ).validated()


def group_of(minimum, *, symmetric=True):
    class Group(Model):
        nodes = Param(3, minimum=minimum)
        N = Node(nodes, symmetric=symmetric)
        called = Set(N, init=set())

        @action(i=N)
        def call(self, i):
            self.called.add(i)

        @invariant
        def two(self):
            return all(any(i != j for j in self.N) for i in self.N)

        @invariant
        def three(self):
            return all(any(k not in (i, j) for k in self.N) for i in self.N for j in self.N)

    return Group()


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("minimum", "symmetric", "expected"),
    [(2, True, ["two"]), (1, True, []), (3, True, ["two", "three"]), (2, False, ["two"])],
)
def test_a_node_type_has_its_minimum_size_and_no_more(minimum, symmetric, expected):
    result = attempt(group_of(minimum, symmetric=symmetric), ["nodes"])
    assert [goal.name for goal in result.goals] == expected
    if expected:
        assert result.assumptions.scope.free == (ParameterRange("nodes", minimum, None, is_node_count=True),)


@pytest.mark.slow
def test_validation_catches_a_minimum_size_that_is_too_large(monkeypatch):
    monkeypatch.setattr(scalar_encodings.SymmetricNodeEncoding, "_minimum_size", 3)
    result = attempt(group_of(2), ["nodes"])
    assert (result.goals, result.mistranslation.subject) == ((), "the axioms")


class ReadWrite(Model):
    """Each node serves either the read or the write, so both finish only if their quorums can be disjoint."""

    nodes = Param(3, minimum=1)
    reads = Param(2, minimum=1)
    writes = Param(2, minimum=1)
    quorums_intersect = Assume(reads + writes, greater_than=nodes)

    N = Node(nodes)
    read = Set(N, init=set())
    written = Set(N, init=set())

    @action(i=N)
    def serve_read(self, i):
        require(i not in self.written)
        self.read.add(i)

    @action(i=N)
    def serve_write(self, i):
        require(i not in self.read)
        self.written.add(i)

    @invariant
    def disjoint(self):
        return not any(i in self.read and i in self.written for i in self.N)

    @invariant
    def only_one_finishes(self):
        return len(self.read) < self.reads or len(self.written) < self.writes


class OffByOne(ReadWrite):
    quorums_intersect = Assume(ReadWrite.reads + ReadWrite.writes, at_least=ReadWrite.nodes)


class AssumesNothing(ReadWrite):
    quorums_intersect = None


SIZES = ["nodes", "reads", "writes"]


@pytest.mark.slow
def test_a_proof_names_the_assumption_that_it_needs():
    result = quorate.prove(ReadWrite, unbounded=SIZES, workers=1, generalize=False)
    assert result.verdict.name == "proved"
    assert result.scope.conditions == ("reads + writes > nodes",)
    assert not result.scope.is_any_size
    assert not any(item.proof.for_any for item in result.properties)


@pytest.mark.slow
def test_an_assumption_on_one_free_parameter_limits_its_range():
    result = attempt(ReadWrite(), ["nodes"])
    assert len(result.goals) == 2
    assert result.assumptions.scope.restrictions == ("1 <= nodes <= 3",)


@pytest.mark.slow
@pytest.mark.parametrize("model", [ReadWrite(nodes=4), OffByOne(), AssumesNothing()], ids=repr)
def test_quorums_that_may_be_disjoint_are_not_proved_to_intersect(model):
    assert [goal.name for goal in attempt(model, SIZES).goals] == ["disjoint"]


def test_only_instances_within_the_assumption_cross_check_a_proof():
    def sizes(model):
        return {
            tuple(small.model._meta.parameters_in_use.values()) for small in small_instances(ModelBuild(model), SIZES)
        }

    everything = sizes(ReadWrite(nodes=4))
    assert (2, 1, 1) in everything
    intersecting = {(nodes, reads, writes) for nodes, reads, writes in everything if reads + writes > nodes}
    assert sizes(ReadWrite()) == intersecting


def test_an_assumption_about_a_replaced_parameter_is_dropped():
    class WritesOne(ReadWrite):
        writes = 1

    assert len(list(small_instances(ModelBuild(WritesOne), ["nodes"]))) == 4


@pytest.mark.parametrize(
    ("value", "limits"),
    [
        (ReadWrite.nodes, {}),
        (ReadWrite.nodes, {"greater_than": 1, "at_least": 2}),
        (3, {"at_least": 2}),
        (ReadWrite.nodes / 2, {"at_least": 1}),
        (Param(True), {"at_least": 1}),
        (ReadWrite.N, {"at_least": 1}),
        (ReadWrite.nodes, {"at_least": "2"}),
    ],
)
def test_an_invalid_assumption_is_rejected(value, limits):
    with pytest.raises(DeclarationError) as raised:
        Assume(value, **limits)
    assert raised.value.code == "Q012"
