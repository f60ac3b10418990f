"""Each side condition of the covering search has a small model that gets a wrong result without it.

Each model states its expected exit code, and the exact search confirms it.
"""

from dataclasses import replace

import pytest
from covering_oracle import QUICK, assert_matches_exact, check_cover, verdicts

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Seq,
    Set,
    action,
    check,
    constraint,
    elements,
    init,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
    violates,
    with_faults,
    within,
)
from quorate.data.errors import InternalError, UsageError
from quorate.search.cover.search import CoveringSearch

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

HOLDS, VACUOUS, VIOLATED, ASSERTION, INCONCLUSIVE, ERROR = 0, 10, 12, 14, 20, 75
EXIT_CODES = {}
Peer = Node(2)
Bit = Int(0, 1)


def exits(code):
    """Register a model with its expected exit code."""

    def register(model):
        EXIT_CODES[model] = code
        return model

    return register


class Base(Model):
    """Two message types, and a flag that must stay false."""

    Ping = Message(n=Bit)
    Pong = Message(n=Bit)
    net = Network(Ping, Pong)
    phase = Int(0, 3, init=0)
    is_bad = Bool(init=False)

    @invariant
    def safe(self):
        return not self.is_bad


# -- monotone messages


class Chatter(Base):
    """Saturation would send both pings before any other step."""

    @action(n=Bit)
    def ping(self, n):
        self.net.send(self.Ping(n=n))


@exits(VIOLATED)
class ReadsAbsence(Chatter):
    @action
    def expire(self):
        self.is_bad = self.Ping(n=1) not in self.net


@exits(VIOLATED)
class ReadsMinimum(Chatter):
    @action
    def choose(self):
        self.is_bad = min((m.n for m in self.net.of(self.Ping)), default=0) == 1


@exits(VIOLATED)
class ReadsWithAny(Chatter):
    @action
    def expire(self):
        self.is_bad = not any(isinstance(m, self.Ping) and m.n == 1 for m in self.net)


@exits(VIOLATED)
class ReadsBeyondTypeTest(Chatter):
    """A type test in a disjunction does not restrict the read to that type."""

    @action
    def expire(self):
        self.is_bad = any(isinstance(m, self.Pong) or m.n == 1 for m in self.net)


@exits(VIOLATED)
class ReadsInElse(Chatter):
    @action
    def count(self):
        pings = 0
        for m in self.net:
            if isinstance(m, self.Pong):
                self.phase = 1
            else:
                pings += 1
        self.is_bad = pings == 1


@exits(VIOLATED)
class ReadsInInvariant(Chatter):
    @invariant
    def safe(self):
        return self.Ping(n=1) in self.net or self.Ping(n=0) not in self.net


@exits(ASSERTION)
class ReadsInAssert(Chatter):
    @receive(Base.Ping)
    def on_ping(self, m):
        assert self.Ping(n=1 - m.n) in self.net


@exits(VIOLATED)
class ReadsInWithin(Chatter):
    @action
    def expire(self):
        within(len(self.net) == 1)
        self.is_bad = True


@exits(HOLDS)
class ReadsInConstraint(Chatter):
    @constraint
    def is_quiet(self):
        return len(self.net) < 2


@exits(HOLDS)
class ReadsInGoal(Chatter):
    @reachable
    def has_one(self):
        return len(self.net) == 1


@exits(VIOLATED)
class ReadsLate(ReadsMinimum):
    """No message exists in the first hundred states."""

    clock = Int(0, 100, init=100)

    @action
    def tick(self):
        require(self.clock > 0)
        self.clock -= 1

    @action(n=Bit)
    def ping(self, n):
        require(self.clock == 0)
        self.net.send(self.Ping(n=n))


@exits(HOLDS)
class BagDeliversOnce(Base):
    net = Network(Base.Ping, duplicates=False, capacity=1)

    @action
    def ping(self):
        require(self.phase == 0)
        self.phase = 1
        self.net.send(self.Ping(n=0))

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = self.phase == 2
        self.phase = 2


@exits(VIOLATED)
class BagEmpties(BagDeliversOnce):
    @invariant
    def safe(self):
        return len(self.net) == min(self.phase, 1)


@exits(VIOLATED)
class WideMessage(Base):
    """The engine's code for a message has one word."""

    Wide = Message(low=Int(0, 2**31 - 1), high=Int(0, 2**31 - 1))
    net = Network(Wide, capacity=1)

    @action
    def post(self):
        self.net.send(self.Wide(low=1 << 30, high=1 << 30))

    @receive(Wide)
    def on_wide(self, m):
        self.is_bad = m.low == m.high == 1 << 30


# -- capacities


@exits(ERROR)
class Overflows(Chatter):
    """Neither ping has an effect, but each takes a slot."""

    net = Network(Base.Ping, Base.Pong, capacity=1)


@exits(HOLDS)
class FillsExactly(Chatter):
    net = Network(Base.Ping, Base.Pong, capacity=2)


@exits(ERROR)
class OverflowsWithDeadMessage(Overflows):
    @action(n=Bit)
    def ping(self, n):
        require(self.phase == 0)
        self.phase = 1
        self.net.send(self.Ping(n=0))
        self.net.send(self.Ping(n=n))


@exits(ERROR)
class OverflowsBeforeDiscard(Overflows):
    @action(n=Bit)
    def ping(self, n):
        self.net.send(self.Ping(n=n))
        self.net.send(self.Pong(n=n))
        self.net.discard(self.Ping(n=n))
        self.net.discard(self.Pong(n=n))


@exits(ERROR)
class OverflowsBeforeGuard(Overflows):
    @action(n=Bit)
    def ping(self, n):
        self.net.send(self.Ping(n=n))
        within(n == 0)


@exits(ERROR)
class OverflowsBeforeGuardInLoop(Overflows):
    @action(n=Bit)
    def ping(self, n):
        for attempt in range(n + 1):
            within(attempt == 0)
            self.net.send(self.Ping(n=n))


@exits(ERROR)
class OverflowsInPrunedState(Overflows):
    @action(n=Bit)
    def ping(self, n):
        self.net.send(self.Ping(n=n))
        self.phase = n

    @constraint
    def is_early(self):
        return self.phase == 0


@exits(ERROR)
class OverflowsWithReadType(Overflows):
    @action(n=Bit)
    def ping(self, n):
        require(self.Pong(n=0) not in self.net)
        self.net.send(self.Ping(n=n))
        self.net.send(self.Pong(n=0))


@exits(VIOLATED)
class BugBeforeOverflow(Overflows):
    @action
    def expire(self):
        self.is_bad = True


# -- dead messages


class Either(Base):
    """Only one ping is ever sent. The state with Ping(1) is covered until that message is known to be live."""

    @action(n=Bit)
    def ping(self, n):
        require(self.phase == 0)
        self.phase = 1
        self.net.send(self.Ping(n=n))


@exits(VIOLATED)
class LiveByWrite(Either):
    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = m.n == 1


@exits(ASSERTION)
class LiveByAssert(Either):
    @receive(Base.Ping)
    def on_ping(self, m):
        assert m.n == 0


@exits(HOLDS)
class LiveByWithin(Either):
    @receive(Base.Ping)
    def on_ping(self, m):
        within(m.n == 0)


@exits(HOLDS)
class LiveByFiring(Either):
    """The handler changes nothing, but must not be reported as never taken."""

    @receive(Base.Ping)
    def on_ping(self, m):
        require(m.n == 1)


@exits(HOLDS)
class ProbeDoesNotFire(Either):
    """Only a probe delivers a ping in phase 0."""

    @receive(Base.Ping)
    def on_ping(self, m):
        require(self.phase == 0)
        within(m.n == 0)
        self.is_bad = True


@exits(VIOLATED)
class LiveByExtraArgument(Either):
    @receive(Base.Ping, weight=Int(0, 2))
    def on_ping(self, m, weight):
        self.is_bad = m.n * weight == 2


@exits(VIOLATED)
class LiveByElementArgument(Either):
    wanted = Set(Bit, init=set())

    @action
    def want(self):
        require(self.phase == 1)
        self.wanted.add(1)

    @receive(Base.Ping, n=elements(wanted))
    def on_ping(self, m, n):
        self.is_bad = m.n == n


@exits(VIOLATED)
class LiveByReply(Either):
    @receive(Base.Ping)
    def on_ping(self, m):
        self.net.send(self.Pong(n=m.n))

    @receive(Base.Pong)
    def on_pong(self, m):
        self.is_bad = m.n == 1


@exits(VIOLATED)
class LiveByRelays(LiveByReply):
    Hop = Message(n=Bit, left=Int(0, 2))
    relays = Network(Hop)

    @receive(Base.Ping)
    def on_ping(self, m):
        self.relays.send(self.Hop(n=m.n, left=2))

    @receive(Hop)
    def on_hop(self, m):
        if m.left > 0:
            self.relays.send(self.Hop(n=m.n, left=m.left - 1))
        else:
            self.net.send(self.Pong(n=m.n))


@exits(VIOLATED)
class LiveByUnmaskableReply(LiveByReply):
    @action
    def forget(self):
        self.net.discard(self.Pong(n=0))


@exits(VIOLATED)
class LiveLater(Either):
    @action
    def tick(self):
        require(0 < self.phase < 3)
        self.phase += 1

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = self.phase == 3 and m.n == 1


@exits(VIOLATED)
class LiveAfterOthersStep(LiveLater):
    """The receiver is not the actor of `tick`."""

    is_late = Map(Peer, Bool(), init=False)

    @receive(Base.Ping, p=Peer)
    def on_ping(self, m, p):
        self.is_late[p] = self.phase == 3 and m.n == 1

    @invariant
    def safe(self):
        return not any(self.is_late.values())


@exits(VIOLATED)
class LiveForOneTallyValue(Either):
    seen = Map(Peer, Set(Bit), init=set())

    @action(p=Peer, n=Bit)
    def note(self, p, n):
        self.seen[p].add(n)

    @receive(Base.Ping, p=Peer)
    def on_ping(self, m, p):
        self.is_bad = m.n == 1 and self.seen[p] == {1}


@exits(VIOLATED)
class LiveInInitialState(Base):
    @init(n=Bit)
    def start(self, n):
        self.net.send(self.Ping(n=n))

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = m.n == 1


@exits(VIOLATED)
class LiveAtSymmetricNode(Base):
    """The receiver changes its position in the canonical key as its level changes."""

    Call = Message(dst=Peer, n=Bit)
    net = Network(Call)
    level = Map(Peer, Int(0, 3), init=1)

    @action(p=Peer, n=Bit)
    def call(self, p, n):
        require(self.phase == 0)
        self.phase, self.level[p] = 1, 0
        self.net.send(self.Call(dst=p, n=n))

    @action(p=Peer)
    def climb(self, p):
        require(self.level[p] in (0, 2))
        self.level[p] = max(2, self.level[p] + 1)

    @receive(Call)
    def on_call(self, m):
        self.is_bad = self.level[m.dst] == 3 and m.n == 1


@exits(VIOLATED)
class DiscardIsAnEffect(Either):
    """A step that sends and discards must not be taken by saturation."""

    @receive(Base.Ping)
    def convert(self, m):
        self.net.discard(m)
        self.net.send(self.Pong(n=m.n))

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = m.n == 1


@exits(HOLDS)
class DiscardTakesEffect(Either):
    @receive(Base.Ping)
    def on_ping(self, m):
        self.net.discard(m)
        self.is_bad = self.phase == 2
        self.phase = 2


# -- tallies


class Tally(Base):
    """Each peer collects numbers in a set."""

    seen = Map(Peer, Set(Bit), init=set())

    @action(p=Peer, n=Bit)
    def note(self, p, n):
        require(self.phase == 0)
        self.seen[p].add(n)


@exits(VIOLATED)
class SmallerTally(Tally):
    @action(p=Peer)
    def expire(self, p):
        self.is_bad = self.seen[p] == {1}


@exits(VIOLATED)
class TallyReadByOther(Tally):
    @action(p=Peer, q=Peer)
    def compare(self, p, q):
        self.is_bad = 0 in self.seen[q] and self.seen[p] == {1}


@exits(VIOLATED)
class TallyReadByInvariant(Tally):
    @invariant
    def safe(self):
        return all(len(self.seen[p]) < 2 for p in Peer)


@exits(VIOLATED)
class TallyReadThroughEnabled(Tally):
    @action(p=Peer)
    def finish(self, p):
        require(len(self.seen[p]) == 2)

    @invariant
    def safe(self):
        return not any(self.enabled(self.finish, p) for p in Peer)


@exits(VIOLATED)
class ReassignedActor(Tally):
    @action(p=Peer, q=Peer)
    def compare(self, p, q):
        peer = p
        require(self.seen[peer] == {0})
        peer = q
        self.is_bad = self.seen[peer] == {1}


@exits(VIOLATED)
class ActorFromState(Tally):
    leader = Option(Peer, init=None)

    @action(p=Peer)
    def elect(self, p):
        self.leader = p

    @action
    def expire(self):
        require(self.leader is not None)
        self.is_bad = len(self.seen[self.leader]) == 2


@exits(HOLDS)
class SharedSet(Base):
    seen = Set(Peer, init=set())
    has_joined = Map(Peer, Bool(), init=False)

    @action(p=Peer)
    def join(self, p):
        self.has_joined[p] = True
        self.seen.add(p)

    @action
    def count(self):
        self.phase = len(self.seen)


@exits(VIOLATED)
class SharedSetInInvariant(Base):
    seen = Set(Bit, init=set())

    @action(n=Bit)
    def note(self, n):
        self.seen.add(n)

    @invariant
    def safe(self):
        return len(self.seen) < 2


@exits(HOLDS)
class SendNeedsTallyValue(Base):
    """The ping exists only together with the tally value that sent it."""

    seen = Set(Bit, init=set())

    @action(n=Bit)
    def note(self, n):
        self.seen.add(n)

    @action
    def ping(self):
        require(len(self.seen) == 2)
        self.net.send(self.Ping(n=0))

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = len(self.seen) < 2


@exits(HOLDS)
class SendClearsTally(Base):
    seen = Set(Bit, init={0})

    @action
    def ping(self):
        self.seen.clear()
        self.net.send(self.Ping(n=0))

    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = 0 in self.seen


@exits(HOLDS)
class TallyStepUnderConstraint(Tally):
    """The constraint reads a variable that the actor of `finish` does not access."""

    is_done = Map(Peer, Bool(), init=False)

    @action(p=Peer)
    def finish(self, p):
        self.is_done[p] = len(self.seen[p]) == 2

    @constraint
    def one_is_busy(self):
        return not all(self.is_done.values())


# -- dead fields


@exits(HOLDS)
class Shift(Base):
    """`load` is dead while a peer is idle, when it is always 2. Each subclass makes it live."""

    is_busy = Map(Peer, Bool(), init=False)
    load = Map(Peer, Int(0, 2), init=2)

    @action(p=Peer)
    def begin(self, p):
        self.is_busy[p] = True
        self.load[p] = 1

    @action(p=Peer)
    def end(self, p):
        require(self.is_busy[p])
        self.is_bad = self.load[p] == 2
        self.is_busy[p] = False
        self.load[p] = 2


@exits(VIOLATED)
class RoleWrittenByOther(Shift):
    @action
    def draft(self):
        for p in Peer:
            self.is_busy[p] = True


@exits(VIOLATED)
class RoleChangesWithoutWrite(Shift):
    @action(p=Peer)
    def resume(self, p):
        self.is_busy[p] = True


@exits(VIOLATED)
class RoleBecomesUnknown(Shift):
    @action(p=Peer, n=Bit)
    def resume(self, p, n):
        self.is_busy[p] = n == 1


@exits(VIOLATED)
class RoleOfOtherNode(Shift):
    @action(p=Peer, q=Peer)
    def assist(self, p, q):
        require(self.is_busy[q])
        self.is_bad = self.load[p] == 2
        self.load[p] = 1


@exits(VIOLATED)
class FieldWrittenInOneBranch(Shift):
    @action(p=Peer, n=Bit)
    def resume(self, p, n):
        self.is_busy[p] = True
        if n == 0:
            self.load[p] = 1


@exits(VIOLATED)
class FieldWrittenAfterReturn(Shift):
    @action(p=Peer, n=Bit)
    def resume(self, p, n):
        self.is_busy[p] = True
        if n == 0:
            return
        self.load[p] = 1


@exits(VIOLATED)
class FieldCopiedBeforeWrite(Shift):
    @action(p=Peer)
    def swap(self, p):
        old = self.load[p]
        self.load[p] = 1
        self.is_bad = old == 2


@exits(VIOLATED)
class FieldReadAfterUnknownOperand(Shift):
    @action(p=Peer)
    def peek(self, p):
        if self.phase == 0 or self.is_busy[p]:
            self.is_bad = self.load[p] == 2


@exits(HOLDS)
class FieldReadByWithin(Shift):
    @action(p=Peer)
    def peek(self, p):
        within(self.load[p] < 2)


@exits(ASSERTION)
class FieldReadByAssert(Shift):
    @action(p=Peer)
    def peek(self, p):
        assert self.load[p] < 2


@exits(ERROR)
class FieldReadByAppend(Shift):
    log = Map(Peer, Seq(Bit, 1), init=[])

    @action(p=Peer)
    def record(self, p):
        self.log[p].append(0)


@exits(HOLDS)
class FieldNamesNode(Shift):
    """A reset of `partner` would single out the first peer."""

    partner = Map(Peer, Peer, init=...)

    @init
    def start(self):
        self.partner = {p: p for p in Peer}

    @action(p=Peer)
    def pair(self, p):
        self.partner[p] = p


@exits(VIOLATED)
class DeadRole(Base):
    """`right` is dead while `left` is set, but a possible role is never reset."""

    left = Map(Peer, Bool(), init=True)
    right = Map(Peer, Bool(), init=True)

    @action(p=Peer)
    def peek(self, p):
        self.is_bad = self.left[p] or self.right[p]


@exits(HOLDS)
class Durable(Shift):
    """Only a crash makes an idle peer busy without overwriting `load`."""

    is_busy = Map(Peer, Bool(), init=True)
    load = Map(Peer, Int(0, 2), init=1, durable=True)


@exits(VIOLATED)
class FieldSurvivesCrash(with_faults(Durable, crash=1)):
    pass


@exits(HOLDS)
class LoopFillsMap(Base):
    is_busy = Map(Peer, Bool(), init=False)
    marks = Map(Peer, Map(Bit, Bit), init=1)

    @action(p=Peer)
    def begin(self, p):
        self.is_busy[p] = True
        for n in range(2):
            self.marks[p][n] = 0

    @action(p=Peer)
    def peek(self, p):
        require(self.is_busy[p])
        self.is_bad = self.marks[p][1] == 1


@exits(VIOLATED)
class LoopIsShort(LoopFillsMap):
    @action(p=Peer)
    def begin(self, p):
        self.is_busy[p] = True
        for n in range(self.phase % 2 + 1):
            self.marks[p][n] = 0


@exits(VIOLATED)
class LoopSkipsKey(LoopFillsMap):
    @action(p=Peer)
    def begin(self, p):
        self.is_busy[p] = True
        for n in range(2):
            if n > self.phase:
                continue
            self.marks[p][n] = 0


@exits(VIOLATED)
class LoopRepeatsKey(LoopFillsMap):
    @action(p=Peer)
    def begin(self, p):
        self.is_busy[p] = True
        for n in range(2):
            self.marks[p][0] = n


# -- findings


class Counting(Chatter):
    """A counter beside the pings."""

    @receive(Base.Ping)
    def count(self, m):
        require(self.phase < 3)
        self.phase += m.n


@exits(VIOLATED)
class BadInitialState(Counting):
    is_bad = Bool(init=True)


@exits(VIOLATED)
class BadStep(Counting):
    """The bad step leads to a state that is already covered."""

    @action
    def rewind(self):
        self.phase = 0

    @step_invariant
    def rises(self, new):
        return new.phase >= self.phase


@exits(VIOLATED)
class PrunedBadState(Counting):
    @constraint
    def is_early(self):
        return self.phase < 2

    @invariant
    def safe(self):
        return self.phase < 2


@exits(ERROR)
class InvariantRaises(Counting):
    @invariant
    def safe(self):
        return 2 // (2 - self.phase) > 0


@exits(ERROR)
class ConstraintRaises(Counting):
    @constraint
    def divides(self):
        return 2 // (2 - self.phase) > 0


@exits(HOLDS)
class GoalMet(Counting):
    @reachable
    def goal(self):
        return self.phase == 3


@exits(VACUOUS)
class GoalMissed(Counting):
    @reachable
    def goal(self):
        return self.is_bad


@exits(VACUOUS)
class NoStep(Base):
    @receive(Base.Ping)
    def on_ping(self, m):
        self.is_bad = True


@exits(INCONCLUSIVE)
class ExceedsIntegers(Counting):
    huge = Int(0, 2**41, init=2**41)

    @action
    def multiply(self):
        self.is_bad = self.huge * self.huge == 3


class GoalRaisesFirst(Counting):
    @reachable
    def goal(self):
        return 2 // (1 - self.phase) < 0


class GoalRaisesLater(Counting):
    @reachable
    def goal(self):
        return 2 // (2 - self.phase) == 2


class SendViolatesStepInvariant(Chatter):
    @step_invariant
    def rises(self, new):
        return new.phase > self.phase


class TwoBugs(Counting):
    @invariant
    def below_one(self):
        return self.phase < 1

    @invariant
    def below_three(self):
        return self.phase < 3


class ManyMessages(Base):
    """Each execution sends one of 1,200 messages, of which only the last has an effect."""

    Link = Message(n=Int(0, 1199))
    net = Network(Link)

    @action(n=Int(0, 1199))
    def post(self, n):
        require(self.phase == 0)
        self.net.send(self.Link(n=n))
        self.phase = 1

    @receive(Link)
    def on_link(self, m):
        require(m.n == 1199)
        self.is_bad = True


@pytest.mark.parametrize("model", EXIT_CODES, ids=lambda model: model.__name__)
def test_cover_matches_the_exact_search(model):
    if EXIT_CODES[model] == INCONCLUSIVE:
        assert check_cover(model).exit_code == check(model, strategy="exact", **QUICK).exit_code == INCONCLUSIVE
        return
    exact = check(model, strategy="exact", **QUICK)
    assert exact.exit_code == EXIT_CODES[model]
    assert_matches_exact(model, exact)


@pytest.mark.parametrize(
    ("model", "part", "names"),
    [
        (Chatter, "messages", ("Ping", "Pong")),
        (FillsExactly, "messages", ("Ping", "Pong")),
        (ReadsAbsence, "messages", ("Pong",)),
        (SmallerTally, "tallies", ("seen",)),
        (SendClearsTally, "tallies", ("seen",)),
        (DeadRole, "dead_fields", ()),
        (BagDeliversOnce, "messages", ()),
        (Shift, "dead_fields", ("load",)),
        (Durable, "dead_fields", ("load",)),
        (FieldNamesNode, "dead_fields", ("load",)),
        (LoopFillsMap, "dead_fields", ("marks",)),
    ],
)
def test_a_reduction_applies_only_where_its_conditions_hold(model, part, names):
    assert getattr(check_cover(model).covering, part) == names


def test_states_that_differ_in_dead_messages_are_stored_once():
    assert check_cover(Either).covering.stored == 2


@pytest.mark.parametrize("model", [GoalRaisesFirst, GoalRaisesLater, SendViolatesStepInvariant])
def test_a_finding_that_depends_on_the_search_order_is_refused_at_its_line(model):
    with pytest.raises(UsageError, match=r"test_covering_conditions\.py:\d+"):
        check_cover(model)


@pytest.mark.parametrize(("model", "code"), [(GoalRaisesFirst, ERROR), (SendViolatesStepInvariant, VIOLATED)])
def test_the_small_exact_search_decides_such_a_finding(model, code):
    assert check(model, strategy="cover", **QUICK).exit_code == code


def test_a_variant_is_searched_for_its_expected_violation():
    class Variant(TwoBugs):
        expected = violates(TwoBugs.below_three)

    assert verdicts(check_cover(Variant))["below_three"] == "Violated"


def test_a_met_goal_disables_no_other_property():
    @reachable
    def has_started(m):
        return m.phase == 0

    class Crowded(Counting):
        properties = (
            has_started,
            *(replace(Base.safe, given=f"safe_{number}") for number in range(63)),
            TwoBugs.below_three,
        )

    assert check_cover(Crowded).trace.property == "below_three"


def test_the_search_restarts_beyond_1024_messages(monkeypatch):
    rooms = []
    start = CoveringSearch._start
    monkeypatch.setattr(CoveringSearch, "_start", lambda self, room: (rooms.append(64 * room), start(self, room)))
    result = check_cover(ManyMessages)
    assert rooms == [1024, 2048]
    assert [step.action for step in result.trace.steps[1:]] == ["post", "on_link"]


@pytest.mark.parametrize("auditor", ["walks", "exact search"])
@pytest.mark.parametrize(
    ("model", "target", "fault"),
    [
        (RoleChangesWithoutWrite, "dead_roles", lambda *_: frozenset({0})),
        (FieldReadByAssert, "dead_roles", lambda *_: frozenset({0})),
        (FieldReadByWithin, "dead_roles", lambda *_: frozenset({0})),
        (OverflowsBeforeGuard, "_may_stop_after_send", lambda *_: False),
    ],
)
def test_the_second_opinion_catches_a_planted_fault(model, target, fault, auditor, monkeypatch):
    monkeypatch.setattr(f"quorate.search.cover.plan.{target}", fault)
    if auditor != "walks":
        monkeypatch.setattr("quorate.analyses.cover.second_opinion.CoverAuditor.confirm_walks", lambda self: 0)
    with pytest.raises(InternalError, match="disagrees with the unreduced model"):
        check_cover(model, audit=auditor != "walks")
