"""The history variables of the proof of `raft-paper`. No step reads them, and a search omits them.

Each override calls the method of Figure 2, and only records what it has done. If you rename or restructure one of those
methods, adapt its override.
"""

from __future__ import annotations

from quorate import Bool, History, Map
from quorate_models.raft_paper.lemmas import LEMMAS
from quorate_models.raft_paper.model import RaftPaper as Figure2

Server, Command, Term, Index = Figure2.Server, Figure2.Command, Figure2.Term, Figure2.Index


class RaftPaper(Figure2):
    """Figure 2 of the Raft paper: servers restart, and messages are delayed, reordered, duplicated or lost."""

    # Positions in a log start at 0.
    # The term log (the log of a term's winner): whether it exists, its length, and the term of each entry
    won = History(Map(Term, Bool(), init=False))
    length = History(Map(Term, Index, init=0))
    terms = History(Map(Term, Map(Index, Term), init=0))
    # The command of the entry that a term's winner created at each position
    created = History(Map(Term, Map(Index, Command | None), init=None))
    # For each server, a term whose term log starts with the server's log
    source = History(Map(Server, Term, init=0))
    # How many entries of a term log a server stored while it was in that term
    held = History(Map(Server, Map(Term, Index), init=0))
    # How many entries a term's winner has committed, and the most that later elections still allow it to commit
    counted = History(Map(Term, Index, init=0))
    ceiling = History(Map(Term, Index, init=Figure2.max_log))

    lemmas = LEMMAS

    def count_vote(self, i, voter):
        """Also record a first winner's log, and lower each earlier term's ceiling to the most that a voter held."""
        super().count_vote(i, voter)
        now = self.current_term[i]
        if self.role[i] == self.Role.LEADER and not self.won[now]:
            self.won[now] = True
            self.source[i] = now
            self.length[now] = len(self.log[i])
            self.held[i][now] = len(self.log[i])
            for k in self.Index:
                if k < len(self.log[i]):
                    self.terms[now][k] = self.log[i][k].term
            for t in self.Term:
                if t < now:
                    self.ceiling[t] = min(self.ceiling[t], max(self.held[j][t] for j in self.votes[i]))

    def client_request(self, i, command):
        """A leader appends a client's command to its log (5.3)."""
        k = len(self.log[i])
        super().client_request(i, command)
        now = self.current_term[i]
        self.terms[now][k] = now
        self.created[now][k] = command
        self.length[now] = k + 1
        self.held[i][now] = k + 1

    def append_new_entries(self, m):
        """Also record that the follower stores the term log up to the request's last entry."""
        super().append_new_entries(m)
        i, last_new = m.dst, m.prev_log_index + len(m.entries)
        self.held[i][m.term] = max(self.held[i][m.term], last_new)
        if len(self.log[i]) == last_new:
            self.source[i] = m.term

    def advance_commit_index(self, i):
        """Also record how many entries the term's winner has committed by counting replicas."""
        now, before = self.current_term[i], self.commit_index[i]
        super().advance_commit_index(i)
        if self.commit_index[i] > before:
            self.counted[now] = max(self.counted[now], self.commit_index[i])
