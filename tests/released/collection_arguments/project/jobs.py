"""A job queue whose actions range over collection variables, in both spellings."""

from quorate import Int, Model, Set, action, elements, invariant


class Jobs(Model):
    waiting = Set(Int(0, 2), init={0, 1, 2})
    running = Set(Int(0, 2), init=set())

    @action(job=waiting)
    def start(self, job):
        assert job not in self.running
        self.waiting.discard(job)
        self.running.add(job)

    @action(job=elements(running))
    def finish(self, job):
        assert job not in self.waiting
        self.running.discard(job)

    @invariant
    def in_one_place(self):
        return not (self.waiting & self.running)
