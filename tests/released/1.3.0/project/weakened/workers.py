"""Workers take turns at one job."""

from dataclasses import dataclass
from typing import Literal

from quorate import Bool, Int, Map, Model, Node, Param, Set, Tuple, action, invariant, require


@dataclass
class Status:
    phase: Literal["idle", "busy"] = "idle"
    has_worked: bool = False


class Workers(Model):
    workers = Param(3, minimum=2)
    Worker = Node(workers)
    status = Map(Worker, Status, init=Status())
    reports = Set(Tuple(Worker, Bool()), init=set())

    @action(w=Worker)
    def start(self, w):
        require(self.busy_worker() is None)
        me = self.status[w]
        me.phase = "busy"
        me.has_worked = True

    @action(w=Worker, succeeded=Bool())
    def finish(self, w, succeeded):
        me = self.status[w]
        require(me.phase == "busy")
        if succeeded:
            assert me.has_worked
        me.phase = "idle"
        self.reports.add((w, succeeded))

    def busy_worker(self):
        for w in self.Worker:
            if self.status[w].phase == "busy":
                return w
        return None

    @invariant
    def one_at_a_time(self):
        return all(
            a == b or self.status[a].phase == "idle" or self.status[b].phase == "idle"
            for a in self.Worker
            for b in self.Worker
        )


class Careless(Workers):
    """A worker starts without looking."""

    def busy_worker(self):
        return None


class Checksum(Model):
    """A model whose action runs in CPython."""

    slot = Int(0, 7, init=0)

    @action()
    def move(self):
        self.slot = sum(str(self.slot).encode()) % 5

    @invariant
    def in_first_five(self):
        return self.slot < 5
