"""etcd's raft, by a second text: plain functions on tuples that share nothing with the model, searched with a set."""

import gzip
from collections import namedtuple
from itertools import combinations
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.conformance.event import Diverges
from quorate.analyses.conformance.logs.reader import LogReader
from quorate.analyses.conformance.logs.trace_validation import Conforms, follow
from quorate.language.loading.finder import find_model
from quorate_models.etcd_log import EtcdLog

Server = namedtuple("Server", "term vote role votes log commit applied config match")
"""A log is a tuple of (term, config or None), a config a pair of sets: the voters, and the outgoing ones."""


class Text:
    """The protocol as functions. With `hasty` a server campaigns whatever it has not applied."""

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
        """A server that follows in this term, and forgets its vote if it is a new one."""
        vote = None if term > server.term else server.vote
        return server._replace(term=term, vote=vote, role="follower", votes=frozenset(), match=(0,) * len(self.all))

    @staticmethod
    def wins(config, group):
        return all(2 * len(part & group) > len(part) for part in config if part)

    def poll(self, server):
        return server._replace(role="leader", votes=frozenset()) if self.wins(server.config, server.votes) else server

    def candidate(self, i, server):
        """The world after a server campaigns; None beyond the last term."""
        if server.term == self.terms:
            return None
        new = self.follower(server, server.term + 1)
        return self.poll(new._replace(vote=i, role="candidate", votes=frozenset([i])))

    def ready(self, i, server):
        late = [change for _, change in server.log[server.applied : server.commit] if change]
        return i in server.config[0] | server.config[1] and (self.hasty or not late)

    def steps(self, world):
        """The next worlds, as often as there are steps; None for one that a bound cuts."""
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
        """A request, and each change that may follow the last one."""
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
        """The worlds after i asks j for its vote: the answer lost, and the answer heard."""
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
        """The worlds after leader i reaches j: with its entries up to some index, with a snapshot, or with the wish
        that j takes over."""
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
    """Distinct, generated, cut and depth; or the number of states on a shortest path to two leaders of one term."""
    level = list(text.starts())
    seen, generated, cut, depth = set(level), len(level), 0, 0
    while level:
        depth += 1
        found = []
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
                    found.append(new)
        level = found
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
def test_a_second_text_has_the_same_states(bounds):
    result = check(find_model("etcd-raft")(**bounds))
    assert result.verdict.name == "holds within bounds"
    second = search(Text(*bounds.values()))
    assert {name: getattr(result.states, name) for name in second} == second


LOGS = Path(__file__).parent / "etcd"


def judged(name, without="no such line"):
    """The answer of the model to a log."""
    with gzip.open(LOGS / f"{name}.ndjson.gz", "rt") as lines:
        events = LogReader(EtcdLog(), (line for line in lines if without not in line), name)
        return follow(EtcdLog.model, events, hidden=EtcdLog.hidden)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "events"), [pytest.param("example", 840, marks=pytest.mark.full), ("joint", 809)])
def test_a_log_of_the_library_is_a_behaviour(name, events):
    answer = judged(name)
    assert isinstance(answer, Conforms)
    assert answer.events == events


@pytest.mark.slow
def test_a_leader_without_votes_is_none():
    answer = judged("joint", without='"ReceiveRequestVoteRequest"')
    assert isinstance(answer, Diverges)
    assert '"BecomeLeader"' in answer.event.text


@FULL
def test_who_campaigns_with_old_voters_is_found_in_the_log():
    """The bug of issue 7280, in the library itself: a program may still apply changes later than it says."""
    answer = judged("late")
    assert isinstance(answer, Diverges)
    assert (answer.event.action, answer.event.line) == ("time_out", 1210)
