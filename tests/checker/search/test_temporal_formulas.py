"""Tests for LTL formulas: naming, operand validation, verdicts and counterexamples."""

import pytest

from quorate import (
    Bool,
    Bound,
    Int,
    Model,
    Node,
    Set,
    action,
    always,
    always_eventually,
    and_,
    check,
    eventually,
    eventually_always,
    implies,
    invariant,
    leads_to,
    not_,
    or_,
    recoverable,
    require,
    rerun,
    step_invariant,
    until,
    within,
)
from quorate.data.errors import DeclarationError, Exit, UsageError
from quorate.data.reasons.inconclusive import FormulaTooLong
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Vacuous, Violated
from quorate.execution.rerun_outcome import Gone, Still
from quorate.language.source.parse_cache import exec_source


class Shop(Model):
    """Two orders, each paid and then served; a new one may come in its place."""

    Order = Node(2)
    paid = Set(Order, init=set())
    served = Set(Order, init=set())

    @action(o=Order)
    def pay(self, o):
        require(o not in self.served)
        self.paid.add(o)

    @action(o=Order, fair="weak", fair_per=("o",))
    def serve(self, o):
        require(o in self.paid)
        self.paid.discard(o)
        self.served.add(o)

    @action(o=Order)
    def forget(self, o):
        self.served.discard(o)

    def is_paid(self, o):
        return o in self.paid

    def is_served(self, o):
        return o in self.served

    def is_idle(self):
        return not self.paid

    @eventually_always
    def closes(self):
        return not self.paid and not self.served

    paid_until_served = always(implies(is_paid, until(is_paid, is_served)), o=Order)
    first_paid = not_(until(not_(is_paid), is_served), o=Order)
    # the function under the decorator is meant, not what is promised of it
    closes_now_and_then = leads_to(is_idle, closes)


class Careless(Shop):
    """Serves whom it likes."""

    @action(o=Shop.Order, fair="weak")
    def serve(self, o):
        require(o in self.paid)
        self.paid.discard(o)
        self.served.add(o)


def verdicts(result):
    return {item.name: item.verdict for item in result.properties}


def test_quantified_formula_yields_one_property_per_argument(cache):
    by_name = verdicts(check(Shop(), keep_going=True, cache_dir=cache))
    assert {name: type(verdict) for name, verdict in by_name.items()} == {
        "closes": Violated,
        "paid_until_served(o1)": Holds,
        "paid_until_served(o2)": Holds,
        "first_paid(o1)": Holds,
        "first_paid(o2)": Holds,
        # An order may remain in `served` forever.
        "closes_now_and_then": Violated,
    }


def test_violated_formula_has_a_replayable_lasso(cache):
    result = check(Careless(), properties=["paid_until_served"], cache_dir=cache)
    trace = result.verdict.trace
    assert (trace.kind, trace.property, result.exit_code) == ("temporal", "paid_until_served(o1)", Exit.LIVENESS)
    # o1 starves while o2 is served repeatedly.
    assert trace.loop is not None
    assert all("o1" in step.state["paid"]["#set"] for step in trace.steps[trace.loop :])
    assert isinstance(rerun(Careless(), trace).outcome, Still)
    assert isinstance(rerun(Shop(), trace).outcome, Gone)


class Clock(Model):
    """Runs on behind its bound."""

    limit = Bound(6)
    time = Int(0, limit, init=0)

    @action(fair="weak")
    def tick(self):
        within(self.time < self.limit)
        self.time += 1

    def is_early(self):
        return self.time < 3

    def is_late(self):
        return self.time > 90

    stays_early = always(is_early)
    early_until_late = until(is_early, is_late)
    gets_late = or_(eventually(is_late), always(is_early))
    comes = eventually(not_(is_early))
    late_stays = always(implies(is_late, always(is_late)))


def test_formula_verdicts_in_a_search_pruned_by_a_bound(cache):
    by_name = verdicts(check(Clock(), keep_going=True, cache_dir=cache))
    assert {name: type(verdict) for name, verdict in by_name.items()} == {
        # These two are violated after three steps, however the execution continues.
        "stays_early": Violated,
        "early_until_late": Violated,
        "gets_late": Inconclusive,
        "comes": Holds,
        "late_stays": HoldsWithinBounds,
    }
    for name in ("stays_early", "early_until_late"):
        trace = by_name[name].trace
        assert (trace.loop, len(trace.steps)) == (None, 4)
        assert isinstance(rerun(Clock(), trace).outcome, Still)


def test_formula_with_unreachable_premise_is_vacuous(cache):
    class Idle(Shop):
        @action(o=Shop.Order)
        def pay(self, o):
            require(o in self.served)

    by_name = verdicts(check(Idle(), properties=["paid_until_served"], cache_dir=cache))
    assert {type(verdict) for verdict in by_name.values()} == {Vacuous}


def test_oversized_formula_is_inconclusive(cache):
    text = "".join(f"def at_{number}(m):\n    return m.time == {number}\n\n\n" for number in range(20))
    times = list(exec_source(text, "<twenty times>", {}).values())[1:]

    class Long(Clock):
        again_and_again = implies(and_(*map(always_eventually, times)), always_eventually(times[0]))

    by_name = verdicts(check(Long(), properties=["again_and_again"], cache_dir=cache))
    assert by_name["again_and_again"].why == FormulaTooLong()


@step_invariant
def grows(old, new):
    return new.time >= old.time


@recoverable
def can_come(m):
    return m.time == 0


@invariant
def small(m):
    return m.time < 9


def test_operands_must_be_state_predicates_or_unquantified_formulas():
    assert always(small).conditions == (small.predicate,)
    assert str(always(can_come).formula) == "always(can_come)"
    for wrong in (lambda: always(grows), lambda: always(recoverable(small.predicate)), lambda: always(3)):
        with pytest.raises(DeclarationError) as refused:
            wrong()
        assert refused.value.code == "Q021"
    quantified = always_eventually(Shop.is_paid, o=Shop.Order)
    with pytest.raises(DeclarationError):
        always(quantified)


def test_always_works_as_a_decorator(cache):
    class Strict(Shop):
        @always(o=Shop.Order)
        def is_one_thing(self, o):
            """No order is paid and served."""
            return not (o in self.paid and o in self.served)

    result = check(Strict(), properties=["is_one_thing"], cache_dir=cache)
    assert {item.doc for item in result.properties} == {"No order is paid and served."}
    by_name = verdicts(result)
    assert {name: type(verdict) for name, verdict in by_name.items()} == {
        "is_one_thing(o1)": Holds,
        "is_one_thing(o2)": Holds,
    }


def test_disk_based_search_rejects_ltl_formulas(tmp_path):
    with pytest.raises(UsageError):
        check(Shop(), properties=["first_paid"], store=tmp_path / "states")


def test_properties_sharing_a_predicate_keep_their_attribute_names():
    # Regression test: `again` was named `low`, after its predicate.
    class Turns(Model):
        is_low = Bool(init=True)

        @action(fair="weak")
        def turn(self):
            self.is_low = not self.is_low

        def low(self):
            return self.is_low

        def high(self):
            return not self.is_low

        rises = leads_to(low, high)
        again = always_eventually(low)

    assert [prop.name for prop in Turns()._meta.model_properties()] == ["rises", "again"]


class Lamp(Model):
    """It is switched on and off, and may break."""

    is_on = Bool(init=False)
    is_broken = Bool(init=False)

    @action(fair="weak")
    def switch(self):
        self.is_on = not self.is_on

    @action
    def fall(self):
        self.is_broken = True

    def on(self):
        return self.is_on

    def broken(self):
        return self.is_broken

    never_on = always(not_(on))
    never_broken = not_(eventually(broken))
    stays_whole = always(implies(on, not_(broken)))


def test_safety_formula_has_a_finite_counterexample():
    # Regression test: always(p) was refuted with a lasso although a single step suffices.
    traces = {item.name: item.verdict.trace for item in check(Lamp()).properties}
    assert {name: len(trace.steps) - 1 for name, trace in traces.items()} == {
        "never_on": 1,
        "never_broken": 1,
        "stays_whole": 2,
    }
    assert all(trace.loop is None for trace in traces.values())


def test_explanation_keeps_the_negation_of_a_condition():
    # Regression test: the explanation for `never_on` claimed that `self.is_on` was false when it was true.
    reasons = {item.name: item.verdict.trace.summary for item in check(Lamp()).properties}
    assert reasons == {"never_on": "not_(on)", "never_broken": "not_(broken)", "stays_whole": "not_(broken)"}


@pytest.mark.parametrize(
    ("atoms", "bits", "expected"),
    [(40, 2, Holds), (65, 2, Inconclusive), pytest.param(17, 17, Inconclusive, marks=pytest.mark.slow)],
)
def test_formula_with_many_atoms_is_decided_or_refused(atoms, bits, expected, cache):
    """An alphabet has room for 64 atoms and 65,536 valuations."""
    text = "".join(f"def bit_{n}(m):\n    return (m.word >> {n % bits}) & 1 == 1\n\n\n" for n in range(atoms))
    first, *others = list(exec_source(text, f"<{atoms} bits>", {}).values())[1:]

    class Wide(Model):
        word = Int(0, 2**bits - 1, init=0)
        claim = or_(*others, always(implies(first, always(first))))

        @action(bit=Int(0, bits - 1))
        def set_bit(self, bit):
            self.word = self.word | (1 << bit)

    verdict = verdicts(check(Wide(), cache_dir=cache))["claim"]
    assert isinstance(verdict, expected)
    assert expected is Holds or verdict.why == FormulaTooLong()
