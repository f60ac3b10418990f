"""A watchdog raises an alarm when the heartbeats of a node stop."""

from quorate import Bool, Map, Model, Node, Timer, action, invariant, require


class Watchdog(Model):
    Server = Node(1)
    beat = Map(Server, Timer(2), init=2)
    silence = Timer(5, init=5)
    alarm = Bool(init=False)

    @action(s=Server)
    def heartbeat(self, s):
        require(self.beat[s] == 0)
        self.beat[s] = 2
        self.silence = 5

    @action
    def give_up(self):
        require(self.silence == 0)
        self.alarm = True
        self.silence = None

    @invariant
    def no_alarm(self):
        return not self.alarm
