"""The lemmas that prove the five properties of Figure 3 for `raft-paper`, at every size.

They follow sections 5.2 to 5.4 of the Raft paper (Ongaro & Ousterhout, 2014), and read the variables of `history.py`.
A *term log* is the log of a term's winner. Positions in a log start at 0.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_invariants.raft_paper_lemmas import (
    counted_votes_were_cast,
    is_candidate,
    leaders_were_elected,
    logs_match_logs,
    one_vote_per_term,
    one_winner_per_term,
    requests_match_logs,
    requests_match_requests,
    sent_entries_were_created,
    stored_entries_were_created,
    votes_are_remembered,
    winners_do_not_run_again,
    winners_had_majorities,
)
from quorate_models.raft_paper.model import RaftPaper


@invariant(uses=[])
def won_terms_have_winners(m: Any) -> bool:
    """A term is marked as won only if a server won it."""
    return all(any(i in m.elected[t] for i in m.Server) for t in m.Term if m.won[t])


# -- Log Matching: every log and every request copies part of a term log.


@invariant(uses=[])
def leader_terms_are_won(m: Any) -> bool:
    """A leader's term is marked as won."""
    return all(m.won[m.current_term[i]] for i in m.Server if m.role[i] == m.Role.LEADER)


@invariant(uses=[leader_terms_are_won])
def no_log_without_a_winner(m: Any) -> bool:
    """A term log is empty until the term is won."""
    return all(m.length[t] == 0 for t in m.Term if not m.won[t])


@invariant(uses=[leaders_were_elected, leader_terms_are_won])
def requests_come_from_winners(m: Any) -> bool:
    """The winner of a term sends its AppendEntries, to other servers (5.3)."""
    return all(m.won[a.term] and a.src in m.elected[a.term] and a.src != a.dst for a in m.network.of(m.AppendEntries))


@invariant(uses=[requests_come_from_winners, leaders_were_elected, one_winner_per_term])
def leaders_get_no_requests(m: Any) -> bool:
    """An AppendEntries request is of a won term, and is not addressed to that term's leader (5.2)."""
    return all(
        m.won[a.term] and (m.role[a.dst] != m.Role.LEADER or m.current_term[a.dst] != a.term)
        for a in m.network.of(m.AppendEntries)
    )


@invariant(
    uses=[
        one_vote_per_term,
        counted_votes_were_cast,
        winners_had_majorities,
        winners_do_not_run_again,
        won_terms_have_winners,
        leader_terms_are_won,
        leaders_get_no_requests,
        leaders_were_elected,
        one_winner_per_term,
    ]
)
def leaders_have_term_log(m: Any) -> bool:
    """A leader's log is its whole term log, because nobody else wins its term (5.2)."""
    return all(
        m.source[i] == m.current_term[i]
        and len(m.log[i]) == m.length[m.current_term[i]] == m.held[i][m.current_term[i]]
        for i in m.Server
        if m.role[i] == m.Role.LEADER
    )


TERM_LOG = [leaders_have_term_log, no_log_without_a_winner]


@invariant(uses=[*TERM_LOG, "requests_are_slices", "term_logs_match"])
def logs_are_prefixes(m: Any) -> bool:
    """A server's log is a prefix of the term log of its source, which is not a later term (5.3)."""
    return all(
        m.source[i] <= m.current_term[i]
        and len(m.log[i]) <= m.length[m.source[i]]
        and all(m.log[i][k].term == m.terms[m.source[i]][k] for k in m.Index if k < len(m.log[i]))
        for i in m.Server
    )


@invariant(uses=[leaders_have_term_log, leaders_get_no_requests, logs_are_prefixes])
def requests_are_slices(m: Any) -> bool:
    """A request carries a slice of its term log, and the term of the preceding entry (5.3)."""
    return all(
        a.prev_log_index <= a.prev_log_index + len(a.entries) <= m.length[a.term]
        and (a.prev_log_index == 0 or m.terms[a.term][a.prev_log_index - 1] == a.prev_log_term)
        and all(a.entries[k].term == m.terms[a.term][a.prev_log_index + k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[leaders_have_term_log, logs_are_prefixes])
def no_entry_of_later_term(m: Any) -> bool:
    """A term log has no entry of a later term."""
    return all(m.terms[t][k] <= t for t in m.Term for k in m.Index if k < m.length[t])


@invariant(uses=[leaders_have_term_log, logs_are_prefixes, no_entry_of_later_term])
def entry_terms_are_sorted(m: Any) -> bool:
    """The terms of the entries never decrease along a term log."""
    return all(m.terms[t][p] <= m.terms[t][k] for t in m.Term for k in m.Index for p in m.Index if p < k < m.length[t])


@invariant(uses=[*TERM_LOG, logs_are_prefixes])
def entries_have_a_creator(m: Any) -> bool:
    """An entry is also in the term log of its own term, at the same position (5.3)."""
    return all(
        k < m.length[m.terms[t][k]] and m.terms[m.terms[t][k]][k] == m.terms[t][k]
        for t in m.Term
        for k in m.Index
        if k < m.length[t]
    )


@invariant(uses=[*TERM_LOG, logs_are_prefixes, entries_have_a_creator])
def term_logs_match(m: Any) -> bool:
    """If two term logs agree at a position, they agree before it (5.3)."""
    return all(
        all(m.terms[t][p] == m.terms[u][p] for p in m.Index if p < k)
        for t in m.Term
        for u in m.Term
        for k in m.Index
        if t != u and k < m.length[t] and k < m.length[u] and m.terms[t][k] == m.terms[u][k]
    )


@invariant(uses=[leaders_have_term_log, logs_are_prefixes, entries_have_a_creator, "sent_commands_match"])
def stored_commands_match(m: Any) -> bool:
    """The term and position of an entry in a log determine its command (5.3)."""
    return all(
        m.created[m.log[i][k].term][k] == m.log[i][k].command for i in m.Server for k in m.Index if k < len(m.log[i])
    )


@invariant(uses=[leaders_have_term_log, requests_are_slices, entries_have_a_creator, stored_commands_match])
def sent_commands_match(m: Any) -> bool:
    """The term and position of an entry in a request determine its command (5.3)."""
    return all(
        all(m.created[a.entries[k].term][a.prev_log_index + k] == a.entries[k].command for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


# -- Leader Completeness, part 1: an entry that may still be committed in its own term is in every later term log.


def has_entry(m: Any, i: Any, k: int, t: int) -> Any:
    """Return whether the log of server i has an entry of term t at position k."""
    return k < len(m.log[i]) and m.terms[m.source[i]][k] == t


def is_open(m: Any, k: int, t: int) -> Any:
    """Return whether the winner of term t created an entry at position k, and later elections let it commit that."""
    return k < m.length[t] and k < m.ceiling[t] and m.terms[t][k] == t


def has_open_entries(m: Any, i: Any, j: Any, t: int) -> Any:
    """Return whether server i has the open entries of term t that server j has held."""
    return all(has_entry(m, i, k, t) for k in m.Index if k < m.held[j][t] and is_open(m, k, t))


@invariant(uses=[*TERM_LOG, requests_are_slices])
def held_within_term_log(m: Any) -> bool:
    """A server has held at most the whole term log, and nothing of a term that it has not reached."""
    return all(
        m.held[j][t] <= m.length[t] and (m.held[j][t] == 0 or t <= m.current_term[j]) for j in m.Server for t in m.Term
    )


@invariant(
    uses=[
        *TERM_LOG,
        held_within_term_log,
        logs_are_prefixes,
        requests_are_slices,
        leaders_get_no_requests,
        term_logs_match,
        "winners_have_open_entries",
    ]
)
def holders_keep_open_entries(m: Any) -> bool:
    """A server that has held an open entry still has it, because no later leader lacks it (5.4.3)."""
    return all(has_open_entries(m, j, j, t) for j in m.Server for t in m.Term if m.held[j][t] > 0)


@invariant(uses=[])
def vote_requests_describe_logs(m: Any) -> bool:
    """A RequestVote names the last entry of its sender's log, for as long as the sender is a candidate (5.4.1)."""
    return all(
        r.term <= m.current_term[r.src]
        and (
            not is_candidate(m, r.src, r.term)
            or (r.last_log_index == len(m.log[r.src]) and r.last_log_term == m.term_at(r.src, len(m.log[r.src])))
        )
        for r in m.network.of(m.RequestVote)
    )


@invariant(uses=[vote_requests_describe_logs])
def vote_terms_were_reached(m: Any) -> bool:
    """The voter and the candidate have both reached the term of a vote (5.2)."""
    return all(
        v.term <= m.current_term[v.src] and v.term <= m.current_term[v.dst]
        for v in m.network.of(m.VoteReply)
        if v.vote_granted
    )


@invariant(
    uses=[
        *TERM_LOG,
        holders_keep_open_entries,
        "winners_have_open_entries",
        held_within_term_log,
        logs_are_prefixes,
        entry_terms_are_sorted,
        no_entry_of_later_term,
        vote_requests_describe_logs,
        vote_terms_were_reached,
    ]
)
def candidates_have_open_entries(m: Any) -> bool:
    """A candidate has each open entry that a voter held in an earlier term: the voter compared the logs (5.4.1)."""
    return all(
        all(has_open_entries(m, v.dst, v.src, t) for t in m.Term if t < v.term and m.held[v.src][t] > 0)
        for v in m.network.of(m.VoteReply)
        if v.vote_granted and is_candidate(m, v.dst, v.term)
    )


@invariant(uses=[*TERM_LOG, held_within_term_log])
def elections_lower_ceilings(m: Any) -> bool:
    """Once a later term is won, the entries that a leader appends are not open."""
    return all(m.ceiling[t] <= m.length[t] for t in m.Term for u in m.Term if t < u and m.won[u])


@invariant(
    uses=[
        *TERM_LOG,
        candidates_have_open_entries,
        counted_votes_were_cast,
        holders_keep_open_entries,
        elections_lower_ceilings,
        logs_are_prefixes,
    ]
)
def winners_have_open_entries(m: Any) -> bool:
    """The term log of a won term has the open entries of all earlier terms (5.4.3)."""
    return all(
        all(
            all(k < m.length[u] and m.terms[u][k] == t for k in m.Index if is_open(m, k, t))
            for t in m.Term
            if t < u and m.ceiling[t] > 0
        )
        for u in m.Term
        if m.won[u]
    )


@invariant(uses=[counted_votes_were_cast, vote_terms_were_reached])
def no_majority_above_ceiling(m: Any) -> bool:
    """The servers that have held, or still may hold, more of a term log than its ceiling are no majority (5.4.3)."""
    return all(
        sum(1 for j in m.Server if m.current_term[j] <= t or m.held[j][t] > m.ceiling[t]) < m.majority
        for t in m.Term
        if m.ceiling[t] < m.max_log
    )


# -- Leader Completeness, part 2: the committed entries end in an open entry.


@invariant(uses=[*TERM_LOG, held_within_term_log])
def acknowledged_was_held(m: Any) -> bool:
    """A server has held, in the term of a successful reply, every entry that the reply acknowledges (5.3)."""
    return all(r.match_index <= m.held[r.src][r.term] for r in m.network.of(m.AppendReply) if r.success)


@invariant(uses=[*TERM_LOG, held_within_term_log, acknowledged_was_held])
def matches_were_held(m: Any) -> bool:
    """A server has held, in the leader's term, every entry up to the leader's matchIndex for it (5.3)."""
    return all(
        m.match_index[i][j] <= m.held[j][m.current_term[i]]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER
    )


@invariant(uses=TERM_LOG)
def committed_within_term_log(m: Any) -> bool:
    """A leader has committed at most its whole term log."""
    return all(m.counted[t] <= m.length[t] for t in m.Term)


@invariant(uses=[*TERM_LOG, committed_within_term_log, logs_are_prefixes])
def committed_ends_in_own_term(m: Any) -> bool:
    """The last entry that a leader has committed by counting replicas is of its own term (5.4.2)."""
    return all(m.terms[t][m.counted[t] - 1] == t for t in m.Term if m.counted[t] > 0)


@invariant(uses=[*TERM_LOG, acknowledged_was_held, matches_were_held, committed_within_term_log])
def no_majority_lacks_committed(m: Any) -> bool:
    """The servers that have not held the entries that a term's winner committed are no majority (5.3)."""
    return all(sum(1 for j in m.Server if m.held[j][t] < m.counted[t]) < m.majority for t in m.Term if m.counted[t] > 0)


@invariant(uses=[no_majority_lacks_committed, no_majority_above_ceiling, acknowledged_was_held, matches_were_held])
def committed_below_ceiling(m: Any) -> bool:
    """A leader commits nothing above its term's ceiling, and no ceiling falls below a committed entry (5.4.3)."""
    return all(m.counted[t] <= m.ceiling[t] for t in m.Term)


@invariant(
    uses=[
        committed_within_term_log,
        committed_ends_in_own_term,
        committed_below_ceiling,
        winners_have_open_entries,
        term_logs_match,
    ]
)
def committed_in_later_logs(m: Any) -> bool:
    """The entries committed in a term are in every later term log: Leader Completeness over the whole run (5.4.3)."""
    return all(
        m.counted[t] <= m.length[u] and all(m.terms[u][k] == m.terms[t][k] for k in m.Index if k < m.counted[t])
        for t in m.Term
        for u in m.Term
        if t <= u and m.won[u]
    )


# -- State Machine Safety: every commit index goes back to a leader that counted replicas.


@invariant(uses=["commit_indexes_are_backed"])
def sent_commits_are_backed(m: Any) -> bool:
    """A leader of a request's term, or of an earlier one, has committed the entries up to leaderCommit (5.3)."""
    return all(
        any(t <= a.term and a.leader_commit <= m.counted[t] for t in m.Term)
        for a in m.network.of(m.AppendEntries)
        if a.leader_commit > 0
    )


@invariant(
    uses=[
        *TERM_LOG,
        sent_commits_are_backed,
        committed_in_later_logs,
        committed_within_term_log,
        logs_are_prefixes,
        requests_are_slices,
        leaders_get_no_requests,
        term_logs_match,
    ]
)
def commit_indexes_are_backed(m: Any) -> bool:
    """A server has the entries up to its commit index, and a leader of its term or an earlier one committed them."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and any(
            t <= m.current_term[j]
            and m.commit_index[j] <= m.counted[t]
            and all(has_entry(m, j, k, m.terms[t][k]) for k in m.Index if k < m.commit_index[j])
            for t in m.Term
        )
        for j in m.Server
        if m.commit_index[j] > 0
    )


COMMITTED = [logs_are_prefixes, stored_commands_match, commit_indexes_are_backed, committed_in_later_logs]
STORED = [logs_are_prefixes, stored_commands_match, term_logs_match]

# A lemma that follows from others in the same state precedes them, so that the prover need not examine any step.
LEMMAS = [
    invariant(RaftPaper.election_safety, uses=[leaders_were_elected, one_winner_per_term]),
    invariant(RaftPaper.log_matching, uses=STORED),
    invariant(RaftPaper.leader_completeness, uses=[*COMMITTED, leader_terms_are_won, leaders_have_term_log]),
    invariant(RaftPaper.state_machine_safety, uses=[*COMMITTED, no_log_without_a_winner, committed_within_term_log]),
    # No property needs these five, which state Log Matching without history.
    invariant(logs_match_logs, uses=STORED),
    requests_match_logs,
    requests_match_requests,
    stored_entries_were_created,
    sent_entries_were_created,
    commit_indexes_are_backed,
    sent_commits_are_backed,
    committed_in_later_logs,
    committed_below_ceiling,
    no_majority_lacks_committed,
    committed_ends_in_own_term,
    committed_within_term_log,
    matches_were_held,
    acknowledged_was_held,
    no_majority_above_ceiling,
    winners_have_open_entries,
    elections_lower_ceilings,
    candidates_have_open_entries,
    vote_terms_were_reached,
    vote_requests_describe_logs,
    holders_keep_open_entries,
    held_within_term_log,
    sent_commands_match,
    stored_commands_match,
    term_logs_match,
    entries_have_a_creator,
    entry_terms_are_sorted,
    no_entry_of_later_term,
    requests_are_slices,
    logs_are_prefixes,
    leaders_have_term_log,
    leaders_get_no_requests,
    requests_come_from_winners,
    no_log_without_a_winner,
    leader_terms_are_won,
    won_terms_have_winners,
    winners_do_not_run_again,
    leaders_were_elected,
    one_winner_per_term,
    winners_had_majorities,
    counted_votes_were_cast,
    one_vote_per_term,
    votes_are_remembered,
]
