"""Parameterized proofs about a majority of a set of nodes, such as the voters of a configuration."""

import pytest
from validating import validate_fully

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Record,
    Seq,
    Set,
    action,
    init,
    invariant,
    require,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import majorities, node_sets
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation.structure import FiniteStructure
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow


def proved(model, free=("servers",), query_time=1):
    result = prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), free, ProofOptions(query_time=query_time), Deadline()
    ).validated()
    assert not result.unsupported
    return {goal.name for goal in result.goals}


def solver_for(model):
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["servers"])
    assert not any(map(solver.property_error, range(len(solver.properties))))
    return solver


def is_majority(group, voters):
    return 2 * len(group & voters) > len(voters)


class Servers(Model):
    servers = Param(3, minimum=1)
    Server = Node(servers)


class Elect(Servers):
    config = Map(Servers.Server, Set(Servers.Server), init=set())
    votes = Map(Servers.Server, Set(Servers.Server), init=set())
    leads = Map(Servers.Server, Bool(), init=False)

    @action(i=Servers.Server, members=Set(Servers.Server), voters=Set(Servers.Server))
    def campaign(self, i, members, voters):
        require(not self.leads[i])
        self.config[i], self.votes[i] = members, voters

    @action(i=Servers.Server, j=Servers.Server)
    def vote(self, i, j):
        self.votes[i].add(j)

    @action(i=Servers.Server)
    def win(self, i):
        require(is_majority(self.votes[i], self.config[i]))
        self.leads[i] = True

    @action(i=Servers.Server)
    def win_alone(self, i):
        self.config[i], self.votes[i], self.leads[i] = {i}, {i}, True

    @invariant
    def leaders_have_quorums(self):
        return all(is_majority(self.votes[i], self.config[i]) for i in self.Server if self.leads[i])


def test_a_majority_survives_further_votes_and_a_singleton_has_one():
    assert proved(Elect()) == {"leaders_have_quorums"}


class TwoGroups(Servers):
    a = Set(Servers.Server, init=set())
    b = Set(Servers.Server, init=set())
    old = Set(Servers.Server, init=set())
    new = Set(Servers.Server, init=set())

    @action(j=Servers.Server, in_a=Bool(), in_b=Bool(), in_old=Bool(), in_new=Bool())
    def place(self, j, in_a, in_b, in_old, in_new):
        if in_a:
            self.a.add(j)
        if in_b:
            self.b.add(j)
        if in_old:
            self.old.add(j)
        if in_new:
            self.new.add(j)

    def meet(self, new):
        return not (is_majority(self.a, self.old) and is_majority(self.b, new)) or len(self.a & self.b) > 0


class Overlaps(TwoGroups):
    @invariant
    def equal(self):
        return self.old != self.new or self.meet(self.new)

    @invariant
    def one_added(self):
        return all(self.meet(self.old | {j}) for j in self.Server)

    @invariant
    def one_removed(self):
        return all(self.meet(self.old - {j}) for j in self.Server)

    @invariant
    def one_differs(self):
        return len(self.old ^ self.new) != 1 or self.meet(self.new)

    @invariant
    def at_most_one_differs(self):
        return not len(self.old ^ self.new) <= 1 or self.meet(self.new)

    @invariant
    def not_empty(self):
        return not is_majority(self.a, self.old) or len(self.a) > 0


class Spellings(TwoGroups):
    @invariant
    def above_half(self):
        return is_majority(self.a, self.old) == (len(self.a & self.old) > len(self.old) // 2)

    @invariant
    def quorum_size(self):
        needed = len(self.old) // 2 + 1
        return is_majority(self.a, self.old) == (len(self.old & self.a) >= needed)

    @invariant
    def summed(self):
        return is_majority(self.a, self.old) == (len(self.old) < 2 * sum(1 for j in self.old if j in self.a))

    @invariant
    def negated(self):
        return is_majority(self.a, self.old) != (2 * len({j for j in self.old if j in self.a}) <= len(self.old))

    @invariant
    def at_least_half(self):
        return is_majority(self.a, self.old) != (2 * len(self.old - self.a) >= len(self.old))


@pytest.mark.parametrize("model", [Overlaps, Spellings])
def test_true_claims_about_majorities_are_proved(model):
    assert proved(model()) == {prop.name for prop in model()._meta.model_properties()}


class FalseNeighbors(TwoGroups):
    @invariant
    def two_added(self):
        return all(self.meet(self.old | {j, k}) for j in self.Server for k in self.Server)

    @invariant
    def one_swapped(self):
        return all(self.meet((self.old - {j}) | {k}) for j in self.Server for k in self.Server)

    @invariant
    def halves(self):
        a, b, old = self.a, self.b, self.old
        return not (old and 2 * len(a & old) >= len(old) and 2 * len(b & old) >= len(old)) or len(a & b) > 0

    @invariant
    def outsiders_count(self):
        return not (2 * len(self.a) > len(self.old) and 2 * len(self.b) > len(self.old)) or len(self.a & self.b) > 0


@pytest.mark.never_sampled
def test_false_claims_about_majorities_are_not_proved():
    assert not proved(FalseNeighbors(), query_time=0.5)


class StoredCount(Servers):
    voters = Set(Servers.Server, init=set())
    votes = Set(Servers.Server, init=set())
    count = Int(0, Servers.servers, init=0)
    won = Bool(init=False)

    @init(voters=Set(Servers.Server))
    def start(self, voters):
        self.voters = voters

    @action(j=Servers.Server)
    def vote(self, j):
        require(j in self.voters and j not in self.votes)
        self.votes.add(j)
        self.count += 1

    @action
    def win(self):
        require(self.count >= self.servers // 2 + 1)
        self.won = True

    @invariant
    def counted(self):
        return self.count == len(self.votes & self.voters)

    @invariant
    def winner_has_majority(self):
        return not self.won or is_majority(self.votes, self.voters)

    @invariant
    def winner_has_half(self):
        return not self.won or 2 * len(self.votes & self.voters) >= len(self.voters)


class StoredTie(StoredCount):
    def win(self):
        require(2 * self.count >= self.servers)
        self.won = True


def test_a_majority_follows_from_arithmetic_on_a_stored_count():
    assert proved(StoredCount(), query_time=5) == {"counted", "winner_has_majority", "winner_has_half"}
    assert proved(StoredTie(), query_time=3) == {"counted", "winner_has_half"}


@pytest.mark.parametrize("size", [1, 2, 3])
def test_the_axioms_hold_for_all_sets(size):
    solver, model = solver_for(Elect()), Elect(servers=size)
    [sets] = solver.theory.set_sorts.values()
    structure = FiniteStructure(solver.theory)
    structure.set_instance(model, [(sets.node, model._meta.types["Server"])])
    structure.load_definitions()
    axioms = [axiom for symbols, axiom in solver.theory.all_axioms() if symbols == {sets.majority.name()}]
    assert len(axioms) == 3
    assert all(structure.evaluate(structure.converter.convert(axiom)) for axiom in axioms)


def test_validation_catches_a_false_intersection_axiom(monkeypatch):
    monkeypatch.setattr(node_sets.NodeSets, "_differ_twice", lambda self, a, b: False)
    with pytest.raises(InternalError, match="the axiom"):
        validate_fully(solver_for(Elect()), Elect(), [0])


def test_validation_catches_a_tie_that_counts_as_a_majority(monkeypatch):
    encode = majorities._encode_majority
    monkeypatch.setattr(majorities, "_encode_majority", lambda *counts, allows_tie: encode(*counts, allows_tie=True))
    with pytest.raises(EncodingMismatch):
        validate_fully(solver_for(Elect()), Elect(), [0])


def is_quorum(config, group):
    return is_majority(group, config.voters) and (not config.outgoing or is_majority(group, config.outgoing))


def may_follow(old, new):
    """Return True for a single-server change, or for entering or leaving a joint configuration."""
    if old.outgoing:
        return not new.outgoing and new.voters == old.voters
    return new.outgoing == old.voters if new.outgoing else len(old.voters ^ new.voters) <= 1


class Reconfiguration(Servers):
    """Candidates use one of the last two configurations of a history when their term begins."""

    max_term = Bound(1, minimum=1)
    max_log = Bound(2, minimum=1)
    Term = Int(0, max_term)
    Config = Record(voters=Set(Servers.Server), outgoing=Set(Servers.Server))
    history = Seq(Config, max_log, init=())
    latest = Map(Term, Int(0, max_log), init=0)
    vote = Map(Term, Map(Servers.Server, Option(Servers.Server)), init=None)
    elected = Map(Term, Set(Servers.Server), init=set())
    position = Map(Term, Map(Servers.Server, Int(0, max_log)), init=0)

    @init(config=Config)
    def start(self, config):
        self.history.append(config)

    @action(config=Config)
    def reconfigure(self, config):
        require(0 < len(self.history) < self.max_log and may_follow(self.history[-1], config))
        self.history.append(config)

    @action(t=Term, k=Int(0, max_log))
    def begin_term(self, t, k):
        require(not self.elected[t] and k == len(self.history) - 1)
        self.latest[t] = k

    @action(t=Term, i=Servers.Server, j=Servers.Server)
    def grant(self, t, i, j):
        require(self.vote[t][j] is None)
        self.vote[t][j] = i

    def wins_at(self, t, i, k):
        is_recent = self.latest[t] - 1 <= k <= self.latest[t]
        return is_recent and is_quorum(self.history[k], {j for j in self.Server if self.vote[t][j] == i})

    @action(t=Term, i=Servers.Server, k=Int(0, max_log))
    def win(self, t, i, k):
        require(k < len(self.history) and self.wins_at(t, i, k))
        self.elected[t].add(i)
        self.position[t][i] = k

    @invariant
    def election_safety(self):
        return all(i == j for t in self.Term for i in self.elected[t] for j in self.elected[t])

    @invariant
    def leaders_have_quorums(self):
        return all(self.wins_at(t, i, self.position[t][i]) for t in self.Term for i in self.elected[t])

    @invariant
    def configurations_are_adjacent(self):
        log = self.history
        return all(may_follow(log[k], log[n]) for k in range(len(log)) for n in range(len(log)) if k < n < k + 2)


def test_election_safety_is_proved_under_single_server_and_joint_changes():
    assert len(proved(Reconfiguration(), ("servers", "max_term", "max_log"), query_time=5)) == 3


class ConfigEntries(Servers):
    max_log = Bound(1, minimum=1)
    Entry = Record(members=Set(Servers.Server))
    Append = Message(entries=Seq(Entry, max_log))
    network = Network(Append)

    @action
    def heartbeat(self):
        self.network.send(self.Append(entries=()))

    @invariant
    def only_heartbeats(self):
        return all(len(m.entries) == 0 for m in self.network.of(self.Append))


def test_a_message_may_carry_entries_with_sets_of_nodes():
    assert proved(ConfigEntries(servers=2), ("servers", "max_log")) == {"only_heartbeats"}
