"""A model of workers that lease jobs, charge for them and retry, written both as a process and as actions."""

from enum import Enum

from quorate import Int, Map, Model, Node, Option, Param, Set, action, invariant, process, require


class Leases(Model):
    """The parts that both forms share."""

    workers = Param(2, maximum=4)
    jobs = Param(2, maximum=4)
    tries = Param(2, maximum=4)
    Worker = Node(workers)
    Job = Node(jobs)
    holder = Map(Job, Option(Worker), init=None)
    charged = Map(Job, Int(0, 8), init=0)
    finished = Set(Job, init=set())
    job = Map(Worker, Option(Job), init=None)
    tried = Map(Worker, Int(0, tries), init=0)

    @action(j=Job)
    def expire(self, j):
        require(self.holder[j] is not None and j not in self.finished)
        self.holder[j] = None

    @invariant
    def charged_once(self):
        return all(self.charged[j] <= 1 for j in self.Job)


class ByProcess(Leases):
    @process(i=Leases.Worker, fair="weak")
    def work(self, i):
        while True:
            j = yield "take", self.Job
            require(self.holder[j] is None and j not in self.finished)
            self.holder[j] = i
            self.job[i] = j
            self.tried[i] = 0
            while self.tried[i] < self.tries:
                yield "charge"
                self.tried[i] += 1
                self.pay(i)
                yield "answer"
                if self.holder[self.job[i]] == i:
                    self.finished.add(self.job[i])
                    break
            self.job[i] = None

    def pay(self, i):
        require(self.charged[self.job[i]] < 8)
        self.charged[self.job[i]] += 1


class ByHand(Leases):
    class Place(Enum):
        TAKE = 0
        CHARGE = 1
        ANSWER = 2

    place = Map(Leases.Worker, Place, init=Place.TAKE)

    @action(i=Leases.Worker, j=Leases.Job, fair="weak", fair_per=("i",))
    def take(self, i, j):
        require(self.place[i] == self.Place.TAKE)
        require(self.holder[j] is None and j not in self.finished)
        self.holder[j] = i
        self.job[i] = j
        self.tried[i] = 0
        if self.tries > 0:
            self.place[i] = self.Place.CHARGE
        else:
            self.job[i] = None

    @action(i=Leases.Worker, fair="weak", fair_per=("i",))
    def charge(self, i):
        require(self.place[i] == self.Place.CHARGE and self.charged[self.job[i]] < 8)
        self.tried[i] += 1
        self.charged[self.job[i]] += 1
        self.place[i] = self.Place.ANSWER

    @action(i=Leases.Worker, fair="weak", fair_per=("i",))
    def answer(self, i):
        require(self.place[i] == self.Place.ANSWER)
        if self.holder[self.job[i]] == i:
            self.finished.add(self.job[i])
        elif self.tried[i] < self.tries:
            self.place[i] = self.Place.CHARGE
            return
        self.job[i] = None
        self.place[i] = self.Place.TAKE
