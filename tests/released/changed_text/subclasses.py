"""Subclasses of `raft-paper`. Quorate 1.5.0 and 1.6.0 stored their searches and baselines in `stored.tar.xz`."""

from quorate import invariant
from quorate_models.raft_paper import RaftPaper

Role = RaftPaper.Role


class Observed(RaftPaper):
    def count_vote(self, i, voter):
        super().count_vote(i, voter)

    @invariant
    def leaders_voted(self):
        return all(self.role[i] != Role.LEADER or self.voted_for[i] == i for i in self.Server)


class OneByOne(RaftPaper):
    def may_count_replicas(self, i, n):
        return n == self.commit_index[i] + 1 and self.term_at(i, n) == self.current_term[i]


class Careful(RaftPaper):
    def may_commit(self, i, n):
        return n > 0 and super().may_commit(i, n)
