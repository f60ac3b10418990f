"""Election and high watermark in KRaft, from Kafka's KIP-595 (A Raft Protocol for the Metadata Quorum)."""

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class KRaft(Model):
    voters = Param(3, minimum=2)
    max_epoch = Bound(2, minimum=1)
    max_log = Bound(1, minimum=1)
    Voter = Node(voters)
    Epoch = Int(0, max_epoch)
    Offset = Int(0, max_log)
    Vote = Message(src=Voter, epoch=Epoch, last_epoch=Epoch, end=Offset)
    VoteGranted = Message(src=Voter, dst=Voter, epoch=Epoch)
    BeginQuorumEpoch = Message(src=Voter, epoch=Epoch)
    Fetch = Message(src=Voter, dst=Voter, epoch=Epoch, last_epoch=Epoch, offset=Offset)
    Records = Message(fetch=Fetch, record=Epoch)
    Diverging = Message(fetch=Fetch, epoch=Epoch, end=Offset)
    network = Network(Vote, VoteGranted, BeginQuorumEpoch, Fetch, Records, Diverging)

    epoch = Map(Voter, Epoch, init=0)
    voted = Map(Voter, Voter | None, init=None)
    leader = Map(Voter, Voter | None, init=None)
    votes = Map(Voter, Set(Voter), init=set())
    log = Map(Voter, Seq(Epoch, max_log), init=())  # a record is represented by its epoch
    fetched = Map(Voter, Map(Voter, Offset), init=0)
    high_watermark = Map(Voter, Offset, init=0)

    def position(self, v):
        return (self.log[v][-1] if self.log[v] else 0, len(self.log[v]))

    def observe(self, v, epoch):
        if epoch > self.epoch[v]:
            self.epoch[v], self.voted[v], self.leader[v] = epoch, None, None
            self.votes[v], self.fetched[v] = set(), dict.fromkeys(self.Voter, 0)

    @action(v=Voter)
    def become_candidate(self, v):
        within(self.epoch[v] < self.max_epoch)
        self.observe(v, self.epoch[v] + 1)
        self.voted[v] = v
        last_epoch, end = self.position(v)
        self.network.send(self.Vote(src=v, epoch=self.epoch[v], last_epoch=last_epoch, end=end))

    @receive(Vote, v=Voter)
    def on_vote(self, m, v):
        self.observe(v, m.epoch)
        undecided = m.epoch == self.epoch[v] and self.voted[v] is None and self.leader[v] is None
        if undecided and (m.last_epoch, m.end) >= self.position(v):
            self.voted[v] = m.src
            self.network.send(self.VoteGranted(src=v, dst=m.src, epoch=m.epoch))

    @receive(VoteGranted)
    def on_vote_granted(self, m):
        require(m.epoch == self.epoch[m.dst] and self.leader[m.dst] is None)
        self.votes[m.dst].add(m.src)
        if 2 * (len(self.votes[m.dst]) + 1) > self.voters:
            self.leader[m.dst] = m.dst
            self.network.send(self.BeginQuorumEpoch(src=m.dst, epoch=m.epoch))

    @receive(BeginQuorumEpoch, v=Voter)
    def on_begin_quorum_epoch(self, m, v):
        require(m.epoch >= self.epoch[v] and m.src != v)
        self.observe(v, m.epoch)
        self.leader[v] = m.src

    @action(v=Voter)
    def append(self, v):
        require(self.leader[v] == v)
        within(len(self.log[v]) < self.max_log)
        self.log[v].append(self.epoch[v])

    @action(v=Voter, leader=Voter)
    def fetch(self, v, leader):
        require(self.leader[v] == leader and leader != v)
        last_epoch, offset = self.position(v)
        self.network.send(self.Fetch(src=v, dst=leader, epoch=self.epoch[v], last_epoch=last_epoch, offset=offset))

    @receive(Fetch)
    def on_fetch(self, m):
        require(self.leader[m.dst] == m.dst and m.epoch == self.epoch[m.dst])
        end = sum(epoch <= m.last_epoch for epoch in self.log[m.dst])
        common = self.log[m.dst][end - 1] if end > 0 else 0
        if common != m.last_epoch or end < m.offset:
            self.network.send(self.Diverging(fetch=m, epoch=common, end=end))
            return
        self.fetched[m.dst][m.src] = max(self.fetched[m.dst][m.src], m.offset)
        if m.last_epoch == m.epoch and 2 * (1 + sum(n >= m.offset for n in self.fetched[m.dst].values())) > self.voters:
            self.high_watermark[m.dst] = max(self.high_watermark[m.dst], m.offset)
        if m.offset < len(self.log[m.dst]):
            self.network.send(self.Records(fetch=m, record=self.log[m.dst][m.offset]))

    @receive(Records | Diverging)
    def on_fetch_response(self, m):
        v = m.fetch.src
        require(m.fetch.epoch == self.epoch[v] and (m.fetch.last_epoch, m.fetch.offset) == self.position(v))
        if isinstance(m, self.Records):
            self.log[v].append(m.record)
        else:
            self.log[v] = self.log[v][: min(m.end, sum(epoch <= m.epoch for epoch in self.log[v]))]

    @invariant
    def leaders_hold_committed_records(self):
        """A leader has every record below the high watermark of a voter in the same or an earlier epoch."""
        return all(
            self.log[a][:mark] == self.log[b][:mark] or self.leader[a] != a or self.epoch[a] < self.epoch[b]
            for a in self.Voter
            for b, mark in self.high_watermark.items()
        )

    @reachable
    def commit_after_failover(self):
        return any(self.high_watermark[v] > 0 and self.log[v][0] > 1 for v in self.Voter)
