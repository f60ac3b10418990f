"""Paxos: comparison with a reference implementation, mutants, and quorum sizes."""

import itertools

import pytest

from quorate import check, require
from quorate_invariants.consensus import agreement, validity, value_chosen
from quorate_models.flexible_paxos import FlexiblePaxos, QuorumsMiss
from quorate_models.paxos import (
    EarliestVote,
    ForgetfulAcceptor,
    HalfIsEnough,
    IgnoresVotes,
    Paxos,
    SharedBallot,
    VoteIsNoPromise,
    VotesBelowPromise,
)


class Disobedient(Paxos):
    """An acceptor votes for a value of its own."""

    properties = [agreement, validity, value_chosen]

    def accept(self, m, a):
        require(m.bal >= self.promised[a])
        other = next(v for v in self.Value if v != m.val)
        self.network.send(self.Accepted(acc=a, bal=m.bal, val=other))


class SecondText:
    """A reference implementation of Paxos that does not use Quorate. `bug` selects a rule to omit. A state holds each
    acceptor's promise and latest vote, and the messages sent: ("1a", ballot), ("1b", acceptor, ballot, vote), ("2a",
    ballot, value) and ("2b", acceptor, ballot, value). A vote is (ballot, value), or (-1, -1) for none."""

    def __init__(self, acceptors, values, ballots, q1, q2, bug=None):
        self.acceptors, self.values, self.ballots = range(acceptors), range(values), range(ballots)
        self.q1, self.q2, self.bug = q1, q2, bug

    def steps(self, state):
        promised, votes, sent = state
        for b in self.ballots:
            yield promised, votes, sent | {("1a", b)}
            for value in self.proposals(b, sent):
                yield promised, votes, sent | {("2a", b, value)}
        for kind, b, *rest in sent:
            for a in self.acceptors:
                if kind == "1a" and b > promised[a]:
                    kept = promised if self.bug == "forgets" else put(promised, a, b)
                    yield kept, votes, sent | {("1b", a, b, votes[a])}
                if kind == "2a" and (b >= promised[a] or self.bug == "votes below"):
                    raised = promised if self.bug == "no promise" else put(promised, a, max(promised[a], b))
                    yield raised, put(votes, a, (b, rest[0])), sent | {("2b", a, b, rest[0])}

    def proposals(self, b, sent):
        """Yield, for each quorum of promises in ballot `b`, the value of its latest vote, or all values if none."""
        if sum(m[:2] == ("2a", b) for m in sent) >= (2 if self.bug == "shares" else 1):
            return
        promises = {m[1]: m[3] for m in sent if m[0] == "1b" and m[2] == b}
        for quorum in itertools.combinations(sorted(promises), self.q1):
            votes = [promises[a] for a in quorum if promises[a] != (-1, -1)]
            if not votes or self.bug == "ignores":
                yield from self.values
            if votes:
                yield (min if self.bug == "earliest" else max)(votes)[1]

    def chosen(self, sent):
        votes = [m[2:] for m in sent if m[0] == "2b"]
        return {value for b, value in votes if votes.count((b, value)) >= self.q2}

    def search(self):
        """Return (distinct states, depth), or (0, states in a shortest counterexample)."""
        seen, depth = set(), 0
        for level in self.levels():
            depth += 1
            if any(len(self.chosen(sent)) > 1 for _, _, sent in level):
                return 0, depth
            seen |= level
        return len(seen), depth

    def levels(self):
        level = {((-1,) * len(self.acceptors), ((-1, -1),) * len(self.acceptors), frozenset())}
        seen = set()
        while level:
            yield level
            seen |= level
            level = {new for old in level for new in self.steps(old)} - seen

    def renamed(self, state):
        """Yield the state under each permutation of acceptors and values."""
        promised, votes, sent = state
        for accs in itertools.permutations(self.acceptors):
            for vals in itertools.permutations(self.values):
                old = [accs.index(a) for a in self.acceptors]
                yield (
                    tuple(promised[a] for a in old),
                    tuple(voted(votes[a], vals) for a in old),
                    frozenset(renamed_message(m, accs, vals) for m in sent),
                )


def voted(vote, vals):
    return (vote[0], vals[vote[1]]) if vote[0] >= 0 else vote


def renamed_message(message, accs, vals):
    match message:
        case "1b", a, b, vote:
            return "1b", accs[a], b, voted(vote, vals)
        case "2a", b, value:
            return "2a", b, vals[value]
        case "2b", a, b, value:
            return "2b", accs[a], b, vals[value]
    return message


def put(items, at, item):
    return (*items[:at], item, *items[at + 1 :])


SECOND = [
    # acceptors, values, ballots, q1, q2, bug, model
    (3, 2, 2, 2, 2, None, Paxos),
    (3, 2, 1, 2, 2, "shares", SharedBallot),
    (2, 2, 2, 1, 1, None, HalfIsEnough),
    (1, 2, 2, 1, 1, "votes below", VotesBelowPromise),
    (1, 2, 2, 1, 1, "ignores", IgnoresVotes),
    (3, 2, 2, 3, 1, None, FlexiblePaxos),
]
LONG = [
    (2, 1, 2, 2, 2, None, Paxos),
    (3, 2, 2, 2, 2, "forgets", ForgetfulAcceptor),
    (3, 2, 2, 2, 2, "votes below", VotesBelowPromise),
    (3, 2, 2, 2, 2, "ignores", IgnoresVotes),
    (3, 2, 2, 2, 2, "no promise", VoteIsNoPromise),
    (3, 2, 2, 1, 2, None, QuorumsMiss),
    (4, 2, 2, 3, 2, None, FlexiblePaxos),
    (3, 2, 3, 2, 2, None, Paxos),
    (3, 2, 3, 2, 2, "no promise", VoteIsNoPromise),
    (3, 2, 3, 2, 2, "earliest", EarliestVote),
]


def named(case, *marks):
    return pytest.param(case, id=f"{case[-1].__name__}-{'-'.join(map(str, case[:5]))}", marks=marks)


@pytest.mark.slow
@pytest.mark.parametrize("case", [*map(named, SECOND), *(named(case, pytest.mark.full) for case in LONG)])
def test_paxos_matches_reference(case):
    *numbers, model = case
    names = [name for name in ("acceptors", "values", "ballots", "q1", "q2") if name in model._meta.parameters()]
    result = check(model(**dict(zip(names, numbers, strict=False))), strategy="exact")
    trace = getattr(result.verdict, "trace", None)
    counts = (0, len(trace.steps)) if trace else (result.states.distinct, result.states.depth)
    assert SecondText(*numbers).search() == counts


def test_vote_for_unproposed_value_violates_validity(brute_force):
    assert "validity" in brute_force(Disobedient(ballots=1), to_the_end=False).violated


def test_a_single_acceptor_is_a_quorum(brute_force):
    space = brute_force(Paxos(acceptors=1))
    assert space.reached == {"value_chosen"}
    assert not space.violated


@pytest.mark.slow
@pytest.mark.parametrize("acceptors", [2, *(pytest.param(n, marks=pytest.mark.full) for n in (1, 3, 4))])
def test_agreement_iff_phase_1_and_phase_2_quorums_intersect(acceptors):
    """Agreement holds exactly when q1 + q2 > acceptors (Flexible Paxos, section 3)."""
    sizes = list(itertools.product(range(1, acceptors + 1), repeat=2))
    verdicts = {
        (q1, q2): check(FlexiblePaxos(acceptors=acceptors, q1=q1, q2=q2), strategy="exact").verdict.name
        for q1, q2 in sizes
    }
    assert verdicts == {(q1, q2): "holds" if q1 + q2 > acceptors else "violated" for q1, q2 in sizes}


@pytest.mark.full
def test_reference_orbit_count_matches_tla_examples():
    """SimplifiedFastPaxos/Paxos in the TLA+ Examples adds to Lamport's actions a decision variable, which is empty or
    the chosen value. Its manifest lists 1,207 distinct states under replica and value symmetry, and depth 22. Four
    replicas, quorums of three and two ballots are the parameters that reproduce those numbers."""
    reference = SecondText(4, 2, 2, 3, 3)
    seen, count, depth = set(), 0, 0
    for level in reference.levels():
        depth += 1
        for state in level - seen:
            if state not in seen:
                seen.update(reference.renamed(state))
                count += 1 + len(reference.chosen(state[2]))
    assert (count, depth + 1) == (1207, 22)
