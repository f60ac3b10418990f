"""Randomized election timeouts (Ongaro, "Consensus: Bridging Theory and Practice", 2014, sections 3.4 and 9.3)."""

from __future__ import annotations

from quorate import (
    Bound,
    Int,
    Map,
    Model,
    Node,
    Option,
    Param,
    Random,
    Set,
    Timer,
    action,
    chance,
    expected,
    init,
    invariant,
    reachable,
    require,
    within,
)


class ElectionTimeouts(Model):
    """After the leader crashes, each server waits for a random timeout, then becomes a candidate and requests votes.

    If two servers time out before hearing from each other, the vote may split and both wait again. A wider timeout
    range makes splits rarer but waits longer. `quorate chance` computes the expected time without a leader.
    """

    idea = "Probabilistic models"

    servers = Param(3, minimum=3, maximum=5, doc="servers in the cluster, of which the leader has crashed")
    broadcast = Param(1, minimum=1, maximum=20, doc="ticks until a request for votes is answered")
    least = Param(3, minimum=1, maximum=40, doc="the shortest timeout, in ticks")
    spread = Param(3, minimum=0, maximum=40, doc="maximum random extension of a timeout, in ticks")
    ahead = Bound(8, minimum=1, maximum=60, doc="maximum difference between two servers' terms")

    S = Node(servers - 1, symmetric=False)
    Wait = Int(least, least + spread)

    patience = Map(S, Timer(least + spread), init=...)
    # Relative to the lowest current term
    term = Map(S, Int(0, ahead + 1), init=0)
    voted_for = Map(S, S | None, init=None)
    asking = Map(S, Timer(broadcast), init=None)
    asked = Map(S, Set(S), init=set())
    votes = Map(S, Int(0, servers - 1), init=0)
    leader = Option(S, init=None)

    @init(waits=Random(Map(S, Wait)))
    def crashed(self, waits):
        """All servers start their election timers together, at the leader's last heartbeat."""
        for i in self.S:
            self.patience[i] = waits[i]

    @action(i=S, wait=Random(Wait))
    def stand(self, i, wait):
        """A server times out, increments its term, votes for itself, and requests votes (section 3.4)."""
        require(self.leader is None and self.patience[i] == 0)
        self.patience[i] = wait
        self.term[i] += 1
        self.voted_for[i] = i
        self.votes[i] = 1
        self.asking[i] = self.broadcast
        self.asked[i] = {j for j in self.S if j != i}
        self.count_from_lowest()

    @action(i=S, j=S, wait=Random(Wait))
    def answer(self, i, j, wait):
        """Server j receives i's request; if it can still vote in that term, it votes and resets its timer (3.4)."""
        require(self.leader is None and self.asking[i] == 0 and j in self.asked[i])
        self.asked[i].discard(j)
        if len(self.asked[i]) == 0:
            self.asking[i] = None
        if self.term[j] < self.term[i] or (self.term[j] == self.term[i] and self.voted_for[j] is None):
            self.term[j] = self.term[i]
            self.voted_for[j] = i
            self.asking[j] = None
            self.asked[j] = set()
            self.votes[j] = 0
            self.patience[j] = wait
            self.votes[i] += 1
            if 2 * self.votes[i] > self.servers:
                self.leader = i
        self.count_from_lowest()

    def count_from_lowest(self):
        """Shift all terms so that the lowest is 0; only their differences matter."""
        low = min(self.term[i] for i in self.S)
        within(all(self.term[i] - low <= self.ahead for i in self.S))
        for i in self.S:
            self.term[i] -= low

    @invariant
    def leader_has_a_majority(self):
        """A leader has votes from a majority of all servers, counting the crashed one."""
        return self.leader is None or 2 * self.votes[self.leader] > self.servers

    @reachable
    def is_led(self):
        """A new leader is elected."""
        return self.leader is not None

    @chance
    def votes_are_split(self):
        """All servers are candidates in the same term, so none can win it."""
        return self.leader is None and all(self.voted_for[i] == i and self.term[i] == 0 for i in self.S)

    @expected(reward="tick")
    def has_leader(self):
        """A new leader is elected."""
        return self.leader is not None
