"""The etcd-raft model, compared with an independent reference implementation and with logs of the real library."""

import gzip
from collections import namedtuple
from itertools import combinations
from pathlib import Path

import pytest

from quorate import check
from quorate.extensions.conformance.event import ConformanceFailure
from quorate.extensions.logs.reader import LogReader
from quorate.extensions.logs.trace_validation import ConformingLog, validate_log
from quorate.language.loading.finder import find_model
from quorate_models.etcd_log import EtcdLog

Server = namedtuple("Server", "term vote role votes log commit applied config match")
"""A log is a tuple of (term, config or None). A config is a pair of sets: the voters and the outgoing voters."""


class Text:
    """A reference implementation on tuples. With `hasty`, a server campaigns despite unapplied config changes."""

    def __init__(self, servers, members, terms, crashes, entries, *, hasty=False):
        self.all, self.members, self.hasty = range(servers), members, hasty
        self.terms, self.crashes, self.entries = terms, crashes, entries
        self.groups = [frozenset(g) for n in range(1, servers + 1) for g in combinations(self.all, n)]

    def starts(self):
        first = Server(0, None, "follower", frozenset(), (), 0, 0, (frozenset(), frozenset()), (0,) * len(self.all))
        for group in self.groups:
            if len(group) == self.members:
                member = first._replace(config=(group, frozenset()))
                yield tuple(member if i in group else first for i in self.all), 0

    def follower(self, server, term):
        """Return the server as a follower in `term`, with its vote cleared if the term is new."""
        vote = None if term > server.term else server.vote
        return server._replace(term=term, vote=vote, role="follower", votes=frozenset(), match=(0,) * len(self.all))

    @staticmethod
    def wins(config, group):
        return all(2 * len(part & group) > len(part) for part in config if part)

    def poll(self, server):
        return server._replace(role="leader", votes=frozenset()) if self.wins(server.config, server.votes) else server

    def candidate(self, i, server):
        """Return the server after it starts a campaign, or None if that exceeds the term bound."""
        if server.term == self.terms:
            return None
        new = self.follower(server, server.term + 1)
        return self.poll(new._replace(vote=i, role="candidate", votes=frozenset([i])))

    def ready(self, i, server):
        late = [change for _, change in server.log[server.applied : server.commit] if change]
        return i in server.config[0] | server.config[1] and (self.hasty or not late)

    def steps(self, world):
        """Yield one successor per transition, or None for a transition that a bound prunes."""
        servers, crashed = world

        def put(changed):
            if None in changed.values():
                return None
            return tuple(changed.get(k, servers[k]) for k in self.all), crashed

        for i, me in enumerate(servers):
            if me.role != "leader" and self.ready(i, me):
                yield put({i: self.candidate(i, me)})
            if crashed < self.crashes:
                yield put({i: self.follower(me, me.term)})[0], crashed + 1
            reach = (me.config[0] | me.config[1]) - {i}
            if me.role == "candidate":
                for j in reach - me.votes:
                    yield from map(put, self.asked(i, j, me, servers[j]))
            unapplied = [at for at in range(me.applied, me.commit) if me.log[at][1]]
            if unapplied:
                yield put({i: me._replace(config=me.log[unapplied[0]][1], applied=unapplied[0] + 1)})
            if me.role == "leader":
                for change in self.proposals(me):
                    full = len(me.log) == self.entries
                    yield None if full else put({i: me._replace(log=(*me.log, (me.term, change)))})
                for n in range(me.commit + 1, len(me.log) + 1):
                    having = {j for j in self.all if j == i or me.match[j] >= n}
                    if me.log[n - 1][0] == me.term and self.wins(me.config, having):
                        yield put({i: me._replace(commit=n)})
                for j, other in enumerate(servers):
                    if j != i and other.term <= me.term:
                        yield from map(put, self.told(i, j, me, other))

    def proposals(self, me):
        """Yield None for a client request, then each config change that is currently allowed."""
        yield None
        now, outgoing = me.config
        if any(change for _, change in me.log[me.applied :]):
            return
        if outgoing:
            yield now, frozenset()
            return
        for group in self.groups:
            if group != now:
                yield group, (now if len(group ^ now) > 1 else frozenset())

    def asked(self, i, j, me, other):
        """Yield the updates after i requests j's vote: first with the reply lost, then with it delivered."""
        if me.term > other.term:
            other = self.follower(other, me.term)
        last = [(s.log[-1][0] if s.log else 0, len(s.log)) for s in (me, other)]
        granted = other.term == me.term and other.vote in (None, i) and last[0] >= last[1]
        if granted:
            other = other._replace(vote=i)
        yield {j: other}
        if other.term > me.term:
            me = self.follower(me, other.term)
        yield {i: self.poll(me._replace(votes=me.votes | {j})) if granted else me, j: other}

    def told(self, i, j, me, other):
        """Yield the updates after leader i sends j a log prefix, a snapshot or a leadership transfer."""
        votes = j in me.config[0] | me.config[1]
        if votes and other.term == me.term and me.match[j] == len(me.log) and self.ready(j, other):
            yield {j: self.candidate(j, other)}
        new = self.follower(other, me.term)
        for n in range(len(me.log) + 1):
            heard = {i: me._replace(match=tuple(max(m, n) if k == j else m for k, m in enumerate(me.match)))}
            log = other.log if other.log[:n] == me.log[:n] else me.log[:n]
            yield heard | {j: new._replace(log=log, commit=max(other.commit, min(n, me.commit)))}
            if other.commit < n <= me.commit and not any(change for _, change in me.log[me.applied : n]):
                taken = new._replace(commit=n)
                if log != other.log:
                    for at, (_, change) in enumerate(log):
                        taken = taken._replace(config=change, applied=at + 1) if change else taken
                yield heard | {j: taken._replace(log=log)}


def search(text):
    """Return the state counts and depth, or the number of states in a shortest trace to two leaders in one term."""
    level = list(text.starts())
    seen, generated, cut, depth = set(level), len(level), 0, 0
    while level:
        depth += 1
        next_level = []
        for world in level:
            terms = [server.term for server in world[0] if server.role == "leader"]
            if len(terms) > len(set(terms)):
                return depth
            for new in text.steps(world):
                if new is None:
                    cut += 1
                    continue
                generated += 1
                if new not in seen:
                    seen.add(new)
                    next_level.append(new)
        level = next_level
    return {"distinct": len(seen), "generated": generated, "cut": cut, "depth": depth}


FULL = pytest.mark.full


@pytest.mark.parametrize(
    "bounds",
    [
        {"servers": 2, "members": 1, "max_term": 2, "crashes": 1, "max_log": 2},
        pytest.param({"servers": 3, "members": 2, "max_term": 2, "crashes": 1, "max_log": 1}, marks=FULL),
        pytest.param({"servers": 3, "members": 3, "max_term": 1, "crashes": 0, "max_log": 2}, marks=FULL),
        pytest.param({"servers": 2, "members": 2, "max_term": 2, "crashes": 1, "max_log": 3}, marks=FULL),
    ],
    ids=str,
)
def test_state_counts_match_reference(bounds):
    result = check(find_model("etcd-raft")(**bounds), strategy="exact")
    assert result.verdict.name == "holds within bounds"
    reference = search(Text(*bounds.values()))
    assert {name: getattr(result.states, name) for name in reference} == reference


LOGS = Path(__file__).parent / "etcd"


def judged(name, without="no such line"):
    """Validate a recorded log against the model, omitting the lines that contain `without`."""
    with gzip.open(LOGS / f"{name}.ndjson.gz", "rt") as lines:
        events = LogReader(EtcdLog(), (line for line in lines if without not in line), name)
        return validate_log(EtcdLog.model, events, hidden=EtcdLog.hidden)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "events"), [pytest.param("example", 840, marks=pytest.mark.full), ("joint", 809)])
def test_recorded_etcd_log_conforms(name, events):
    answer = judged(name)
    assert isinstance(answer, ConformingLog)
    assert answer.event_count == events


@pytest.mark.slow
def test_log_without_vote_requests_diverges():
    answer = judged("joint", without='"ReceiveRequestVoteRequest"')
    assert isinstance(answer, ConformanceFailure)
    assert '"BecomeLeader"' in answer.event.text


@FULL
def test_campaign_with_stale_config_diverges():
    """Reproduces etcd issue 7280 in the real library: an application can apply config changes later than it reports."""
    answer = judged("late")
    assert isinstance(answer, ConformanceFailure)
    assert (answer.event.action, answer.event.line) == ("time_out", 1210)
