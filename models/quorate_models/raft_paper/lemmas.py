"""The lemmas that prove the five properties of Figure 3 for `raft-paper`, at every size.

They follow sections 5.2 to 5.4 of the Raft paper (Ongaro & Ousterhout, 2014), and read the variables of `history.py`.
A *term log* is the log of a term's winner. Positions in a log start at 0.

So that they survive edits, they name the roles that they concern, count only through `is_quorum`, and construct no
message. Their `uses` also cover a step that wins, appends, commits and sends at once.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_models.raft_paper.model import RaftPaper

# -- Election Safety: each winner had a quorum, and two quorums share a server, which votes once per term.


def is_candidate(m: Any, i: Any, t: int) -> Any:
    """Return whether server i is a candidate in term t."""
    return m.role[i] == m.Role.CANDIDATE and m.current_term[i] == t


@invariant(uses=[])
def votes_are_remembered(m: Any) -> bool:
    """A server remembers its vote until it moves to a higher term (5.2)."""
    return all(
        m.vote[j][m.current_term[j]] == m.voted_for[j]
        and all(m.vote[j][t] is None for t in m.Term if t > m.current_term[j])
        for j in m.Server
    )


@invariant(uses=[votes_are_remembered])
def granted_votes_were_cast(m: Any) -> bool:
    """A reply that grants a vote reports its sender's vote in that term (5.2)."""
    return all(m.vote[v.src][v.term] == v.dst for v in m.network.of(m.VoteReply) if v.vote_granted)


@invariant(uses=[votes_are_remembered, granted_votes_were_cast])
def counted_votes_were_cast(m: Any) -> bool:
    """Elections start in term 1, and a candidate counts only votes of its current term (5.2)."""
    return all(
        m.current_term[i] > 0 and all(m.vote[j][m.current_term[i]] == i for j in m.votes[i])
        for i in m.Server
        if m.role[i] == m.Role.CANDIDATE
    )


VOTES = [votes_are_remembered, granted_votes_were_cast, counted_votes_were_cast]


@invariant(uses=[*VOTES, "leaders_have_term_log"])
def winners_had_quorums(m: Any) -> bool:
    """A quorum voted for the winner of a term (5.2)."""
    return all(
        m.is_quorum({j for j in m.Server if m.vote[j][t] == m.winner[t]}) for t in m.Term if m.winner[t] is not None
    )


@invariant(uses=[])
def winners_do_not_run_again(m: Any) -> bool:
    """The winner of a term is never again a candidate in that term, even after a restart (5.2)."""
    return all(
        m.current_term[i] >= t and not is_candidate(m, i, t) for t in m.Term for i in m.Server if m.winner[t] == i
    )


ONE_WINNER = [*VOTES, winners_had_quorums, winners_do_not_run_again]

# -- Log Matching: every log and every request copies part of a term log.


@invariant(uses=[])
def no_log_without_a_winner(m: Any) -> bool:
    """A term log is empty until the term is won."""
    return all(m.length[t] == 0 for t in m.Term if m.winner[t] is None)


@invariant(uses=["logs_are_prefixes", "requests_are_slices"])
def logs_fit(m: Any) -> bool:
    """No log or request reaches beyond `max_log`. This lemma alone shows that no step exceeds a capacity."""
    return all(len(m.log[i]) <= m.max_log for i in m.Server) and all(
        a.prev_log_index + len(a.entries) <= m.max_log for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*ONE_WINNER, no_log_without_a_winner, logs_fit, "requests_come_from_winners"])
def leaders_have_term_log(m: Any) -> bool:
    """A leader is the winner of its term, and its log is the whole term log (5.2)."""
    return all(
        m.current_term[i] > 0
        and m.winner[m.current_term[i]] == i
        and len(m.log[i]) == m.length[m.current_term[i]]
        and all(m.log[i][k].term == m.terms[m.current_term[i]][k] for k in m.Index if k < len(m.log[i]))
        for i in m.Server
        if m.role[i] == m.Role.LEADER
    )


@invariant(uses=[*ONE_WINNER, leaders_have_term_log])
def requests_come_from_winners(m: Any) -> bool:
    """An AppendEntries request is of a won term, and is not addressed to that term's winner (5.3)."""
    return all(m.winner[a.term] is not None and m.winner[a.term] != a.dst for a in m.network.of(m.AppendEntries))


LEADER = [leaders_have_term_log, no_log_without_a_winner, logs_fit, requests_come_from_winners]
# For a lemma that must know that a new leader is the first of its term
NEW_LEADER = [*LEADER, *ONE_WINNER]


@invariant(uses=NEW_LEADER)
def requests_are_slices(m: Any) -> bool:
    """A request carries a slice of its term log, and the term of the preceding entry (5.3)."""
    return all(
        a.prev_log_index <= a.prev_log_index + len(a.entries) <= m.length[a.term]
        and (a.prev_log_index == 0 or m.terms[a.term][a.prev_log_index - 1] == a.prev_log_term)
        and all(a.entries[k].term == m.terms[a.term][a.prev_log_index + k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*NEW_LEADER, requests_are_slices, "term_logs_match"])
def logs_are_prefixes(m: Any) -> bool:
    """A server's log is a prefix of the term log of its source, which is not a later term (5.3)."""
    return all(m.source[i] <= m.current_term[i] and m.is_prefix(i, m.source[i]) for i in m.Server)


@invariant(uses=[logs_are_prefixes, "term_logs_have_creators"])
def logs_have_creators(m: Any) -> bool:
    """An entry in a log is also in the term log of its own term, which the server has reached (5.3)."""
    return all(
        m.log[i][k].term <= m.current_term[i]
        and k < m.length[m.log[i][k].term]
        and m.terms[m.log[i][k].term][k] == m.log[i][k].term
        for i in m.Server
        for k in m.Index
        if k < len(m.log[i])
    )


@invariant(uses=[*NEW_LEADER, logs_have_creators])
def term_logs_have_creators(m: Any) -> bool:
    """An entry in a term log is also in the term log of its own term, which is not a later one (5.3)."""
    return all(
        m.terms[u][k] <= u and k < m.length[m.terms[u][k]] and m.terms[m.terms[u][k]][k] == m.terms[u][k]
        for u in m.Term
        for k in m.Index
        if k < m.length[u]
    )


CREATORS = [logs_have_creators, term_logs_have_creators]


@invariant(uses=[logs_are_prefixes, "term_logs_match"])
def logs_match_term_logs(m: Any) -> bool:
    """If a log and a term log agree at a position, they agree before it (5.3)."""
    return all(
        all(m.log[i][p].term == m.terms[u][p] for p in m.Index if p < k)
        for i in m.Server
        for u in m.Term
        for k in m.Index
        if k < len(m.log[i]) and k < m.length[u] and m.log[i][k].term == m.terms[u][k]
    )


@invariant(uses=[*NEW_LEADER, term_logs_have_creators, logs_match_term_logs])
def term_logs_match(m: Any) -> bool:
    """If two term logs agree at a position, they agree before it (5.3)."""
    return all(
        all(m.terms[t][p] == m.terms[u][p] for p in m.Index if p < k)
        for t in m.Term
        for u in m.Term
        for k in m.Index
        if t != u and k < m.length[t] and k < m.length[u] and m.terms[t][k] == m.terms[u][k]
    )


APPEND = [requests_are_slices, logs_match_term_logs]


@invariant(uses=[*NEW_LEADER, logs_have_creators, "sent_entries_were_created"])
def stored_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a log determine the rest of it (5.3)."""
    return all(m.created[m.log[i][k].term][k] == m.log[i][k] for i in m.Server for k in m.Index if k < len(m.log[i]))


@invariant(uses=[*NEW_LEADER, *CREATORS, requests_are_slices, stored_entries_were_created])
def sent_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a request determine the rest of it (5.3)."""
    return all(
        all(m.created[a.entries[k].term][a.prev_log_index + k] == a.entries[k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


# -- Leader Completeness, part 1: no quorum can hold a lost entry. An entry that is not lost is *open*.


@invariant(uses=[no_log_without_a_winner])
def winners_have_open_entries(m: Any) -> bool:
    """The term log of a won term has the open entries of all earlier terms, by the definition of `lost`."""
    return all(
        all(k < m.length[u] and m.terms[u][k] == t for t in m.Term for k in m.Index if t < u and not m.lost[t][k])
        for u in m.Term
        if m.winner[u] is not None
    )


@invariant(uses=[*APPEND, logs_have_creators, requests_come_from_winners, winners_have_open_entries])
def holders_keep_open_entries(m: Any) -> bool:
    """A server that held an open entry still has it, because no later leader lacks it (5.4.3)."""
    return all(
        t <= m.current_term[j] and (m.lost[t][k] or m.has_entry(j, k, t))
        for j in m.Server
        for t in m.Term
        for k in m.Index
        if m.held[j][t][k]
    )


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


@invariant(uses=[votes_are_remembered, vote_requests_describe_logs])
def candidates_reached_their_terms(m: Any) -> bool:
    """A server gets votes only in terms that it has reached (5.2)."""
    return all(t <= m.current_term[i] for j in m.Server for t in m.Term for i in m.Server if m.vote[j][t] == i)


@invariant(
    uses=[
        *CREATORS,
        logs_fit,
        logs_match_term_logs,
        term_logs_match,
        winners_have_open_entries,
        no_log_without_a_winner,
    ]
)
def later_entries_follow_open_ones(m: Any) -> bool:
    """A log that is as up to date as an open entry has it (5.4.1)."""
    return all(
        all(
            m.has_entry(i, k, t)
            for t in m.Term
            for k in m.Index
            if not m.lost[t][k] and k < m.length[t] and m.terms[t][k] == t
            if (t, k) < (m.term_at(i, len(m.log[i])), len(m.log[i]))
        )
        for i in m.Server
        if len(m.log[i]) > 0
    )


@invariant(uses=[*CREATORS, logs_fit, logs_match_term_logs])
def last_terms_are_highest(m: Any) -> bool:
    """No entry of a log has a higher term than the last one."""
    return all(m.log[i][k].term <= m.term_at(i, len(m.log[i])) for i in m.Server for k in m.Index if k < len(m.log[i]))


@invariant(
    uses=[
        votes_are_remembered,
        vote_requests_describe_logs,
        candidates_reached_their_terms,
        holders_keep_open_entries,
        later_entries_follow_open_ones,
        last_terms_are_highest,
        logs_have_creators,
    ]
)
def candidates_have_open_entries(m: Any) -> bool:
    """A candidate has each open entry that a voter held in an earlier term: the voter compared the logs (5.4.1)."""
    return all(
        all(
            m.has_entry(i, k, t)
            for j in m.Server
            for t in m.Term
            for k in m.Index
            if m.held[j][t][k] and t < m.current_term[i] and m.vote[j][m.current_term[i]] == i and not m.lost[t][k]
        )
        for i in m.Server
        if m.role[i] == m.Role.CANDIDATE
    )


ELECTORS = [*VOTES, candidates_have_open_entries, holders_keep_open_entries, leaders_have_term_log]


@invariant(uses=ELECTORS)
def no_quorum_holds_lost_entries(m: Any) -> bool:
    """The servers that held a lost entry in its term, or still may, are no quorum (5.4.3)."""
    return all(
        not m.is_quorum({j for j in m.Server if m.current_term[j] <= t or m.held[j][t][k]})
        for t in m.Term
        for k in m.Index
        if m.lost[t][k]
    )


# -- Leader Completeness, part 2: the committed entries end in an open entry.


def has_held(m: Any, j: Any, t: int, index: int) -> Any:
    """Return whether the term log of t reaches an index, and server j held its entries of term t up to there."""
    return index <= m.length[t] and all(m.held[j][t][k] for k in m.Index if k < index and m.terms[t][k] == t)


@invariant(uses=[*LEADER, *APPEND])
def acknowledged_was_held(m: Any) -> bool:
    """A server held, in the term of a successful reply, the entries that the reply acknowledges (5.3)."""
    return all(has_held(m, r.src, r.term, r.match_index) for r in m.network.of(m.AppendReply) if r.success)


@invariant(uses=[*LEADER, acknowledged_was_held])
def matches_were_held(m: Any) -> bool:
    """A server held, in the leader's term, the entries up to the leader's matchIndex for it (5.3)."""
    return all(
        has_held(m, j, m.current_term[i], m.match_index[i][j])
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER
    )


@invariant(uses=[])
def acknowledgers_reached_their_terms(m: Any) -> bool:
    """The sender of a successful reply has reached its term (5.1)."""
    return all(r.term <= m.current_term[r.src] for r in m.network.of(m.AppendReply) if r.success)


@invariant(uses=[acknowledgers_reached_their_terms])
def matches_are_of_this_term(m: Any) -> bool:
    """A leader has a matchIndex only for servers that have reached its term (5.1).

    No proof needs this lemma. A stale reply breaks it within two terms, and it reads no message, so the search that
    precedes a proof can show a run.
    """
    return all(
        m.current_term[i] <= m.current_term[j]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER and m.match_index[i][j] > 0
    )


@invariant(uses=NEW_LEADER)
def committed_ends_in_own_term(m: Any) -> bool:
    """The last entry that a leader has committed by counting replicas is of its own term (5.4.2)."""
    return all(m.counted[t] <= m.length[t] and m.terms[t][m.counted[t] - 1] == t for t in m.Term if m.counted[t] > 0)


REPLICAS: list[Any] = [*LEADER, acknowledged_was_held, matches_were_held, "commit_indexes_were_counted"]


@invariant(uses=REPLICAS)
def no_quorum_lacks_committed(m: Any) -> bool:
    """The servers that did not hold the last entry that a term's winner committed are no quorum (5.3)."""
    return all(
        not m.is_quorum({j for j in m.Server if not m.held[j][t][m.counted[t] - 1]}) for t in m.Term if m.counted[t] > 0
    )


@invariant(uses=[*REPLICAS, *ELECTORS, no_quorum_lacks_committed, no_quorum_holds_lost_entries])
def committed_is_open(m: Any) -> bool:
    """A leader commits no lost entry, and no election loses a committed one (5.4.3)."""
    return all(not m.lost[t][m.counted[t] - 1] for t in m.Term if m.counted[t] > 0)


@invariant(uses=[committed_ends_in_own_term, committed_is_open, winners_have_open_entries, term_logs_match])
def committed_in_later_logs(m: Any) -> bool:
    """The entries committed in a term are in every later term log (5.4.3)."""
    return all(
        m.counted[t] <= m.length[u] and all(m.terms[u][k] == m.terms[t][k] for k in m.Index if k < m.counted[t])
        for t in m.Term
        for u in m.Term
        if t <= u and m.winner[u] is not None
    )


# -- State Machine Safety: every commit index goes back to a leader that counted replicas.


def is_chosen(m: Any, t: int, k: int, by: int) -> Any:
    """Return whether a leader of term `by`, or of an earlier one, has committed the entry of term t at position k."""
    return 0 < m.chosen_in[t][k] <= by


@invariant(uses=[*NEW_LEADER, committed_ends_in_own_term])
def chosen_was_counted(m: Any) -> bool:
    """An entry that was chosen in a term is among those that the term's winner has committed."""
    return all(
        k < m.counted[m.chosen_in[t][k]] and m.terms[m.chosen_in[t][k]][k] == t
        for t in m.Term
        for k in m.Index
        if m.chosen_in[t][k] > 0
    )


@invariant(uses=[chosen_was_counted, committed_in_later_logs])
def chosen_in_later_logs(m: Any) -> bool:
    """An entry that was chosen in a term is in the term log of that term and of every later one (5.4.3)."""
    return all(
        all(k < m.length[u] and m.terms[u][k] == t for t in m.Term for k in m.Index if is_chosen(m, t, k, u))
        for u in m.Term
        if m.winner[u] is not None
    )


@invariant(uses=[*NEW_LEADER, "commit_indexes_are_backed"])
def sent_commits_are_backed(m: Any) -> bool:
    """The entries up to a request's leaderCommit were chosen in its term or in an earlier one (5.3)."""
    return all(
        a.leader_commit <= m.length[a.term]
        and all(is_chosen(m, m.terms[a.term][k], k, a.term) for k in m.Index if k < a.leader_commit)
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*LEADER, *APPEND, sent_commits_are_backed, chosen_in_later_logs])
def commit_indexes_are_backed(m: Any) -> bool:
    """A server has the entries up to its commit index, and they were chosen in its term or in an earlier one."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and all(is_chosen(m, m.log[j][k].term, k, m.current_term[j]) for k in m.Index if k < m.commit_index[j])
        for j in m.Server
    )


@invariant(uses=[commit_indexes_are_backed, chosen_was_counted, committed_ends_in_own_term, term_logs_have_creators])
def commit_indexes_were_counted(m: Any) -> bool:
    """A commit index is within the log. If its entry is of the current term, that term's winner has committed it."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and (m.commit_index[j] <= m.counted[m.current_term[j]] or m.term_at(j, m.commit_index[j]) != m.current_term[j])
        for j in m.Server
        if m.commit_index[j] > 0
    )


# -- Figure 3 over the whole run. The records in `model.py` keep searches small, but an edit that mishandles terms can
# escape them. These three statements cover every leader ever elected and every entry ever committed.

STORED = [logs_fit, logs_match_term_logs, stored_entries_were_created]
COUNTED = [chosen_was_counted, committed_ends_in_own_term]


@invariant(uses=[*NEW_LEADER, *CREATORS, stored_entries_were_created])
def term_log_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a term log determine the rest of it (5.3)."""
    return all(m.created[u][k] == m.created[m.terms[u][k]][k] for u in m.Term for k in m.Index if k < m.length[u])


@invariant(uses=[])
def won_terms_have_winners(m: Any) -> bool:
    """The two records of elections have the same terms."""
    return all((t in m.won_terms) == (m.winner[t] is not None) for t in m.Term)


@invariant(uses=[*LEADER, *CREATORS, *COUNTED, stored_entries_were_created, commit_indexes_are_backed])
def commits_were_chosen(m: Any) -> bool:
    """An entry that was ever committed was chosen in the recorded term or in an earlier one."""
    return len(m.ever_committed) <= m.max_log and all(
        is_chosen(m, m.ever_committed[k].term, k, m.committed_in[k])
        and m.ever_committed[k] == m.created[m.ever_committed[k].term][k]
        for k in range(len(m.ever_committed))
    )


@invariant(uses=[leaders_have_term_log])
def one_winner_per_term(m: Any) -> bool:
    """Each leader is the first server that was ever elected in its term (5.2)."""
    return all(m.winner[m.current_term[i]] == i for i in m.Server if m.role[i] == m.Role.LEADER)


TERM_LOGS = [won_terms_have_winners, leaders_have_term_log, term_log_entries_were_created, stored_entries_were_created]


@invariant(uses=[*TERM_LOGS, commits_were_chosen, chosen_in_later_logs])
def leader_completeness_ever(m: Any) -> bool:
    """An entry committed in a term is in the log of each past or present leader of that or a higher term (5.4)."""
    in_present_logs = all(
        all(
            m.stores(i, k, m.ever_committed[k])
            for k in range(len(m.ever_committed))
            if m.committed_in[k] <= m.current_term[i]
        )
        for i in m.leaders()
    )
    return in_present_logs and all(
        all(
            k < m.length[u] and m.created[u][k] == m.ever_committed[k]
            for k in range(len(m.ever_committed))
            if m.committed_in[k] <= u
        )
        for u in m.won_terms
    )


CHOSEN = [*COUNTED, committed_in_later_logs, no_log_without_a_winner]


@invariant(uses=[commits_were_chosen, *CHOSEN, *STORED, commit_indexes_are_backed])
def state_machine_safety_ever(m: Any) -> bool:
    """A server applies its log up to commitIndex, and no server ever committed another entry there (5.4.3)."""
    return all(
        m.stores(i, k, m.ever_committed[k])
        for i in m.Server
        for k in range(min(m.commit_index[i], len(m.ever_committed)))
    )


# -- The records in `model.py` agree with the history.


@invariant(uses=[one_winner_per_term])
def recorded_wins_are_first(m: Any) -> bool:
    """A server that has won its current term is the first winner of that term."""
    return all(m.winner[m.won[i]] == i for i in m.Server if m.won[i] != 0)


@invariant(uses=[state_machine_safety_ever, commits_were_chosen, logs_fit])
def recorded_commits_are_first(m: Any) -> bool:
    """An entry that a leader has committed is the first at its position, committed in a term that it reached."""
    return all(
        len(m.committed[j]) <= len(m.ever_committed)
        # This follows from the rest, but z3 needs a term for the last position.
        and (not m.committed[j] or m.committed_in[len(m.committed[j]) - 1] <= m.current_term[j])
        and all(
            m.committed[j][k] == m.ever_committed[k] and m.committed_in[k] <= m.current_term[j]
            for k in range(len(m.committed[j]))
        )
        for j in m.Server
    )


# A lemma that follows from others in the same state precedes them, so that the prover need not examine any step.
LEMMAS = [
    invariant(RaftPaper.leader_append_only, uses=LEADER),
    invariant(RaftPaper.election_safety, uses=[recorded_wins_are_first]),
    invariant(RaftPaper.log_matching, uses=[*STORED, logs_have_creators]),
    invariant(RaftPaper.leader_completeness, uses=[recorded_commits_are_first, leader_completeness_ever]),
    invariant(
        RaftPaper.state_machine_safety,
        uses=[recorded_commits_are_first, state_machine_safety_ever, commit_indexes_are_backed],
    ),
    recorded_commits_are_first,
    recorded_wins_are_first,
    state_machine_safety_ever,
    leader_completeness_ever,
    one_winner_per_term,
    commits_were_chosen,
    won_terms_have_winners,
    term_log_entries_were_created,
    commit_indexes_were_counted,
    commit_indexes_are_backed,
    sent_commits_are_backed,
    chosen_in_later_logs,
    chosen_was_counted,
    committed_in_later_logs,
    committed_is_open,
    no_quorum_lacks_committed,
    committed_ends_in_own_term,
    matches_are_of_this_term,
    acknowledgers_reached_their_terms,
    matches_were_held,
    acknowledged_was_held,
    no_quorum_holds_lost_entries,
    candidates_have_open_entries,
    later_entries_follow_open_ones,
    last_terms_are_highest,
    candidates_reached_their_terms,
    vote_requests_describe_logs,
    holders_keep_open_entries,
    winners_have_open_entries,
    sent_entries_were_created,
    stored_entries_were_created,
    logs_match_term_logs,
    logs_have_creators,
    logs_fit,
    logs_are_prefixes,
    term_logs_match,
    term_logs_have_creators,
    requests_are_slices,
    requests_come_from_winners,
    leaders_have_term_log,
    no_log_without_a_winner,
    winners_do_not_run_again,
    winners_had_quorums,
    counted_votes_were_cast,
    granted_votes_were_cast,
    votes_are_remembered,
]
