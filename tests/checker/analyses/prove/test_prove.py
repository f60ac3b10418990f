"""Inductive proofs on models small enough to verify by hand."""

import pytest

import quorate
from quorate import (
    Bound,
    Int,
    Map,
    Model,
    Node,
    Param,
    Set,
    action,
    constraint,
    eventually,
    init,
    invariant,
    reachable,
    require,
    step_invariant,
    within,
)
from quorate.analyses.prove import background_prover
from quorate.analyses.prove.background_prover import BackgroundProver
from quorate.analyses.prove.parameterized.small_instance_check import cross_check_proof
from quorate.analyses.prove.queries import FiniteSolver, Query
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.analyses.prove.workers import SolverProcessPool
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, InternalError, ParameterError
from quorate.host.cache import CacheEntry
from quorate.host.deadline import Deadline
from quorate.smt.encoding import ModelEncoding


@invariant
def small(m):
    """Two steps at a time from 0, modulo 8: never more than 6."""
    return m.x <= 6


@invariant
def even(m):
    return m.x % 2 == 0


@invariant
def not_five(m):
    return m.x != 5


@invariant
def in_range(m):
    return 0 <= m.x <= 9


@step_invariant
def moves(old, new):
    return new.x != old.x


class Steps(Model):
    """0, 2, 4, 6, 0, …: all numbers below 8 in steps of two; 8 and 9 are of the type, and never reached."""

    x = Int(0, 9, init=0)
    properties = [not_five]
    lemmas = [even, small]

    @action()
    def go(self):
        self.x = (self.x + 2) % 8


def statuses(result):
    return {prop.name: prop.proof.status for prop in (*result.properties, *result.lemmas)}


def test_lemma_makes_invariant_inductive():
    # 3 -> 5 violates `not_five`, but `even` excludes 3.
    alone = quorate.prove(Steps(), lemmas=[], workers=1, generalize=False)
    assert statuses(alone) == {"not_five": "not inductive"}
    assert alone.exit_code == Exit.INCONCLUSIVE
    cti = alone.properties[0].proof.cti
    assert [step.state for step in cti.trace.steps] == [{"x": 3}, {"x": 5}]
    assert cti.trace.steps[1].action == cti.action == "go"
    assert cti.reachable is False
    helped = quorate.prove(Steps(), workers=1, generalize=False)
    # `small` is not needed, so it is not listed.
    assert statuses(helped) == {"not_five": "inductive", "even": "inductive"}
    assert helped.properties[0].proof.lemmas == ("even",)
    assert helped.verdict == quorate.data.verdict.Proved(("even",))
    assert helped.exit_code == Exit.HOLDS


def test_cti_names_lemma_that_excludes_it():
    result = quorate.prove(Steps(), without=["even"], workers=1, generalize=False)
    assert result.properties[0].proof.cti.contradicts == ("even",)


def test_invariant_implied_by_types_is_trivial():
    class Ranged(Steps):
        properties = [in_range]

    assert statuses(quorate.prove(Ranged(), workers=1, generalize=False)) == {"in_range": "trivial"}


def test_step_invariant_is_proved():
    class Moving(Steps):
        properties = [moves]

    # Even the unreachable states 8 and 9 move (to 2 and 3), so no state stutters.
    assert statuses(quorate.prove(Moving(), lemmas=[], workers=1, generalize=False)) == {"moves": "inductive"}


class Wheel(Model):
    """A wheel of four, and off it 5 -> 6 -> 7, where 7 is bad: 5 has no predecessor."""

    x = Int(0, 7, init=0)

    @action()
    def turn(self):
        require(self.x < 4)
        self.x = (self.x + 1) % 4

    @action()
    def fall(self):
        require(5 <= self.x < 7)
        self.x += 1

    @invariant
    def not_bad(self):
        return self.x != 7


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("k", "status"), [(1, "not inductive"), (2, "not inductive"), (3, "inductive")])
def test_k_induction(k, status):
    # The CTIs are 6 -> 7 and 5 -> 6 -> 7; 5 has no predecessor.
    result = quorate.prove(Wheel(), k=k, workers=1, generalize=False)
    proof = result.properties[0].proof
    assert (proof.status, proof.k) == (status, k)
    if proof.cti is not None:
        assert [step.state["x"] for step in proof.cti.trace.steps] == [5, 6, 7][-k - 1 :]


def test_reachable_violation_is_not_reported_as_cti():
    class Fails(Steps):
        @invariant
        def not_four(self):
            return self.x != 4

    result = quorate.prove(Fails(), properties=["not_four"], workers=1, generalize=False)
    assert statuses(result)["not_four"] == "violated"
    assert result.exit_code == Exit.SAFETY
    assert [step.state["x"] for step in result.verdict.trace.steps] == [0, 2, 4]


def test_violation_in_initial_state_is_reported():
    class Wrong(Steps):
        @invariant
        def not_zero(self):
            return self.x != 0

    result = quorate.prove(Wrong(), properties=["not_zero"], workers=1, generalize=False)
    assert statuses(result)["not_zero"] == "violated"
    assert len(result.verdict.trace.steps) == 1


def test_initial_state_dropped_by_constraint_can_be_a_violation():
    class Dropped(Model):
        x = Int(0, 9, init=...)

        @init(n=Int(0, 9))
        def begin(self, n):
            self.x = n

        @constraint
        def low(self):
            return self.x < 5

        @action()
        def go(self):
            self.x = (self.x + 1) % 10

        @invariant
        def never_high(self):
            return self.x < 5

    result = quorate.prove(Dropped(), workers=1, generalize=False)
    assert statuses(result) == {"never_high": "violated"}
    assert quorate.check(Dropped()).exit_code == Exit.SAFETY


def test_proof_is_redone_when_its_lemma_fails():
    @invariant
    def wrong(self):
        return self.x in (0, 2, 4)

    # `wrong` would support `not_five`, but 4 -> 6 violates it.
    result = quorate.prove(Steps(), lemmas=[wrong], workers=1, generalize=False)
    assert statuses(result) == {"not_five": "not inductive", "wrong": "not inductive"}


def test_timeout_gives_unknown():
    result = quorate.prove(Steps(), max_time=1e-9, workers=1, generalize=False)
    assert set(statuses(result).values()) == {"unknown"}
    assert result.exit_code == Exit.INCONCLUSIVE


@pytest.mark.slow
def test_smt_encoding_respects_time_limit(monkeypatch):
    # Regression: encoding ran in the calling process and overran the limit by minutes.
    def endless(*_):
        while True:
            pass

    monkeypatch.setattr(ModelEncoding, "encode_step", endless)
    result = quorate.prove(Steps(), max_time=0.5, workers=1, generalize=False)
    assert set(statuses(result).values()) == {"unknown"}
    bmc_result = quorate.bounded_check(Steps(), max_depth=3, max_time=0.5)
    assert bmc_result.verdict.name == "inconclusive"


def test_interrupt_gives_unknown():
    assert set(statuses(quorate.prove(Steps(), interrupted=lambda: True, workers=1, generalize=False)).values()) == {
        "unknown"
    }


def test_worker_crash_gives_unknown():
    class Dying(FiniteSolver):
        def answer(self, query):
            import os

            os._exit(1)

    model = Steps()
    asker = Dying(ModelBuild(model), [small], list(model.initial_states()))
    with SolverProcessPool(lambda: asker, 1) as pool:
        answers = [answer for _, answer in pool.answers([Query("trivial", 0)], lambda: False)]
    assert [answer.status for answer in answers] == ["unknown"]


def test_worker_exception_is_reported():
    def broken():
        raise ValueError("planted")

    with SolverProcessPool(broken, 1) as pool, pytest.raises(InternalError, match="planted"):
        list(pool.answers([Query("trivial", 0)], lambda: False))


def test_cti_minimizes_non_default_values():
    class Flags(Model):
        n = Param(4)
        N = Node(n)
        flags = Set(N, init=set())
        bad = Map(N, Int(0, 3), init=0)

        @action(i=N)
        def spoil(self, i):
            require(i in self.flags)
            self.bad[i] = 3

        @invariant
        def good(self):
            return all(self.bad[i] < 3 for i in self.N)

    first = quorate.prove(Flags(), workers=1, generalize=False).properties[0].proof.cti.trace.steps[0].state
    assert len(first["flags"]["#set"]) == 1
    assert all(value == 0 for _, value in first["bad"]["#map"])


# -- parameterized proofs


class Clock(Model):
    """Two clocks that stay a step apart, within a bound."""

    most = Bound(3, minimum=1)
    Tick = Int(0, most)
    a = Int(0, most, init=0)
    b = Int(0, most, init=0)

    @action()
    def tick(self):
        require(self.a == self.b)
        within(self.a < self.most)
        self.a += 1

    @action()
    def tock(self):
        require(self.b < self.a)
        self.b += 1

    @invariant
    def together(self):
        return 0 <= self.a - self.b <= 1

    @invariant
    def below(self):
        return self.a < 1000


def test_invariant_is_proved_for_any_bound():
    result = quorate.prove(Clock(), properties=["together"], unbounded=["most"], workers=1, generalize=False)
    assert statuses(result) == {"together": "inductive"}
    assert result.unbounded == ("most",)
    assert result.properties["together"].proof.for_any


@pytest.mark.slow
def test_invariant_that_depends_on_bound_is_not_generalized():
    # It is trivial for most=3, but 1000 ticks violate it.
    assert statuses(quorate.prove(Clock(), properties=["below"], workers=1, generalize=False)) == {"below": "trivial"}
    result = quorate.prove(Clock(), properties=["below"], unbounded=["most"], workers=1, generalize=False)
    assert (result.verdict.name, result.tried) == ("inconclusive", ("most",))
    assert not result.properties["below"].proof.for_any


def test_unknown_or_non_numeric_unbounded_parameter_is_rejected():
    class Moody(Clock):
        fast = Param(False)

    with pytest.raises(ParameterError, match="mots"):
        quorate.prove(Clock(), unbounded=["mots"], generalize=False)
    with pytest.raises(ParameterError, match="not an integer"):
        quorate.prove(Moody(), unbounded=["fast"], generalize=False)


@pytest.mark.slow
def test_properties_are_generalized_independently():
    """Regression: one property that depends on the bound prevented the parameterized proof of all others."""
    result = quorate.prove(Clock(), for_any=["most"], workers=1, generalize=False)
    assert result.verdict.name == "proved"
    assert {item.name: item.proof.for_any for item in result.properties} == {"together": True, "below": False}


class Door(Model):
    """People go in, and never come out: the condition for that is wrong."""

    people = Param(3, minimum=1)
    open_late = Param(False)
    Person = Node(people)
    inside = Set(Person, init=set())

    @action(p=Person)
    def enter(self, p):
        self.inside.add(p)

    @action(p=Person)
    def leave(self, p):
        require(p in self.inside and len(self.inside) == 0)
        self.inside.discard(p)

    @action(p=Person)
    def stay(self, p):
        require(self.open_late)
        self.inside.add(p)

    @invariant
    def not_more_than_there_are(self):
        return len(self.inside) <= self.people


def test_proof_is_vacuous_if_action_is_never_enabled():
    result = quorate.prove(Door(), for_any=["people"], workers=1, generalize=False)
    assert result.properties[0].proof.for_any
    assert result.exit_code == Exit.VACUOUS
    # An action that a parameter disables is assumed to be disabled on purpose.
    assert "leave" in result.verdict.reason
    assert "stay" not in result.verdict.reason


class Pages(Model):
    """Items are put into pages of `size`. What is false here is true of all large sizes."""

    size = Bound(3, minimum=1)
    top = 2 * size - 1
    free = Int(0, size, init=size)
    items = Int(0, 8, init=0)
    Place = Node(2)
    last = Map(Place, Int(0 - size, top), init=...)

    @init(last=Int(0, top))
    def start(self, last):
        require(last < self.size)
        self.last = {k: max(last, 0) for k in self.Place}

    @action()
    def take(self):
        require(self.free > 0)
        self.free -= 1

    @action()
    def put(self):
        require(self.items < 8)
        self.items += 4

    @invariant
    def no_page_is_full(self):
        return not any(page >= 0 for page in range(self.items // self.size))

    @invariant
    def starts_at_three(self):
        return all(k >= 3 for k in range(min(self.size, 3), 5))

    @invariant
    def more_than_a_million(self):
        return self.size + 1_000_000 > 1_000_003

    @invariant
    def some_room(self):
        return 0 <= self.free <= self.size

    @invariant
    def last_is_small(self):
        return all(-self.size < self.last[k] < self.size for k in self.Place)

    @invariant
    def never_three(self):
        return self.size % 4 != 3 or self.size // 4 != 0


TRUE = {"some_room", "last_is_small"}


@pytest.mark.slow
@pytest.mark.never_sampled
def test_invariant_true_only_for_large_sizes_is_not_proved():
    # Regression: the size was replaced by a huge constant, which proved `no_page_is_full`.
    result = quorate.prove(Pages(), unbounded=["size"], workers=1, generalize=False)
    assert {item.name for item in result.properties if item.proof.for_any} == TRUE
    assert result.verdict.name == "violated"
    violated = set()
    for size in (1, 2, 3, 4):
        searched = quorate.check(Pages(size=size), keep_going=True)
        violated |= {prop.name for prop in searched.properties if prop.verdict.name == "violated"}
    assert violated == {prop.name for prop in Pages._meta.model_properties()} - TRUE


def test_parameterized_proof_is_cross_checked_at_smallest_size(tmp_path):
    build = ModelBuild(Pages(), tmp_path)
    with StateSpaceCache(Pages._meta.model_properties()) as spaces:
        cross_check_proof(build, ["size"], ["some_room"], spaces, Deadline())
        with pytest.raises(InternalError, match="size=1"):
            cross_check_proof(build, ["size"], ["starts_at_three"], spaces, Deadline())


def test_proof_succeeds_when_model_is_too_wide_to_search():
    class Wide(Model):
        most = Bound(3, minimum=1)
        x = Int(0, most + 1, init=0)

        @action(a=Int(0, 2000), b=Int(0, 2000))
        def step(self, a, b):
            within(self.x < self.most)
            require(a == b)
            self.x += 1

        @invariant
        def bounded(self):
            return self.x <= self.most

    assert quorate.prove(Wide(), unbounded=["most"], workers=1, generalize=False).verdict.name == "proved"


# -- bounded model checking


@pytest.mark.never_demoted
def test_bmc_finds_shortest_counterexample():
    class Fails(Steps):
        @invariant
        def not_six(self):
            return self.x != 6

    result = quorate.bounded_check(Fails(), max_depth=8)
    assert [step.state["x"] for step in result.verdict.trace.steps] == [0, 2, 4, 6]
    short = quorate.bounded_check(Fails(), max_depth=3)
    assert short.exit_code == Exit.INCONCLUSIVE


def test_bmc_finds_reachability_witness():
    class Reaches(Steps):
        @reachable
        def four(self):
            return self.x == 4

        @reachable
        def three(self):
            return self.x == 3

    results = {prop.name: prop for prop in quorate.bounded_check(Reaches(), max_depth=6).properties}
    assert [step.state["x"] for step in results["four"].witness.steps] == [0, 2, 4]
    assert results["four"].verdict.name == "holds"
    assert results["three"].verdict.name == "inconclusive"


@pytest.mark.slow
def test_bmc_finds_runtime_errors_and_step_violations():
    class Over(Steps):
        @action()
        def jump(self):
            require(self.x == 6)
            self.x += 4

    result = quorate.bounded_check(Over(), max_depth=8)
    assert result.verdict.trace.fault.kind == "range"
    assert len(result.verdict.trace.steps) == 4

    class Stops(Steps):
        properties = [moves]

        @action()
        def stay(self):
            require(self.x == 4)

    result = quorate.bounded_check(Stops(), max_depth=8)
    assert [step.state["x"] for step in result.verdict.trace.steps] == [0, 2, 4, 4]


# -- background proofs and the proof cache


def test_check_includes_background_proofs(tmp_path):
    result = quorate.check(Steps(), z3_time=30.0, cache_dir=tmp_path)
    proof = result.properties[0].proof
    assert (proof.status, proof.lemmas) == ("inductive", ("even",))
    assert quorate.check(Steps(), cache_dir=tmp_path).properties[0].proof is None


@pytest.mark.slow
def test_proofs_are_cached_and_corrupt_entry_is_ignored(tmp_path):
    first = quorate.check(Wheel(), z3_time=30.0, cache_dir=tmp_path)
    entry = CacheEntry(next(tmp_path.glob("*.proof")))
    cached = BackgroundProver(ModelBuild(Wheel(), tmp_path), Wheel._meta.model_properties())
    assert cached._process is None
    assert first.properties[0].proof.cti.trace.steps == cached.wait_for_proofs(0.0)["not_bad"].cti.trace.steps
    entry.path.write_text("{")
    broken = BackgroundProver(ModelBuild(Wheel(), tmp_path), Wheel._meta.model_properties())
    assert broken.wait_for_proofs(30.0)["not_bad"].status == "not inductive"


@pytest.mark.slow
def test_timed_out_proof_is_awaited_again_only_with_more_time(tmp_path, monkeypatch):
    def waits(seconds):
        timeouts = []
        monkeypatch.setattr("quorate.host.supervision.is_readable", lambda pipe, timeout, _: timeouts.append(timeout))
        prover = BackgroundProver(ModelBuild(Wheel(), tmp_path), Wheel._meta.model_properties())
        prover.start()
        assert prover.wait_for_proofs(seconds)["not_bad"].status == "unknown"
        *start_up, for_proofs = map(round, timeouts)
        assert start_up == ([background_prover.STARTUP_SECONDS] if for_proofs else [])
        return [for_proofs]

    assert waits(5.0) == [5]
    assert waits(5.0) == [0]
    assert waits(9.0) == [9]
    # After a violation the wait is zero, which must not affect later waits.
    assert waits(0.0) == [0]
    assert waits(5.0) == [0]
    assert waits(10.0) == [10]


def test_cache_retries_unknown_proofs_and_keeps_refusals(tmp_path):
    properties = Wheel._meta.model_properties()
    first = BackgroundProver(ModelBuild(Wheel(), tmp_path), properties)
    proof = first.wait_for_proofs(30.0)["not_bad"]
    entry = CacheEntry(next(tmp_path.glob("*.proof")))
    written = entry.read_json()
    assert (list(written["proofs"]), written["waited"], written["refused"]) == (["not_bad"], 0.0, None)
    written["proofs"]["not_bad"]["status"] = "unknown"
    entry.write_json(written)
    assert (
        BackgroundProver(ModelBuild(Wheel(), tmp_path), properties).wait_for_proofs(30.0)["not_bad"].status
        == proof.status
    )
    written["proofs"], written["refused"] = {}, "no formula"
    entry.write_json(written)
    refused = BackgroundProver(ModelBuild(Wheel(), tmp_path), properties)
    assert refused._process is None
    assert refused.wait_for_proofs(30.0)["not_bad"].reason == "no formula"


def test_prove_results_are_cached_for_later_checks(tmp_path):
    def known():
        prover = BackgroundProver(ModelBuild(Steps(), tmp_path), Steps._meta.model_properties())
        prover.close()
        return {name: proof.lemmas for name, proof in prover._cached.proofs.items() if proof.status == "inductive"}

    # A proof with an explicit list of lemmas does not share the cache entry.
    quorate.prove(Steps(), cache_dir=tmp_path, lemmas=Steps._meta.model_lemmas(), generalize=False)
    assert known() == {}
    proved = quorate.prove(Steps(), cache_dir=tmp_path, generalize=False)
    assert known() == {result.name: result.proof.lemmas for result in proved.properties} != {}
    assert quorate.check(Steps(), z3_time=0.0, cache_dir=tmp_path).properties[0].proof.status == "inductive"


class Starts(Model):
    """Counts up from where it starts: never eight, if that is below five."""

    start = Param(0, minimum=0, maximum=9)
    n = Int(0, 9, init=start)

    @action()
    def go(self):
        require(5 <= self.n < 9)
        self.n += 1

    @invariant
    def never_eight(self):
        return self.n != 8


@invariant
def below_four(m):
    return m.n < 4


Starts.lemmas = [below_four]
LIMIT = 4


@invariant
def below_a_limit(m):
    return m.n < LIMIT


class StartsAnywhere(Starts):
    most = Param(2, minimum=0, maximum=9)

    @init(k=Int(0, 9))
    def begin(self, k):
        require(k <= self.most)
        self.n = k


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("ask", ["check", "prove"])
@pytest.mark.parametrize(("good", "bad"), [(Starts(), Starts(start=5)), (StartsAnywhere(), StartsAnywhere(most=5))])
def test_proof_cache_key_includes_initial_states(tmp_path, ask, good, bad):
    """Regression: the compiled transitions omit the initial states, so a proof was reused for a model with the same
    transitions in which the lemma is false."""
    if ask == "check":
        quorate.check(good, z3_time=30.0, cache_dir=tmp_path)
    else:
        quorate.prove(good, cache_dir=tmp_path, generalize=False)
    assert quorate.check(good, z3_time=0.0, cache_dir=tmp_path).properties[0].proof.status == "inductive"
    result = quorate.check(bad, max_depth=2, z3_time=30.0, cache_dir=tmp_path)
    assert result.properties[0].proof.status not in ("inductive", "trivial")
    assert result.verdict.name == "inconclusive"


def test_proof_cache_key_includes_lemma_semantics(tmp_path, monkeypatch):
    """The lemma's source stays the same, but a global that it reads changes."""
    monkeypatch.setattr(Starts, "lemmas", [below_a_limit])
    assert quorate.check(Starts(), z3_time=30.0, cache_dir=tmp_path).properties[0].proof.status == "inductive"
    monkeypatch.setitem(globals(), "LIMIT", 7)
    assert quorate.check(Starts(), z3_time=30.0, cache_dir=tmp_path).properties[0].proof.status == "not inductive"


def test_unsupported_temporal_property_does_not_block_proof(tmp_path):
    class Odd(Starts):
        @eventually
        def told(self):
            return self.n.bit_count()

    proved, searched = quorate.prove(Odd(), cache_dir=tmp_path, generalize=False).properties
    assert proved.proof.status == "inductive"
    assert (searched.name, searched.verdict.name) == ("told", "violated")


def test_no_property_is_compiled_when_nothing_is_provable(tmp_path, monkeypatch):
    """Regression: compiling them took as long as the rest of the command."""

    class OnlyInTheEnd(Model):
        x = Int(0, 3, init=0)

        @action
        def up(self):
            self.x += 1

        properties = [eventually(lambda m: m.x == 3)]

    compiled = []
    system = ModelBuild.system
    monkeypatch.setattr(
        ModelBuild, "system", lambda build, chosen=None: compiled.append(chosen) or system(build, chosen)
    )
    result = quorate.prove(OnlyInTheEnd, cache_dir=tmp_path, generalize=False)
    assert not result.properties
    assert compiled
    assert not any(compiled)
    assert None not in compiled


def test_crashed_background_prover_is_retried(tmp_path):
    properties = Wheel._meta.model_properties()
    crashed = BackgroundProver(ModelBuild(Wheel(), tmp_path), properties)
    crashed.start()
    crashed._process.kill()
    assert type(crashed.wait_for_proofs(30.0)["not_bad"].why).__name__ == "SolverDied"
    retried = BackgroundProver(ModelBuild(Wheel(), tmp_path), properties)
    assert retried.wait_for_proofs(30.0)["not_bad"].status != "unknown"


def test_settled_proof_resets_cached_wait_time(tmp_path):
    properties = Wheel._meta.model_properties()
    BackgroundProver(ModelBuild(Wheel(), tmp_path), properties).wait_for_proofs(30.0)
    entry = CacheEntry(next(tmp_path.glob("*.proof")))
    written = entry.read_json()
    written["proofs"]["not_bad"]["status"], written["waited"] = "unknown", 5.0
    entry.write_json(written)
    BackgroundProver(ModelBuild(Wheel(), tmp_path), properties).wait_for_proofs(30.0)
    assert entry.read_json()["waited"] == 0.0


def test_proof_settles_property_after_state_limit(tmp_path):
    result = quorate.check(Steps(), max_states=2, z3_time=30.0, cache_dir=tmp_path)
    assert result.properties[0].verdict.name == "proved"
    # The absence of runtime errors is not proved, so the overall result stays inconclusive.
    assert result.exit_code == Exit.INCONCLUSIVE


def test_state_limit_of_one_search_does_not_affect_next(tmp_path):
    """Regression: a truncated state space was reused to decide reachability, so a real violation was reported as a
    missing lemma."""

    class Up(Model):
        x = Int(0, 40, init=0)

        @action()
        def up(self):
            require(self.x < 40)
            self.x += 1

        @invariant
        def small(self):
            return self.x < 3

    build = ModelBuild(Up, tmp_path)
    with StateSpaceCache(Up._meta.model_properties()) as spaces:
        assert spaces.reachable(build, Deadline(), 10).first_violated(["small"]) == "small"
        reachable = spaces.reachable(build, Deadline())
        assert reachable.is_complete
        assert len(reachable.violation_trace("small").steps) == 4
