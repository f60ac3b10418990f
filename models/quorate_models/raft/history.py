"""The history variables of Raft's safety proof. A layer built on `state_machine`.

No step reads these variables, and a search omits them. `quorate_invariants.raft_safety_lemmas` has the lemmas.
"""

from __future__ import annotations

from quorate import History, Map, Option, Set
from quorate_invariants import raft_safety_lemmas
from quorate_models.raft.elections import Elections
from quorate_models.raft.replication import Replication
from quorate_models.raft.state_machine import StateMachines


class TermHistory(StateMachines):
    """Each term's winner, its log, the servers that stored that log, and the entries that were committed.

    Positions in a log start at 0 here. Logs are maps, because each subscript of a sequence costs z3 a range check.
    """

    # The first winner of each term, and the servers that voted for it
    winner = History(Map(Elections.Term, Option(Elections.Server), init=None))
    electors = History(Map(Elections.Term, Set(Elections.Server), init=set()))
    # The term log (the log of a term's winner): its length, and the term of the entry at each position
    length = History(Map(Elections.Term, Replication.Index, init=0))
    terms = History(Map(Elections.Term, Map(Replication.Index, Elections.Term), init=0))
    # The value of the entry that a term's winner created at each position
    request = History(Map(Elections.Term, Map(Replication.Index, Option(Replication.Value)), init=None))
    # For each server, a term whose term log starts with the server's log
    source = History(Map(Elections.Server, Elections.Term, init=0))
    # How many entries of a term log a server stored while it was in that term
    held = History(Map(Elections.Server, Map(Elections.Term, Replication.Index), init=0))
    # How many entries a term's winner has committed, and the most that later elections still allow it to commit
    counted = History(Map(Elections.Term, Replication.Index, init=0))
    ceiling = History(Map(Elections.Term, Replication.Index, init=Replication.max_log))

    lemmas = raft_safety_lemmas.ALL

    def become_leader(self, i):
        """Also record the term's first winner, and lower each earlier term's ceiling to the most an elector held."""
        now = self.term[i]
        if self.winner[now] is None:
            self.winner[now] = i
            self.source[i] = now
            self.electors[now] = self.votes[i]
            self.length[now] = len(self.log[i])
            self.held[i][now] = len(self.log[i])
            for k in self.Index:
                if k < len(self.log[i]):
                    self.terms[now][k] = self.log[i][k].term
            for t in self.Term:
                if t < now:
                    self.ceiling[t] = min(self.ceiling[t], max(self.held[j][t] for j in self.votes[i]))
        super().become_leader(i)

    def client_request(self, i, v):
        """The leader appends a client request to its log (5.3)."""
        k = len(self.log[i])
        super().client_request(i, v)
        now = self.term[i]
        self.terms[now][k] = now
        self.request[now][k] = v
        self.length[now] = k + 1
        self.held[i][now] = k + 1

    def replace_log(self, j, entries):
        """Also record that the server's log is now a prefix of its current term's log."""
        super().replace_log(j, entries)
        self.source[j] = self.term[j]

    def take_in(self, m):
        """Also record that the follower stores the term log up to the call's last entry."""
        super().take_in(m)
        self.held[m.dst][m.term] = max(self.held[m.dst][m.term], m.prev_index + len(m.entries))

    def commit_up_to(self, i, n):
        """Also record how many entries the term's winner has committed."""
        super().commit_up_to(i, n)
        self.counted[self.term[i]] = max(self.counted[self.term[i]], n)
