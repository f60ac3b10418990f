"""`how_likely` on small models with hand-computed probabilities, and the inputs that it rejects."""

import subprocess
import sys
from fractions import Fraction

import pytest

from quorate import (
    Bool,
    Bound,
    Int,
    Model,
    Node,
    Option,
    Param,
    Random,
    action,
    chance,
    check,
    expected,
    how_likely,
    init,
    invariant,
    require,
    within,
)
from quorate.compiler.compile import compile_model
from quorate.compiler.lint import lint_warnings
from quorate.data.errors import Exit, LoadError, NothingCheckedError, ParameterError, UsageError


def exact(odds):
    """Return the exact results by property name: one number, or a (minimum, maximum) pair."""
    return {
        a.name: a.least.exact if a.least.exact == a.greatest.exact else (a.least.exact, a.greatest.exact)
        for a in odds.answers
    }


class Dice(Model):
    """Somebody throws a die, or a coin that counts as 1 or 2, until they have three points."""

    sixth = Param(6, minimum=2, maximum=6)
    points = Int(0, 8, init=0)
    coins = Int(0, 3, init=0)

    @action(eyes=Random(Int(1, sixth)), rate=3)
    def die(self, eyes):
        require(self.points < 3)
        self.points += eyes

    @action(heads=Random(Bool(), {True: Fraction(1, 3)}))
    def coin(self, heads):
        require(self.points < 3)
        self.points += 2 if heads else 1
        self.coins += 1

    @chance
    def exactly_three(self):
        return self.points == 3

    @chance(within=1)
    def three_at_once(self):
        return self.points == 3

    @chance(within=0, reward=coin)
    def three_without_coins(self):
        return self.points == 3

    @expected
    def is_over(self):
        return self.points >= 3

    @expected(reward=coin)
    def is_over_after_coins(self):
        return self.points >= 3


@pytest.mark.slow
def test_min_and_max_over_schedulers_match_hand_computation():
    """f(3) = 1. From 2: die 1/6, coin 2/3. From 1: die 1/6 + f(2)/6, coin 1/3 + 2 f(2)/3. From 0: die 1/6 + f(2)/6 +
    f(1)/6, coin f(2)/3 + 2 f(1)/3."""
    sixth, third = Fraction(1, 6), Fraction(1, 3)
    low2, high2 = sixth, 2 * third
    low1, high1 = sixth + sixth * low2, third + 2 * third * high2
    dice = [sixth + sixth * (low2 + low1), sixth + sixth * (high2 + high1)]
    coins = [third * low2 + 2 * third * low1, third * high2 + 2 * third * high1]
    results = exact(how_likely(Dice))
    assert results["exactly_three"] == (min(dice[0], coins[0]), max(dice[1], coins[1]))
    assert results["is_over_after_coins"][0] == 0
    # The minimum uses only the die (4/6 finish on the first throw); the maximum uses only coins.
    over2, over1 = Fraction(1), Fraction(7, 6)
    assert results["is_over"] == (1 + sixth * (over1 + over2), 1 + third * 1 + 2 * third * (1 + 2 * third))


class Stall(Model):
    """Somebody dithers, and may draw a lot when he likes: one in three wins."""

    dithers = Bool(init=False)
    lot = Option(Bool(), init=None)

    @action()
    def dither(self):
        require(self.lot is None)
        self.dithers = not self.dithers

    @action(wins=Random(Bool(), {True: Fraction(1, 3)}))
    def draw(self, wins):
        self.lot = wins

    @invariant
    def always(self):
        return True

    @chance
    def has_won(self):
        return self.lot is True

    @expected(reward=draw)
    def has_drawn(self):
        return self.lot is not None


class Hurried(Stall):
    """The same, but he must draw in the end."""

    @action(wins=Random(Bool(), {True: Fraction(1, 3)}), fair="weak")
    def draw(self, wins):
        require(self.lot is None)
        self.lot = wins


@pytest.mark.slow
def test_scheduler_cannot_postpone_fair_action_forever():
    """Regression: the minimum probability ignored fairness and was 0 for events that `check` showed to happen."""
    assert exact(how_likely(Stall, questions=["has_won"])) == {"has_won": (0, 1)}
    assert exact(how_likely(Hurried)) == {"has_won": Fraction(1, 3), "has_drawn": 1}


def test_uniform_scheduler_weights_actions_by_rate():
    """The die is thrown three times as often as the coin."""
    die, coin = Fraction(3, 4), Fraction(1, 4)
    p_one, p_two = die / 6 + coin * 2 / 3, die / 6 + coin / 3
    after_two = p_one
    after_one = p_two + p_one * after_two
    results = {answer.name: answer for answer in how_likely(Dice, schedule="uniform").answers}
    assert results["exactly_three"].least.exact == die / 6 + p_one * after_one + p_two * after_two
    assert results["exactly_three"].least == results["exactly_three"].greatest
    once = results["three_at_once"].least
    assert once.low <= die / 6 <= once.high < once.low + 1e-9


def test_reward_bounded_reachability():
    results = {answer.name: answer for answer in how_likely(Dice, questions=["three_without_coins"]).answers}
    [answer] = results.values()
    # Using only the die gives 1/6 + 1/6 f(2) + 1/6 f(1); using a coin gives 0.
    assert answer.least.high < 1e-9
    best = Fraction(1, 6) * (1 + Fraction(1, 6) + Fraction(7, 36))
    assert answer.greatest.low <= best <= answer.greatest.high < answer.greatest.low + 1e-9


class Lottery(Model):
    """A start that is drawn, and values for which the step is not possible."""

    N = Node(4, symmetric=False)
    first = Option(N, init=...)
    second = Option(N, init=None)

    @init(i=Random(N))
    def draw(self, i):
        self.first = i

    @action(j=Random(N))
    def other(self, j):
        require(self.second is None and j != self.first)
        self.second = j

    @chance
    def n1_is_drawn(self):
        return any(i.index == 0 and i in (self.first, self.second) for i in self.N)


def test_random_choice_covers_init_and_excludes_disabled_values():
    assert exact(how_likely(Lottery)) == {"n1_is_drawn": Fraction(1, 2)}


class Walk(Model):
    """A step up or down, as far as a bound allows."""

    most = Bound(3, minimum=1)
    place = Int(0, 64, init=1)

    @action(up=Random(Bool()))
    def step(self, up):
        require(self.place > 0)
        within(not up or self.place < self.most)
        self.place += 1 if up else -1

    @chance
    def is_ruined(self):
        return self.place == 0


def test_pruned_states_widen_probability_interval():
    """Gambler's ruin (Feller): from 1, the walk hits 0 before 4 with probability 3/4. The rest is unknown."""
    [answer] = how_likely(Walk).answers
    assert answer.least.low <= Fraction(3, 4) <= answer.least.low + 1e-9
    assert answer.greatest.high == 1
    assert answer.least.exact is None
    odds = how_likely(Walk(most=60), max_states=10)
    assert odds.stopped is not None
    [answer] = odds.answers
    assert answer.least.low < 0.95 < answer.greatest.high


def test_probabilities_do_not_affect_check():
    class Free(Dice):
        @action(eyes=Int(1, Dice.sixth))
        def die(self, eyes):
            require(self.points < 3)
            self.points += eyes

        @action(heads=Bool())
        def coin(self, heads):
            require(self.points < 3)
            self.points += 2 if heads else 1
            self.coins += 1

    counts = [check(model, with_digest=True) for model in (Dice, Free)]
    assert counts[0].digest == counts[1].digest
    assert counts[0].states.generated == counts[1].states.generated > 0


# -- rejected inputs


def asking(weights=None, rate=1, reward="step", goal=1):
    """Return a model class with one random action and one probabilistic property."""

    class Asks(Model):
        n = Int(0, 3, init=0)

        @action(up=Random(Bool(), weights), rate=rate)
        def step(self, up):
            require(self.n == 0)
            self.n = 1

        @chance(within=2, reward=reward)
        def done(self):
            return self.n == goal

    return Asks


@pytest.mark.parametrize(
    "weights",
    [
        {True: 0.5, False: 0.4},
        {True: 1.5},
        {True: -1},
        {True: "often"},
        {True: float("nan")},
        {True: True},
        {3: 0.5},
        [0.5, 0.5],
        {True: 1 / 3, False: 2 / 3},
    ],
)
def test_invalid_weights_are_rejected(weights):
    with pytest.raises(LoadError) as refused:
        asking(weights=weights)()
    [diagnostic] = refused.value.diagnostics
    assert diagnostic.code == "Q017"
    assert diagnostic.span is not None


@pytest.mark.parametrize("rate", [0, -1, "fast", None])
def test_invalid_rates_are_rejected(rate):
    with pytest.raises(LoadError) as refused:
        asking(rate=rate)()
    assert refused.value.diagnostics[0].code == "Q017"


def test_parameter_that_makes_weights_invalid_is_rejected():
    class Shares(Model):
        percent = Param(50, minimum=0, maximum=200)
        up = Bool(init=False)

        @action(x=Random(Bool(), {True: percent / 100}))
        def toss(self, x):
            self.up = x

    assert Shares(percent=100)._meta.actions[0].drawn["x"] == (0, 1)
    with pytest.raises(ParameterError) as refused:
        Shares(percent=101)
    assert refused.value.exit_code == Exit.PARAMETER


def test_invalid_queries_are_rejected_and_unreachable_goal_is_flagged():
    class Silent(Model):
        n = Bool(init=False)

        @invariant
        def fine(self):
            return True

    with pytest.raises(NothingCheckedError):
        how_likely(Silent)
    with pytest.raises(ParameterError) as refused:
        how_likely(asking(), questions=["dne"])
    assert "done" in refused.value.hint
    with pytest.raises(ParameterError) as refused:
        how_likely(asking(reward="stp"))
    assert "step" in refused.value.hint
    with pytest.raises(UsageError):
        how_likely(asking(), schedule="fair")
    [answer] = how_likely(asking(goal=3)).answers
    assert answer.never


def test_model_with_runtime_error_is_rejected():
    class Fails(Model):
        n = Int(0, 1, init=0)

        @action()
        def step(self):
            self.n += 1

        @chance
        def is_one(self):
            return self.n == 1

    with pytest.raises(UsageError):
        how_likely(Fails)


def test_lint_counts_uses_in_probabilistic_properties():
    class Asks(Model):
        n = Int(0, 1, init=0)
        steps = Int(0, 1, init=0)

        @action()
        def step(self):
            require(self.n == 0)
            self.n = 1
            self.steps = 1

        def is_new(self):
            return self.n == 0

        @expected(reward=is_new)
        def is_over(self):
            return self.steps == 1

    assert lint_warnings(Asks(), compile_model(Asks())) == ()


@pytest.mark.slow
def test_all_exports_import_without_scipy():
    """Regression: `from quorate import *` failed when the optional extra was not installed."""
    code = (
        "import sys; sys.modules['scipy'] = None; import quorate; "
        "[getattr(quorate, name) for name in quorate._lazy_exports()]"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
