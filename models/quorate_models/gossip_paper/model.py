"""Anti-entropy as in Demers et al., "Epidemic Algorithms for Replicated Database Maintenance" (1987).

Names and section numbers are the paper's. As there, the database has a single key, because the algorithm treats each
key separately (1.1). The paper's ResolveDifference is atomic. Here it is a request and a reply, and each action and
handler is one atomic step.
"""

from __future__ import annotations

from enum import Enum

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Set,
    Var,
    action,
    eventually_always,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
)


class GossipPaper(Model):
    """Anti-entropy by push, pull or push-pull: messages are delayed, reordered, duplicated or lost."""

    idea = "Gossip"

    class Mode(Enum):
        """The three designs of ResolveDifference (section 1.3)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    sites = Param(3, minimum=2, doc="sites, each with a copy of the database")
    values = Param(2, minimum=1, doc="different values that clients write")
    mode = Param(Mode.PUSH_PULL, doc="whether the caller sends its entry, fetches its partner's, or both")
    max_time = Bound(2, minimum=1, doc="highest timestamp, which also limits the number of updates")
    fair_loss = Param(True, doc="the network can lose messages forever")

    Site = Node(sites)
    Value = Node(values)
    Time = Int(0, max_time)
    # A value and its timestamp. None is the paper's NIL.
    Entry = Record(v=Value | None, t=Time)

    # Each site's copy of the database. It is on disk, so a restart changes nothing, and an injected crash keeps it.
    value_of = Map(Site, Entry, init=Entry(v=None, t=0), durable=True)
    # The values that clients have written at each time, and the update with the highest timestamp. No site has these.
    updates = Map(Time, Set(Value), init=set())
    newest = Var(Entry, init=Entry(v=None, t=0))

    # A pull needs only the timestamp of the caller's entry.
    Request = Message(src=Site, dst=Site, entry=Entry)
    Reply = Message(src=Site, dst=Site, entry=Entry)
    # List every message type here, so that the proof in `lemmas.py` can lose it too.
    Packet = Request | Reply
    # Under fair loss, a message that is sent again and again eventually arrives. Any other may be lost.
    network = Network(Packet, loss=fair_loss)

    # -- Updates

    @action(s=Site, v=Value, now=Time)
    def update(self, s, v, now):
        """A client writes a value at any site (1.1). Clocks are skewed, so a later update may have a lower time."""
        require(self.is_unique(now) and self.is_ahead(s, now))
        self.value_of[s] = self.Entry(v, now)
        self.updates[now].add(v)
        if now > self.newest.t:
            self.newest = self.Entry(v, now)

    def is_unique(self, now):
        """Return whether no update has this timestamp. The paper's Now returns globally unique ones (1.1)."""
        return not self.updates[now]

    def is_ahead(self, s, now):
        """Return whether a timestamp exceeds the one that s stores. With skewed clocks, a site must ensure this."""
        return now > self.value_of[s].t

    # -- Anti-entropy

    # The paper's sites choose partners at random, so each calls every other again and again. Fairness states that.
    @action(s=Site, partner=Site, fair="weak", fair_per=("s", "partner"))
    def anti_entropy(self, s, partner):
        """A site periodically sends its entry to some other site (1.3)."""
        require(partner != s)
        self.network.send(self.Request(s, partner, self.value_of[s]))

    @receive(Request, fair="weak", fair_per=("m",))
    def resolve_difference(self, m):
        """The partner takes the caller's entry if that is newer (push), or returns its own newer one (pull) (1.3)."""
        if self.mode != self.Mode.PULL:
            self.merge(m.dst, m.entry)
        if self.mode != self.Mode.PUSH and m.entry.t < self.value_of[m.dst].t:
            self.network.send(self.Reply(m.dst, m.src, self.value_of[m.dst]))

    @receive(Reply, fair="weak", fair_per=("m",))
    def on_reply(self, m):
        """The caller compares again, because its entry may have changed since the request (1.3)."""
        self.merge(m.dst, m.entry)

    def merge(self, s, entry):
        """Replace the entry of s with one that has a larger timestamp (1.3)."""
        if entry.t > self.value_of[s].t:
            self.value_of[s] = entry

    # -- Properties

    def was_written(self, entry):
        """Return whether an entry is the initial one, or a client wrote it."""
        return entry.t == 0 if entry.v is None else entry.v in self.updates[entry.t]

    @invariant
    def no_invented_value(self):
        """A site stores only a value that a client wrote, with the timestamp of that update."""
        return all(self.was_written(self.value_of[s]) for s in self.Site)

    @step_invariant
    def timestamps_never_decrease(self, after):
        """No site replaces its entry with an older one."""
        return all(after.value_of[s].t >= self.value_of[s].t for s in self.Site)

    @eventually_always
    def convergence(self):
        """Once updates stop, all sites eventually store the same entry, which is the newest update (1.1)."""
        return all(self.value_of[s] == self.newest for s in self.Site)

    @reachable
    def update_reaches_all(self):
        """In some run, the update with the highest timestamp reaches every site."""
        return all(self.value_of[s].t == self.max_time for s in self.Site)
