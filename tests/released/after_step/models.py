"""Models whose searches version 2.0.0 stored, with `check models.py:NAME --no-z3 --store NAME`."""

from quorate import Bool, Int, Map, Model, Node, action, after_step, invariant, require, with_faults


class Leaders(Model):
    Server = Node(2)
    now = Int(0, 1, init=0)
    leads = Map(Server, Bool(), init=False)
    has_led = Map(Server, Bool(), init=False)

    @action(i=Server)
    def win(self, i):
        require(not any(self.leads.values()))
        self.leads[i] = True

    @action
    def advance(self):
        self.now = 1

    @after_step(i=Server)
    def record(self, i):
        self.has_led[i] = self.has_led[i] or self.leads[i]

    @invariant
    def one_leader_ever(self):
        return sum(self.has_led.values()) <= 1


class Crashing(with_faults(Leaders, crash=1)):
    pass


class Timed(Leaders):
    def record(self, i):
        self.has_led[i] = self.now == 1


class Forgetful(Crashing):
    """The source of `remembers.trace.json`: in version 2.0.0, the crash erased the record."""

    has_won = Bool(init=False)

    @invariant
    def remembers(self):
        return any(self.has_led.values()) or not self.has_won

    def win(self, i):
        super().win(i)
        self.has_won = True
