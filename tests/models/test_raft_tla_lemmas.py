"""By brute-force search, Raft's lemmas hold in every reachable state and fail in broken variants.

`test_proofs.py` checks that they prove the safety properties.
"""

import pytest

from quorate import require
from quorate_models.raft_tla import DoubleVote, RaftTla


class Lemmas(RaftTla):
    properties = RaftTla.lemmas


class VotesAreForgotten(DoubleVote):
    properties = RaftTla.lemmas


class LatestVoteOnly(RaftTla):
    """A server goes over to whoever asked last."""

    properties = RaftTla.lemmas

    def on_request_vote(self, m):
        if m.term > self.term[m.dst]:
            self.update_term(m)
        else:
            self.voted_for[m.dst] = m.src
            self.network.send(
                self.Vote(src=m.dst, dst=m.src, term=self.term[m.dst], granted=m.term == self.term[m.dst])
            )


class SelfAppointed(RaftTla):
    """A candidate becomes leader without a vote."""

    properties = RaftTla.lemmas

    def become_leader(self, i):
        require(self.role[i] == self.Role.CANDIDATE)
        self.role[i] = self.Role.LEADER


class AnyoneWrites(RaftTla):
    """A server takes requests without being leader."""

    properties = RaftTla.lemmas

    def client_request(self, i, v):
        require(len(self.log[i]) < self.max_log)
        self.log[i].append(self.Entry(term=self.term[i], value=v))


class ForgetfulLeader(RaftTla):
    """A leader may drop what it has written."""

    properties = RaftTla.lemmas

    def advance_commit_index(self, i):
        require(self.role[i] == self.Role.LEADER)
        self.log[i] = ()


class OverwritingLeader(RaftTla):
    """A leader puts each request in the place of the one before."""

    properties = RaftTla.lemmas

    def client_request(self, i, v):
        require(self.role[i] == self.Role.LEADER)
        self.log[i] = [self.Entry(term=self.term[i], value=v)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "values",
    [
        {"servers": 2, "values": 2},
        {"servers": 1, "values": 2, "max_term": 3, "max_log": 2, "max_messages": 2},
    ],
)
def test_the_lemmas_hold(brute_force, values):
    space = brute_force(Lemmas(**values))
    assert space.distinct > 100
    assert not space.violated


# The number of states in a shortest counterexample, counted by hand. A lone server times out, requests its own vote,
# votes, counts the vote and becomes leader: 6 states including the initial one. A second server's vote adds 4 steps:
# request, term update, vote and count.
BROKEN = [
    # Time out, request own vote, vote.
    (VotesAreForgotten, {"servers": 1}, {"votes_were_given": 4}),
    # Time out, become leader.
    (SelfAppointed, {"servers": 2}, {"leaders_have_a_majority": 3}),
    # Any server can still win the term in which the entry is written.
    (AnyoneWrites, {"servers": 2}, {"entries_are_of_elected_leaders": 2}),
    # Become leader, append, send, drop the log.
    (ForgetfulLeader, {"servers": 2}, {"leaders_have_their_entries": 13}),
    # Become leader, append, send, overwrite the entry.
    (OverwritingLeader, {"servers": 2}, {"appends_match_the_logs": 13}),
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("broken", "values", "violated"), BROKEN)
def test_broken_raft_violates_expected_lemma_first(brute_force, broken, values, violated):
    space = brute_force(broken(values=2, **values), to_the_end=False)
    assert space.violated == violated


@pytest.mark.slow
def test_double_vote_violates_vote_lemmas(brute_force):
    space = brute_force(LatestVoteOnly(servers=2))
    assert {"votes_were_given", "votes_are_counted_once"} <= space.violated.keys()
