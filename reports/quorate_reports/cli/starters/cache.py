"""Readers fill a cache from the database; a write invalidates it."""

from quorate import Int, Map, Model, Node, Option, action, invariant, require

Version = Int(0, 1)


class Cache(Model):
    Reader = Node(2)

    database = Int(0, 1, init=0)
    cached = Option(Version, init=None)
    fetched = Map(Reader, Option(Version), init=None)

    @action(r=Reader)
    def miss(self, r):  # cache miss: read the database
        require(self.cached is None and self.fetched[r] is None)
        self.fetched[r] = self.database

    @action(r=Reader)
    def fill(self, r):
        require(self.fetched[r] is not None)
        self.cached = self.fetched[r]
        self.fetched[r] = None

    @action()
    def write(self):
        require(self.database == 0)
        self.database = 1
        self.cached = None

    @invariant
    def fresh(self):
        """The cached value always matches the database."""
        return self.cached is None or self.cached == self.database
