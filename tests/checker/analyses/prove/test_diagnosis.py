"""The diagnosis of a failed proof. Each model is small enough to verify the expected finding by hand."""

import inspect
from enum import Enum

import pytest

import quorate
from quorate import Bool, History, Int, Map, Model, Node, Param, Set, action, invariant, require, within
from quorate.data.obligations import Finding
from quorate.data.verdict import Inconclusive, Proved, Violated


@invariant
def peak_bounds_level(m):
    """The level has never been above the peak."""
    return m.level <= m.peak


@invariant
def peak_is_safe(m):
    return m.peak <= m.limit


class Tank(Model):
    level = Int(0, 5, init=0)
    limit = Int(0, 5, init=3)
    is_open = Bool(init=False)
    peak = History(Int(0, 5, init=0))
    lemmas = [peak_bounds_level, peak_is_safe]

    def set_level(self, level):
        self.level = level
        self.peak = max(self.peak, level)

    @action
    def rise(self):
        require(self.level < self.limit)
        self.set_level(self.level + 1)

    @action
    def open(self):
        self.is_open = True

    @invariant(uses=[peak_bounds_level, peak_is_safe])
    def below_limit(self):
        return self.level <= self.limit


@invariant
def armed_first(m):
    return m.is_armed or not m.is_loaded


@invariant
def loaded_first(m):
    return m.is_loaded or not m.is_aimed


class Launcher(Model):
    is_armed = Bool(init=False)
    is_loaded = Bool(init=False)
    is_aimed = Bool(init=False)
    has_fired = Bool(init=False)
    lemmas = [armed_first, loaded_first]

    @action
    def arm(self):
        self.is_armed = True

    @action
    def load(self):
        require(self.is_armed)
        self.is_loaded = True

    @action
    def aim(self):
        require(self.is_loaded)
        self.is_aimed = True

    @action
    def fire(self):
        require(self.is_aimed)
        self.has_fired = True

    @invariant
    def fires_only_when_armed(self):
        return self.is_armed or not self.has_fired


class LoadsEarly(Launcher):
    """Still safe, but `armed_first` is false."""

    def load(self):
        self.is_loaded = True

    def aim(self):
        require(self.is_loaded and self.is_armed)
        self.is_aimed = True


@invariant
def peak_bounds_gauge(m):
    return m.level <= m.peak and m.gauge <= m.peak


class Gauge(Tank):
    """`copy` preserves `gauge_is_safe` only by way of the peak."""

    gauge = Int(0, 5, init=0)
    lemmas = [peak_bounds_gauge, peak_is_safe]
    shown = Int(0, 5, init=0)

    @action
    def read(self):
        self.gauge = self.level

    @action
    def copy(self):
        self.shown = self.gauge

    @invariant
    def shown_is_safe(self):
        return self.shown <= self.limit


class BypassesHook(Gauge):
    @action
    def splash(self):
        require(self.level == 0 and self.limit > 0)
        self.level = 1  # the bypass


def only_obligation(result):
    [obligation] = result.diagnosis.obligations
    assert result.diagnosis.is_complete
    return obligation


@pytest.mark.never_demoted
def test_a_false_lemma_is_named_with_its_action_and_a_shortest_trace():
    result = quorate.prove(LoadsEarly, workers=1, generalize=False)
    obligation = only_obligation(result)
    assert (obligation.property, obligation.actions, obligation.finding) == ("armed_first", ("load",), Finding.FALSE)
    assert [step.action for step in obligation.trace.steps[1:]] == ["load"]
    assert obligation.bypass is None
    assert isinstance(result.verdict, Inconclusive)
    assert result.complete_search.properties == ("fires_only_when_armed",)
    assert not result.complete_search.is_bounded


class Role(Enum):
    BACKUP = 0
    LEADER = 1


@invariant
def leases_are_valid(m):
    return all(m.has_lease[p] for p in m.Peer)


class Leases(Model):
    """A backup may drop its lease, so the lemma is true only of leaders. That is all that `serve` needs."""

    Peer = Node(2)
    role = Map(Peer, Role, init=Role.BACKUP)
    has_lease = Map(Peer, Bool(), init=True)
    is_stale = Bool(init=False)
    lemmas = [leases_are_valid]

    @action(p=Peer)
    def drop(self, p):
        require(self.role[p] == Role.BACKUP)
        self.has_lease[p] = False

    @action(p=Peer)
    def lead(self, p):
        require(self.has_lease[p])
        self.role[p] = Role.LEADER

    @action(p=Peer)
    def serve(self, p):
        require(self.role[p] == Role.LEADER)
        self.is_stale = not self.has_lease[p]

    @invariant
    def never_stale(self):
        return not self.is_stale


@pytest.mark.never_demoted
def test_a_lemma_that_is_false_in_one_role_gets_a_guard():
    [edit] = quorate.prove(Leases, workers=1, generalize=False).diagnosis.guards
    assert edit.text == "    return all(m.has_lease[p] for p in m.Peer if m.role[p] == Role.LEADER)"


@pytest.mark.slow
def test_a_write_that_bypasses_a_history_update_is_located():
    assert quorate.prove(Gauge, workers=1, generalize=False)
    result = quorate.prove(BypassesHook, workers=1, generalize=False)
    bypass = only_obligation(result).bypass
    assert (bypass.variable, bypass.hook, bypass.history) == ("level", "set_level", "peak")
    lines, first = inspect.getsourcelines(BypassesHook)
    assert "the bypass" in lines[bypass.span.line - first]
    # A property whose proof does not need the lemma stays proved.
    assert isinstance(result.properties["below_limit"].verdict, Proved)
    assert "set_level()" in str(result)


@pytest.mark.slow
def test_an_override_that_adds_history_to_an_action_is_named_as_bypassed():
    class Plain(BypassesHook):
        def set_level(self, level):
            self.level = level

    class Recorded(Plain):
        def rise(self):
            super().rise()
            self.peak = max(self.peak, self.level)

    bypass = only_obligation(quorate.prove(Recorded, workers=1, generalize=False)).bypass
    assert (bypass.variable, bypass.history) == ("level", "peak")
    assert bypass.hook == "rise"


@pytest.mark.slow
def test_a_true_lemma_without_support_is_not_inductive():
    class Jams(Launcher):
        is_jammed = Bool(init=False)

        @action
        def slip(self):
            require(self.is_jammed)
            self.is_loaded = True

    obligation = only_obligation(quorate.prove(Jams, workers=1, generalize=False))
    assert (obligation.property, obligation.actions) == ("armed_first", ("slip",))
    assert obligation.finding is Finding.NOT_INDUCTIVE
    assert obligation.trace.steps[0].state["is_jammed"]


class Counter(Model):
    max_count = Param(1, minimum=0)
    count = Int(0, max_count, init=0)

    @action
    def tick(self):
        within(self.count < self.max_count)
        self.count += 1

    @invariant
    def stays_small(self):
        return self.count < 2


@pytest.mark.slow
@pytest.mark.never_sampled
def test_a_violation_at_a_raised_bound_refutes_a_claim_for_all_bounds():
    result = quorate.prove(Counter, unbounded=["max_count"], workers=1, generalize=False)
    assert isinstance(result.verdict, Violated)
    assert result.parameters == {"max_count": 2}
    assert not result.is_smallest
    # Without that claim, the proof for the given bound stands, although the type implies the invariant there.
    at_bound = quorate.prove(Counter, for_any=["max_count"], workers=1, generalize=False)
    assert (at_bound.verdict.name, at_bound.properties[0].verdict.name) == ("vacuous", "proved")


@pytest.mark.slow
def test_a_failure_beyond_the_small_sizes_has_no_small_counterexample():
    class Large(Counter):
        def stays_small(self):
            return self.count < 50

    result = quorate.prove(Large, unbounded=["max_count"], workers=1, generalize=False)
    obligation = only_obligation(result)
    assert (obligation.finding, obligation.trace) == (Finding.NO_SMALL_COUNTEREXAMPLE, None)
    assert not result


def test_only_a_lemma_can_be_proved():
    result = quorate.prove(Tank, properties=["peak_is_safe"], workers=1, generalize=False)
    assert [item.name for item in result.properties] == ["peak_is_safe"]
    assert result


@pytest.mark.slow
def test_a_scenario_can_watch_a_lemma_that_reads_history():
    result = quorate.check(BypassesHook, properties=["peak_bounds_gauge"], along="splash, rise", z3_time=None)
    assert [step.action for step in result.trace.steps[1:]] == ["splash"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("is_enough", "is_proved"),
    [("doubled", True), ("strict", True), ("complement", True), ("half", False)],
)
def test_equal_thresholds_are_one_quorum(is_enough, is_proved):
    tests = {
        "doubled": doubled_count_exceeds_all,
        "strict": count_exceeds_half,
        "complement": count_exceeds_rest,
        "half": count_reaches_half,
    }

    class Acks(Model):
        servers = Param(3, minimum=1)
        Server = Node(servers)
        acks = Set(Server, init=set())
        decided = Bool(init=False)
        has_quorum = tests[is_enough]

        @action(s=Server)
        def ack(self, s):
            self.acks.add(s)

        @action
        def decide(self):
            require(self.has_quorum())
            self.decided = True

        @invariant
        def majority_acked(self):
            return not self.decided or len(self.acks) >= self.servers // 2 + 1

    assert bool(quorate.prove(Acks, unbounded=["servers"], workers=1, generalize=False)) == is_proved


def doubled_count_exceeds_all(m):
    return 2 * len(m.acks) > m.servers


def count_exceeds_half(m):
    return len(m.acks) > m.servers // 2


def count_exceeds_rest(m):
    return len(m.acks) >= m.servers - (m.servers - 1) // 2


def count_reaches_half(m):
    return 2 * len(m.acks) >= m.servers


@pytest.mark.slow
def test_a_lemma_that_is_false_initially_names_no_action():
    class StartsLoaded(LoadsEarly):
        is_loaded = Bool(init=True)

    obligation = only_obligation(quorate.prove(StartsLoaded, workers=1, generalize=False))
    assert (obligation.property, obligation.actions, obligation.finding) == ("armed_first", (), Finding.FALSE)


@invariant
def is_never_marked(m):
    return not m.marked


class Marks(Model):
    """`mark` is never enabled, but no lemma says so."""

    nodes = Param(4, minimum=1)
    Peer = Node(nodes)
    wanted = Set(Peer, init=set())
    marked = Set(Peer, init=set())
    is_broken = Bool(init=False)
    lemmas = [is_never_marked]

    @action(p=Peer)
    def mark(self, p):
        require(p in self.wanted)
        self.marked.add(p)

    @action
    def inspect(self):
        self.is_broken = len(self.marked) > 0

    @invariant
    def is_whole(self):
        return not self.is_broken


@pytest.mark.slow
def test_a_counterexample_to_induction_has_the_smallest_size():
    obligation = only_obligation(quorate.prove(Marks, unbounded=["nodes"], workers=1, generalize=False))
    assert (obligation.finding, obligation.parameters) == (Finding.NOT_INDUCTIVE, {"nodes": 2})


@pytest.mark.slow
def test_a_small_counterexample_to_induction_hides_no_run_at_the_given_size():
    class Crowd(Marks):
        seen = Set(Marks.Peer, init=set())

        @action(p=Marks.Peer)
        def see(self, p):
            self.seen.add(p)
            if len(self.seen) > 2:
                self.wanted.add(p)

        def inspect(self):
            self.is_broken = len(self.marked) > self.nodes - 1 and not self.seen

    obligation = only_obligation(quorate.prove(Crowd, unbounded=["nodes"], workers=1, generalize=False))
    assert (obligation.finding, obligation.parameters) == (Finding.FALSE, {"nodes": 4})
