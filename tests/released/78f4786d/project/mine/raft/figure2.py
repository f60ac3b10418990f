"""Raft checked against the rules of figure 2 (Ongaro & Ousterhout, "In Search of an Understandable Consensus
Algorithm", 2014), in addition to the guarantees of figure 3.
"""

from __future__ import annotations

from quorate import Bool
from invariants.raft_rules import (
    candidates_yield,
    commits_own_term,
    consistency_check_exact,
    followers_commit,
    higher_terms_adopted,
    log_terms_ordered,
    match_index_accurate,
    match_index_reset,
    stale_responses_ignored,
    votes_are_current,
)
from raft.messages import Raft


class Figure2(Raft):
    """Raft with invariants for the rules of figure 2 that the safety properties do not depend on.

    A leader that ignores the higher term of a response, for example, is indistinguishable from one whose response was
    lost. So this class checks a postcondition after each handler and records a failure in a flag. In a correct Raft the
    flags stay false, and the state space is that of `raft`.
    """

    ignored_term = Bool(init=False)
    ignored_leader = Bool(init=False)
    wrong_commit = Bool(init=False)
    used_stale_response = Bool(init=False)
    misjudged_prefix = Bool(init=False)

    durable_term = Raft.term.durable
    durable_vote = Raft.voted_for.durable
    durable_log = Raft.log.durable

    properties = [
        *Raft.properties,
        votes_are_current,
        log_terms_ordered,
        match_index_accurate,
        match_index_reset,
        commits_own_term,
        higher_terms_adopted,
        candidates_yield,
        followers_commit,
        stale_responses_ignored,
        consistency_check_exact,
    ]

    def request_vote(self, i, j, answered):
        """A candidate requests a vote; the side that receives a higher term must adopt it."""
        super().request_vote(i, j, answered)
        if self.term[j] < self.term[i] or (answered and self.term[i] < self.term[j]):
            self.ignored_term = True

    def on_append_entries(self, m, answered):
        """Handle the call, and check the consistency check, the terms, the receiver's role and its commit index."""
        j = m.dst
        current = m.term >= self.term[j]
        acceptable = current and self.consistent(m)
        if current and self.role[m.src] == self.Role.LEADER and self.term[m.src] == m.term:
            shares_prefix = self.log[j][: m.prev_index] == self.log[m.src][: m.prev_index]
            if acceptable != shares_prefix:
                self.misjudged_prefix = True
        limit = max(self.commit_index[j], m.prev_index + len(m.entries))
        super().on_append_entries(m, answered)
        if self.term[j] < m.term or (answered and self.term[m.src] < self.term[j]):
            self.ignored_term = True
        if current and self.role[j] != self.Role.FOLLOWER:
            self.ignored_leader = True
        if acceptable and not m.commit <= self.commit_index[j] <= limit:
            self.wrong_commit = True

    def on_answer(self, m, success):
        """Handle the response, and check that one of an earlier term does not raise matchIndex."""
        match = self.match_index[m.src][m.dst]
        super().on_answer(m, success)
        if m.term < self.term[m.src] and self.match_index[m.src][m.dst] > match:
            self.used_stale_response = True

    def lose_memory(self, i):
        """Also reset the term, the vote and the log, unless they are declared `durable`."""
        super().lose_memory(i)
        if not self.durable_term:
            self.term[i] = 0
        if not self.durable_vote:
            self.voted_for[i] = None
        if not self.durable_log:
            self.log[i] = ()
