"""Parameterized proofs about `min` and `max` with a key, and about loops that read and send messages."""

import pytest
from validating import validate_fully

from quorate import Int, Map, Message, Model, Network, Node, Option, Param, Seq, action, invariant
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import comprehensions, extrema, prover, query_solver
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.unordered_comprehensions import IterationOrder
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.never_sampled


@pytest.fixture(autouse=True)
def small_resource_limit(monkeypatch):
    """Give up on false claims early. A short `query_time` would also stop true ones on a busy machine."""
    monkeypatch.setattr(query_solver, "MAX_SECONDS", 1.0)


def attempt(model):
    return prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), ["nodes"], ProofOptions(), Deadline()
    ).validated()


def proved(model):
    result = attempt(model)
    assert not result.unsupported
    return {goal.name for goal in result.goals}


def validate(model):
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    return validate_fully(solver, model(), range(len(solver.properties))).counts


class Election(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    term = Map(N, Int(0, 2), init=0)
    leader = Option(N, init=None)

    @action(n=N, term=Int(0, 2))
    def campaign(self, n, term):
        self.term[n] = term
        self.leader = self.newest()

    def newest(self):
        return max((n for n in self.N if self.term[n] > 0), key=lambda n: self.term[n], default=None)

    @invariant
    def leader_is_newest(self):
        return all(self.term[n] <= (0 if self.leader is None else self.term[self.leader]) for n in self.N)


class SymmetricElection(Election):
    @invariant
    def choice_is_repeatable(self):
        return self.leader == self.newest()

    @invariant
    def leader_is_alone(self):
        """False: terms can tie."""
        return self.leader is None or all(n == self.leader or self.term[n] < self.term[self.leader] for n in self.N)


class OrderedElection(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes, symmetric=False)
    term = Map(N, Int(0, 2), init=0)
    leader = Option(N, init=None)

    @action(n=N, term=Int(0, 2))
    def campaign(self, n, term):
        self.term[n] = term
        self.leader = max((n for n in self.N if self.term[n] > 0), key=lambda n: self.term[n], default=None)

    @invariant
    def first_wins(self):
        return self.leader is None or all(self.term[n] < self.term[self.leader] for n in self.N if n < self.leader)

    @invariant
    def last_wins(self):
        """False: Python returns the first of several maxima."""
        return self.leader is None or all(self.term[n] < self.term[self.leader] for n in self.N if n > self.leader)


class Votes(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Vote = Message(src=N, bal=Int(0, 2), val=Int(0, 1))
    adopted = Int(0, 2, init=0)
    network = Network(Vote)

    @action(n=N, bal=Int(0, 2), val=Int(0, 1))
    def vote(self, n, bal, val):
        self.network.send(self.Vote(src=n, bal=bal, val=val))
        self.adopted = max((m for m in self.network.of(self.Vote) if m.bal > 0), key=lambda m: (m.bal, -m.val)).bal

    @invariant
    def adopted_is_the_best_vote(self):
        return all(m.bal <= self.adopted for m in self.network.of(self.Vote))


class TwoLogs(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    log = Seq(Int(0, 3), 3, init=())
    reverse = Seq(Int(0, 3), 3, init=())

    @action(n=N, entry=Int(0, 3))
    def append(self, n, entry):
        if len(self.log) < 3 and len(self.reverse) < 3:
            self.log.append(entry)
            self.reverse = [entry, *self.reverse[:2]]

    @invariant
    def order_is_irrelevant(self):
        """False: the logs have the same entries, but 1 and 3 tie."""
        first = max((x for x in self.log if x > 0), key=lambda x: x % 2, default=0)
        return first == max((x for x in self.reverse if x > 0), key=lambda x: x % 2, default=0)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("model", "true_claims"),
    [
        (Election, {"leader_is_newest"}),
        (SymmetricElection, {"leader_is_newest", "choice_is_repeatable"}),
        (OrderedElection, {"first_wins"}),
        (TwoLogs, set()),
    ],
)
def test_exactly_the_true_claims_about_a_selected_element_are_proved(model, true_claims):
    assert proved(model) == true_claims


@pytest.mark.slow
def test_selection_from_an_empty_collection_is_a_possible_failure():
    result = attempt(Votes)
    assert [goal.name for goal in result.goals] == ["adopted_is_the_best_vote"]
    assert "empty" in {failure.kind for failure in result.assumptions.failures}


class TwoRounds(Election):
    def campaign(self, n, term):
        for value in (0, term):
            if self.term[n] != value:
                self.term[n] = value
                self.leader = self.newest()


def test_an_unrolled_loop_selects_in_each_iteration():
    assert validate(TwoRounds)["action campaign"]


def take_the_last(monkeypatch):
    extremum = extrema.extremum

    def opposite(*arguments, is_min, **options):
        return extremum(*arguments, is_min=not is_min, **options)

    monkeypatch.setattr(extrema, "extremum", opposite)


def ignore_the_filter(monkeypatch):
    first_of_shape = extrema._first_of_shape
    monkeypatch.setattr(
        extrema,
        "_first_of_shape",
        lambda axioms, variables, guard, *rest: first_of_shape(axioms, variables, ~guard, *rest),
    )


def assume_the_encoded_order(monkeypatch):
    monkeypatch.setattr(comprehensions, "nested_order", lambda *_: IterationOrder("planted", is_encoded=True))


class Interleaved(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes, symmetric=False)
    level = Map(N, Int(0, 1), init=0)

    @action(n=N)
    def rise(self, n):
        self.level[n] = 1

    @invariant
    def starts_low(self):
        levels = [level for n in self.N for level in (0, 1) if self.level[n] == level]
        return levels[0] == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "plant"),
    [(OrderedElection, take_the_last), (Election, ignore_the_filter), (Interleaved, assume_the_encoded_order)],
)
def test_validation_catches_a_wrong_selection(model, plant, monkeypatch):
    assert validate(model)["axioms"]
    plant(monkeypatch)
    with pytest.raises(EncodingMismatch):
        validate(model)


class Answers(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Request = Message(src=N)
    Reply = Message(dst=N)
    network = Network(Request, Reply)

    @action(n=N)
    def request(self, n):
        self.network.send(self.Request(src=n))

    @action
    def answer(self):
        for n in self.N:
            if self.is_due(n):
                self.network.send(self.Reply(dst=n))

    def is_due(self, n):
        return self.Request(src=n) in self.network

    @invariant
    def replies_were_requested(self):
        return all(self.Request(src=m.dst) in self.network for m in self.network.of(self.Reply))


class AnswersTheFirst(Answers):
    def is_due(self, n):
        return not any(True for _ in self.network.of(self.Reply))


class AnswersIfQuiet(Answers):
    def is_due(self, n):
        return len(self.network) < 2


class AnswersUnlessAnother(Answers):
    def is_due(self, n):
        return all(self.Reply(dst=other) not in self.network for other in self.N)


@pytest.mark.slow
def test_a_loop_may_read_the_message_types_that_it_does_not_send():
    assert proved(Answers) == {"replies_were_requested"}
    for model in (AnswersTheFirst, AnswersIfQuiet, AnswersUnlessAnother):
        [refusal] = attempt(model).unsupported
        assert "not known to access separate parts of a variable" in refusal.message


class ResetsOthers(Model):
    """The helper reads a term that the loop changes, so it must be evaluated in the state before the loop."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    term = Map(N, Int(0, 1), init=0)

    def others(self, node):
        everyone = set(self.N)
        return everyone if self.term[node] else everyone - {node}

    @action(node=N)
    def take_over(self, node):
        self.term[node] = 1
        for n in self.others(node) - {node}:
            self.term[n] = 0

    @action(node=N)
    def give_up(self, node):
        for n in self.others(node):
            self.term[n] = 0

    @invariant
    def has_one_term(self):
        return sum(1 for n in self.N if self.term[n] == 1) <= 1

    @invariant
    def has_no_term(self):
        return all(self.term[n] == 0 for n in self.N)


@pytest.mark.slow
def test_a_loop_may_range_over_the_result_of_a_helper_with_locals():
    assert proved(ResetsOthers) == {"has_one_term"}
    validate(ResetsOthers)


class NewestReport(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Term = Int(0, 2)
    Ping = Message(src=N)
    Tick = Message(term=Term)
    Report = Message(term=Term, src=N)
    network = Network(Ping, Tick, Report)
    newest = Int(0, 2, init=0)

    @action(n=N, term=Term)
    def report(self, n, term):
        self.network.send(self.Report(term=term, src=n))

    @action
    def collect(self):
        reports = [m for m in self.network if isinstance(m, self.Report)]
        if reports:
            self.newest = max(reports, key=lambda m: m.term).term

    @invariant
    def newest_was_reported(self):
        return self.newest == 0 or any(m.term == self.newest for m in self.network.of(self.Report))


@pytest.mark.slow
def test_an_extremum_may_range_over_message_types_with_different_fields():
    assert proved(NewestReport) == {"newest_was_reported"}


class Nesting(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    level = Map(N, Int(0, 1), init=0)

    @action(n=N)
    def rise(self, n):
        self.level[n] = 1

    def by_rows(self):
        return [b for i in range(self.nodes) for b in (0, 1) if b == 1 or i // 4 >= 4]

    def by_columns(self):
        return [b for b in (0, 1) for i in range(self.nodes) if b == 1 or i // 4 >= 4]

    @invariant
    def same_nesting_agrees(self):
        return self.by_rows()[0] == self.by_rows()[0]

    @invariant
    def other_nesting_agrees(self):
        return self.by_rows()[0] == self.by_columns()[0]


@pytest.mark.slow
def test_lists_share_their_first_element_only_if_their_loops_nest_alike():
    """Version 1.2.0 proved both. The second is false from 17 nodes, which validation does not sample."""
    assert Nesting(nodes=17).by_rows()[0] != Nesting(nodes=17).by_columns()[0]
    assert proved(Nesting()) == {"same_nesting_agrees"}
