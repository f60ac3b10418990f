"""Lemmas about disks and votes: a server votes once per term, and a crash does not erase its vote."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import is_candidate, is_leader, is_won, last_entry, lemma


@lemma()
def disk_lags(m: Any) -> bool:
    """A server's memory equals its disk, except for a leader's new entries and a term in which it has not acted."""
    return all(
        m.disk_index[i] <= len(m.log[i])
        and m.disk_term[i] <= m.current_term[i]
        and (m.disk_term[i] < m.current_term[i] or m.disk_vote[i] == m.voted_for[i])
        and (m.disk_term[i] == m.current_term[i] or not (is_candidate(m, i) or is_leader(m, i)))
        and (m.disk_index[i] == len(m.log[i]) or not is_candidate(m, i))
        for i in m.Server
    )


@lemma("disk_lags")
def ballots_are_kept(m: Any) -> bool:
    """A server that has voted in a term has that vote on disk, or a later term."""
    return all(
        m.disk_term[j] > t or (m.disk_term[j] == t and m.disk_vote[j] == m.ballot[j][t])
        for j in m.Server
        for t in m.Term
        if m.ballot[j][t] is not None
    )


@lemma("disk_lags ballots_are_kept")
def granted_votes_were_cast(m: Any) -> bool:
    """A vote in the network is the sender's only vote of that term."""
    return all(m.ballot[v.src][v.term] == v.dst for v in m.network.of(m.RequestVoteReply) if v.vote_granted)


@lemma("disk_lags ballots_are_kept granted_votes_were_cast")
def counted_votes_were_cast(m: Any) -> bool:
    """A candidate counts only the votes that it received in its term, and its own is one of them."""
    return all(
        i in m.votes[i] and all(m.ballot[j][m.current_term[i]] == i for j in m.votes[i])
        for i in m.Server
        if is_candidate(m, i)
    )


@lemma("disk_lags ballots_are_kept granted_votes_were_cast counted_votes_were_cast")
def electors_voted_for_winner(m: Any) -> bool:
    """An elector has voted for the term's winner."""
    return all(is_won(m, t) and m.ballot[j][t] == m.winner[t] for t in m.Term for j in m.electors[t])


@lemma("ballots_are_kept electors_voted_for_winner")
def electors_reached_term(m: Any) -> bool:
    """An elector has the term of the election on disk, or a later one."""
    return all(t <= m.disk_term[j] for t in m.Term for j in m.electors[t])


@lemma("disk_lags")
def winners_are_not_candidates(m: Any) -> bool:
    """A term's winner has reached that term, and is not a candidate in it again."""
    return all(
        m.disk_term[i] >= t and (m.current_term[i] > t or not is_candidate(m, i))
        for t in m.Term
        for i in m.Server
        if m.winner[t] == i
    )


@lemma("disk_lags")
def vote_requests_are_past(m: Any) -> bool:
    """The sender of a vote request has reached its term."""
    return all(r.term <= m.disk_term[r.src] for r in m.network.of(m.RequestVote))


@lemma(
    "disk_lags vote_requests_are_past roots_have_term_zero no_log_without_a_winner leaders_have_term_log",
    "logs_are_prefixes",
)
def vote_requests_describe_logs(m: Any) -> bool:
    """A vote request describes the sender's log for as long as the sender is a candidate in that term."""
    return all(
        r.last_log_index == len(m.log[r.src]) and r.last_log_term == last_entry(m, r.src).term
        for r in m.network.of(m.RequestVote)
        if is_candidate(m, r.src) and m.current_term[r.src] == r.term
    )


@lemma("disk_lags vote_requests_are_past")
def ballots_name_past_candidates(m: Any) -> bool:
    """A server that has received a vote has reached its term."""
    return all(t <= m.disk_term[i] for j in m.Server for t in m.Term for i in m.Server if m.ballot[j][t] == i)


@lemma()
def leader_terms_are_won(m: Any) -> bool:
    """A leader's term has a winner. Unlike `leaders_are_winners`, this introduces no further server to z3."""
    return all(is_won(m, m.current_term[i]) for i in m.Server if is_leader(m, i))


@lemma("leader_terms_are_won")
def request_terms_are_won(m: Any) -> bool:
    """The term of an AppendEntries or InstallSnapshot request has a winner."""
    return all(is_won(m, a.term) for a in m.network.of(m.AppendEntries)) and all(
        is_won(m, s.term) for s in m.network.of(m.InstallSnapshot)
    )


@lemma("disk_lags granted_votes_were_cast counted_votes_were_cast won_terms_have_no_other_quorum")
def leaders_are_winners(m: Any) -> bool:
    """A leader is the first winner of its term."""
    return all(m.winner[m.current_term[i]] == i for i in m.Server if is_leader(m, i))


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates",
    "won_terms_have_no_other_quorum",
)
def only_winners_are_elected(m: Any) -> bool:
    """Only a term's first winner is elected in it."""
    return all(m.winner[t] == i for t in m.Term for i in m.elected[t])
