"""Models whose searches version 1.6.0 stored as passing. Only that of `Sender` is right."""

from quorate import Int, Model, action, constraint, init, invariant, require, step_invariant


class Sender(Model):
    window = 2
    in_flight = Int(0, 5, init=0)

    @constraint
    def is_small(self):
        return self.in_flight <= 2

    @action
    def send(self):
        self.in_flight += 1

    @action
    def ack(self):
        require(self.in_flight > 0)
        self.in_flight -= 1

    @invariant
    def fits_buffer(self):
        return self.in_flight <= 3


class HiddenState(Sender):
    @invariant
    def respects_window(self):
        return self.in_flight <= self.window


class HiddenStep(Sender):
    @step_invariant
    def waits_when_full(self, new):
        return self.in_flight < self.window or new.in_flight <= self.in_flight


class HiddenStart(Sender):
    @init(backlog=Int(0, 4))
    def begin(self, backlog):
        self.in_flight = backlog
