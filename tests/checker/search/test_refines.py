"""Tests for refinement checking with `refines()` and for errors in refinement mappings.

Voting refines consensus, and Paxos refines voting (Lamport's TLA+ Examples, PaxosHowToWinATuringAward).
"""

from enum import Enum

import pytest

from quorate import (
    Bound,
    Int,
    Map,
    Model,
    Node,
    Param,
    Var,
    Version,
    action,
    check,
    refines,
    require,
    rerun,
    within,
)
from quorate.data.errors import DeclarationError, Exit, LoadError
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Violated
from quorate.execution.rerun_outcome import Gone, Still
from quorate_models.paxos import ForgetfulAcceptor, Paxos
from quorate_models.voting import Consensus, Voting


class Votes(Voting):
    properties = []

    def as_consensus(self):
        return {"chosen_values": {v for v in self.Value if self.chosen(v)}}

    implements = refines(Consensus, as_consensus)


class Messages(Paxos):
    properties = []

    def as_voting(self):
        votes = {
            a: {self.Vote(bal=m.bal, val=m.val) for m in self.network.of(self.Accepted) if m.acc == a}
            for a in self.Acceptor
        }
        return {"votes": votes, "promised": self.promised}

    implements = refines(Voting, as_voting)


class Forgetful(ForgetfulAcceptor):
    properties = []
    as_voting = Messages.as_voting
    implements = refines(Voting, as_voting)


@pytest.mark.slow
def test_paxos_refines_voting_and_voting_refines_consensus(cache):
    assert isinstance(check(Votes(ballots=2), cache_dir=cache).verdict, Holds)
    result = check(Messages(), cache_dir=cache)
    # The state count is from TLC (MCPaxosTiny).
    assert (type(result.verdict), result.states.distinct) == (Holds, 3_921)


@pytest.mark.slow
def test_forgetful_acceptor_violates_refinement_of_voting(cache):
    trace = check(Forgetful(), cache_dir=cache).verdict.trace
    assert (trace.kind, trace.property, trace.loop) == ("refines", "implements", None)
    assert trace.steps[-1].action == "accept"
    assert isinstance(rerun(Forgetful(), trace).outcome, Still)
    assert isinstance(rerun(Messages(), trace.__class__(**{**vars(trace), "steps": trace.steps[:2]})).outcome, Gone)


class Ring(Model):
    """Goes round and round."""

    size = Param(3, minimum=2)
    place = Int(0, size - 1, init=0)

    @action(fair="weak")
    def go_on(self):
        self.place = (self.place + 1) % self.size


class Slow(Model):
    """Needs two steps for one."""

    size = Param(4, minimum=2)
    place = Int(0, size - 1, init=0)
    lifted = Int(0, 1, init=0)

    @action(fair="weak")
    def lift(self):
        require(self.lifted == 0)
        self.lifted = 1

    @action(fair="weak")
    def put(self):
        require(self.lifted == 1)
        self.place = (self.place + 1) % self.size
        self.lifted = 0

    follows = refines(Ring)


class Lazy(Slow):
    """May stop with a foot in the air."""

    @action
    def put(self):
        require(self.lifted == 1)
        self.place = (self.place + 1) % self.size
        self.lifted = 0


def test_default_mapping_matches_variables_and_parameters_by_name(cache):
    assert isinstance(check(Slow(), cache_dir=cache).verdict, Holds)

    class Other(Slow):
        follows = refines(Ring(size=3))

    # `place` can be 3, which is outside its type in the abstract model.
    with pytest.raises(LoadError) as refused:
        check(Other(), cache_dir=cache)
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q617"]


def test_refinement_must_satisfy_fairness_of_the_abstract_model(cache):
    result = check(Lazy(), cache_dir=cache)
    assert result.exit_code == Exit.LIVENESS
    assert (result.verdict.trace.loop, len(result.verdict.trace.steps)) == (1, 2)
    assert isinstance(rerun(Lazy(), result.verdict.trace).outcome, Still)
    assert isinstance(rerun(Slow(), result.verdict.trace).outcome, Gone)


class Bounded(Ring):
    """A ring of which only a part is looked at."""

    limit = Bound(1)

    @action(fair="weak")
    def go_on(self):
        within(self.place < self.limit)
        self.place = (self.place + 1) % self.size


def test_bound_in_either_model_weakens_the_refinement_verdict(cache):
    class Below(Bounded):
        follows = refines(Ring)

    class Above(Ring):
        follows = refines(Bounded)

    class BelowItself(Bounded):
        follows = refines(Bounded)

    # The bound prunes a fair step while the ring's own step is pending.
    assert isinstance(check(Below(), cache_dir=cache).verdict, Inconclusive)
    assert isinstance(check(BelowItself(), cache_dir=cache).verdict, HoldsWithinBounds)
    assert isinstance(check(Above(), cache_dir=cache).verdict, Inconclusive)


def test_out_of_range_mapping_value_is_a_model_error(cache):
    class Far(Ring):
        def as_ring(self):
            return {"place": 2 * self.place}

        follows = refines(Ring, as_ring)

    result = check(Far(), cache_dir=cache)
    assert isinstance(result.verdict, Violated)
    assert (result.verdict.trace.fault.kind, len(result.verdict.trace.steps)) == ("range", 3)


class Phase(Enum):
    OFF = 0
    ON = 1


class Lamp(Model):
    Room = Node(2)
    phase = Map(Room, Phase, init=Phase.OFF)

    @action(r=Room)
    def switch(self, r):
        self.phase[r] = Phase.ON if self.phase[r] == Phase.OFF else Phase.OFF


def test_mapping_shares_enum_and_node_types_between_models(cache):
    class House(Model):
        Room = Node(2)
        lit = Var(Room | None, init=None)

        @action(r=Room)
        def light(self, r):
            self.lit = None if self.lit == r else r if self.lit is None else self.lit

        def as_lamp(self):
            return {"phase": {r: Phase.ON if self.lit == r else Phase.OFF for r in self.Room}}

        follows = refines(Lamp, as_lamp)

    assert isinstance(check(House(), cache_dir=cache).verdict, Holds)


def test_invalid_refines_arguments_and_versioned_models_are_rejected(cache):
    for wrong in (lambda: refines("Ring"), lambda: refines(Ring, "place")):
        with pytest.raises(DeclarationError) as refused:
            wrong()
        assert refused.value.code == "Q022"

    class Counted(Model):
        Edition = Version(3)
        edition = Var(Edition, init=0)

        @action
        def write(self):
            self.edition = self.Edition.new()

    class Copy(Counted):
        follows = refines(Counted)

    with pytest.raises(LoadError) as refused:
        check(Copy(), cache_dir=cache)
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q617"]
