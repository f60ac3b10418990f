"""Symmetry and covering change no result of code that runs in CPython.

The reference is the compiled model, or the same model without the reduction.
"""

from random import Random

import pytest
from covering_oracle import QUICK, assert_matches_exact
from sample_sizes import scaled_range

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Set,
    action,
    check,
    constraint,
    eventually,
    invariant,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.data.verdict import Inconclusive
from quorate.language.loading.finder import find_model
from quorate.search.python_parts import orbits, runs, tables

pytestmark = pytest.mark.slow
MAX_STATES = 6_000
SEEDS = [*range(9), *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(9, 400))]


@pytest.fixture(autouse=True)
def _reduce_at_once(monkeypatch):
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_PERMUTATIONS", 2)


def parts_of(model):
    return [part.name for part in (*model._meta.actions, *model._meta.model_properties(), *model._meta.constraints())]


def in_cpython(cls, names=None):
    model = cls()
    return ModelBuild(model, interpreted=parts_of(model) if names is None else names)


def summary(result):
    if result.trace is not None:
        return result.exit_code, result.trace.property, len(result.trace.steps)
    cuts = sorted((cut.condition, cut.count) for cut in result.cuts)
    return result.exit_code, result.digest, result.states, result.actions, cuts


def exact(model, *, symmetry):
    return check(model, max_states=MAX_STATES, symmetry=symmetry, with_digest=True, **QUICK)


@pytest.mark.parametrize("generator", ["protocols", "round_protocols"])
@pytest.mark.parametrize("seed", SEEDS)
def test_a_random_protocol_has_its_compiled_results(seed, generator, module, tmp_path):
    path = tmp_path / f"{generator}_{seed}.py"
    path.write_text(module(generator).source(seed), encoding="utf-8")
    cls = find_model(f"{path}:Generated")
    compiled = exact(cls, symmetry=False)
    if isinstance(compiled.verdict, Inconclusive):
        pytest.skip("the exact search is too large")
    parts = parts_of(cls())
    forced = Random(seed).sample(parts, [1, len(parts) // 2, len(parts)][seed % 3])
    for symmetry in False, True:
        assert summary(exact(in_cpython(cls, forced), symmetry=symmetry)) == summary(compiled)
    assert_matches_exact(in_cpython(cls, forced), compiled, has_stubs=True, symmetry=seed % 5 != 0)


# -- symmetry


class Levels(Model):
    N = Node(3)
    level = Map(N, Int(0, 3), init=0)
    is_seen = Bool(init=False)

    @action(n=N, fair="weak")
    def grow(self, n):
        require(self.level[n] < 2)
        self.level[n] += 1

    @invariant
    def is_small(self):
        return all(self.level[n] <= 2 for n in self.N)

    def is_arranged(self, *levels):
        return dict(enumerate(self.level[n] for n in self.N)) == dict(enumerate(levels))


def sees(*levels):
    class Seeing(Levels):
        @action
        def look(self):
            self.is_seen = self.is_seen or self.is_arranged(*levels)

    return Seeing


def glimpses(*levels):
    class Glimpsing(Levels):
        @action
        def look(self):
            """Most runs read only the first entry, so they would also stand for states whose images differ."""
            for position, n in dict(enumerate(self.N)).items():
                if self.level[n] != levels[position]:
                    return
            self.is_seen = True

    return Glimpsing


def forbids(*levels):
    class Forbidding(Levels):
        @invariant
        def is_allowed(self):
            return not self.is_arranged(*levels)

    return Forbidding


def forbids_step_to(*levels):
    class Forbidding(Levels):
        @step_invariant
        def is_allowed(self, new):
            return not new.is_arranged(*levels)

    return Forbidding


def drops(*levels):
    class Dropping(Levels):
        @constraint
        def is_allowed(self):
            return not self.is_arranged(*levels)

    return Dropping


def awaits(*levels):
    class Awaiting(Levels):
        @eventually
        def is_halfway(self):
            return sum(self.level.values()) == 3 and not self.is_arranged(*levels)

    return Awaiting


@pytest.mark.never_sampled
@pytest.mark.parametrize("levels", [(0, 1, 2), (1, 2, 0), (2, 1, 0)])
@pytest.mark.parametrize("variant", [sees, glimpses, forbids, forbids_step_to, drops, awaits])
def test_an_asymmetry_in_a_single_image_is_found(variant, levels):
    """One of these arrangements is three swaps away from the representative, so no generator reaches it."""
    cls = variant(*levels)
    reduced = exact(cls, symmetry=True)
    assert reduced.exit_code == exact(cls, symmetry=False).exit_code
    holds = variant in (sees, glimpses, drops)
    assert reduced.exit_code == (Exit.HOLDS if holds else 13 if variant is awaits else 12)
    if holds:
        assert summary(reduced) == summary(exact(cls, symmetry=False))
        assert [asymmetry.part for asymmetry in reduced.symmetry.breaks] == [
            "is_allowed" if variant is drops else "look"
        ]
        assert_matches_exact(cls, reduced)


class StopsAtFirst(Levels):
    """Symmetric, but an image reads other entries before it returns."""

    @action
    def look(self):
        for n in self.N:
            if {2: True}.get(self.level[n]):
                self.is_seen = True
                return


class HidesBehindFirst(Levels):
    """The loop is symmetric in the first state that it meets, but not in all states with the same first entry."""

    @action
    def look(self):
        levels = (self.level[n] for n in self.N)
        self.is_seen = self.is_seen or (next(levels) == 0 and next(levels) == 1)


class TwoTypes(Levels):
    M = Node(3)
    marked = Set(M, init=set())

    @action
    def mark_first(self):
        self.marked.add(dict(enumerate(self.M))[0])


@pytest.mark.never_sampled
@pytest.mark.parametrize(("cls", "reduced_types"), [(StopsAtFirst, 1), (HidesBehindFirst, 0), (TwoTypes, 1)])
def test_only_an_asymmetric_type_loses_its_reduction(cls, reduced_types):
    reduced = exact(in_cpython(cls), symmetry=True)
    assert summary(reduced) == summary(exact(in_cpython(cls), symmetry=False))
    assert len(reduced.symmetry.nodes) == reduced_types


class UsesOrder(Model):
    N = Node(3, symmetric=False)
    level = Map(N, Int(0, 2), init=0)

    @action
    def grow_first(self):
        for n in self.N:
            if self.level[n] < n.index:
                self.level[n] += 1
                return


@pytest.mark.never_sampled
def test_a_stub_may_use_the_order_of_nodes():
    reduced = check(in_cpython(UsesOrder), symmetry=True, **QUICK)
    assert (reduced.states.distinct, reduced.symmetry.nodes) == (4, ())


class PingsFirst(Levels):
    Ping = Message(dst=Levels.N)
    network = Network(Ping)

    @action
    def ping(self):
        self.network.send(self.Ping(dst=dict(enumerate(self.N))[0]))


@pytest.mark.never_sampled
def test_runs_from_before_the_reduction_are_checked_too(monkeypatch):
    """The asymmetric step reads nothing, so its only run is remembered before the reduction starts."""
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 40)
    reduced = exact(PingsFirst, symmetry=True)
    assert summary(reduced) == summary(exact(PingsFirst, symmetry=False))
    assert [asymmetry.part for asymmetry in reduced.symmetry.breaks] == ["ping"]


class Pings(Levels):
    Ping = Message(dst=Levels.N)
    Note = Message(dst=Levels.N)
    network = Network(Ping)
    notes = Network(Note)

    @action
    def to_both_networks(self):
        for n in self.N:
            self.network.send(self.Ping(dst=n))
            self.notes.send(self.Note(dst=n))

    @action
    def send_or_discard(self):
        for n in self.N:
            (self.network.send if self.level[n] else self.network.discard)(self.Ping(dst=n))

    @action(n=Levels.N)
    def send_and_maybe_read(self, n):
        self.network.send(self.Ping(dst=n))
        self.is_seen = any(self.level[other] or self.Ping(dst=other) in self.network for other in self.N)


@pytest.mark.never_sampled
def test_the_order_of_updates_that_commute_is_no_asymmetry():
    reduced = exact(in_cpython(Pings), symmetry=True)
    assert summary(reduced) == summary(exact(Pings, symmetry=False))
    assert reduced.symmetry.nodes


@pytest.mark.parametrize("limits", [{"MAX_IMAGES": 3}, {"FREE_IMAGES": 0, "IMAGES_PER_RUN": 0}])
def test_a_costly_check_gives_up_the_reduction(limits, monkeypatch):
    for name, value in limits.items():
        monkeypatch.setattr(orbits, name, value)
    reduced = exact(StopsAtFirst, symmetry=True)
    assert summary(reduced) == summary(exact(StopsAtFirst, symmetry=False))
    assert [asymmetry.how for asymmetry in reduced.symmetry.breaks] == ["costly"]


# -- covering


class Votes(Model):
    N = Node(2)
    Vote = Message(src=N, dst=N)
    Note = Message(dst=N)
    network = Network(Vote, Note)
    votes = Map(N, Set(N), init=set())
    is_leading = Map(N, Bool(), init=False)
    memo = Map(N, Int(0, 2), init=0)
    alarms = Int(0, 2, init=0)

    @action(src=N, dst=N)
    def vote(self, src, dst):
        self.network.send(self.Vote(src=src, dst=dst))

    @receive(Vote)
    def count(self, m):
        self.votes[m.dst].add(m.src)

    @action(n=N)
    def lead(self, n):
        require(len(self.votes[n]) == 2 and not self.is_leading[n])
        self.is_leading[n] = True
        self.memo[n] = 1
        self.network.send(self.Note(dst=n))

    @action(n=N)
    def resign(self, n):
        require(self.is_leading[n])
        self.is_leading[n] = False

    @invariant
    def is_calm(self):
        return self.alarms < 2


class ReadsTallyOfOther(Votes):
    @receive(Votes.Note)
    def late(self, m):
        if any(len(self.votes[n]) == 1 for n in self.N if n != m.dst):
            self.alarms = 2


class ReadsDeadField(Votes):
    """Without `late`, `memo` is dead in a node that does not lead."""

    @action(n=Votes.N)
    def late(self, n):
        if not self.is_leading[n] and self.memo[n] == 1:
            self.alarms = 2


class ReadsNetwork(Votes):
    @receive(Votes.Note)
    def late(self, m):
        if self.Vote(src=m.dst, dst=m.dst) in self.network and len(self.network) == 3:
            self.alarms = 2


class Discards(Votes):
    @receive(Votes.Note)
    def late(self, m):
        self.network.discard(m)
        within(self.alarms < 1)
        self.alarms += 1


class PropertyReadsTally(Votes):
    @invariant
    def late(self):
        return not any(self.is_leading[n] and len(self.votes[m]) == 1 for n in self.N for m in self.N)


class FailsOnlyIfUnreachable(Votes):
    @receive(Votes.Note)
    def late(self, m):
        assert len(self.votes[m.dst]) == 2


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    "cls", [ReadsTallyOfOther, ReadsDeadField, ReadsNetwork, Discards, PropertyReadsTally, FailsOnlyIfUnreachable]
)
def test_covering_learns_what_a_stub_does_late_in_the_search(cls):
    assert_matches_exact(in_cpython(cls, ["late"]), exact(cls, symmetry=False), has_stubs=True)


# -- the tables


def test_full_tables_are_emptied(monkeypatch):
    expected = summary(exact(Discards, symmetry=False))
    monkeypatch.setattr(tables, "MAX_TABLE_BYTES", 0)
    monkeypatch.setattr(tables, "RUNS_PER_CALL", 1)
    monkeypatch.setattr(runs, "MAX_RUNS", 3)
    assert summary(exact(in_cpython(Discards), symmetry=True)) == expected
    assert_matches_exact(in_cpython(Discards), exact(Discards, symmetry=False), has_stubs=True)


@pytest.mark.parametrize("strategy", ["exact", "cover"])
def test_the_tables_count_toward_the_memory_limit(strategy, monkeypatch):
    options = {"strategy": strategy, "max_memory": 10**9, **QUICK}
    assert check(in_cpython(Votes), **options).exit_code == Exit.HOLDS
    monkeypatch.setattr(runs, "RUN_BYTES", 10**9)
    assert check(in_cpython(Votes), **options).is_stopped_by("memory")
