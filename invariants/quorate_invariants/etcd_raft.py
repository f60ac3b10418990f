"""Properties of configuration changes in etcd's raft library, which supplement `quorate_invariants.raft`.

The model provides `Server`, a `log` whose entries may carry a `change`, `commit_index`, and each server's active
`config`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def one_open_change(m: Any) -> bool:
    """A server's log has at most one configuration change beyond its commit index.

    A server applies committed changes before it campaigns, so its configuration is at most one change behind and its
    quorums intersect those of the next configuration (etcd issue 7625).
    """
    return all(
        sum(1 for k in range(m.commit_index[i], len(m.log[i])) if m.log[i][k].change is not None) <= 1 for i in m.Server
    )


@reachable
def change_in_force(m: Any) -> bool:
    """Two servers have different voter sets, because only one of them has applied a change."""
    return any(m.config[i].voters != m.config[j].voters for i in m.Server for j in m.Server)


@reachable
def joint_in_force(m: Any) -> bool:
    """Some server is in a joint configuration."""
    return any(len(m.config[i].outgoing) > 0 for i in m.Server)
