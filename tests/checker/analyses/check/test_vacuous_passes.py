"""Temporal and reachability properties that pass without checking anything get `cannot_fail`, and their twins do not.

Release 1.3.0 reported a plain `holds` for an `@eventually` that every initial state satisfies. The expected findings
are worked out by hand, or computed from sets of states.
"""

import itertools

import pytest

from quorate import (
    Bool,
    Int,
    Model,
    Node,
    Set,
    action,
    always,
    always_eventually,
    and_,
    check,
    constraint,
    eventually,
    eventually_always,
    implies,
    init,
    invariant,
    leads_to,
    not_,
    reachable,
    recoverable,
    refines,
    require,
    until,
)
from quorate.data.results import CannotFail
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled


def causes(result):
    return {item.name: item.cannot_fail and item.cannot_fail.cause for item in result.properties}


def is_low(m):
    return m.n <= 1


def is_two(m):
    return m.n == 2


def is_high(m):
    return m.n >= 2


def is_top(m):
    return m.n == 3


def fits(m):
    return m.n <= 3


class Stairs(Model):
    """Starts at 0 or 1, and climbs to 3."""

    n = Int(0, 4, init=...)

    @init(n=Int(0, 1))
    def start(self, n):
        self.n = n

    @action(fair="weak")
    def climb(self):
        require(self.n < 3)
        self.n += 1


class Kinds(Stairs):
    @eventually
    def starts_low(self):
        return self.n <= 1

    @eventually
    def leaves_zero(self):
        return self.n >= 1

    @always_eventually
    def often_fits(self):
        return self.n < 4

    @always_eventually
    def often_moved(self):
        return self.n > 0

    @eventually_always
    def ends_fitting(self):
        return self.n != 4

    @eventually_always
    def ends_moved(self):
        return self.n != 0

    @recoverable
    def can_fit(self):
        return self.n < 4

    @recoverable
    def can_finish(self):
        return self.n == 3

    two_then_high = leads_to(is_two, is_high)
    high_then_top = leads_to(is_high, is_top)
    without_always = implies(is_two, eventually(is_top))
    low_then_top = implies(is_low, eventually(is_top))
    never_waits = always(implies(is_top, until(is_two, is_high)))
    waits = always(implies(is_two, until(is_two, is_top)))
    safety = always(not_(and_(is_low, is_top)))
    safety_and_more = always(and_(fits, eventually(fits)))
    stays = always(implies(is_top, always(is_top)))


EXPECTED = {
    "starts_low": "initial",
    "leaves_zero": None,
    "often_fits": "never_pending",
    "often_moved": None,
    "ends_fitting": "never_pending",
    "ends_moved": None,
    "can_fit": "never_pending",
    "can_finish": None,
    "two_then_high": "never_pending",
    "high_then_top": None,
    "without_always": "initial",
    "low_then_top": None,
    "never_waits": "never_pending",
    "waits": None,
    "safety": None,
    "safety_and_more": None,
    "stays": None,
}


def test_each_temporal_kind_is_flagged_and_its_twin_is_not():
    result = check(Kinds)
    assert result.verdict.name == "holds"
    assert causes(result) == EXPECTED


@pytest.mark.slow
@pytest.mark.parametrize("limit", [{"max_states": 1}, {"max_states": 2}, {"max_depth": 2}])
def test_a_stopped_search_flags_nothing(limit):
    assert causes(check(Kinds, **limit)) == dict.fromkeys(EXPECTED)


@pytest.mark.slow
def test_a_scenario_does_not_make_a_property_vacuous():
    class Detour(Model):
        n = Int(0, 3, init=0)

        @action(fair="weak")
        def jump(self):
            require(self.n != 3)
            self.n = 3

        @action
        def pause(self):
            require(self.n == 0)
            self.n = 2

        high_then_top = leads_to(is_high, is_top)

    assert causes(check(Detour, along="jump")) == {"high_then_top": None}


@pytest.mark.slow
def test_a_finding_names_the_bounds_and_never_hides_an_inconclusive_verdict():
    class Bounded(Stairs):
        low = constraint(is_low)
        high_then_top = leads_to(is_high, is_top)
        properties = [eventually_always(fits)]

    results = check(Bounded).properties
    assert results["high_then_top"].cannot_fail == CannotFail(cause="never_pending", within_bounds=True)
    assert (results["fits"].verdict.name, results["fits"].cannot_fail) == ("inconclusive", None)


@pytest.mark.slow
def test_findings_of_the_search_and_of_z3_are_both_kept():
    class Both(Stairs):
        properties = [eventually(is_low)]

        @invariant
        def typed(self):
            return self.n <= 4

    assert causes(check(Both, z3_time=30)) == {"is_low": "initial", "typed": "types"}


class Witnessed(Stairs):
    @reachable
    def in_each_start(self):
        return self.n <= 1

    @reachable
    def in_one_start(self):
        return self.n == 0

    @reachable
    def later(self):
        return self.n == 3

    @reachable
    def undefined_in_one_start(self):
        return 1 // (1 - self.n) == 1


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["memory", "reduce", "store"])
def test_a_reachability_check_is_flagged_if_every_initial_state_is_a_witness(mode, tmp_path):
    options = {"memory": {}, "reduce": {"reduce": True}, "store": {"store": tmp_path / "search"}}[mode]
    expected = {"in_each_start": "initial", "in_one_start": None, "later": None}
    result = check(Witnessed, properties=list(expected), **options)
    assert result.verdict.name == "holds"
    assert causes(result) == expected


@pytest.mark.slow
def test_a_reachability_check_that_raises_in_an_initial_state_is_not_flagged():
    assert check(Witnessed).properties["undefined_in_one_start"].cannot_fail is None


@pytest.mark.slow
def test_a_quantified_property_is_flagged_only_if_every_instance_is_vacuous():
    class Visits(Stairs):
        @eventually(k=Int(0, 3))
        def reaches(self, k):
            return self.n >= k

        @eventually(k=Int(1, 2))
        def below(self, k):
            return self.n <= k

    expected = {f"reaches({k})": None for k in range(4)} | {"below(1)": "initial", "below(2)": "initial"}
    assert causes(check(Visits)) == expected


class Tokens(Model):
    """Any one node starts with the token, and every node gets a copy."""

    Peer = Node(3)
    holders = Set(Peer, init=set())

    @init(p=Peer)
    def start(self, p):
        self.holders = {p}

    @action(p=Peer, fair="weak", fair_per=("p",))
    def copy(self, p):
        self.holders.add(p)

    @eventually(p=Peer)
    def gets_token(self, p):
        return p in self.holders

    @eventually
    def some_token(self):
        return len(self.holders) > 0

    @eventually
    def all_tokens(self):
        return len(self.holders) == 3


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [True, False])
def test_symmetry_reduction_changes_no_finding(symmetry, monkeypatch):
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 1)
    result = check(Tokens, symmetry=symmetry)
    assert bool(result.symmetry and result.symmetry.nodes) == symmetry
    findings = causes(result)
    assert len(findings) == 5
    assert {name: cause for name, cause in findings.items() if cause} == {"some_token": "initial"}


class Lamp(Model):
    on = Bool(init=...)

    @init(on=Bool())
    def start(self, on):
        self.on = on

    @action
    def switch(self):
        self.on = not self.on


@pytest.mark.slow
def test_a_refinement_is_flagged_if_every_step_stutters():
    class Room(Model):
        wired = Bool(init=...)
        light = Bool(init=...)

        @init(wired=Bool(), light=Bool())
        def start(self, wired, light):
            self.wired = wired
            self.light = light

        @action
        def press(self):
            self.light = not self.light

        def as_dark(self):
            return {"on": False}

        def as_wire(self):
            return {"on": self.wired}

        def as_light(self):
            return {"on": self.light}

        constant = refines(Lamp, as_dark)
        frozen = refines(Lamp, as_wire)
        faithful = refines(Lamp, as_light)

    assert causes(check(Room)) == {"constant": "stuttering", "frozen": "stuttering", "faithful": None}


@pytest.mark.slow
def test_interpreted_properties_get_the_same_findings():
    class Interpreted(Stairs):
        @eventually
        def starts_low(self):
            return f"{self.n:b}" in ("0", "1")

        @eventually
        def gets_high(self):
            return f"{self.n:b}" == "11"

    result = check(Interpreted)
    assert result.python_warnings
    assert causes(result) == {"starts_low": "initial", "gets_high": None}


@pytest.mark.slow
def test_findings_match_set_inclusion_for_every_predicate_on_a_cycle(tmp_path):
    """The cycle 0, 1, 2 starts at 0 or 1. It visits every state forever, so each nonempty goal is reached."""
    states, starts = {0, 1, 2}, {0, 1}
    subsets = [set(subset) for size in (1, 2, 3) for subset in itertools.combinations(states, size)]
    lines = ["from quorate import *"]
    for number, subset in enumerate(subsets):
        lines += [f"def p{number}(m):", f"    return m.n in {tuple(subset)}"]
    lines += ["class Cycle(Model):", "    n = Int(0, 3, init=...)"]
    lines += ["    @init(n=Int(0, 1))", "    def start(self, n):", "        self.n = n"]
    lines += ["    @action(fair='weak')", "    def turn(self):", "        self.n = (self.n + 1) % 3"]
    expected = {}
    for i, goal in enumerate(subsets):
        for kind in ("always_eventually", "eventually_always", "recoverable"):
            lines.append(f"    {kind}_{i} = {kind}(p{i})")
            expected[f"{kind}_{i}"] = "never_pending" if states <= goal else None
        lines.append(f"    eventually_{i} = eventually(p{i})")
        expected[f"eventually_{i}"] = "initial" if starts <= goal else None
        for j, premise in enumerate(subsets):
            lines.append(f"    leads_{j}_{i} = leads_to(p{j}, p{i})")
            expected[f"leads_{j}_{i}"] = "never_pending" if premise <= goal else None
    path = tmp_path / "cycle.py"
    path.write_text("\n".join(lines) + "\n", encoding="utf-8")
    assert causes(check(find_model(str(path)))) == expected


@pytest.mark.slow
def test_always_of_a_predicate_is_vacuous_if_the_invariant_would_be():
    def is_natural(m):
        return m.n >= 0

    class Trivial(Stairs):
        typed = always(is_natural)

    class Real(Stairs):
        bounded = always(fits)

    assert causes(check(Trivial)) == {"typed": "types"}
    assert check(Trivial).exit_code == 10
    assert check(Real)
