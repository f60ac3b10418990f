"""Job leases: a slow worker loses its job to another worker without noticing.

Kleppmann, How to do distributed locking, 2016, describes the process pause that causes this.
"""

from __future__ import annotations

from quorate import Int, Map, Model, Node, Param, Postgres, Record, autocommit, invariant, table, violates


class Lease(Model):
    """Workers lease jobs from a table, run them, and record the results.

    A worker can be arbitrarily slow, so a lease may expire at any time and any unfinished job can be leased again. Each
    lease has a new number (a fencing token), and a result is accepted only under the current lease.
    """

    idea = "Databases"

    jobs = Param(1, minimum=1, maximum=9, doc="jobs to be done")
    workers = Param(2, minimum=1, maximum=9, doc="workers")
    leases = Param(3, minimum=1, maximum=9, doc="maximum number of leases of a job")

    Worker = Node(workers)
    Job = Node(jobs)
    db = Postgres()
    queue = table(Record(lease=Int(0, leases), by=Worker | None), id=Job)

    results = Map(Job, Int(0, leases), init=0)

    @autocommit(w=Worker)
    def work(self, w):
        """A worker leases a job, runs it, and records the result if its lease is still current."""
        with self.db.atomic():
            job = self.queue.filter(by=None, lease__lt=self.leases).select_for_update(skip_locked=True).first()
            if job is None:
                return
            mine = job.id
            lease = job.lease + 1
            job.update(lease=lease)
        if self.queue.filter(id=mine, lease=lease).update(by=w):
            self.results[mine] += 1

    @invariant
    def one_result(self):
        """No job has two results."""
        return all(self.results[j] <= 1 for j in self.Job)


class Late(Lease):
    """A worker records its result without checking that its lease is still current."""

    expected = violates("one_result", found_at={"workers": 2, "leases": 2}, hidden_at={"leases": 1})

    def work(self, w):
        """A worker leases a job, runs it, and records the result unconditionally."""
        with self.db.atomic():
            job = self.queue.filter(by=None, lease__lt=self.leases).select_for_update(skip_locked=True).first()
            if job is None:
                return
            mine = job.id
            job.update(lease=job.lease + 1)
        if self.queue.filter(id=mine).update(by=w):
            self.results[mine] += 1
