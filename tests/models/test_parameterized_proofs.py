"""Parameterized proofs of the shipped models, and broken variants that must never be proved.

To guard against unsoundness, each proved property is also model checked on the smallest instances, and some variants
have bugs that the default sizes hide.
"""

import itertools

import pytest
import z3

import quorate
from quorate import Model, Node, Param, Set, action, invariant, require
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.small_instance_check import small_instances
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.unproved import ValuesNotCovered
from quorate.data.verdict import Inconclusive, Proved, Violated
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model
from quorate_invariants.raft import election_safety
from quorate_models.flexible_paxos import FlexiblePaxos
from quorate_models.raft_election import RaftElection

PROVED = [
    ("lock-server", ["mutual_exclusion", "one_request_each"]),
    ("two-phase-commit", ["consistent", "implements_commit"]),
    ("gossip", ["versions_monotone", "owner_is_ahead", "implements_anti_entropy"]),
    ("raft-election", ["election_safety"]),
    pytest.param("paxos", ["agreement", "validity"], marks=pytest.mark.full),
    pytest.param("multi-paxos", ["instances_agree", "logs_agree", "logs_hold_what_is_chosen"], marks=pytest.mark.full),
    pytest.param("flexible-paxos", ["agreement", "validity"], marks=pytest.mark.full),
    pytest.param("raft-tla", ["election_safety", "log_matching"], marks=pytest.mark.full),
    pytest.param("last-writer-wins", ["converges", "takes_what_is_newer", "holds_the_latest"], marks=pytest.mark.full),
]
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in (1, 2))]


def numbers(model):
    return [name for name, one in model._meta.parameters().items() if one.choices is None]


def proved(model, names, query_time=120):
    """Return the names of the given properties that are proved for all parameter values."""
    by_name = {prop.name: prop for prop in model._meta.model_properties()}
    outcome = prove_parameterized(
        ModelBuild(model()),
        [by_name[name] for name in names],
        model._meta.model_lemmas(),
        numbers(model),
        ProofOptions(query_time=query_time),
        Deadline(),
    ).validated()
    assert not outcome.unsupported, outcome.unsupported
    assert not outcome.dead_actions
    return [result.name for result in outcome.goals]


@pytest.fixture
def chance():
    """A function that sets z3's random seed for the duration of the test."""
    yield lambda seed: z3.set_param("smt.random_seed", seed)
    z3.set_param("smt.random_seed", 0)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("name", "properties"), PROVED)
def test_proved_properties_also_hold_in_the_smallest_instances(name, properties, seed, chance):
    model = find_model(name)
    chance(seed)
    assert proved(model, properties) == properties
    searched = 0
    for small in itertools.islice(small_instances(ModelBuild(model), numbers(model)), 0 if seed else 8):
        result = quorate.check(small.model, properties=properties, max_states=20_000)
        assert not isinstance(result.verdict, Violated), small
        searched += 1
    assert seed or searched >= 4


@pytest.mark.slow
@pytest.mark.parametrize(("name", "goal"), [("flexible-paxos", "agreement"), ("multi-paxos", "instances_agree")])
def test_agreement_is_proved_for_the_paxos_family(name, goal):
    assert proved(find_model(name), [goal]) == [goal]


@pytest.fixture
def taken(monkeypatch):
    """A list that records each z3 query with its resource count."""
    queries, check = [], z3.Solver.check

    def noted(solver, *labels):
        text = solver.sexpr()
        status = check(solver, *labels)
        queries.append((text, solver.statistics().get_key_value("rlimit count")))
        return status

    monkeypatch.setattr(z3.Solver, "check", noted)
    return queries


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [*(pytest.param(name, marks=pytest.mark.full) for name in ("lock-server", "last-writer-wins")), "raft-election"],
)
def test_z3_queries_and_their_cost_do_not_depend_on_query_order(name, taken):
    """Regression: a Raft proof failed intermittently. Names in a query depended on earlier queries, and so on machine
    load, and z3 diverged on some of them."""
    model, recordings = find_model(name)(), []
    properties = [
        prop for prop in (*model._meta.model_properties(), *model._meta.model_lemmas()) if prop.kind == "invariant"
    ]
    everything = tuple(range(len(properties)))
    for direction in (1, -1):
        solver = ParameterizedSolver(ModelBuild(model), properties, numbers(model))
        steps = itertools.product(everything, range(len(solver.system.actions)))
        for goal, number in list(steps)[::direction]:
            solver.answer(Query("step", goal, number, everything))
        recordings.append(sorted(taken))
        taken.clear()
    assert len(recordings[0]) >= len(properties)
    assert recordings[0] == recordings[1]


def left_out():
    """Yield `(model, goal, lemma)` test parameters for each lemma of several models."""
    for name, goal in (("lock-server", "mutual_exclusion"), ("two-phase-commit", "consistent")):
        yield from (
            pytest.param(name, goal, lemma.name, id=lemma.name) for lemma in find_model(name)._meta.model_lemmas()
        )
    for name, goal in (("raft-election", "election_safety"), ("paxos", "agreement")):
        for lemma in find_model(name)._meta.model_lemmas():
            yield pytest.param(name, goal, lemma.name, id=lemma.name, marks=pytest.mark.full)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "goal", "lemma"), list(left_out()))
def test_omitting_a_lemma_yields_a_cti_with_at_most_three_nodes(name, goal, lemma):
    model = find_model(name)
    result = quorate.prove(
        model, properties=[goal], without=[lemma], for_any=numbers(model), query_time=2, generalize=False
    )
    assert not isinstance(result.verdict, Proved)
    ctis = [item.proof.cti for item in (*result.properties, *result.lemmas) if item.proof.cti is not None]
    assert ctis
    assert all(result.parameters[name] <= 3 for name in node_count_parameters(model()))
    # Native Python replayed the CTI's step, and its first state violates the omitted lemma.
    assert any(lemma in cti.contradicts for cti in ctis)


@pytest.mark.slow
def test_check_reports_a_cached_proof_as_parameterized(tmp_path):
    model = find_model("lock-server")
    assert quorate.prove(model, for_any=["clients"], cache_dir=tmp_path, generalize=False).sizes == ("clients",)
    proof = quorate.check(model, cache_dir=tmp_path, z3_time=1, strategy="exact").properties[0].proof
    assert proof is not None
    assert proof.for_any


def test_unencodable_declaration_is_rejected_with_its_location():
    model = find_model("kafka")()
    goals = [prop for prop in model._meta.model_properties() if prop.kind in ("invariant", "step_invariant")]
    outcome = prove_parameterized(
        ModelBuild(model),
        goals,
        (),
        numbers(model),
        ProofOptions(query_time=1),
        Deadline(0),
    ).validated()
    assert not outcome.goals
    assert outcome.unsupported[0].span.source_line().strip().startswith("LeaderEpoch = ")


class TwoVotes(RaftElection):
    """Two votes win, however many servers there are. Two of three are a majority."""

    majority = 2
    properties = [election_safety]


class HalfWins(RaftElection):
    """Half of the servers, rounded up, win. Of an odd number that is a majority."""

    majority = (RaftElection.servers + 1) // 2
    properties = [election_safety]


@pytest.mark.slow
@pytest.mark.never_sampled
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
                "flexible-paxos:QuorumsMiss",
                "multi-paxos:FillsGapsBlindly",
                "multi-paxos:CountsStaleVotes",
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


@pytest.mark.full
@pytest.mark.parametrize("given", [{"q2": 2}, {"q1": 3}, {"acceptors": 4}], ids=str)
def test_flexible_paxos_is_proved_with_some_sizes_fixed(given):
    free = [name for name in numbers(FlexiblePaxos) if name not in given]
    result = quorate.prove(FlexiblePaxos(**given), unbounded=free, workers=1, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert result.scope.is_restricted


@pytest.mark.full
def test_flexible_paxos_with_both_quorum_sizes_fixed_is_proved_only_while_they_intersect():
    free = [name for name in numbers(FlexiblePaxos) if name not in ("q1", "q2")]
    result = quorate.prove(FlexiblePaxos(q1=4, q2=1), unbounded=free, workers=1, generalize=False)
    assert result.verdict == Inconclusive(ValuesNotCovered(("acceptors",), ("1 <= acceptors <= 4",)))
    assert result.scope.is_restricted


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
@pytest.mark.never_sampled
def test_constant_is_not_confused_with_a_parameter_of_equal_value():
    assert proved(Club, ["as_many_as_people"]) == ["as_many_as_people"]
    for name in ("as_many_as_tables", "somebody_is_outside"):
        assert proved(Club, [name], query_time=2) == []
        small = small_instances(ModelBuild(Club), numbers(Club))
        assert any(
            isinstance(quorate.check(instance.model, properties=[name], strategy="exact").verdict, Violated)
            for instance in small
        )
