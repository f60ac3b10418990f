from quorate import action, invariant
from quorate_models.gossip import Gossip


class Mine(Gossip):
    @action(i=Gossip.N, j=Gossip.N)
    def check_exchange(self, i, j):
        self.resolve_difference(i, j)
        assert self.known[i][j] == self.known[j][j], "the caller is up to date"

    @invariant
    def is_bounded(self):
        return all(self.known[i][i] <= self.max_version for i in self.N)
