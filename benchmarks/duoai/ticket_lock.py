"""A reimplementation of the ticket_lock protocol from the DuoAI benchmark suite."""

from enum import Enum

from quorate import Int, Map, Model, Node, Param, action, invariant, require, within


class Pc(Enum):
    """A thread's program counter."""

    IDLE, WAITING, INSIDE = range(3)


class TicketLock(Model):
    """Threads draw tickets and enter the critical section in ticket order."""

    threads = Param(3, minimum=1, maximum=64)
    tickets = Param(5, minimum=1, maximum=1000)

    Thread = Node(threads)
    Ticket = Int(0, tickets)

    pc = Map(Thread, Pc, init=Pc.IDLE)
    mine = Map(Thread, Ticket, init=0)
    service = Int(0, tickets, init=0)
    next_ticket = Int(0, tickets, init=0)

    @action(t=Thread)
    def draw(self, t):
        require(self.pc[t] == Pc.IDLE)
        within(self.next_ticket < self.tickets)
        self.mine[t] = self.next_ticket
        self.next_ticket += 1
        self.pc[t] = Pc.WAITING

    @action(t=Thread)
    def enter(self, t):
        require(self.pc[t] == Pc.WAITING and self.mine[t] <= self.service)
        self.pc[t] = Pc.INSIDE

    @action(t=Thread)
    def leave(self, t):
        require(self.pc[t] == Pc.INSIDE)
        within(self.service < self.tickets)
        self.service += 1
        self.pc[t] = Pc.IDLE

    @invariant
    def mutual_exclusion(self):
        return all(
            t == u for t in self.Thread for u in self.Thread if self.pc[t] == Pc.INSIDE and self.pc[u] == Pc.INSIDE
        )
