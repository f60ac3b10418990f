"""Tests for liveness checking: limits, model errors, fairness hints and interaction with other analyses."""

import itertools

import pytest

import quorate
from quorate import (
    Int,
    Map,
    Model,
    Node,
    Param,
    action,
    always_eventually,
    check,
    eventually,
    eventually_always,
    invariant,
    leads_to,
    prove,
    recoverable,
    require,
    rerun,
    within,
)
from quorate.data.errors import Exit, ParameterError
from quorate.data.reasons.inconclusive import TooManyLabels
from quorate.data.verdict import FairAction, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Violated
from quorate.search.liveness.graph import TransitionGraph
from quorate.search.liveness.product_codegen import ProductKernel


@eventually
def high(m):
    return m.n >= 3


@always_eventually
def low_again(m):
    return m.n == 0


@eventually_always
def settles(m):
    return m.n == m.limit


@recoverable
def back_to_zero(m):
    return m.n == 0


@invariant
def small(m):
    return m.n <= 4


def asked(m):
    return m.n == 1


def answered(m):
    return m.n == 2


def beyond(m):
    return m.n > m.limit


class Counter(Model):
    """Counts up to a limit, fairly; may be set to zero, unfairly."""

    limit = Param(5, minimum=1, maximum=1000)
    n = Int(0, limit, init=0)
    properties = [high, low_again, settles, back_to_zero, leads_to(asked, answered)]

    @action(fair="weak")
    def count(self):
        require(self.n < self.limit)
        self.n += 1

    @action()
    def reset(self):
        require(self.n > 0)
        self.n = 0


def verdicts(result):
    return {item.name: item.verdict for item in result.properties}


def test_liveness_property_names_and_verdicts_for_a_counter(cache):
    result = check(Counter(), cache_dir=cache)
    assert {name: type(verdict) for name, verdict in verdicts(result).items()} == {
        # Weak fairness allows an execution that always resets before n reaches 3.
        "high": Violated,
        # `reset` is not fair, so an execution may stutter at the limit forever.
        "low_again": Violated,
        "settles": Violated,
        "back_to_zero": Holds,
        "asked_leads_to_answered": Violated,
    }
    assert result.exit_code == Exit.LIVENESS


def test_leads_to_is_named_after_its_class_attribute(cache):
    class Named(Counter):
        properties = []
        served = leads_to(asked, answered)

    assert list(verdicts(check(Named(), cache_dir=cache))) == ["served"]


# -- interaction with other analyses


def test_safety_violation_leaves_liveness_inconclusive(cache):
    class Both(Counter):
        properties = [high, small]

    result = check(Both(), cache_dir=cache)
    assert result.exit_code == Exit.SAFETY
    assert isinstance(verdicts(result)["high"], Inconclusive)


def test_keep_going_decides_liveness_but_exits_with_the_safety_code(cache):
    class Both(Counter):
        properties = [high, small]

    result = check(Both(), keep_going=True, cache_dir=cache)
    assert isinstance(verdicts(result)["high"], Violated)
    assert result.exit_code == Exit.SAFETY


def test_prove_only_searches_temporal_properties_unless_named_and_bmc_rejects_them():
    class Both(Counter):
        properties = [high, small]

    results = prove(Both(limit=4), generalize=False).properties
    assert [(item.name, item.verdict.name) for item in results] == [("small", "proved"), ("high", "violated")]
    assert [item.name for item in prove(Both(limit=4), properties=["high"], generalize=False).properties] == ["high"]
    with pytest.raises(ParameterError):
        quorate.bounded_check(Both(limit=4), properties=["high"], max_depth=3)


def test_audit_supports_models_with_temporal_properties(cache):
    class Both(Counter):
        properties = [high, small]

    assert check(Both(limit=4), audit=True, cache_dir=cache).audit is not None


# -- limits


def test_lasso_in_a_partial_state_graph_is_a_violation(cache):
    by_name = verdicts(check(Counter(limit=900), max_states=50, cache_dir=cache))
    assert isinstance(by_name["high"], Violated)
    # An execution may continue beyond the explored states.
    assert isinstance(by_name["low_again"], Inconclusive)


class Climb(Counter):
    """It cannot be reset."""

    def reset(self):
        require(False)


@pytest.mark.parametrize("budget", [{"max_states": 20}, {"max_depth": 20}])
def test_eventually_holds_if_satisfied_within_the_search_budget(cache, budget):
    class Climbing(Climb):
        properties = [high, settles]

    result = verdicts(check(Climbing(limit=900), cache_dir=cache, **budget))
    assert isinstance(result["high"], Holds)
    assert isinstance(result["settles"], Inconclusive)


def test_a_search_out_of_time_finds_an_early_cycle_but_confirms_nothing(cache):
    result = verdicts(check(Counter(), cache_dir=cache, max_time=1e-9))
    assert isinstance(result["high"], Violated)
    assert isinstance(result["back_to_zero"], Inconclusive)


@pytest.mark.parametrize("stop", ["interrupt", "memory"])
def test_stopped_search_leaves_liveness_inconclusive(cache, stop):
    polls = itertools.count()
    budget = {
        "interrupt": {"interrupted": lambda: next(polls) > 0},
        "memory": {"max_memory": 1000},
    }[stop]
    result = check(Counter(), cache_dir=cache, **budget)
    assert all(isinstance(verdict, Inconclusive) for verdict in verdicts(result).values())
    assert result.exit_code == Exit.INCONCLUSIVE


def test_no_memory_for_the_state_graph_is_reported_as_inconclusive(cache):
    needed = check(Counter(limit=900), cache_dir=cache).memory_bytes
    result = check(Counter(limit=900), max_memory=needed - 1000, cache_dir=cache)
    assert all(isinstance(verdict, Inconclusive) and "graph" in verdict.reason for verdict in verdicts(result).values())
    assert result.states.distinct == 901


def test_interrupt_during_graph_construction_is_inconclusive(cache, monkeypatch):
    started = []
    list_edges = TransitionGraph._list_edges
    monkeypatch.setattr(TransitionGraph, "_list_edges", lambda *given: started.append(True) or list_edges(*given))
    monkeypatch.setattr(TransitionGraph, "_resolve_targets", lambda *_: pytest.fail("the construction went on"))
    result = check(Counter(), cache_dir=cache, interrupted=lambda: bool(started))
    assert all(isinstance(verdict, Inconclusive) for verdict in verdicts(result).values())
    assert result.states.left_on_queue == 0


class Bounded(Climb):
    """Its counter has an end that the model sets by a bound."""

    properties = [high, settles]

    def count(self):
        within(self.n < 4)
        self.n += 1


def test_property_holds_unconditionally_if_the_bound_is_irrelevant(cache):
    result = check(Bounded(), cache_dir=cache)
    assert isinstance(verdicts(result)["high"], Holds)
    assert isinstance(verdicts(result)["settles"], Inconclusive)
    assert isinstance(result.verdict, Inconclusive)
    # The explanation names the irrelevant bound.
    explanations = {item.name: item.explanation for item in result.properties}
    assert "self.n < 4" in explanations["high"]
    assert explanations["settles"] is None


def test_leads_to_in_a_pruned_search_holds_only_within_bounds(cache):
    class Asked(Bounded):
        properties = [leads_to(asked, answered)]

    assert isinstance(check(Asked(), cache_dir=cache).verdict, HoldsWithinBounds)


class Unattended(Model):
    """Something that nobody is bound to do, and then something that is due."""

    x = Int(0, 2, init=0)

    @action()
    def begin(self):
        require(self.x == 0)
        self.x = 1

    @action(fair="weak")
    def end(self):
        require(self.x == 1)
        self.x = 2

    @eventually
    def ended(self):
        return self.x == 2


def test_execution_may_stutter_forever_when_no_fair_action_is_enabled(cache):
    """Regression test: the property was reported to hold because any enabled action was assumed to be taken.

    In TLA+, the behavior that stutters forever at x = 0 never enables the fair action `end`. It therefore satisfies
    `Init /\\ [][begin \\/ end]_x /\\ WF_x(end)` and violates `<>(x = 2)`.
    """
    result = check(Unattended(), cache_dir=cache)
    assert isinstance(result.verdict, Violated)
    trace = result.verdict.trace
    # The lasso stutters at x = 0, and not at x = 1, where the fair action `end` is enabled.
    assert ([step.state["x"] for step in trace.steps], trace.loop) == ([0], 0)
    assert trace.reasons[-1] == 'with fair="weak" on begin it would hold'
    assert rerun(Unattended(), trace).outcome.trace.loop == 0


class Attended(Unattended):
    """The same, where someone begins at last."""

    @action(fair="weak")
    def begin(self):
        require(self.x == 0)
        self.x = 1

    @action(fair="strong")
    def doze(self):
        self.x = self.x

    @eventually_always
    def begun(self):
        return self.x > 0


def test_verdict_lists_only_the_fairness_assumptions_it_needs(cache):
    """`doze` is never needed because it changes nothing, and `begun` does not depend on `end`."""
    by_name = {item.name: item for item in check(Attended(), cache_dir=cache).properties}
    assert isinstance(by_name["ended"].verdict, Holds)
    assert by_name["ended"].fairness == (FairAction("begin", "weak"), FairAction("end", "weak"))
    assert by_name["begun"].fairness == (FairAction("begin", "weak"),)


def test_a_goal_that_is_always_true_needs_no_fairness_however_large_the_graph(monkeypatch):
    """Once the graph outgrew the budget, such a property listed all fairness, and a suite reported lost claims."""

    class Trivial(Attended):
        @always_eventually
        def in_range(self):
            return self.x >= 0

    monkeypatch.setattr("quorate.search.liveness.fairness_inference.MAX_EDGE_VISITS", 0)
    by_name = {item.name: item for item in check(Trivial()).properties}
    assert by_name["in_range"].fairness == ()
    assert len(by_name["begun"].fairness) == 3


def test_a_premise_that_is_never_true_is_vacuous(cache):
    class Idle(Climb):
        properties = [leads_to(beyond, answered)]

    assert isinstance(check(Idle(), cache_dir=cache).verdict, Vacuous)


# -- runtime errors in conditions


@eventually
def inverse(m):
    return 10 // (3 - m.n) == 7


def test_error_in_a_temporal_condition_is_reported_with_a_trace(cache):
    class Failing(Counter):
        properties = [inverse]

    result = check(Failing(), cache_dir=cache)
    assert result.exit_code == Exit.MODEL_FAULT
    trace = result.verdict.trace
    assert trace.fault.kind == "division"
    assert trace.steps[-1].state["n"] == 3


# -- fairness hints


def reasons(model, cache):
    result = check(model, cache_dir=cache)
    assert isinstance(result.verdict, Violated)
    return result.verdict.trace.reasons


class Weak(Climb):
    """Counting need not happen, and there is something else to do."""

    properties = [high]
    other = Int(0, 1, init=0)

    @action()
    def count(self):
        require(self.n < self.limit)
        self.n += 1

    @action()
    def idle(self):
        self.other = 1 - self.other


def test_weak_fairness_is_suggested_when_sufficient(cache):
    assert reasons(Weak(), cache)[-1] == 'with fair="weak" on count it would hold'


class Strong(Weak):
    """Counting is possible now and then only."""

    @action(fair="weak")
    def idle(self):
        self.other = 1 - self.other

    @action()
    def count(self):
        require(self.n < self.limit and self.other == 1)
        self.n += 1


def test_strong_fairness_is_suggested_when_weak_is_insufficient(cache):
    assert reasons(Strong(), cache)[-1] == 'with fair="strong" on count it would hold'


@eventually
def both(m):
    return all(m.done[i] == 2 for i in m.Client)


class Each(Model):
    """Two clients work, of which one may do all the work there is, for ever."""

    Client = Node(2)
    done = Map(Client, Int(0, 2), init=0)
    properties = [both]

    @action(i=Client, fair="weak")
    def work(self, i):
        self.done[i] = 1 if self.done[i] == 2 else self.done[i] + 1


def test_per_argument_fairness_is_suggested_only_when_it_helps(cache):
    """In `Each`, the clients alternate between 1 and 2, and may never both be at 2 even with per-client fairness."""
    assert reasons(Each(), cache)[-1] == "no fairness assumption on the actions would rule out all such counterexamples"

    class Stays(Each):
        def work(self, i):
            if self.done[i] < 2:
                self.done[i] += 1
            elif all(self.done[j] > 0 for j in self.Client):
                require(False)
            else:
                self.done[i] = 1

    assert reasons(Stays(), cache)[-1] == 'with fair="weak", fair_per=("i",) on work it would hold'


def test_no_fairness_is_suggested_for_a_terminating_execution(cache):
    class Short(Climb):
        properties = [low_again]

    assert "fair" not in " ".join(reasons(Short(), cache))


# -- invalid fairness declarations


def test_fair_per_with_too_many_argument_combinations_is_inconclusive(cache):
    class Many(Model):
        n = Int(0, 1, init=0)
        properties = [low_again]

        @action(a=Int(0, 999), b=Int(0, 999), fair="weak", fair_per=("a", "b"))
        def pick(self, a, b):
            require(a == b)
            self.n = 1 - self.n

    assert check(Many(), cache_dir=cache).verdict.why == TooManyLabels(1_000_000, 65_535, "pick")


@pytest.mark.parametrize(
    "declare",
    [
        lambda: action(fair="fair"),
        lambda: action(fair_per=("i",), i=Int(0, 1)),
        lambda: action(fair="weak", fair_per="i", i=Int(0, 1)),
        lambda: action(fair="weak", fair_per=("j",), i=Int(0, 1))(lambda self, i: None),
        lambda: leads_to(1, 2),
    ],
)
def test_invalid_fairness_or_leads_to_declaration_is_rejected(declare):
    with pytest.raises(quorate.data.errors.DeclarationError):
        declare()


class Nested(Model):
    n = Int(0, 20_000, init=0)

    @action(fair="weak")
    def count(self):
        require(self.n < 20_000)
        self.n += 1

    nested = quorate.implies(quorate.always(eventually(asked)), quorate.until(asked, quorate.always(answered)))


@pytest.mark.slow
def test_product_construction_stops_at_the_memory_limit(cache, monkeypatch):
    counts, construct = [], ProductKernel.__init__

    def record_counts(kernel, cache_dir):
        construct(kernel, cache_dir)
        explore = kernel.explore
        kernel.explore = lambda cells: counts.append(explore(cells)) or counts[-1]

    monkeypatch.setattr(ProductKernel, "__init__", record_counts)
    without_product = check(Nested, cache_dir=cache).memory_bytes
    result = check(Nested, max_memory=without_product + 1_000_000, cache_dir=cache)
    assert "memory limit" in result.verdict.reason
    assert counts[1] < counts[0]
