from quorate import Bound, Int, Model, action, leads_to, within


class Mirror(Model):
    max_writes = Bound(2)
    primary = Int(0, max_writes, init=0)
    backup = Int(0, max_writes, init=0)

    @action
    def write(self):
        within(self.primary < self.max_writes)
        self.primary += 1

    @action(fair="weak")
    def copy(self):
        self.backup = self.primary

    def is_behind(self):
        return self.backup < self.primary

    def is_level(self):
        return self.backup == self.primary

    catches_up = leads_to(is_behind, is_level)
