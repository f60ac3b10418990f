"""What is proved for any number of nodes, and what must never be.

A prover that proves a wrong protocol is worse than none. So each proof is also looked at by the search, at the smallest
sizes, and variants are asked about whose mistake the usual sizes hide.
"""

import itertools

import pytest
import z3

import quorate
from quorate import Model, Node, Param, Set, action, invariant, require
from quorate.analyses.prove.parameterized.prover import prove_for_any
from quorate.analyses.prove.parameterized.query_solver import AnyAsker
from quorate.analyses.prove.parameterized.small_instance_check import smallest
from quorate.analyses.prove.parameterized.symbolic_parameters import numbers_of_nodes
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import Build
from quorate.data.verdict import Proved, Violated
from quorate.language.loading.finder import find_model
from quorate_invariants.raft import election_safety
from quorate_models.raft_election import RaftElection

PROVED = [
    ("lock-server", ["mutual_exclusion", "one_request_each"]),
    ("two-phase-commit", ["consistent", "implements_commit"]),
    ("gossip", ["versions_monotone", "owner_is_ahead", "implements_anti_entropy"]),
    ("raft-election", ["election_safety"]),
    pytest.param("paxos", ["agreement", "validity"], marks=pytest.mark.full),
    pytest.param("raft-tla", ["election_safety", "log_matching"], marks=pytest.mark.full),
    pytest.param("last-writer-wins", ["converges", "takes_what_is_newer", "holds_the_latest"], marks=pytest.mark.full),
]
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in (1, 2))]


def numbers(model):
    return [name for name, one in model.parameters().items() if one.choices is None]


def proved(model, names, query_time=120):
    """What is proved of a model for every value of its parameters."""
    known = {prop.name: prop for prop in model.model_properties()}
    found = prove_for_any(
        Build(model()), [known[name] for name in names], model.model_lemmas(), numbers(model),
        query_time=query_time, workers=1, stopped=lambda: False, told=lambda line: None,
    )  # fmt: skip
    assert not found.refused, found.refused
    assert not found.idle
    return [result.name for result in found.goals]


@pytest.fixture
def chance():
    """Lets z3 decide by chance in another way."""
    yield lambda seed: z3.set_param("smt.random_seed", seed)
    z3.set_param("smt.random_seed", 0)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("name", "properties"), PROVED)
def test_proved_for_any_number_and_not_violated_at_the_smallest(name, properties, seed, chance):
    model = find_model(name)
    chance(seed)
    assert proved(model, properties) == properties
    searched = 0
    for small in itertools.islice(smallest(Build(model), numbers(model)), 0 if seed else 8):
        found = quorate.check(small.model, properties=properties, max_states=20_000)
        assert not isinstance(found.verdict, Violated), small
        searched += 1
    assert seed or searched >= 4


@pytest.fixture
def taken(monkeypatch):
    """What z3 is asked, with the steps of its own that it takes."""
    found, check = [], z3.Solver.check

    def noted(solver, *labels):
        text = solver.sexpr()
        status = check(solver, *labels)
        found.append((text, solver.statistics().get_key_value("rlimit count")))
        return status

    monkeypatch.setattr(z3.Solver, "check", noted)
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [*(pytest.param(name, marks=pytest.mark.full) for name in ("lock-server", "last-writer-wins")), "raft-election"],
)
def test_what_was_asked_before_does_not_change_how_long_z3_takes(name, taken):
    """A proof of Raft was missed now and then. Names in a question came from those before it, which depended
    on how busy the machine was, and with some of them z3 went astray."""
    model, found = find_model(name)(), []
    properties = [prop for prop in (*model.model_properties(), *model.model_lemmas()) if prop.kind == "invariant"]
    everything = tuple(range(len(properties)))
    for turn in (1, -1):
        asker = AnyAsker(Build(model), properties, numbers(model))
        steps = itertools.product(everything, range(len(asker.system.actions)))
        for goal, number in list(steps)[::turn]:
            asker.answer(Query("step", goal, number, everything))
        found.append(sorted(taken))
        taken.clear()
    assert len(found[0]) >= len(properties)
    assert found[0] == found[1]


def left_out():
    """Each lemma of some models, with the properties that are proved with it."""
    for name, goal in (("lock-server", "mutual_exclusion"), ("two-phase-commit", "consistent")):
        yield from (pytest.param(name, goal, lemma.name, id=lemma.name) for lemma in find_model(name).model_lemmas())
    for name, goal in (("raft-election", "election_safety"), ("paxos", "agreement")):
        for lemma in find_model(name).model_lemmas():
            yield pytest.param(name, goal, lemma.name, id=lemma.name, marks=pytest.mark.full)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "goal", "lemma"), list(left_out()))
def test_without_a_lemma_a_step_of_three_nodes_at_most_shows_what_is_missing(name, goal, lemma):
    model = find_model(name)
    result = quorate.prove(model, properties=[goal], without=[lemma], for_any=numbers(model), query_time=2)
    assert not isinstance(result.verdict, Proved)
    found = [item.proof.cti for item in (*result.properties, *result.lemmas) if item.proof.cti is not None]
    assert found
    assert all(result.parameters[name] <= 3 for name in numbers_of_nodes(model()))
    # native Python took its step, and the lemma is what the first state contradicts
    assert any(lemma in cti.contradicts for cti in found)


@pytest.mark.slow
def test_a_later_check_knows_that_a_proof_is_for_any_number(tmp_path):
    model = find_model("lock-server")
    assert quorate.prove(model, for_any=["clients"], cache_dir=tmp_path).sizes == ("clients",)
    proof = quorate.check(model, cache_dir=tmp_path, z3_time=1).properties[0].proof
    assert proof is not None
    assert proof.for_any


def test_what_has_no_formula_is_refused_with_its_place():
    model = find_model("kafka")()
    goals = [prop for prop in model.model_properties() if prop.kind in ("invariant", "step_invariant")]
    found = prove_for_any(
        Build(model), goals, (), numbers(model), query_time=1, workers=1, stopped=lambda: True, told=lambda line: None
    )  # fmt: skip
    assert not found.goals
    assert found.refused[0].span.source_line().strip().startswith("LeaderEpoch = ")


class TwoVotes(RaftElection):
    """Two votes win, however many servers there are. Two of three are a majority."""

    majority = 2
    properties = [election_safety]


class HalfWins(RaftElection):
    """Half of the servers, rounded up, win. Of an odd number that is a majority."""

    majority = (RaftElection.servers + 1) // 2
    properties = [election_safety]


@pytest.mark.slow
@pytest.mark.parametrize(
    "model",
    [
        TwoVotes,
        HalfWins,
        *map(find_model, ["two-phase-commit:EagerCommit", "lock-server:ImpatientServer"]),
        *(
            pytest.param(find_model(name), marks=pytest.mark.full)
            for name in (
                "paxos:HalfIsEnough",
                "paxos:ForgetfulAcceptor",
                "paxos:IgnoresVotes",
                "paxos:EarliestVote",
                "paxos:SharedBallot",
                "two-phase-commit:AbortAfterPrepared",
                "raft-election:ForgetfulVoter",
            )
        ),
    ],
    ids=lambda model: model.__name__,
)
def test_a_broken_protocol_is_never_proved(model):
    goal = "election_safety" if model.expected is None else model.expected.property
    assert proved(model, [goal], query_time=3) == []


class Club(Model):
    """Nodes join until as many are in as the model lets in."""

    people = Param(3, minimum=1)
    tables = Param(3, minimum=1)

    Person = Node(people)
    Table = Node(tables)
    inside = Set(Person, init=set())

    @action(p=Person)
    def join(self, p):
        require(len(self.inside) < 3)
        self.inside.add(p)

    @invariant
    def three_at_most(self):
        """True, for that is what the door lets in."""
        return len(self.inside) <= 3

    @invariant
    def as_many_as_people(self):
        """True of any number of people: the constant comes from them."""
        return len(self.inside) <= len(self.Person)

    @invariant
    def as_many_as_tables(self):
        """False where there are fewer tables than people, though the numbers are equal by default."""
        return len(self.inside) <= len(self.Table)

    @invariant
    def somebody_is_outside(self):
        """False of three people, true of four."""
        return len(self.inside) < 3 or len(self.inside) < self.people


@pytest.mark.slow
def test_a_constant_is_never_recognised_by_its_number():
    assert proved(Club, ["as_many_as_people"]) == ["as_many_as_people"]
    for name in ("as_many_as_tables", "somebody_is_outside"):
        assert proved(Club, [name], query_time=2) == []
        small = smallest(Build(Club), numbers(Club))
        assert any(isinstance(quorate.check(one.model, properties=[name]).verdict, Violated) for one in small)
