"""All layers together: the models whose executions include those of etcd's library."""

from __future__ import annotations

from quorate import require
from quorate_models.raft_full.layers.application import DelayedApplication
from quorate_models.raft_full.layers.applied_configs import AppliedConfigs
from quorate_models.raft_full.layers.elections import LooseElections
from quorate_models.raft_full.layers.heartbeats import CommitsByHeartbeat
from quorate_models.raft_full.layers.persistent_commit import PersistentCommit
from quorate_models.raft_full.layers.pipelining import Pipelining
from quorate_models.raft_full.layers.snapshots import OverlappingSnapshots


class Widened(
    CommitsByHeartbeat, DelayedApplication, LooseElections, OverlappingSnapshots, PersistentCommit, Pipelining
):
    """Raft with the freedoms that etcd's library takes, apart from its rule for membership changes."""

    def may_promote(self, i, j):
        """Let a server become a voter without catching up, which risks only availability."""
        return True


class WidenedAppliedConfigs(AppliedConfigs, Widened):
    """`Widened` with configurations that take effect when applied, as in etcd. It has no proof."""

    properties = AppliedConfigs.properties

    def crash_with_commit_index(self, i, n):
        """A server crashes, and restarts with its whole commit index."""
        require(n == min(self.commit_index[i], self.disk_index[i]))
        super().crash_with_commit_index(i, n)
