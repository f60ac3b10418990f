"""Clients lock a file to write it. A slow client's lock can expire."""

from quorate import Bool, Int, Map, Model, Node, action, require, step_invariant


class LockedFile(Model):
    Client = Node(2)

    free = Bool(init=True)
    turn = Int(0, 2, init=0)  # number of times the lock was granted
    mine = Map(Client, Int(0, 2), init=0)  # each client's turn, until it writes
    written = Int(0, 2, init=0)  # the turn of the last write

    @action(c=Client)
    def lock(self, c):
        require(self.free and self.turn < 2 and self.mine[c] == 0)
        self.free = False
        self.turn += 1
        self.mine[c] = self.turn

    @action()
    def expire(self):  # the client is slow, or dead
        require(not self.free)
        self.free = True

    @action(c=Client)
    def write(self, c):
        require(self.mine[c] > 0)
        self.written = self.mine[c]
        if self.mine[c] == self.turn:
            self.free = True
        self.mine[c] = 0

    @step_invariant
    def nothing_is_lost(old, new):
        """A late write never replaces a newer one."""
        return new.written >= old.written
