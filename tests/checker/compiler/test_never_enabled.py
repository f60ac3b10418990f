"""Warnings about actions that are never enabled, except those that a parameter value disables. Regression: `lint`
reported that `sync` can never happen in a model with `syncs=false`, although another parameter value enables it."""

from enum import Enum

import pytest

import quorate
from quorate import Bool, Bound, Int, Model, Param, action, invariant, require, within
from quorate.compiler.compile import compile_model
from quorate.compiler.lint import lint_warnings


class Lamp(Model):
    class Mode(Enum):
        SLOW = "slow"
        FAST = "fast"

    mode = Param(Mode.SLOW)
    blinks = Param(False)
    crashes = Param(0, minimum=0, maximum=3)
    limit = Param(1, minimum=1, maximum=9)
    fuses = Bound(0, minimum=0)

    brightness = Int(0, 2, init=0)
    crashes_left = Int(0, crashes, init=crashes)
    blinking = Bool(init=False)
    blown = Int(0, fuses, init=0)

    @invariant
    def fine(self):
        return self.brightness < 3 and not self.blinking

    @action()
    def brighten(self):
        require(self.brightness < 2)
        self.brightness += 1

    @action()
    def by_a_choice(self):
        require(self.brightness == 1 and self.mode == self.Mode.FAST)
        self.brightness = 0

    @action()
    def by_a_switch(self):
        require(self.blinks)
        self.blinking = True

    @action()
    def by_the_range_of_a_variable(self):
        require(self.crashes_left > 0)
        self.crashes_left -= 1

    @action()
    def by_a_bound(self):
        within(self.blown < self.fuses)
        self.blown += 1

    @action()
    def by_a_number(self):
        require(self.limit > 5)
        self.brightness = 0

    @action()
    def by_a_helper(self):
        require(self.ready())
        self.brightness = 0

    def ready(self):
        return False


class Mistaken(Lamp):
    @action()
    def beyond(self):
        require(self.brightness == 3)
        self.brightness = 0

    @action()
    def never_reached(self):
        require(self.blinking)
        self.brightness = 0


@pytest.mark.parametrize(("model", "impossible"), [(Lamp, []), (Mistaken, ["beyond"])])
def test_lint_warns_only_about_actions_that_no_parameter_enables(model, impossible):
    instance = model()
    reported = [warning for warning in lint_warnings(instance, compile_model(instance)) if warning.code == "Q903"]
    assert [warning.message.split()[0] for warning in reported] == impossible


def test_check_does_not_warn_about_actions_disabled_by_parameters(cache):
    warned = " ".join(quorate.check(Mistaken(), cache_dir=cache).warnings)
    assert "beyond" in warned
    assert "never_reached" in warned
    assert not [name for name in (*vars(Lamp), "crashes_left", "blinking", "blown") if f" {name} " in f" {warned} "]
