"""The history variables of the safety proof of `raft-full`.

No step reads these variables, and a search omits them. `quorate_invariants.raft_full.proof` lists the lemmas.
"""

from __future__ import annotations

from quorate import Bool, History, Int, Map, Option, Record, Set, checkpoint, init
from quorate_invariants.raft_full import proof
from quorate_invariants.raft_full.terminology import last_entry, precedes, root
from quorate_models.raft_full.protocol import Protocol, Role
from quorate_models.raft_full.safety import Safety

Server, Term, Index = Protocol.Server, Protocol.Term, Protocol.Index


class ProofHistory(Safety):
    """The protocol with a record of every election, entry and commit."""

    # Positions in a log start at 0. Every log has an imaginary entry of term 0 before that, the *root*.
    Position = Int(-1, Protocol.max_log)
    EntryId = Record(term=Term, position=Position)
    ROOT = EntryId(term=0, position=-1)
    NO_CONFIG = Protocol.Config(voters=set(), outgoing=set(), learners=set())

    # Each server's vote in each term
    ballot = History(Map(Server, Map(Term, Option(Server)), init=None))
    # For each term: its first winner, the servers whose votes it counted, and its last entry at the time
    winner = History(Map(Term, Option(Server), init=None))
    electors = History(Map(Term, Set(Server), init=set()))
    elected_with = History(Map(Term, EntryId, init=ROOT))

    # The term log (the log of a term's winner). Maps spare z3 the range check of each subscript of `leader_log`.
    length = History(Map(Term, Index, init=0))
    terms = History(Map(Term, Map(Position, Term), init=0))
    # For each server, a term whose term log starts with the server's log
    source = History(Map(Server, Term, init=0))
    # How many entries of a term log a server had on disk while it was in that term
    held = History(Map(Server, Map(Term, Index), init=0))

    # For each entry: its content, and the entries up to it. The root has the first configuration.
    command = History(Map(EntryId, Option(Protocol.Value), init=None))
    configs = History(Map(EntryId, Protocol.Config, init=NO_CONFIG))
    prefix = History(Map(EntryId, Set(EntryId), init=set()))
    # The latest configuration entry up to it, the one before that, and a commit between them that allowed the change
    latest = History(Map(EntryId, EntryId, init=ROOT))
    parent = History(Map(EntryId, EntryId, init=ROOT))
    base = History(Map(EntryId, EntryId, init=ROOT))
    # For each server, the latest configuration entry of its log. z3 cannot match the expression that computes it.
    config_entry = History(Map(Server, EntryId, init=ROOT))
    # The lowest later term whose winner was elected with a less up-to-date log
    lost_in = History(Map(EntryId, Option(Term), init=None))

    # A *commit* is an entry to which its creator advanced its commit index.
    is_commit = History(Map(EntryId, Bool(), init=False))
    # For each commit: the servers that the leader counted, and the leader's last entry at the time
    replicas = History(Map(EntryId, Set(Server), init=set()))
    committed_with = History(Map(EntryId, EntryId, init=ROOT))
    # For each entry, the least commit that is more up-to-date
    next_commit = History(Map(EntryId, Option(EntryId), init=None))

    # The lowest term above a server's own that had a winner when the server's pending read began
    deposed_in = History(Map(Server, Option(Term), init=None))

    lemmas = proof.lemmas_for(Protocol.Heartbeat)

    @init(voters=Set(Server), learners=Set(Server))
    def bootstrap(self, voters, learners):
        """Also record the root."""
        super().bootstrap(voters, learners)
        self.configs[root(self)] = self.first_config
        self.prefix[root(self)] = {root(self)}

    def grant_vote(self, j, candidate):
        """Also record the vote."""
        super().grant_vote(j, candidate)
        self.ballot[j][self.current_term[j]] = candidate

    def become_leader(self, i):
        """Also record the term's first winner."""
        if self.winner[self.current_term[i]] is None:
            self.record_election(i)
        super().become_leader(i)

    def record_election(self, i):
        """Record the election, start the term log, and mark the earlier terms' entries that the winner lacks."""
        now = self.current_term[i]
        last = last_entry(self, i)
        self.winner[now] = i
        self.electors[now] = self.votes[i]
        self.elected_with[now] = last
        self.source[i] = now
        self.length[now] = len(self.log[i])
        self.held[i][now] = len(self.log[i])
        for k in self.Position:
            if 0 <= k < len(self.log[i]):
                self.terms[now][k] = self.log[i][k].term
        for e in self.EntryId:
            if e.term < now and precedes(last, e) and (self.lost_in[e] is None or now < self.lost_in[e]):
                self.lost_in[e] = now

    def append_entry(self, i, entry):
        """Also record the entry."""
        if entry.config is None:
            # This keeps the proof if an edit appends in another step, as for a no-op on election.
            checkpoint(self.role[i] == Role.LEADER and entry.term == self.current_term[i])
        now = self.current_term[i]
        last = last_entry(self, i)
        new = self.EntryId(term=now, position=len(self.log[i]))
        super().append_entry(i, entry)
        self.terms[now][new.position] = now
        self.length[now] = len(self.log[i])
        self.command[new] = entry.value
        self.prefix[new] = self.prefix[last] | {new}
        if entry.config is None:
            self.latest[new] = self.latest[last]
            self.parent[new] = self.parent[last]
            self.base[new] = self.base[last]
        else:
            self.configs[new] = entry.config
            self.parent[new] = self.latest[last]
            self.latest[new] = new
            self.config_entry[i] = new
            self.base[new] = self.covering_commit(i)

    def covering_commit(self, i):
        """Return the last commit, up to the leader's term, that covers its commit index. The default is the root."""
        n = max(self.commit_index[i], 1)
        term = max((t for t in self.Term if t <= self.current_term[i] and self.committed[t] >= n), default=0)
        return self.EntryId(term=term, position=self.committed[term] - 1)

    def sync(self, i):
        """Also record that a leader holds its term log."""
        super().sync(i)
        if self.role[i] == Role.LEADER:
            self.held[i][self.current_term[i]] = len(self.log[i])

    def replace_suffix(self, j, n, entries):
        """Also record that the log is now a prefix of the current term log."""
        self.source[j] = self.current_term[j]
        super().replace_suffix(j, n, entries)

    def load_config(self, i):
        """Also record the entry that has the configuration."""
        super().load_config(i)
        self.config_entry[i] = self.latest[last_entry(self, i)]

    def acknowledge(self, m, n):
        """Also record that the follower holds the term log up to index n."""
        super().acknowledge(m, n)
        self.held[m.dst][m.term] = max(self.held[m.dst][m.term], n)

    def commit(self, i, n):
        """Also record the commit."""
        super().commit(i, n)
        new = self.EntryId(term=self.current_term[i], position=n - 1)
        self.is_commit[new] = True
        self.replicas[new] = {j for j in self.Server if self.durable_index(i, j) >= n}
        self.committed_with[new] = last_entry(self, i)
        for e in self.EntryId:
            if precedes(e, new) and (self.next_commit[e] is None or precedes(new, self.next_commit[e])):
                self.next_commit[e] = new

    def begin_read(self, i):
        """The leader saves its commit index for a new read."""
        super().begin_read(i)
        # Every later winner lacks the entry that the leader has yet to create.
        self.deposed_in[i] = self.lost_in[self.EntryId(term=self.current_term[i], position=len(self.log[i]))]
