"""Rules of Raft's figure 2 as invariants (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm",
2014).

The model extends the variables of `invariants.raft` with `match_index` and flags set when a handler breaks a
rule: `ignored_term`, `ignored_leader`, `wrong_commit`, `used_stale_response` and `misjudged_prefix`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, step_invariant


@step_invariant
def votes_are_current(old: Any, new: Any) -> bool:
    """A vote goes to a candidate of the voter's term, and does not carry over to a later term (figure 2)."""
    return all(
        old.term[i] == new.term[j]
        for j in new.Server
        for i in new.Server
        if i != j and new.voted_for[j] == i and (old.voted_for[j] != i or old.term[j] != new.term[j])
    )


@invariant
def log_terms_ordered(m: Any) -> bool:
    """Terms never decrease along a log: a conflict deletes the entry and all that follow it (figure 2)."""
    return all(m.log[i][k - 1].term <= m.log[i][k].term for i in m.Server for k in range(1, len(m.log[i])))


@step_invariant
def match_index_reset(old: Any, new: Any) -> bool:
    """A new leader starts with a matchIndex of 0 for every other server (figure 2: reinitialized after election)."""
    return all(
        new.match_index[i][j] == 0
        for i in new.Server
        for j in new.Server
        if i != j and old.role[i] != old.Role.LEADER and new.role[i] == new.Role.LEADER
    )


@invariant
def match_index_accurate(m: Any) -> bool:
    """A server has the leader's entries up to its matchIndex, unless it has moved to a later term (figure 2)."""
    return all(
        m.match_index[i][j] <= len(m.log[j]) and m.log[j][: m.match_index[i][j]] == m.log[i][: m.match_index[i][j]]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER and m.term[j] <= m.term[i]
    )


@step_invariant
def commits_own_term(old: Any, new: Any) -> bool:
    """A leader advances its commit index only to an entry of its own term (figure 2; section 5.4.2)."""
    return all(
        new.log[i][k].term == new.term[i]
        for i in new.Server
        if new.role[i] == new.Role.LEADER and new.commit_index[i] > old.commit_index[i]
        for k in range(len(new.log[i]))
        if k + 1 == new.commit_index[i]
    )


@invariant
def higher_terms_adopted(m: Any) -> bool:
    """A server adopts the higher term of any request or response that it receives (figure 2, all servers)."""
    return not m.ignored_term


@invariant
def candidates_yield(m: Any) -> bool:
    """A candidate becomes a follower when it receives AppendEntries from the leader of its term (figure 2)."""
    return not m.ignored_leader


@invariant
def followers_commit(m: Any) -> bool:
    """A follower adopts the commit index of an accepted call, but not past the call's last entry (figure 2)."""
    return not m.wrong_commit


@invariant
def stale_responses_ignored(m: Any) -> bool:
    """A response to a call of an earlier term does not count as an acknowledgment (section 5.1)."""
    return not m.used_stale_response


@invariant
def consistency_check_exact(m: Any) -> bool:
    """A follower accepts a call exactly if it has the leader's log up to prevLogIndex (section 5.3)."""
    return not m.misjudged_prefix
