"""Kafka replication, compared with an independent reference implementation.

The reference uses integer leader epochs and normalizes them to ranks, because only their order matters.
"""

from collections import namedtuple
from itertools import combinations

import pytest

from quorate import check
from quorate.language.loading.finder import find_model

Broker = namedtuple("Broker", "sessions follows epoch log known mark seen")
"""A broker's restart count, leader and leader epoch, log, ISR and high watermark (as known to it when it leads), and
last fetch as (epoch, log end)."""
World = namedtuple("World", "leader epoch isr elr request acked brokers")


def ranked(world):
    """Return the state with each epoch replaced by its rank."""
    used = {world.epoch, *world.acked}
    for b in world.brokers:
        used |= {b.epoch, *b.log, b.seen[0]}
    rank = {epoch: place for place, epoch in enumerate(sorted(used))}

    def ranks(log):
        return tuple(map(rank.get, log))

    brokers = tuple(
        b._replace(epoch=rank[b.epoch], log=ranks(b.log), seen=(rank[b.seen[0]], b.seen[1])) for b in world.brokers
    )
    return world._replace(epoch=rank[world.epoch], acked=ranks(world.acked), brokers=brokers)


class Text:
    """A reference implementation on tuples. With `trusting`, any broker that once caught up may join the ISR. With
    `last_stays`, the last replica never leaves it."""

    def __init__(self, replicas, enough, records, losses, *, trusting=False, last_stays=False):
        self.all, self.enough, self.records, self.losses = frozenset(range(replicas)), enough, records, losses
        self.trusting, self.last_stays = trusting, last_stays

    def starts(self):
        for size in range(self.enough, len(self.all) + 1):
            for isr in map(frozenset, combinations(sorted(self.all), size)):
                for first in isr:
                    brokers = [Broker(0, first, 0, (), frozenset(), 0, (0, 0)) for _ in self.all]
                    brokers[first] = brokers[first]._replace(known=isr)
                    yield World(first, 0, isr, frozenset(), None, (), tuple(brokers))

    def put(self, world, number, **changes):
        brokers = list(world.brokers)
        brokers[number] = brokers[number]._replace(**changes)
        return world._replace(brokers=tuple(brokers))

    def follow(self, world, number, leader, epoch, known=frozenset()):
        return self.put(world, number, follows=leader, epoch=epoch, known=known, mark=0)

    def with_isr(self, world, isr, lost=frozenset()):
        if self.last_stays:
            return world._replace(isr=isr or world.isr, request=None)
        spare = (world.isr | world.elr) - isr - lost if len(isr) < self.enough else frozenset()
        return world._replace(isr=isr, elr=spare, request=None)

    def without(self, world, number, lost=frozenset()):
        if number in world.isr or number in world.elr:
            world = self.with_isr(world, world.isr - {number}, lost)
        return world._replace(leader=None) if world.leader == number else world

    def end(self, world, leader, number):
        if number == leader:
            return len(world.brokers[leader].log)
        epoch, end = world.brokers[number].seen
        return end if epoch == world.brokers[leader].epoch else 0

    def advanced(self, world, leader):
        """Advance the leader's high watermark and acknowledge the records below it."""
        me = world.brokers[leader]
        if len(me.known) < self.enough:
            return world
        waits_for = me.known | ({world.request[1]} if world.request and world.request[0] == leader else set())
        mark = max(me.mark, min(self.end(world, leader, other) for other in waits_for))
        world = self.put(world, leader, mark=mark)
        return world._replace(acked=me.log[:mark]) if me.mark < mark > len(world.acked) else world

    def steps(self, world):
        """Yield one successor per transition."""
        for b, me in enumerate(world.brokers):
            if b in world.isr:
                yield self.without(world, b)
            if sum(other.sessions for other in world.brokers) < self.losses:
                fresh = self.without(self.put(world, b, log=(), sessions=me.sessions + 1), b, frozenset([b]))
                yield self.follow(fresh, b, fresh.leader, fresh.epoch)
            if world.leader is None and b in (world.isr or world.elr):
                new = world if world.isr else self.with_isr(world, frozenset([b]))
                new = new._replace(leader=b, epoch=world.epoch + 1)
                yield self.follow(new, b, b, new.epoch, new.isr)
            if world.leader == b and me.known != world.isr:
                yield self.advanced(self.put(world, b, known=world.isr), b)
            if me.follows == b and len(me.known) >= self.enough and len(me.log) < self.records:
                yield self.advanced(self.put(world, b, log=(*me.log, me.epoch)), b)
            for c, other in enumerate(world.brokers):
                if other.follows == c and other.epoch > me.epoch:
                    yield self.follow(world, b, c, other.epoch)
                if b != c and other.follows == c == me.follows and other.epoch == me.epoch:
                    yield self.fetched(world, b, c)
        if world.request:
            leader, joins, session = world.request
            if self.trusting or world.brokers[joins].sessions == session:
                new = self.with_isr(world, world.isr | {joins})
                yield self.put(new, leader, known=new.isr)
            else:
                yield world._replace(request=None)

    def fetched(self, world, b, leader):
        mine, theirs = world.brokers[b].log, world.brokers[leader].log
        if mine != theirs[: len(mine)]:
            while mine != theirs[: len(mine)]:
                mine = mine[:-1]
            return self.put(world, b, log=mine)
        epoch = world.brokers[leader].epoch
        world = self.advanced(self.put(world, b, seen=(epoch, len(mine))), leader)
        caught_up = len(mine) >= max(world.brokers[leader].mark, len([e for e in theirs if e < epoch]))
        heard = world.leader == leader and world.brokers[leader].known == world.isr and not world.request
        if caught_up and heard and b not in world.isr:
            world = world._replace(request=(leader, b, world.brokers[b].sessions))
        return self.put(world, b, log=theirs[: len(mine) + 1])


def search(text):
    """Return the state counts and depth, or the number of states in a shortest trace that loses an acked record."""
    level = list(text.starts())
    seen, generated, depth = set(level), len(level), 0
    while level:
        depth += 1
        next_level = []
        for world in level:
            if world.leader is not None and world.brokers[world.leader].log[: len(world.acked)] != world.acked:
                return depth
            for new in map(ranked, text.steps(world)):
                generated += 1
                if new not in seen:
                    seen.add(new)
                    next_level.append(new)
        level = next_level
    return {"distinct": len(seen), "generated": generated, "depth": depth}


FULL = pytest.mark.full


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "bounds",
    [
        {"replicas": 2, "min_isr": 1, "records": 1, "losses": 0},
        {"replicas": 2, "min_isr": 2, "records": 1, "losses": 1},
        pytest.param({"replicas": 2, "min_isr": 2, "records": 2, "losses": 1}, marks=FULL),
    ],
    ids=str,
)
def test_state_counts_match_reference(bounds):
    result = check(find_model("kafka")(**bounds), strategy="exact")
    assert result.verdict.name == "holds"
    reference = search(Text(*bounds.values()))
    assert {name: getattr(result.states, name) for name in reference} == reference


@pytest.mark.slow
def test_reference_trace_length_for_last_replica_standing():
    assert search(Text(3, 2, 1, 1, last_stays=True)) == 7


@FULL
def test_reference_trace_length_for_leader_with_lost_log():
    assert search(Text(3, 2, 1, 1, trusting=True)) == 10
