"""The history variables of the proof of `raft-paper`. No step reads them, and a search omits them.

They are recorded after each step, from the server's `current_term`, `voted_for`, `role`, `log` and `commit_index`. No
action, helper or message is named here, so an edit of the protocol needs no edit of this file.
"""

from __future__ import annotations

from quorate import Bool, History, Map, Seq, Set, checkpoint
from quorate_models.raft_paper.lemmas import LEMMAS
from quorate_models.raft_paper.model import RaftPaper as Figure2

Server, Term, Index, Entry = Figure2.Server, Figure2.Term, Figure2.Index, Figure2.Entry


class RaftPaper(Figure2):
    """Figure 2 of the Raft paper: servers restart, and messages are delayed, reordered, duplicated or lost."""

    # Positions in a log start at 0, and a term and a position identify an entry.
    # A server's first vote in each term, and each term's first winner
    vote = History(Map(Server, Map(Term, Server | None), init=None))
    winner = History(Map(Term, Server | None, init=None))
    # The term log (the log of a term's winner): its length, and the term of each entry
    length = History(Map(Term, Index, init=0))
    terms = History(Map(Term, Map(Index, Term), init=0))
    # The entries of the term log
    created = History(Map(Term, Map(Index, Entry | None), init=None))
    # For each server, a term whose term log starts with the server's log
    source = History(Map(Server, Term, init=0))
    # Whether a server held an entry while it was in the entry's term
    held = History(Map(Server, Map(Term, Map(Index, Bool())), init=False))
    # Whether a later term was won without an entry, which may not exist yet
    lost = History(Map(Term, Map(Index, Bool()), init=False))
    # How many entries a term's winner has committed, up to an entry of its own term
    counted = History(Map(Term, Index, init=0))
    # The lowest term in which a leader has committed an entry, or 0
    chosen_in = History(Map(Term, Map(Index, Term), init=0))
    # For Figure 3: every term that was won, every entry that any server committed, and the lowest term in which one did
    won_terms = History(Set(Term, init=set()))
    ever_committed = History(Seq(Entry, Figure2.max_log, init=[]))
    committed_in = History(Map(Index, Term, init=0))

    lemmas = LEMMAS

    def record(self, i):
        """Also record the history of the proof."""
        now = self.current_term[i]
        if self.vote[i][now] is None:
            self.vote[i][now] = self.voted_for[i]
        for k in self.Index:
            if self.has_entry(i, k, now):
                self.held[i][now][k] = True
        if self.role[i] == self.Role.LEADER:
            self.record_leader(i, now)
        if self.is_prefix(i, now):
            self.source[i] = now
        # The lemmas allow the records of Figure 3 to lag, so their updates are proved apart from the rest of the step.
        checkpoint()
        self.record_commits(i)
        super().record(i)

    def record_leader(self, i, now):
        """Record a leader's election, its new entries and its commit."""
        if self.winner[now] is None:
            self.winner[now] = i
            self.won_terms.add(now)
            for t in self.Term:
                for k in self.Index:
                    if t < now and not self.has_entry(i, k, t):
                        self.lost[t][k] = True
        known = self.length[now]
        if known < len(self.log[i]):
            self.length[now] = len(self.log[i])
            for k in self.Index:
                if known <= k < len(self.log[i]):
                    self.terms[now][k] = self.log[i][k].term
                    self.created[now][k] = self.log[i][k]
        commit = self.commit_index[i]
        if commit > 0 and self.has_entry(i, commit - 1, now):
            self.counted[now] = max(self.counted[now], commit)
            for t in self.Term:
                for k in self.Index:
                    if k < commit and self.has_entry(i, k, t) and not 0 < self.chosen_in[t][k] <= now:
                        self.chosen_in[t][k] = now

    def record_commits(self, i):
        """Record the entries that a server in any role regards as committed."""
        now = self.current_term[i]
        known, commit = len(self.ever_committed), min(self.commit_index[i], len(self.log[i]))
        for k in self.Index:
            if k < commit and (k >= known or (self.log[i][k] == self.ever_committed[k] and now < self.committed_in[k])):
                self.committed_in[k] = now
        if known < commit:
            self.ever_committed += self.log[i][known:commit]

    def has_entry(self, i, k, t):
        """Return whether the log of server i has an entry of term t at position k."""
        return k < len(self.log[i]) and self.log[i][k].term == t

    def is_prefix(self, i, t):
        """Return whether the log of server i is a prefix of the term log of t."""
        return len(self.log[i]) <= self.length[t] and all(
            self.log[i][k].term == self.terms[t][k] for k in self.Index if k < len(self.log[i])
        )
