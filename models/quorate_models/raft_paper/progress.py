"""The progress of Raft, under the timing assumptions of section 5.6 (Ongaro & Ousterhout, 2014).

Messages may be lost at any time, but not every copy of one that is sent again and again. If an edit of `model.py` adds
an action, state here whether it stops once the cluster is stable, or whether it is fair.
"""

from __future__ import annotations

from quorate import Bool, action, eventually, require, weak
from quorate_models.raft_paper.model import RaftPaper


class Stable(RaftPaper):
    """Anything happens until `stabilize`. Then no server restarts, timeouts are accurate, and a command commits."""

    is_stable = Bool(init=False)

    @action(fair="weak")
    def stabilize(self):
        """The period of failures ends."""
        self.is_stable = True

    def restart(self, i):
        """A server restarts only before the cluster is stable."""
        require(not self.is_stable)
        super().restart(i)

    def start_election(self, i):
        """Once stable, a server times out only if no election or leader can succeed, and its own log can win."""
        if self.is_stable:
            require(not any(self.leads_or_can_win(j) for j in self.Server))
            require(all(self.is_as_new(i, j) for j in self.Server))
        else:
            # The failures leave one term and one entry for the recovery.
            require(self.current_term[i] < self.max_term - 1)
        super().start_election(i)

    @action(i=RaftPaper.Server, j=RaftPaper.Server)
    def retry_vote_request(self, i, j):
        """A candidate repeats a request that may have been lost (5.1)."""
        require(self.role[i] == self.Role.CANDIDATE and j not in self.votes[i])
        last = len(self.log[i])
        self.network.send(self.RequestVote(i, j, self.current_term[i], last, self.term_at(i, last)))

    def client_request(self, i, command):
        """Once stable, a client sends one command to each leader."""
        if self.is_stable:
            require(self.term_at(i, len(self.log[i])) != self.current_term[i])
        else:
            require(len(self.log[i]) < self.max_log - 1)
        super().client_request(i, command)

    def on_append_reply(self, m):
        """Once stable, the network stops repeating a rejection that a success has overtaken."""
        i, j = m.dst, m.src
        is_rejection = not m.success and m.term == self.current_term[i]
        is_overtaken = self.next_index[i][j] <= self.match_index[i][j] + 1
        require(not (self.is_stable and is_rejection and is_overtaken))
        super().on_append_reply(m)

    def has_highest_term(self, i):
        """Return whether no server has a higher term than i."""
        return all(self.current_term[j] <= self.current_term[i] for j in self.Server)

    def is_as_new(self, i, j):
        """Return whether the log of i is at least as up to date as that of j (5.4.1)."""
        mine, theirs = len(self.log[i]), len(self.log[j])
        return (self.term_at(i, mine), mine) >= (self.term_at(j, theirs), theirs)

    def would_vote(self, j, i):
        """Return whether j would grant its vote to i in the current term of i."""
        is_free = self.current_term[j] < self.current_term[i] or self.voted_for[j] in (None, i)
        return is_free and self.is_as_new(i, j)

    def leads_or_can_win(self, i):
        """Return whether i has the highest term, and has won it or still can."""
        backers = {j for j in self.Server if self.would_vote(j, i)}
        can_win = self.role[i] == self.Role.CANDIDATE and self.is_quorum(backers)
        return self.has_highest_term(i) and (self.role[i] == self.Role.LEADER or can_win)

    fairness = [
        weak("start_election"),
        weak("retry_vote_request", per=("i", "j")),
        weak("client_request", per="i"),
        weak("append_entries", per=("i", "j", "count")),
        weak("on_request_vote", per="m"),
        weak("on_vote_reply", per="m"),
        weak("on_append_entries", per="m"),
        weak("on_append_reply", per="m"),
    ]

    @eventually
    def command_commits(self):
        """Once the cluster is stable, the leader of the highest term commits a command of that term."""
        return self.is_stable and any(
            self.has_highest_term(i) and self.term_at(i, self.commit_index[i]) == self.current_term[i]
            for i in self.Server
            if self.role[i] == self.Role.LEADER
        )
