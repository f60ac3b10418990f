"""A file server and two clients that read one file through local copies."""

from quorate import *


class FileService(Model):
    Client = Node(2)
    server = Party()
    Revision = Int(0, 2)

    Fetch = Message(src=Client, dst=server)
    Data = Message(src=server, dst=Client, revision=Revision)
    Recall = Message(src=server, dst=Client)
    Release = Message(src=Client, dst=server)

    revision = Var(Revision, init=0)
    writing = Bool(init=False)
    holders = Set(Client, init=set())
    copy = Map(Client, Revision | None, init=None)
    fetching = Map(Client, Bool(), init=False)
    opened = Map(Client, Bool(), init=False)
    network = Network(Fetch | Data | Recall | Release, order="fifo", capacity=3)

    @action(c=Client)
    def open_file(self, c):
        require(not self.opened[c] and not self.fetching[c])
        if self.copy[c] is None:
            self.fetching[c] = True
            self.network.send(self.Fetch(src=c, dst=self.server))
        else:
            self.opened[c] = True

    @receive(Fetch)
    def on_fetch(self, m):
        require(not self.writing)
        self.holders.add(m.src)
        self.network.send(self.Data(src=m.dst, dst=m.src, revision=self.revision))

    @receive(Data)
    def on_data(self, m):
        self.copy[m.dst] = m.revision
        self.fetching[m.dst] = False
        self.opened[m.dst] = True

    @action(c=Client)
    def close_file(self, c):
        require(self.opened[c])
        self.opened[c] = False

    @action(s=server)
    def begin_write(self, s):
        require(not self.writing and self.revision < 2)
        self.writing = True
        for c in self.holders:
            self.network.send(self.Recall(src=s, dst=c))

    @receive(Recall)
    def on_recall(self, m):
        c = m.dst
        if self.opened[c]:
            self.opened[c] = False
            self.copy[c] = None
        self.network.send(self.Release(src=c, dst=m.src))

    @receive(Release)
    def on_release(self, m):
        self.holders.discard(m.src)

    @action(s=server)
    def finish_write(self, s):
        require(self.writing and len(self.holders) == 0)
        self.revision += 1
        self.writing = False

    @invariant
    def readers_agree_with_server(self):
        """An open file shows the server's revision."""
        return all(self.copy[c] == self.revision for c in self.Client if self.opened[c])
