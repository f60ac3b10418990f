"""etcd's rule for membership changes. It is searched, but not proved."""

from __future__ import annotations

from quorate import require
from quorate_invariants.raft_full import safety
from quorate_models.raft_full.layers.application import DelayedApplication


class AppliedConfigs(DelayedApplication):
    """A configuration takes effect when a server applies it, instead of when it reaches the log."""

    # That property assumes that the new configuration commits a change. Here, the old one does.
    properties = [prop for prop in DelayedApplication.properties if prop != safety.no_acknowledged_write_lost]

    def load_config(self, i):
        """Keep the configuration when the log changes."""

    def load_state_machine(self, i):
        """Also use the snapshot's configuration."""
        super().load_state_machine(i)
        self.config[i] = self.snapshot_config[i]

    def apply_entries(self, i, n):
        """A server applies committed entries, and uses the latest configuration among them."""
        super().apply_entries(i, n)
        self.config[i] = self.config_at(i, n)

    def append_config(self, i, voters, outgoing, learners):
        """Append a configuration to the leader's log, without using it."""
        require(self.accepts_requests(i) and self.may_change_config(i))
        config = self.Config(voters=voters, outgoing=outgoing, learners=learners)
        self.append_entry(i, self.Entry(term=self.current_term[i], value=None, config=config))

    def has_applied_configs(self, i, n):
        """Return True if the server has applied every configuration up to index n."""
        return all(entry.config is None for entry in self.log[i][self.last_applied[i] : n])

    def may_change_config(self, i):
        """Return True if the leader has applied every change in its log."""
        return self.has_applied_configs(i, len(self.log[i]))

    def may_campaign(self, i):
        """Return True for a voter that has applied every committed change. Otherwise it may be two changes behind."""
        return self.is_voter(i, i) and self.has_applied_configs(i, self.commit_index[i])

    def transfer_leadership(self, i, j):
        """The leader chooses a successor, which may be an outgoing voter."""
        require(self.transfer and self.accepts_requests(i))
        require(j != i and self.is_voter(i, j))
        self.transfer_target[i] = j

    def restart(self, i):
        """Keep the commit index, on which `may_campaign` relies. It reaches the disk together with the log."""
        committed = min(self.commit_index[i], self.disk_index[i])
        super().restart(i)
        self.commit_index[i] = committed
