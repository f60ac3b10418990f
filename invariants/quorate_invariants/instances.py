"""Properties of a log built from consensus instances (Lamport, "Paxos Made Simple", 2001, section 3).

The model provides a `log` per server, with the learned command or None for each `Instance`; Promise and Accept messages
in a network that retains every message; the predicate `chosen(instance, command)`; the `NO_OP` command; and the quorum
size `majority`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def instances_agree(m: Any) -> bool:
    """Only a single command is chosen in an instance (Paxos Made Simple, section 3)."""
    return not any(
        c != d and m.chosen(n, c) and m.chosen(n, d) for n in m.Instance for c in m.Command for d in m.Command
    )


@invariant
def logs_agree(m: Any) -> bool:
    """No two servers have different commands at the same log position (Paxos Made Simple, section 3)."""
    return all(
        m.log[i][n] is None or m.log[j][n] is None or m.log[i][n] == m.log[j][n]
        for n in m.Instance
        for i in m.Server
        for j in m.Server
    )


@invariant
def logs_hold_what_is_chosen(m: Any) -> bool:
    """A server's log contains only chosen commands (Paxos Made Simple, section 2.1)."""
    return all(m.log[i][n] is None or m.chosen(n, m.log[i][n]) for i in m.Server for n in m.Instance)


def told_no_later(m: Any, b: int, n: int, latest: int) -> int:
    """Count the promises for ballot b that report no vote above ballot `latest` in instance n."""
    return sum(1 for p in m.network.of(m.Promise) if p.bal == b and (p.votes[n] is None or p.votes[n].bal <= latest))


@reachable
def command_taken_over(m: Any) -> bool:
    """A leader must re-propose a client command, because fewer than a majority of promises report no vote."""
    return any(a.cmd != m.NO_OP and told_no_later(m, a.bal, a.ins, -1) < m.majority for a in m.network.of(m.Accept))


@reachable
def logs_complete(m: Any) -> bool:
    """Every server learns the command of every instance under a single leader."""
    return sum(1 for p in m.network.of(m.Prepare)) == 1 and all(
        m.log[i][n] is not None for i in m.Server for n in m.Instance
    )


@reachable
def log_filled(m: Any) -> bool:
    """Some server learns a client command in every instance."""
    return any(all(m.log[i][n] not in (None, m.NO_OP) for n in m.Instance) for i in m.Server)


@reachable
def gap_filled(m: Any) -> bool:
    """A no-op is chosen before a client's command (Paxos Made Simple, section 3: "fill the gap")."""
    return any(
        m.chosen(n, m.NO_OP) and m.chosen(k, c)
        for n in m.Instance
        for k in m.Instance
        for c in m.Command
        if n < k and c != m.NO_OP
    )
