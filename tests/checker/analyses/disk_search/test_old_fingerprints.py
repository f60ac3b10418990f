"""The fingerprints of old search formats accept a call of Raft's hooks only where it equals the former assignment."""

import pytest

from quorate import Int, Map, Model, action
from quorate.analyses.disk_search.old_fingerprints import Format3Fingerprints, Format3WithoutHooks


class Base(Model):
    commit_index = Map(Int(0, 1), Int(0, 3), init=0)


class Before(Base):
    @action
    def advance(self):
        self.commit_index[0] = 2


class Calls(Base):
    @action
    def advance(self):
        self.commit_up_to(0, 2)


class Hooked(Calls):
    def commit_up_to(self, i, n):
        self.commit_index[i] = n


class Overridden(Hooked):
    def commit_up_to(self, i, n):
        super().commit_up_to(i, n - 1)


class IgnoresAnArgument(Base):
    """Regression: inlining dropped the argument, although evaluating it fails."""

    def commit_up_to(self, i, n, reason):
        self.commit_index[i] = n

    @action
    def advance(self):
        self.commit_up_to(0, 2, 1 // self.commit_index[1])


@pytest.mark.parametrize(("model", "is_same"), [(Hooked, True), (Overridden, False), (IgnoresAnArgument, False)])
def test_only_an_unedited_hook_is_inlined(model, is_same):
    stored = Format3Fingerprints(Before()).fingerprint(Before()._meta.actions[0].body)
    assert (Format3WithoutHooks(model()).fingerprint(model()._meta.actions[0].body) == stored) == is_same
