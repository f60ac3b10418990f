"""A storage engine with a redo log, a buffer pool and a background page writer."""

from quorate import *


class Base(Model):
    Page = Node(2)
    Lsn = Int(0, 3)
    Entry = Record(page=Page, lsn=Lsn)

    log = Seq(Entry, 3, init=())
    pool = Map(Page, Lsn, init=0)
    disk = Map(Page, Lsn, init=0)
    queue = Set(Page, init=set())
    io = Map(Page, Lsn | None, init=None)
    committed = Map(Page, Lsn, init=0)
    next_lsn = Int(1, 4, init=1)
    running = Bool(init=True)

    @action(p=Page)
    def update(self, p):
        require(self.running and self.next_lsn <= 3)
        self.log.append(self.Entry(page=p, lsn=self.next_lsn))
        self.pool[p] = self.next_lsn
        self.committed[p] = self.next_lsn
        self.queue.add(p)
        self.next_lsn += 1

    @action(p=Page)
    def submit_io(self, p):
        require(self.running and p in self.queue and self.io[p] is None)
        self.io[p] = self.pool[p]

    @action(p=Page)
    def complete_io(self, p):
        require(self.running and self.io[p] is not None)
        self.disk[p] = self.io[p]
        self.io[p] = None
        if self.disk[p] == self.pool[p]:
            self.queue.discard(p)

    @action
    def checkpoint(self):
        require(self.running and len(self.queue) == 0 and len(self.log) > 0)
        self.log.clear()

    @action
    def power_off(self):
        require(self.running)
        self.running = False
        self.queue = set()
        for p in self.Page:
            self.pool[p] = 0
            self.io[p] = None

    @action
    def recover(self):
        require(not self.running)
        self.running = True
        for p in self.Page:
            self.pool[p] = self.disk[p]
        for e in self.log:
            if e.lsn > self.pool[e.page]:
                self.pool[e.page] = e.lsn
                self.queue.add(e.page)

    @invariant
    def serves_committed(self):
        """A running engine holds the last committed update of each page."""
        return not self.running or all(self.pool[p] == self.committed[p] for p in self.Page)


class Edited(Base):
    expected = violates("serves_committed")

    def complete_io(self, p):
        require(self.running and self.io[p] is not None)
        self.disk[p] = self.io[p]
        self.io[p] = None
        self.queue.discard(p)
