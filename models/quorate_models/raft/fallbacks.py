"""What a correct Raft must still do if it departs from a design choice of figure 2."""

from __future__ import annotations

from quorate_models.raft.figure2 import Figure2


class Figure2WithFallbacks(Figure2):
    """`Figure2` with a narrower `higher_terms_adopted`: a server may ignore a candidate to protect its leader (6)."""

    def request_vote(self, i, j, answered):
        """A candidate requests a vote. Another candidate, or a server in term 0, has no leader to protect."""
        vote = self.voted_for[j]
        may_have_leader = self.term[j] > 0 and self.role[j] != self.Role.CANDIDATE
        super().request_vote(i, j, answered)
        is_ignored = may_have_leader and self.voted_for[j] == vote and j not in self.votes[i]
        has_response = answered and not is_ignored
        assert is_ignored or self.term[j] >= self.term[i], "a voter without a leader adopts a higher term"
        assert not has_response or self.term[i] >= self.term[j], "a caller adopts the higher term of a response"

    def on_append_entries(self, m, answered):
        """Handle the call, and check that each side adopts a higher term."""
        super().on_append_entries(m, answered)
        assert self.term[m.dst] >= m.term, "a server adopts the higher term of a leader"
        assert not answered or self.term[m.src] >= self.term[m.dst], "a caller adopts the higher term of a response"
