"""Workers take a job from a queue, and charge the customer for it."""

from enum import Enum

from quorate import Int, Model, Node, Var, action, always_eventually, invariant, process, require


class Job(Enum):
    WAITING, TAKEN, DONE = range(3)


class JobQueue(Model):
    Worker = Node(2)

    job = Var(Job, init=Job.WAITING)
    charges = Int(0, 2, init=0)

    @process(w=Worker)
    def work(self, w):
        while True:
            yield "take"
            require(self.job == Job.WAITING)
            self.job = Job.TAKEN
            yield "charge"
            self.charges += 1
            self.job = Job.DONE

    @action
    def time_out(self):  # no answer: offer the job again
        require(self.job == Job.TAKEN)
        self.job = Job.WAITING

    @invariant
    def charged_once(self):
        """The customer never pays twice."""
        return self.charges <= 1


class WithKey(JobQueue):
    """The payment service ignores a second charge."""

    @process(w=JobQueue.Worker, fair="weak")
    def work(self, w):
        while True:
            yield "take"
            require(self.job == Job.WAITING)
            self.job = Job.TAKEN
            yield "charge"
            if self.charges == 0:
                self.charges += 1
            self.job = Job.DONE

    @always_eventually
    def gets_done(self):
        return self.job == Job.DONE
