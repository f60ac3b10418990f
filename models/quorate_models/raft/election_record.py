"""Raft checked against Election Safety as the paper states it: over the whole execution (Ongaro & Ousterhout, "In
Search of an Understandable Consensus Algorithm", 2014, figure 3).
"""

from __future__ import annotations

from quorate import Map, Set, invariant, violates
from quorate_invariants.raft import election_safety
from quorate_models.raft.messages import Raft


class ElectionRecord(Raft):
    """Raft with a record of each term's leaders, which no crash erases and no step reads."""

    elected = Map(Raft.Term, Set(Raft.Server), init=set())

    @invariant
    def one_winner_per_term(self):
        """At most one server is ever elected in a term (figure 3, Election Safety; section 5.2)."""
        return all(len(self.elected[t]) <= 1 for t in self.Term)

    def become_leader(self, i):
        """Also record the election."""
        self.elected[self.term[i]].add(i)
        super().become_leader(i)


class ForgetsOwnVote(ElectionRecord):
    """A server persists its votes for others, but not its vote for itself.

    A leader that restarts can then elect a successor in the same term. The two never lead at the same time, so
    `election_safety` holds.
    """

    # one_vote_per_term would fail first
    properties = [election_safety]
    expected = violates(
        "one_winner_per_term",
        found_at={"max_term": 1, "crashes": 1, "in_flight": 0, "values": 1},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def lose_memory(self, i):
        """Also lose a vote for oneself (violates figure 2, persistent state)."""
        super().lose_memory(i)
        if self.voted_for[i] == i:
            self.voted_for[i] = None
