"""Lemmas about quorums: a quorum that a server could still gather intersects the recorded ones that matter."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.config_lemmas import are_neighbors
from quorate_invariants.raft_full.safety import committed_entries, config_of, has_on_disk
from quorate_invariants.raft_full.terminology import (
    at_most,
    config_after,
    exists,
    has_held,
    is_candidate,
    is_leader,
    is_quorum,
    is_won,
    last_entry,
    lemma,
    precedes,
)

# -- The recorded quorums


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries winners_had_earlier_entries",
    "configs_precede_entries configs_exist configs_are_latest",
)
def electors_are_quorums(m: Any) -> bool:
    """A term's electors are a quorum of the configuration with which its winner was elected."""
    return all(is_quorum(m, config_after(m, m.elected_with[t]), m.electors[t]) for t in m.Term if is_won(m, t))


@lemma(
    "leaders_have_term_log logs_are_prefixes logged_entries_exist last_entries_exist leaders_have_own_entries",
    "leaders_know_own_commits commits_exist bases_are_commits",
)
def commits_follow_bases(m: Any) -> bool:
    """A commit is in the log with which it was committed, after the base of that log's configuration."""
    return all(
        exists(m, m.committed_with[c]) and at_most(c, m.committed_with[c]) and precedes(m.base[m.committed_with[c]], c)
        for c in m.EntryId
        if m.is_commit[c]
    )


@lemma(
    "leaders_have_term_log last_entries_exist leaders_have_own_entries configs_precede_entries configs_exist",
    "configs_are_latest commits_follow_bases",
)
def replicas_are_quorums(m: Any) -> bool:
    """The servers that were counted for a commit are a quorum of the leader's configuration at the time."""
    return all(is_quorum(m, config_after(m, m.committed_with[c]), m.replicas[c]) for c in m.EntryId if m.is_commit[c])


@lemma("created_entries_are_logged commits_exist replicas_held_commits commits_are_never_lost")
def replicas_hold_open_commits(m: Any) -> bool:
    """A server that was counted for a commit has held it, and the commit stays open."""
    return all(has_held(m, j, c) and m.lost_in[c] is None for c in m.EntryId for j in m.replicas[c] if m.is_commit[c])


# -- Elections


def may_run(m: Any, i: Any, u: int) -> Any:
    """Return True if server i is a candidate in term u, or can become one with its present log."""
    return m.winner[u] != i and (m.disk_term[i] < u or (is_candidate(m, i) and m.current_term[i] == u))


def supports(m: Any, j: Any, i: Any, u: int) -> Any:
    """Return True if server j has voted for server i in term u, or is that server."""
    return j == i or m.ballot[j][u] == i


def has_quorum(m: Any, i: Any, u: int) -> bool:
    """Return True if server i, with its own vote, has the votes of a quorum in term u."""
    return is_quorum(m, m.config[i], {j for j in m.Server if supports(m, j, i, u)})


def is_complete(m: Any, i: Any, u: int) -> Any:
    """Return True if server i's log is at least as up-to-date as every commit before term u."""
    missing = m.next_commit[last_entry(m, i)]
    return missing is None or missing.term >= u


@lemma(
    "last_entries_exist next_commits_are_later next_commits_are_least bases_are_commits",
    "close_logs_have_neighboring_configs commits_follow_bases",
)
def logs_neighbor_next_commit(m: Any) -> bool:
    """The first commit that a log lacks was made with a neighbor of the log's configuration."""
    return all(
        are_neighbors(m, last_entry(m, i), m.committed_with[m.next_commit[last_entry(m, i)]])
        for i in m.Server
        if m.next_commit[last_entry(m, i)] is not None
    )


@lemma(
    "ballots_name_past_candidates logs_are_prefixes holders_reach_open_entries candidates_reach_open_entries",
    "replicas_hold_open_commits",
)
def replicas_refuse_incomplete_logs(m: Any) -> bool:
    """A server that was counted for a commit supports no less up-to-date candidate in a later term."""
    return all(
        all(
            not supports(m, j, i, u)
            for c in m.EntryId
            for j in m.replicas[c]
            if m.is_commit[c] and c.term < u and precedes(last_entry(m, i), c)
        )
        for i in m.Server
        for u in m.Term
        if may_run(m, i, u)
    )


@lemma(
    "last_entries_exist next_commits_are_later configs_are_latest changes_are_small commits_follow_bases",
    "replicas_are_quorums logs_neighbor_next_commit replicas_refuse_incomplete_logs",
)
def quorums_elect_complete_logs(m: Any) -> bool:
    """A server that lacks a commit of an earlier term has no quorum."""
    return all(
        all(not has_quorum(m, i, u) for u in m.Term if may_run(m, i, u) and not is_complete(m, i, u)) for i in m.Server
    )


@lemma(
    "sources_are_past last_entries_exist winners_had_earlier_entries next_commits_are_least winners_reach_commits",
    "bases_are_commits close_logs_have_neighboring_configs",
)
def complete_logs_neighbor_winner(m: Any) -> bool:
    """A candidate with a complete log has a neighbor of the configuration with which its term was won."""
    return all(
        are_neighbors(m, last_entry(m, i), m.elected_with[u])
        for i in m.Server
        for u in m.Term
        if is_won(m, u) and may_run(m, i, u) and is_complete(m, i, u)
    )


@lemma("counted_votes_were_cast electors_voted_for_winner electors_reached_term")
def electors_refuse_rivals(m: Any) -> bool:
    """An elector votes for no remaining candidate of that term."""
    return all(
        all(not supports(m, j, i, u) for j in m.electors[u]) for i in m.Server for u in m.Term if may_run(m, i, u)
    )


@lemma(
    "last_entries_exist winners_had_earlier_entries configs_are_latest changes_are_small electors_are_quorums",
    "quorums_elect_complete_logs complete_logs_neighbor_winner electors_refuse_rivals",
)
def won_terms_have_no_other_quorum(m: Any) -> bool:
    """Once a term is won, no candidate has a quorum in it."""
    return all(all(not has_quorum(m, i, u) for u in m.Term if is_won(m, u) and may_run(m, i, u)) for i in m.Server)


# -- Deposed leaders


def succeeds(m: Any, u: int, t: int) -> Any:
    """Return True if term u, after term t, was won with a log that has no entry of a term between them."""
    return t < u and is_won(m, u) and m.elected_with[u].term <= t


@lemma(
    "leaders_have_term_log last_entries_exist winners_had_earlier_entries winners_reach_commits leaders_reach_commits",
    "bases_are_commits close_logs_have_neighboring_configs",
)
def leaders_neighbor_successors(m: Any) -> bool:
    """A leader's successor was elected with a neighbor of the leader's configuration."""
    return all(
        are_neighbors(m, last_entry(m, i), m.elected_with[u])
        for i in m.Server
        for u in m.Term
        if is_leader(m, i) and succeeds(m, u, m.current_term[i])
    )


@lemma(
    "last_entries_exist winners_had_earlier_entries configs_are_latest changes_are_small electors_are_quorums",
    "leaders_neighbor_successors",
)
def deposed_leaders_need_electors(m: Any) -> bool:
    """Every quorum of a leader includes an elector of its successor."""
    return all(
        all(
            not is_quorum(m, m.config[i], {j for j in m.Server if j not in m.electors[u]})
            for u in m.Term
            if succeeds(m, u, m.current_term[i])
        )
        for i in m.Server
        if is_leader(m, i)
    )


@lemma("losses_are_elections electors_never_hold_lost_entries deposed_leaders_need_electors")
def lost_entries_have_no_quorum(m: Any) -> bool:
    """No quorum of a leader has held a lost entry of its term."""
    return all(
        all(
            not is_quorum(m, m.config[i], {j for j in m.Server if has_held(m, j, e)})
            for e in m.EntryId
            if e.term == m.current_term[i] and m.lost_in[e] is not None
        )
        for i in m.Server
        if is_leader(m, i)
    )


# -- Durability


def is_last_commit(m: Any, c: Any) -> Any:
    """Return True if c is the last commit of its term."""
    # Given an equation, z3 would eliminate the position, and with it the trigger.
    return m.is_commit[c] and c.position + 1 >= m.committed[c.term]


@lemma("commits_exist bases_are_commits close_logs_have_neighboring_configs commits_follow_bases")
def commits_neighbor_their_config(m: Any) -> bool:
    """A commit was made with a neighbor of the configuration that it commits."""
    return all(are_neighbors(m, c, m.committed_with[c]) for c in m.EntryId if m.is_commit[c])


@lemma("commits_exist changes_are_small commits_follow_bases replicas_are_quorums commits_neighbor_their_config")
def committed_configs_need_replicas(m: Any) -> bool:
    """Every quorum of the configuration at a commit includes a server that was counted for the commit."""
    return all(
        not is_quorum(m, config_after(m, c), {j for j in m.Server if j not in m.replicas[c]})
        for c in m.EntryId
        if m.is_commit[c]
    )


@lemma(
    "disk_lags term_logs_match logs_are_prefixes log_entries_are_as_created leader_logs_are_term_logs",
    "leader_entries_are_as_created holders_keep_open_entries committed_within_term_log commits_exist",
    "replicas_hold_open_commits",
)
def replicas_keep_committed_entries(m: Any) -> bool:
    """A server that was counted for a term's last commit has that term's committed entries on disk."""
    return all(has_on_disk(m, j, c.term) for c in m.EntryId for j in m.replicas[c] if is_last_commit(m, c))


@lemma(
    "roots_have_term_zero leader_logs_are_term_logs leader_entries_are_as_created committed_within_term_log",
    "commits_exist committed_ends_in_own_term only_changes_add_configs latest_configs_are_logged",
    "latest_configs_are_last",
)
def committed_configs_are_latest(m: Any) -> bool:
    """The configuration of a term's committed entries is the latest one up to its last commit."""
    return all(
        config_of(m, committed_entries(m, c.term)) == config_after(m, c) for c in m.EntryId if is_last_commit(m, c)
    )
