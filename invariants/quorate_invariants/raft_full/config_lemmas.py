"""Lemmas about configurations: two logs that each reach the other's base have quorums that intersect."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import (
    at_most,
    config_after,
    entry_at,
    exists,
    is_won,
    last_entry,
    lemma,
    precedes,
    root,
)

# -- Every server uses the latest configuration of its log


@lemma("leaders_have_term_log last_entries_exist")
def configs_precede_entries(m: Any) -> bool:
    """An entry's latest configuration is between the previous configuration and the entry."""
    return all(
        at_most(m.parent[e], m.latest[e]) and at_most(m.latest[e], e) and m.latest[e].position <= e.position
        for e in m.EntryId
    )


@lemma("leaders_have_term_log last_entries_exist leaders_have_own_entries")
def configs_exist(m: Any) -> bool:
    """An entry's latest configuration and the previous one have been created."""
    return all(exists(m, m.latest[e]) and exists(m, m.parent[e]) for e in m.EntryId if exists(m, e))


@lemma()
def only_changes_add_configs(m: Any) -> bool:
    """With a fixed membership, the first configuration is the only one."""
    return m.configs[root(m)] == m.first_config and (
        m.membership != m.Membership.FIXED or all(m.latest[e] == root(m) for e in m.EntryId)
    )


@lemma(
    "roots_have_term_zero no_log_without_a_winner leaders_have_term_log entries_have_a_creator logs_are_prefixes",
    "configs_precede_entries",
)
def latest_configs_are_logged(m: Any) -> bool:
    """The latest configuration up to an entry of a term log is a configuration entry of that log."""
    return all(
        is_config_in(m, m.latest[entry_at(m, t, k)], t, k) for t in m.Term for k in m.Position if k < m.length[t]
    )


def is_config_in(m: Any, c: Any, t: int, k: int) -> Any:
    """Return True if c is a configuration entry of term log t, up to position k."""
    return c.position <= k and m.terms[t][c.position] == c.term and m.latest[c] == c


@lemma(
    "no_log_without_a_winner leaders_have_term_log entries_have_a_creator logs_are_prefixes last_entries_exist",
    "configs_precede_entries configs_exist",
)
def latest_configs_are_last(m: Any) -> bool:
    """The position of the latest configuration never decreases along a term log."""
    return all(
        m.latest[entry_at(m, t, p)].position <= m.latest[entry_at(m, t, k)].position
        for t in m.Term
        for k in m.Position
        for p in m.Index
        if p < k < m.length[t]
    )


@lemma(
    "request_terms_are_won leaders_have_term_log entries_have_a_creator snapshots_are_prefixes indexes_are_in_range",
    "latest_configs_are_logged snapshot_configs_are_latest only_changes_add_configs",
)
def sent_configs_are_latest(m: Any) -> bool:
    """A snapshot in the network carries the latest configuration of its entries."""
    return all(
        s.last_config == config_after(m, entry_at(m, s.term, len(s.data) - 1)) for s in m.network.of(m.InstallSnapshot)
    )


@lemma(
    "disk_lags request_terms_are_won roots_have_term_zero no_log_without_a_winner leaders_have_term_log",
    "entries_have_a_creator logs_are_prefixes snapshots_are_prefixes log_entries_are_as_created",
    "commits_are_in_later_logs indexes_are_in_range only_changes_add_configs latest_configs_are_logged",
    "latest_configs_are_last sent_configs_are_latest",
)
def snapshot_configs_are_latest(m: Any) -> bool:
    """A server's snapshot has the latest configuration of its entries."""
    return all(
        m.snapshot_config[i] == config_after(m, entry_at(m, m.source[i], m.snapshot_index[i] - 1)) for i in m.Server
    )


@lemma("indexes_are_in_range")
def configs_are_loaded(m: Any) -> bool:
    """A server uses the configuration that it would load from its log and its snapshot."""
    return all(m.config[i] == m.config_at(i, len(m.log[i])) for i in m.Server)


@lemma(
    "roots_have_term_zero no_log_without_a_winner leaders_have_term_log entries_have_a_creator logs_are_prefixes",
    "indexes_are_in_range",
)
def config_entries_are_latest(m: Any) -> bool:
    """A server's configuration entry is the latest one of its log."""
    return all(m.config_entry[i] == m.latest[last_entry(m, i)] for i in m.Server)


@lemma(
    "roots_have_term_zero logs_are_prefixes log_entries_are_as_created indexes_are_in_range only_changes_add_configs",
    "latest_configs_are_logged latest_configs_are_last snapshot_configs_are_latest configs_are_loaded",
    "config_entries_are_latest",
)
def configs_are_latest(m: Any) -> bool:
    """A server uses the latest configuration of its log."""
    return all(
        m.config_entry[i] == m.latest[last_entry(m, i)] and m.config[i] == m.configs[m.config_entry[i]]
        for i in m.Server
    )


# -- A configuration differs little from its parent


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries configs_precede_entries configs_exist",
    "configs_are_latest",
)
def configs_are_well_formed(m: Any) -> bool:
    """A configuration has a voter, and has outgoing voters only under joint consensus."""
    return all(
        len(config_after(m, e).voters) > 0 and (m.membership == m.Membership.JOINT or not config_after(m, e).outgoing)
        for e in m.EntryId
        if exists(m, e)
    )


def may_follow(m: Any, old: Any, new: Any) -> Any:
    """Return True if one change can turn configuration `old` into `new`."""
    return (
        new.voters == old.voters or (len(new.outgoing) > 0 and new.outgoing == old.voters)
        if m.membership == m.Membership.JOINT
        else len(new.voters ^ old.voters) <= 1
    )


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries configs_precede_entries configs_exist",
    "configs_are_latest configs_are_well_formed",
)
def changes_are_small(m: Any) -> bool:
    """A change adds or removes at most one voter, or else it still requires a majority of the previous voters."""
    return all(may_follow(m, m.configs[m.parent[e]], config_after(m, e)) for e in m.EntryId if exists(m, e))


# -- A configuration's parent was committed before it


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries prefixes_exist configs_precede_entries",
    "configs_exist",
)
def configs_form_chains(m: Any) -> bool:
    """An earlier entry of a log has the same configuration, or else at most its parent."""
    return all(
        (m.latest[e] == m.latest[a] and m.parent[e] == m.parent[a])
        or (at_most(m.latest[e], m.parent[a]) and e.term <= m.latest[a].term and e.position < m.latest[a].position)
        for a in m.EntryId
        for e in m.prefix[a]
    )


@lemma("leader_terms_are_won sources_are_past")
def term_zero_is_empty(m: Any) -> bool:
    """Term 0 has no leader and no commit."""
    return not is_won(m, 0) and m.committed[0] == 0


@lemma(
    "leaders_have_term_log last_entries_exist committed_within_term_log committed_entries_end_in_commit",
    "term_zero_is_empty",
)
def bases_are_commits(m: Any) -> bool:
    """The base of an entry's configuration is the root, or an earlier commit."""
    return all(
        m.base[e] == root(m) or (m.is_commit[m.base[e]] and precedes(m.base[e], e)) for e in m.EntryId if exists(m, e)
    )


@lemma("later_entries_extend_open_entries commits_exist commits_are_never_lost")
def later_entries_extend_commits(m: Any) -> bool:
    """A log that is at least as up-to-date as a commit contains that commit."""
    return all(
        all(c in m.prefix[a] for a in m.EntryId if exists(m, a) and at_most(c, a)) for c in m.EntryId if m.is_commit[c]
    )


@lemma("leaders_have_term_log last_entries_exist")
def entries_extend_root(m: Any) -> bool:
    """Every log contains the root, which has the first configuration."""
    return m.latest[root(m)] == root(m) and all(root(m) in m.prefix[e] for e in m.EntryId if exists(m, e))


@lemma("logs_are_prefixes log_entries_are_as_created latest_configs_are_logged")
def latest_configs_are_entries(m: Any) -> bool:
    """A server's log has a configuration entry at the position of its latest configuration."""
    return all(
        m.latest[last_entry(m, i)].position < len(m.log[i])
        and m.log[i][m.latest[last_entry(m, i)].position].config is not None
        for i in m.Server
        if m.latest[last_entry(m, i)].position >= 0
    )


@lemma(
    "disk_lags leaders_have_term_log last_entries_exist leaders_have_own_entries committed_entries_end_in_commit",
    "commits_exist leaders_reach_commits commit_indexes_are_backed configs_form_chains term_zero_is_empty",
    "bases_are_commits later_entries_extend_commits entries_extend_root latest_configs_are_entries",
)
def bases_have_parent_config(m: Any) -> bool:
    """The configuration at a base is the parent: a leader starts a change only when the previous one is committed."""
    return all(m.latest[m.base[e]] == m.parent[e] for e in m.EntryId if exists(m, e))


@lemma(
    "disk_lags leader_terms_are_won leaders_have_term_log no_entry_of_later_term logs_are_prefixes last_entries_exist",
    "committed_within_term_log commit_indexes_are_backed term_zero_is_empty",
)
def single_changes_follow_own_commit(m: Any) -> bool:
    """The base of a single-server change is a commit of the same term."""
    return m.membership == m.Membership.JOINT or all(
        m.base[e].term == m.latest[e].term for e in m.EntryId if exists(m, e)
    )


@lemma("leaders_have_term_log last_entries_exist leaders_have_own_entries configs_precede_entries configs_exist")
def entries_follow_own_configs(m: Any) -> bool:
    """An entry's configuration is no older than any that its leader had created before."""
    return all(
        all(
            at_most(m.latest[a], m.latest[b])
            for b in m.EntryId
            if exists(m, b) and m.latest[a].term == b.term and m.latest[a].position <= b.position
        )
        for a in m.EntryId
        if exists(m, a)
    )


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries configs_precede_entries configs_exist",
    "entries_follow_own_configs",
)
def configs_of_a_term_form_chain(m: Any) -> bool:
    """Two configurations of the same term are not siblings."""
    return all(
        all(
            at_most(m.latest[a], m.parent[b])
            for b in m.EntryId
            if exists(m, b) and m.latest[a].term == m.latest[b].term and precedes(m.latest[a], m.latest[b])
        )
        for a in m.EntryId
        if exists(m, a)
    )


def are_neighbors(m: Any, a: Any, b: Any) -> Any:
    """Return True if two entries' configurations are equal, parent and child, or siblings under joint consensus."""
    return (
        m.latest[a] == m.latest[b]
        or m.latest[a] == m.parent[b]
        or m.parent[a] == m.latest[b]
        or (m.membership == m.Membership.JOINT and m.parent[a] == m.parent[b])
    )


@lemma(
    "configs_form_chains bases_are_commits later_entries_extend_commits entries_extend_root bases_have_parent_config",
)
def logs_beyond_base_have_parent(m: Any) -> bool:
    """A log that reaches a configuration's base has the parent configuration, or a later one after that base."""
    return all(
        m.latest[a] == m.parent[b] or (at_most(m.parent[b], m.parent[a]) and precedes(m.base[b], m.latest[a]))
        for a in m.EntryId
        for b in m.EntryId
        if exists(m, a) and exists(m, b) and at_most(m.base[b], a)
    )


@lemma(
    "configs_precede_entries single_changes_follow_own_commit configs_of_a_term_form_chain",
    "logs_beyond_base_have_parent",
)
def close_logs_have_neighboring_configs(m: Any) -> bool:
    """If each of two logs reaches the base of the other's configuration, the configurations are neighbors."""
    return all(
        all(
            are_neighbors(m, a, b)
            for b in m.EntryId
            if exists(m, b) and at_most(m.base[b], a) and at_most(m.base[a], b)
        )
        for a in m.EntryId
        if exists(m, a)
    )
