"""Lemmas about the fate of an entry: it survives every election before the term in which it is lost.

None of them depends on quorums.
"""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import (
    at_most,
    entry_at,
    exists,
    has_held,
    is_candidate,
    is_leader,
    is_open,
    is_won,
    last_entry,
    lemma,
    precedes,
    root,
)

# -- The entries form a tree


@lemma("leaders_have_term_log logs_are_prefixes")
def logged_entries_exist(m: Any) -> bool:
    """The root and every entry of a term log have been created."""
    return exists(m, root(m)) and all(exists(m, entry_at(m, t, k)) for t in m.Term for k in m.Index if k < m.length[t])


@lemma("roots_have_term_zero no_entry_of_later_term logs_are_prefixes logged_entries_exist")
def last_entries_exist(m: Any) -> bool:
    """The last entry of a log has been created, no later than in the term that the log comes from."""
    return all(exists(m, last_entry(m, i)) and last_entry(m, i).term <= m.source[i] for i in m.Server)


@lemma("no_log_without_a_winner leaders_have_term_log")
def created_entries_are_logged(m: Any) -> bool:
    """An entry that has been created is in the term log of its term."""
    return all(
        e == root(m) or (0 <= e.position < m.length[e.term] and m.terms[e.term][e.position] == e.term)
        for e in m.EntryId
        if exists(m, e)
    )


@lemma("leaders_have_term_log entry_terms_are_sorted created_entries_are_logged")
def leaders_have_own_entries(m: Any) -> bool:
    """A leader's log is at least as up-to-date as any entry of its term."""
    return all(
        all(at_most(e, last_entry(m, i)) for e in m.EntryId if exists(m, e) and e.term == m.current_term[i])
        for i in m.Server
        if is_leader(m, i)
    )


@lemma("leaders_have_term_log last_entries_exist")
def prefixes_exist(m: Any) -> bool:
    """The entries up to an entry have been created, and have no higher term or position."""
    return all(
        exists(m, a) and exists(m, e) and e.term <= a.term and e.position <= a.position
        for a in m.EntryId
        for e in m.prefix[a]
    )


# -- Elections lose entries


@lemma("disk_lags sources_are_past last_entries_exist")
def winners_had_earlier_entries(m: Any) -> bool:
    """A winner was elected with a log that ends in an entry of an earlier term."""
    return all(exists(m, m.elected_with[t]) and m.elected_with[t].term < t for t in m.Term if is_won(m, t))


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates leader_terms_are_won",
    "leaders_are_winners roots_have_term_zero leaders_have_term_log logs_are_prefixes winners_had_earlier_entries",
    "won_terms_have_no_other_quorum",
)
def leaders_only_advance(m: Any) -> bool:
    """A leader's log is at least as up-to-date as at its election."""
    return all(at_most(m.elected_with[m.current_term[i]], last_entry(m, i)) for i in m.Server if is_leader(m, i))


@lemma()
def losses_are_elections(m: Any) -> bool:
    """An entry is lost in a later term, whose winner was elected with a less up-to-date log."""
    return all(
        e.term < m.lost_in[e] and is_won(m, m.lost_in[e]) and precedes(m.elected_with[m.lost_in[e]], e)
        for e in m.EntryId
        if m.lost_in[e] is not None
    )


@lemma()
def winners_reach_open_entries(m: Any) -> bool:
    """A winner's log was at least as up-to-date as each earlier entry that is still open."""
    return all(
        all(at_most(e, m.elected_with[u]) for e in m.EntryId if e.term < u and is_open(m, e, u))
        for u in m.Term
        if is_won(m, u)
    )


@lemma(
    "disk_lags no_log_without_a_winner leaders_have_term_log sources_are_past logs_are_prefixes last_entries_exist",
    "created_entries_are_logged",
)
def future_entries_are_lost(m: Any) -> bool:
    """Once a later term is won, the entries that a leader has yet to create are lost."""
    return all(
        all(e.position < m.length[e.term] for e in m.EntryId if e.term < u and is_open(m, e, u))
        for u in m.Term
        if is_won(m, u)
    )


@lemma(
    "leader_terms_are_won no_log_without_a_winner leaders_have_term_log last_entries_exist created_entries_are_logged",
    "leaders_have_own_entries leaders_only_advance winners_reach_open_entries future_entries_are_lost",
)
def later_entries_extend_open_entries(m: Any) -> bool:
    """A log that is at least as up-to-date as an open entry contains that entry."""
    return all(
        all(e in m.prefix[a] for e in m.EntryId if exists(m, e) and at_most(e, a) and is_open(m, e, a.term))
        for a in m.EntryId
        if exists(m, a)
    )


@lemma(
    "roots_have_term_zero no_log_without_a_winner leaders_have_term_log entries_have_a_creator logs_are_prefixes",
    "last_entries_exist prefixes_exist",
)
def prefixes_are_logged(m: Any) -> bool:
    """A term log contains the entries up to each of its entries."""
    return all(
        m.terms[t][e.position] == e.term
        for t in m.Term
        for k in m.Position
        for e in m.prefix[entry_at(m, t, k)]
        if k < m.length[t]
    )


@lemma(
    "disk_lags no_log_without_a_winner leaders_have_term_log sources_are_past logs_are_prefixes last_entries_exist",
    "prefixes_exist future_entries_are_lost later_entries_extend_open_entries prefixes_are_logged",
)
def winners_have_open_entries(m: Any) -> bool:
    """The term log of a won term has the open entries of all earlier terms."""
    return all(
        all(
            e.position < m.length[u] and m.terms[u][e.position] == e.term
            for e in m.EntryId
            if e.position >= 0 and exists(m, e) and e.term < u and is_open(m, e, u)
        )
        for u in m.Term
        if is_won(m, u)
    )


# -- Servers keep the open entries that they have held


@lemma(
    "disk_lags request_terms_are_won no_log_without_a_winner leaders_have_term_log requests_are_slices",
    "snapshots_are_prefixes snapshots_are_committed commits_are_in_later_logs",
)
def held_within_term_log(m: Any) -> bool:
    """A server has held at most the whole term log, and nothing of a term that it has not reached."""
    return all(
        m.held[j][t] <= m.length[t] and (m.held[j][t] == 0 or t <= m.disk_term[j]) for j in m.Server for t in m.Term
    )


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates",
    "won_terms_have_no_other_quorum",
)
def leaders_hold_their_disk(m: Any) -> bool:
    """A leader holds the entries on its disk."""
    return all(m.held[i][m.current_term[i]] == m.disk_index[i] for i in m.Server if is_leader(m, i))


@lemma("disk_lags no_log_without_a_winner held_within_term_log leaders_hold_their_disk")
def acknowledged_entries_were_held(m: Any) -> bool:
    """The sender of a successful reply has held the entries that it acknowledges."""
    return all(r.index <= m.held[r.src][r.term] for r in m.network.of(m.AppendEntriesReply) if r.success)


@lemma(
    "disk_lags no_log_without_a_winner held_within_term_log leaders_hold_their_disk acknowledged_entries_were_held",
)
def matched_entries_were_held(m: Any) -> bool:
    """A server has held, in the leader's term, every entry up to the leader's matchIndex for it."""
    return all(
        m.match_index[i][j] <= (m.held[j][m.current_term[i]] if is_leader(m, i) else 0)
        for i in m.Server
        for j in m.Server
    )


@lemma(
    "disk_lags leader_terms_are_won request_terms_are_won no_log_without_a_winner leaders_have_term_log",
    "term_logs_match logs_are_prefixes requests_are_slices snapshots_are_prefixes snapshots_are_committed",
    "logged_entries_exist winners_have_open_entries held_within_term_log commits_are_in_later_logs",
)
def holders_keep_open_entries(m: Any) -> bool:
    """A server that has held an open entry still has it on disk, because none of its later leaders lacks it."""
    return all(
        all(
            e.position < m.disk_index[j] and m.terms[m.source[j]][e.position] == e.term
            for e in m.EntryId
            if has_held(m, j, e) and is_open(m, e, m.disk_term[j])
        )
        for j in m.Server
    )


@lemma("disk_lags entry_terms_are_sorted logs_are_prefixes holders_keep_open_entries")
def holders_reach_open_entries(m: Any) -> bool:
    """A server's log is at least as up-to-date as each open entry that it has held."""
    return all(
        all(at_most(e, last_entry(m, j)) for e in m.EntryId if has_held(m, j, e) and is_open(m, e, m.disk_term[j]))
        for j in m.Server
    )


@lemma(
    "disk_lags ballots_are_kept vote_requests_describe_logs ballots_name_past_candidates roots_have_term_zero",
    "no_log_without_a_winner leaders_have_term_log logs_are_prefixes held_within_term_log holders_reach_open_entries",
)
def candidates_reach_open_entries(m: Any) -> bool:
    """The same holds for a candidate and the entries that its voters held in earlier terms: they compared the logs."""
    return all(
        all(
            at_most(e, last_entry(m, i))
            for e in m.EntryId
            if e.term < m.current_term[i] and has_held(m, j, e) and is_open(m, e, m.current_term[i])
        )
        for i in m.Server
        for j in m.Server
        if is_candidate(m, i) and m.ballot[j][m.current_term[i]] == i
    )


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast electors_reached_term no_log_without_a_winner",
    "leaders_have_term_log losses_are_elections held_within_term_log holders_reach_open_entries",
    "candidates_reach_open_entries",
)
def electors_never_hold_lost_entries(m: Any) -> bool:
    """The electors of the term in which an entry is lost have not held it, and can no longer acknowledge it."""
    return all(
        all(not has_held(m, j, e) for j in m.electors[m.lost_in[e]]) for e in m.EntryId if m.lost_in[e] is not None
    )
