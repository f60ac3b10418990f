"""Heartbeats and election timeouts (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm",
extended version, 2014, section 5.6).
"""

from __future__ import annotations

from quorate import Map, Model, Node, Param, Timer, action, invariant, require


class Heartbeats(Model):
    """A healthy leader sends heartbeats, and a follower that receives none before its timeout starts an election.

    Raft requires broadcastTime << electionTimeout. Here a heartbeat is sent every `beat` ticks and takes up to
    `broadcast` ticks, so a follower whose timeout exceeds their sum never challenges the leader. A shorter timeout can
    depose the leader, but never yields two leaders in one term: voting prevents that, whatever the message delays.
    """

    idea = "Probabilistic models"

    followers = Param(2, minimum=1, maximum=4, doc="number of followers")
    beat = Param(2, minimum=1, maximum=20, doc="ticks between two heartbeats")
    broadcast = Param(1, minimum=0, maximum=20, doc="ticks that a heartbeat takes at most")
    timeout = Param(
        4, minimum=1, maximum=40, doc="ticks without a heartbeat after which a follower becomes a candidate"
    )

    F = Node(followers)

    next_beat = Timer(beat, init=0)
    # The heartbeat in transit to each follower; a later one cannot overtake it and adds no information
    on_its_way = Map(F, Timer(broadcast), init=None)
    patience = Map(F, Timer(timeout), init=timeout)
    # Votes in the next term
    voted_for = Map(F, F | None, init=None)

    @action()
    def send(self):
        """The leader sends a heartbeat to every follower."""
        require(self.next_beat == 0)
        self.next_beat = self.beat
        for f in self.F:
            if self.on_its_way[f] is None:
                self.on_its_way[f] = self.broadcast

    @action(f=F)
    def hear(self, f):
        """A follower receives a heartbeat, at most `broadcast` ticks after it was sent."""
        require(self.on_its_way[f] is not None)
        self.on_its_way[f] = None
        if self.voted_for[f] is None:
            self.patience[f] = self.timeout

    @action(f=F)
    def stand(self, f):
        """A follower times out and starts an election."""
        require(self.patience[f] == 0)
        self.patience[f] = None
        self.voted_for[f] = f

    @action(f=F, g=F)
    def vote(self, f, g):
        """A follower that has not voted in the new term votes for a candidate (section 5.2)."""
        require(self.voted_for[g] == g and self.voted_for[f] is None)
        self.patience[f] = None
        self.voted_for[f] = g

    @invariant
    def leader_stays(self):
        """No follower starts an election against the healthy leader."""
        return all(self.voted_for[f] != f for f in self.F)

    @invariant
    def one_leader_a_term(self):
        """At most one candidate has votes from a majority of all servers, counting the old leader (section 5.2)."""
        return all(f == g or not (self.is_chosen(f) and self.is_chosen(g)) for f in self.F for g in self.F)

    def is_chosen(self, f):
        """Return whether a majority of all servers has voted for f."""
        return 2 * sum(1 for g in self.F if self.voted_for[g] == f) > self.followers + 1
