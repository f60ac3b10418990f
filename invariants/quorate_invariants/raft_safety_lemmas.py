"""Lemmas that make the invariants of the model `raft` inductive, at every size.

They read the history variables of the model's `history` layer. A *term log* is the log of a term's winner, and a *call*
is an AppendEntries message in the network. Positions in a log start at 0.

Their form matters to z3. Quantifiers are nested so that one term of the state triggers each. A majority is described by
"the others are no majority" where possible, because "there is a majority" makes z3 create sets and servers without end.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_invariants import raft, raft_clients


def is_candidate(m: Any, i: Any) -> bool:
    return m.role[i] == m.Role.CANDIDATE


def is_leader(m: Any, i: Any) -> bool:
    return m.role[i] == m.Role.LEADER


def has_entry(m: Any, i: Any, k: int, t: int) -> bool:
    """True if server i's log has an entry of term t at position k."""
    return k < len(m.log[i]) and m.terms[m.source[i]][k] == t


def is_open(m: Any, k: int, t: int) -> bool:
    """True if the winner of term t created an entry at position k, and no later election prevents its commitment."""
    return k < m.length[t] and k < m.ceiling[t] and m.terms[t][k] == t


# -- a term has one winner


@invariant(uses=[])
def counted_votes_were_cast(m: Any) -> bool:
    """A server whose vote a candidate counts has voted for that candidate, or has a later term."""
    return all(
        m.term[j] > m.term[i] or (m.term[j] == m.term[i] and m.voted_for[j] == i)
        for i in m.Server
        for j in m.Server
        if is_candidate(m, i) and j in m.votes[i]
    )


@invariant(uses=["counted_votes_were_cast", "electors_voted_for_winner", "winners_are_not_candidates"])
def votes_count_once(m: Any) -> bool:
    """A vote that a candidate counts is counted by no other candidate of the term, and did not elect its winner."""
    return all(
        j not in m.electors[m.term[i]]
        and all(k == i for k in m.Server if is_candidate(m, k) and m.term[k] == m.term[i] and j in m.votes[k])
        for i in m.Server
        for j in m.Server
        if is_candidate(m, i) and j in m.votes[i]
    )


@invariant(uses=["counted_votes_were_cast"])
def electors_voted_for_winner(m: Any) -> bool:
    """An elector has voted for the term's winner, or has a later term."""
    return all(
        m.winner[t] is not None and (m.term[j] > t or (m.term[j] == t and m.voted_for[j] == m.winner[t]))
        for t in m.Term
        for j in m.Server
        if j in m.electors[t]
    )


@invariant(uses=[])
def non_electors_are_no_majority(m: Any) -> bool:
    """The servers that did not elect a term's winner are no majority."""
    return all(
        sum(1 for j in m.Server if j not in m.electors[t]) < m.majority for t in m.Term if m.winner[t] is not None
    )


@invariant(uses=[])
def winners_are_not_candidates(m: Any) -> bool:
    """A term's winner has reached that term, and is not a candidate in it again."""
    return all(
        m.term[i] > t or (m.term[i] == t and not is_candidate(m, i))
        for t in m.Term
        for i in m.Server
        if m.winner[t] == i
    )


@invariant(uses=["votes_count_once", "non_electors_are_no_majority", "electors_voted_for_winner"])
def leaders_are_winners(m: Any) -> bool:
    """A leader is the first winner of its term: Election Safety over the whole execution."""
    return all(m.winner[m.term[i]] == i for i in m.Server if is_leader(m, i))


@invariant(uses=["leaders_are_winners"])
def leader_terms_are_won(m: Any) -> bool:
    """A leader's term has a winner. Unlike `leaders_are_winners`, this introduces no further server to z3."""
    return all(m.winner[m.term[i]] is not None for i in m.Server if is_leader(m, i))


# -- every log and every call copies part of a term log


@invariant(uses=["leader_terms_are_won"])
def no_log_without_a_winner(m: Any) -> bool:
    """A term log is empty until the term is won."""
    return all(m.length[t] == 0 for t in m.Term if m.winner[t] is None)


@invariant(
    uses=["votes_count_once", "non_electors_are_no_majority", "electors_voted_for_winner", "winners_are_not_candidates"]
)
def leaders_copy_own_term_log(m: Any) -> bool:
    """A leader's log is a prefix of its own term log."""
    return all(m.source[i] == m.term[i] for i in m.Server if is_leader(m, i))


@invariant(
    uses=[
        "votes_count_once",
        "non_electors_are_no_majority",
        "electors_voted_for_winner",
        "winners_are_not_candidates",
        "leaders_are_winners",
        "leader_terms_are_won",
    ]
)
def leaders_have_whole_term_log(m: Any) -> bool:
    """A leader's log is as long as its term log."""
    return all(len(m.log[i]) == m.length[m.term[i]] for i in m.Server if is_leader(m, i))


@invariant(uses=["logs_are_prefixes", "leaders_have_whole_term_log"])
def no_entry_of_later_term(m: Any) -> bool:
    """A term log has no entry of a later term."""
    return all(m.terms[t][k] <= t for t in m.Term for k in m.Index if k < m.length[t])


@invariant(uses=["no_entry_of_later_term", "logs_are_prefixes", "leaders_have_whole_term_log"])
def entry_terms_are_sorted(m: Any) -> bool:
    """The terms of the entries never decrease along a term log."""
    return all(m.terms[t][p] <= m.terms[t][k] for t in m.Term for k in m.Index for p in m.Index if p < k < m.length[t])


@invariant(uses=["logs_are_prefixes", "leaders_have_whole_term_log", "no_log_without_a_winner"])
def entries_have_a_creator(m: Any) -> bool:
    """An entry is also in the term log of its own term, at the same position."""
    return all(
        k < m.length[m.terms[t][k]] and m.terms[m.terms[t][k]][k] == m.terms[t][k]
        for t in m.Term
        for k in m.Index
        if k < m.length[t]
    )


@invariant(
    uses=["logs_are_prefixes", "leaders_have_whole_term_log", "no_log_without_a_winner", "entries_have_a_creator"]
)
def term_logs_match(m: Any) -> bool:
    """If two term logs agree at a position, they agree before it."""
    return all(
        all(m.terms[t][p] == m.terms[u][p] for p in m.Index if p < k)
        for t in m.Term
        for u in m.Term
        for k in m.Index
        if t != u and k < m.length[t] and k < m.length[u] and m.terms[t][k] == m.terms[u][k]
    )


@invariant(
    uses=[
        "calls_are_slices",
        "term_logs_match",
        "no_log_without_a_winner",
        "leaders_copy_own_term_log",
        "leaders_have_whole_term_log",
    ]
)
def logs_are_prefixes(m: Any) -> bool:
    """A server's log is a prefix of the term log of a term that the server has reached."""
    return all(
        m.source[i] <= m.term[i]
        and len(m.log[i]) <= m.length[m.source[i]]
        and all(m.log[i][k].term == m.terms[m.source[i]][k] for k in m.Index if k < len(m.log[i]))
        for i in m.Server
    )


@invariant(uses=["leader_terms_are_won"])
def call_terms_are_won(m: Any) -> bool:
    """A call's term has a winner."""
    return all(m.winner[a.term] is not None for a in m.network.of(m.AppendEntries))


@invariant(uses=["call_terms_are_won", "logs_are_prefixes", "leaders_copy_own_term_log", "leaders_have_whole_term_log"])
def calls_are_slices(m: Any) -> bool:
    """A call carries a slice of its term log, and the term of the preceding entry."""
    return all(
        a.prev_index <= a.prev_index + len(a.entries) <= m.length[a.term]
        and (a.prev_index == 0 or m.terms[a.term][a.prev_index - 1] == a.prev_term)
        and all(a.entries[k].term == m.terms[a.term][a.prev_index + k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=["call_values_match", "logs_are_prefixes", "entries_have_a_creator", "leaders_have_whole_term_log"])
def log_values_match(m: Any) -> bool:
    """The term and position of a log entry determine its value."""
    return all(
        m.request[m.log[i][k].term][k] == m.log[i][k].value for i in m.Server for k in m.Index if k < len(m.log[i])
    )


@invariant(uses=["log_values_match", "calls_are_slices", "entries_have_a_creator", "leaders_have_whole_term_log"])
def call_values_match(m: Any) -> bool:
    """The term and position of an entry in a call determine its value."""
    return all(
        all(m.request[a.entries[k].term][a.prev_index + k] == a.entries[k].value for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


# -- an open entry is in every later term log


@invariant(uses=["calls_are_slices", "leaders_have_whole_term_log", "no_log_without_a_winner"])
def held_within_term_log(m: Any) -> bool:
    """A server has held at most the whole term log, and nothing of a term that it has not reached."""
    return all(m.held[j][t] <= m.length[t] and (m.held[j][t] == 0 or t <= m.term[j]) for j in m.Server for t in m.Term)


@invariant(
    uses=["votes_count_once", "non_electors_are_no_majority", "electors_voted_for_winner", "winners_are_not_candidates"]
)
def leaders_hold_whole_log(m: Any) -> bool:
    """A leader holds its whole log."""
    return all(m.held[i][m.term[i]] == len(m.log[i]) for i in m.Server if is_leader(m, i))


@invariant(uses=["leaders_hold_whole_log", "leader_terms_are_won", "only_leaders_have_matches"])
def matches_were_held(m: Any) -> bool:
    """A server has held, in the leader's term, every entry up to the leader's matchIndex for it."""
    return all(m.match_index[i][j] <= m.held[j][m.term[i]] for i in m.Server for j in m.Server if is_leader(m, i))


@invariant(uses=[])
def only_leaders_have_matches(m: Any) -> bool:
    """A server that is not a leader has no matchIndex. The proof does without this if a new leader resets them."""
    return all(m.match_index[i][j] == 0 for i in m.Server for j in m.Server if not is_leader(m, i))


@invariant(
    uses=[
        "winners_have_open_entries",
        "held_within_term_log",
        "logs_are_prefixes",
        "calls_are_slices",
        "call_terms_are_won",
        "term_logs_match",
        "no_log_without_a_winner",
        "leader_terms_are_won",
        "leaders_copy_own_term_log",
        "leaders_have_whole_term_log",
    ]
)
def holders_keep_open_entries(m: Any) -> bool:
    """A server that has held an open entry still has it, because no later leader lacks it."""
    return all(
        all(has_entry(m, j, k, t) for k in m.Index if k < m.held[j][t] and is_open(m, k, t))
        for j in m.Server
        for t in m.Term
        if m.held[j][t] > 0
    )


@invariant(
    uses=[
        "holders_keep_open_entries",
        "winners_have_open_entries",
        "held_within_term_log",
        "logs_are_prefixes",
        "entries_have_a_creator",
        "entry_terms_are_sorted",
        "no_entry_of_later_term",
        "no_log_without_a_winner",
        "counted_votes_were_cast",
        "leaders_have_whole_term_log",
    ]
)
def candidates_have_open_entries(m: Any) -> bool:
    """A candidate has each open entry that one of its voters held in an earlier term: the voter compared the logs."""
    return all(
        all(
            all(has_entry(m, i, k, t) for k in m.Index if k < m.held[j][t] and is_open(m, k, t))
            for t in m.Term
            if t < m.term[i] and m.held[j][t] > 0
        )
        for i in m.Server
        for j in m.Server
        if is_candidate(m, i) and j in m.votes[i]
    )


@invariant(
    uses=[
        "candidates_have_open_entries",
        "holders_keep_open_entries",
        "elections_lower_ceilings",
        "logs_are_prefixes",
        "no_entry_of_later_term",
        "leaders_have_whole_term_log",
        "no_log_without_a_winner",
        "entries_have_a_creator",
        "entry_terms_are_sorted",
    ]
)
def winners_have_open_entries(m: Any) -> bool:
    """The term log of a won term has the open entries of all earlier terms."""
    return all(
        all(
            all(k < m.length[u] and m.terms[u][k] == t for k in m.Index if is_open(m, k, t))
            for t in m.Term
            if t < u and m.ceiling[t] > 0
        )
        for u in m.Term
        if m.winner[u] is not None
    )


@invariant(uses=["held_within_term_log", "leaders_have_whole_term_log", "no_log_without_a_winner"])
def elections_lower_ceilings(m: Any) -> bool:
    """Once a later term is won, the entries that a leader appends are not open."""
    return all(m.ceiling[t] <= m.length[t] for t in m.Term for u in m.Term if t < u and m.winner[u] is not None)


@invariant(uses=["counted_votes_were_cast"])
def no_majority_above_ceiling(m: Any) -> bool:
    """The servers that have held, or still may hold, more of a term log than its ceiling are no majority."""
    return all(
        sum(1 for j in m.Server if m.term[j] <= t or m.held[j][t] > m.ceiling[t]) < m.majority
        for t in m.Term
        if m.ceiling[t] < m.max_log
    )


# -- the committed entries end in an open entry


@invariant(uses=["matches_were_held", "leaders_hold_whole_log", "committed_within_term_log", "no_log_without_a_winner"])
def no_majority_lacks_committed(m: Any) -> bool:
    """The servers that have not held the entries that a term's winner committed are no majority."""
    return all(sum(1 for j in m.Server if m.held[j][t] < m.counted[t]) < m.majority for t in m.Term if m.counted[t] > 0)


@invariant(uses=["no_majority_lacks_committed", "no_majority_above_ceiling", "matches_were_held"])
def committed_below_ceiling(m: Any) -> bool:
    """A leader commits nothing above its term's ceiling, and no ceiling falls below a committed entry."""
    return all(m.counted[t] <= m.ceiling[t] for t in m.Term)


@invariant(
    uses=["committed_within_term_log", "logs_are_prefixes", "no_log_without_a_winner", "leaders_copy_own_term_log"]
)
def committed_ends_in_own_term(m: Any) -> bool:
    """The last entry that a leader has committed is of its own term."""
    return all(m.terms[t][m.counted[t] - 1] == t for t in m.Term if m.counted[t] > 0)


@invariant(uses=["leaders_have_whole_term_log", "no_log_without_a_winner"])
def committed_within_term_log(m: Any) -> bool:
    """A leader has committed at most its whole term log."""
    return all(m.counted[t] <= m.length[t] for t in m.Term)


@invariant(
    uses=[
        "committed_within_term_log",
        "committed_ends_in_own_term",
        "committed_below_ceiling",
        "winners_have_open_entries",
        "term_logs_match",
    ]
)
def committed_in_later_logs(m: Any) -> bool:
    """The entries committed in a term are in every later term log: Leader Completeness over the whole execution."""
    return all(
        m.counted[t] <= m.length[u] and all(m.terms[u][k] == m.terms[t][k] for k in m.Index if k < m.counted[t])
        for t in m.Term
        for u in m.Term
        if t <= u and m.winner[u] is not None
    )


@invariant(uses=["commit_indexes_are_backed"])
def call_commits_are_backed(m: Any) -> bool:
    """A call's commit index ends within the call, and a leader of its term or an earlier one has reached it."""
    return all(
        a.commit <= a.prev_index + len(a.entries) and any(t <= a.term and a.commit <= m.counted[t] for t in m.Term)
        for a in m.network.of(m.AppendEntries)
        if a.commit > 0
    )


@invariant(
    uses=[
        "call_commits_are_backed",
        "committed_in_later_logs",
        "committed_within_term_log",
        "logs_are_prefixes",
        "calls_are_slices",
        "call_terms_are_won",
        "term_logs_match",
        "no_log_without_a_winner",
        "leaders_copy_own_term_log",
        "leaders_have_whole_term_log",
    ]
)
def commit_indexes_are_backed(m: Any) -> bool:
    """A server has the entries up to its commit index, and a leader of its term or an earlier one committed them."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and any(
            t <= m.term[j]
            and m.commit_index[j] <= m.counted[t]
            and all(has_entry(m, j, k, m.terms[t][k]) for k in m.Index if k < m.commit_index[j])
            for t in m.Term
        )
        for j in m.Server
        if m.commit_index[j] > 0
    )


# -- state machines and acknowledged writes are committed


@invariant(
    uses=[
        "commit_indexes_are_backed",
        "committed_in_later_logs",
        "logs_are_prefixes",
        "log_values_match",
        "entries_have_a_creator",
        "calls_are_slices",
        "call_terms_are_won",
        "no_log_without_a_winner",
        "leaders_have_whole_term_log",
    ]
)
def machines_are_prefixes(m: Any) -> bool:
    """A server's applied entries are a committed prefix of the term log that its log copies."""
    return all(
        len(m.machine[i]) <= m.commit_index[i]
        and all(
            m.machine[i][k].term == m.terms[m.source[i]][k]
            and m.request[m.machine[i][k].term][k] == m.machine[i][k].value
            for k in m.Index
            if k < len(m.machine[i])
        )
        for i in m.Server
    )


@invariant(
    uses=[
        "commit_indexes_are_backed",
        "committed_in_later_logs",
        "committed_within_term_log",
        "logs_are_prefixes",
        "no_log_without_a_winner",
        "leaders_have_whole_term_log",
    ]
)
def acknowledged_was_committed(m: Any) -> bool:
    """Some leader has committed all acknowledged writes."""
    return any(
        len(m.acknowledged) <= m.counted[t]
        and all(m.acknowledged[k].term == m.terms[t][k] for k in m.Index if k < len(m.acknowledged))
        for t in m.Term
    )


@invariant(
    uses=[
        "acknowledged_was_committed",
        "committed_within_term_log",
        "log_values_match",
        "entries_have_a_creator",
        "leaders_have_whole_term_log",
    ]
)
def acknowledged_values_match(m: Any) -> bool:
    """The term and position of an acknowledged write determine its value."""
    return all(
        m.request[m.acknowledged[k].term][k] == m.acknowledged[k].value for k in m.Index if k < len(m.acknowledged)
    )


@invariant(uses=["matches_were_held", "leaders_hold_whole_log", "committed_within_term_log", "no_log_without_a_winner"])
def majority_held_committed(m: Any) -> bool:
    """A majority has held the entries that a term's winner committed."""
    # The `if` is always true. It gives z3 a trigger for t.
    return all(
        sum(1 for j in m.Server if m.held[j][t] >= m.counted[t]) >= m.majority for t in m.Term if m.counted[t] >= 0
    )


@invariant(
    uses=[
        "holders_keep_open_entries",
        "committed_ends_in_own_term",
        "committed_below_ceiling",
        "committed_within_term_log",
        "logs_are_prefixes",
        "term_logs_match",
    ]
)
def holders_keep_committed(m: Any) -> bool:
    """A server that has held the entries committed in a term still has them."""
    return all(
        m.counted[t] <= len(m.log[j]) and all(m.log[j][k].term == m.terms[t][k] for k in m.Index if k < m.counted[t])
        for j in m.Server
        for t in m.Term
        if 0 < m.counted[t] <= m.held[j][t]
    )


# A lemma that follows from others in the same state precedes them, so that the prover need not examine any step.
ALL = [
    invariant(raft.election_safety, uses=[leaders_are_winners]),
    invariant(raft.log_matching, uses=[logs_are_prefixes, log_values_match, term_logs_match]),
    invariant(
        raft.leader_completeness,
        uses=[
            logs_are_prefixes,
            log_values_match,
            commit_indexes_are_backed,
            committed_in_later_logs,
            leader_terms_are_won,
            leaders_copy_own_term_log,
            leaders_have_whole_term_log,
        ],
    ),
    invariant(
        raft.state_machine_safety,
        uses=[
            logs_are_prefixes,
            log_values_match,
            commit_indexes_are_backed,
            committed_in_later_logs,
            no_log_without_a_winner,
            committed_within_term_log,
        ],
    ),
    invariant(
        raft_clients.applied_is_committed,
        uses=[logs_are_prefixes, log_values_match, machines_are_prefixes, commit_indexes_are_backed],
    ),
    invariant(
        raft_clients.machines_agree,
        uses=[
            machines_are_prefixes,
            commit_indexes_are_backed,
            committed_in_later_logs,
            no_log_without_a_winner,
            committed_within_term_log,
            acknowledged_was_committed,
            acknowledged_values_match,
        ],
    ),
    invariant(
        raft_clients.acknowledged_durable,
        uses=[
            log_values_match,
            acknowledged_was_committed,
            acknowledged_values_match,
            majority_held_committed,
            holders_keep_committed,
        ],
    ),
    machines_are_prefixes,
    acknowledged_was_committed,
    acknowledged_values_match,
    majority_held_committed,
    holders_keep_committed,
    commit_indexes_are_backed,
    call_commits_are_backed,
    committed_in_later_logs,
    committed_within_term_log,
    committed_ends_in_own_term,
    committed_below_ceiling,
    no_majority_lacks_committed,
    no_majority_above_ceiling,
    winners_have_open_entries,
    elections_lower_ceilings,
    candidates_have_open_entries,
    holders_keep_open_entries,
    matches_were_held,
    leaders_hold_whole_log,
    held_within_term_log,
    call_values_match,
    log_values_match,
    call_terms_are_won,
    calls_are_slices,
    logs_are_prefixes,
    term_logs_match,
    entries_have_a_creator,
    entry_terms_are_sorted,
    no_entry_of_later_term,
    no_log_without_a_winner,
    leaders_copy_own_term_log,
    leaders_have_whole_term_log,
    leader_terms_are_won,
    leaders_are_winners,
    winners_are_not_candidates,
    non_electors_are_no_majority,
    electors_voted_for_winner,
    votes_count_once,
    counted_votes_were_cast,
    only_leaders_have_matches,
]
