"""Bugs in membership changes, and in the configuration of a snapshot."""

from __future__ import annotations

from quorate import violates
from quorate_invariants.raft_full.rules import config_is_latest
from quorate_invariants.raft_full.safety import election_safety, leader_completeness
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Membership
from quorate_models.raft_full.rules import Rules

SINGLE = {"membership": Membership.SINGLE, "late": 0, "reads": 0}
JOINT = {"membership": Membership.JOINT, "late": 0, "reads": 0}


class ChangesBeforeItCommits(RaftFull):
    """A new leader changes one server before it has committed an entry of its term.

    Its change and a predecessor's uncommitted change can then have disjoint majorities.

    Source: Ongaro, "bug in single-server membership changes", raft-dev, 2015
    """

    expected = violates(leader_completeness, found_at={**SINGLE, "servers": 4, "changes": 2, "max_term": 3})

    def may_change_config(self, i):
        """Wait only for the changes in the leader's own log."""
        return self.is_config_committed(i)


class JointIgnoresOutgoing(RaftFull):
    """A joint configuration needs only a majority of the new voters.

    Source: dissertation, 4.3
    """

    expected = violates(leader_completeness, found_at=JOINT)

    def is_quorum(self, i, group):
        """Ignore C_old."""
        return self.is_majority(group, self.config[i].voters)


class LoneVoterIgnoresJoint(RaftFull):
    """The only voter of C_old elects itself and commits alone, although its configuration is joint.

    Source: databendlabs/openraft@6c0ccaf3
    """

    # leader_append_only fails in the same step
    properties = [election_safety]
    expected = violates(
        election_safety, found_at={**JOINT, "servers": 2, "async_disk": True, "crashes": 1, "max_log": 2}
    )

    def is_quorum(self, i, group):
        """Look only at C_old to recognize a cluster of one server."""
        return (self.config[i].outgoing == {i} and i in group) or super().is_quorum(i, group)


class KeepsTruncatedConfig(Rules):
    """A server keeps using a configuration whose entry has been overwritten.

    Source: dissertation, 4.1
    """

    expected = violates(config_is_latest, found_at=JOINT)

    def replace_suffix(self, j, n, entries):
        """Change the configuration only if a new entry has one."""
        config = self.config[j]
        super().replace_suffix(j, n, entries)
        if all(entry.config is None for entry in entries):
            self.config[j] = config


class RollsBackToCompactedConfig(RaftFull):
    """To undo an overwritten change, a server reads the previous configuration's entry, which it has compacted.

    Source: canonical/raft#323
    """

    expected = violates("no access to a compacted entry", found_at={**SINGLE, "snapshots": True, "max_log": 2})

    def replace_suffix(self, j, n, entries):
        """Look for the previous configuration in the log, and not in the snapshot."""
        log = self.log[j]
        if any(entry.config is not None for entry in log[n:]):
            previous = max((k for k in range(n) if log[k].config is not None), default=0)
            self.entries_after(j, previous, previous + 1)
        super().replace_suffix(j, n, entries)


class SnapshotDropsConfig(Rules):
    """A follower that installs a snapshot keeps the configuration of its previous snapshot.

    Source: dissertation, figure 5.3
    """

    expected = violates(config_is_latest, found_at={**JOINT, "snapshots": True, "max_term": 1})

    def restore_snapshot(self, m):
        """Ignore lastConfig."""
        config = self.snapshot_config[m.dst]
        super().restore_snapshot(m)
        self.snapshot_config[m.dst] = config
        self.load_config(m.dst)


class SnapshotDropsOutgoing(Rules):
    """A follower that installs a snapshot with a joint configuration restores only the new voters.

    Source: etcd-io/raft@e515a67
    """

    expected = violates(config_is_latest, found_at={**JOINT, "snapshots": True, "max_term": 1})

    def restore_snapshot(self, m):
        """Drop C_old from lastConfig."""
        super().restore_snapshot(m)
        config = m.last_config
        self.snapshot_config[m.dst] = self.Config(voters=config.voters, outgoing=set(), learners=config.learners)
        self.load_config(m.dst)


class SecondSnapshotLosesConfig(RaftFull):
    """A snapshot takes its configuration only from the entries that it compacts, so a second snapshot loses a change.

    After a restart, the server is back in the first configuration.

    Source: databendlabs/openraft@dba24036
    """

    expected = violates(
        election_safety, found_at={**JOINT, "servers": 2, "snapshots": True, "crashes": 1, "max_log": 3}
    )

    def take_snapshot(self, i, n):
        """Forget the previous snapshot's configuration."""
        self.snapshot_config[i] = self.first_config
        super().take_snapshot(i, n)
