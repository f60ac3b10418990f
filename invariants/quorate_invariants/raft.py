"""Properties of Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 3).

The model provides `Server`, `role`, `term`, `voted_for`, `log` (entries with a `term`) and `commit_index`. There are no
history variables: each property is stated over one state or one step.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, milestone, reachable, step_invariant


@invariant
@milestone("{i} is {m.role[i]} in term {m.term[i]}")
@milestone("{j} is {m.role[j]} in term {m.term[j]}")
def election_safety(m: Any) -> bool:
    """No two servers are leader in the same term (figure 3, Election Safety; section 5.2).

    This is weaker than the paper's property: it forbids simultaneous leaders, but not successive ones. The lemma
    `leaders_are_winners` and the model `raft:ElectionRecord` state the full form.
    """
    return not any(
        i != j and m.role[i] == m.Role.LEADER and m.role[j] == m.Role.LEADER and m.term[i] == m.term[j]
        for i in m.Server
        for j in m.Server
    )


@invariant
def each_term_has_a_leader(m: Any) -> bool:
    """If all servers have voted in a term, one has a majority. Raft does not guarantee this (section 5.2)."""
    return not any(
        all(m.term[i] == t and m.voted_for[i] is not None for i in m.Server)
        and all(2 * sum(m.voted_for[i] == j for i in m.Server) <= m.servers for j in m.Server)
        for t in m.Term
    )


@step_invariant
def leader_append_only(old: Any, new: Any) -> bool:
    """A leader never overwrites or deletes an entry of its log (figure 3, Leader Append-Only; section 5.3)."""
    return all(
        new.log[i][: len(old.log[i])] == old.log[i]
        for i in new.Server
        if old.role[i] == old.Role.LEADER and new.role[i] == new.Role.LEADER
    )


@invariant
@milestone("{i} has entry {k + 1} of term {m.log[i][k].term}")
@milestone("{j} has entry {k + 1} of term {m.log[j][k].term}")
def log_matching(m: Any) -> bool:
    """Logs that agree on an entry's index and term are identical up to it (figure 3, Log Matching; section 5.3)."""
    return all(
        m.log[i][: k + 1] == m.log[j][: k + 1]
        for i in m.Server
        for j in m.Server
        for k in range(min(len(m.log[i]), len(m.log[j])))
        if m.log[i][k].term == m.log[j][k].term
    )


@invariant
@milestone("entry {m.commit_index[j]} committed on {j}")
@milestone("{i} is {m.role[i]} in term {m.term[i]}")
def leader_completeness(m: Any) -> bool:
    """A leader has every entry committed in its term or earlier (figure 3, Leader Completeness; section 5.4).

    Commit indexes replace a history of commits: the entries up to a server's commit index were committed in its current
    term or earlier, so every leader of that term or a later one must have them.
    """
    return all(
        m.log[i][: m.commit_index[j]] == m.log[j][: m.commit_index[j]]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER and m.term[j] <= m.term[i]
    )


@invariant
@milestone("entry {m.commit_index[i]} committed on {i}")
@milestone("entry {m.commit_index[j]} committed on {j}")
def state_machine_safety(m: Any) -> bool:
    """No two servers commit different entries at the same index (figure 3, State Machine Safety; section 5.4.3)."""
    return all(
        m.log[i][: min(m.commit_index[i], m.commit_index[j])] == m.log[j][: min(m.commit_index[i], m.commit_index[j])]
        for i in m.Server
        for j in m.Server
    )


@step_invariant
def one_vote_per_term(old: Any, new: Any) -> bool:
    """A server's term never decreases, and its vote never changes within a term (section 5.1; section 5.2)."""
    return all(
        new.term[i] > old.term[i]
        or (new.term[i] == old.term[i] and (old.voted_for[i] is None or new.voted_for[i] == old.voted_for[i]))
        for i in new.Server
    )


@step_invariant
def commit_monotone(old: Any, new: Any) -> bool:
    """A commit index never decreases, except in a crash (figure 2: increases monotonically)."""
    return new.crashed > old.crashed or all(new.commit_index[i] >= old.commit_index[i] for i in new.Server)


@step_invariant
def match_monotone(old: Any, new: Any) -> bool:
    """A leader's matchIndex for a server never decreases within a term (figure 2)."""
    return all(
        new.match_index[i][j] >= old.match_index[i][j]
        for i in new.Server
        if old.role[i] == old.Role.LEADER and new.role[i] == new.Role.LEADER and new.term[i] == old.term[i]
        for j in new.Server
    )


@reachable
def leader_elected(m: Any) -> bool:
    """Some server becomes leader."""
    return any(m.role[i] == m.Role.LEADER for i in m.Server)


@reachable
def entry_committed(m: Any) -> bool:
    """Some server commits an entry (unreachable if the bounds allow no entries)."""
    return any(m.commit_index[i] > 0 for i in m.Server)


@reachable
def change_committed(m: Any) -> bool:
    """Some server commits a membership change."""
    return any(m.commit_index[i] > 0 and m.log[i][m.commit_index[i] - 1].members != m.first for i in m.Server)
