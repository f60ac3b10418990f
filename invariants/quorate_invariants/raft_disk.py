"""Properties of Raft with asynchronous disk writes (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section
10.2.1: writing to the leader's disk in parallel).

In addition to the requirements of `quorate_invariants.raft`, the model provides `written[i]`, the number of log entries
that server i has persisted.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def answered_when_written(m: Any) -> bool:
    """A server's disk holds a prefix of its log that includes every entry it has acknowledged in the current term
    (figure 2: respond after updating stable storage)."""
    return all(m.written[j] <= len(m.log[j]) for j in m.Server) and all(
        m.match_index[i][j] <= m.written[j] for i in m.Server for j in m.Server if m.term[j] == m.term[i]
    )


@reachable
def committed_before_written(m: Any) -> bool:
    """An entry is committed by a majority of followers before the leader has persisted it (10.2.1)."""
    return len(m.Server) < 3 or any(m.role[i] == m.Role.LEADER and m.commit_index[i] > m.written[i] for i in m.Server)
