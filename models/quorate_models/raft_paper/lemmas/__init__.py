"""The lemmas that prove the five properties of Figure 3 for `raft-paper`, at every size.

They follow sections 5.2 to 5.4 of the Raft paper (Ongaro & Ousterhout, 2014), and read the variables of `history.py`.
A *term log* is the log of a term's winner. Positions in a log start at 0.

So that they survive edits, they name the roles that they concern, count only through `is_quorum`, and construct no
message. Their `uses` also cover a step that wins, appends, commits and sends at once.
"""

from quorate import invariant
from quorate_models.raft_paper.lemmas import commits, completeness, elections, figure3, logs
from quorate_models.raft_paper.model import RaftPaper

# A lemma that follows from others in the same state precedes them, so that the prover need not examine any step.
LEMMAS = [
    invariant(RaftPaper.leader_append_only, uses=logs.LEADER),
    invariant(RaftPaper.election_safety, uses=[figure3.recorded_wins_are_first]),
    invariant(RaftPaper.log_matching, uses=[*figure3.STORED, logs.logs_have_creators]),
    invariant(
        RaftPaper.leader_completeness, uses=[figure3.recorded_commits_are_first, figure3.leader_completeness_ever]
    ),
    invariant(
        RaftPaper.state_machine_safety,
        uses=[figure3.recorded_commits_are_first, figure3.state_machine_safety_ever, commits.commit_indexes_are_backed],
    ),
    figure3.recorded_commits_are_first,
    figure3.recorded_wins_are_first,
    figure3.state_machine_safety_ever,
    figure3.leader_completeness_ever,
    figure3.one_winner_per_term,
    figure3.commits_were_chosen,
    figure3.won_terms_have_winners,
    figure3.term_log_entries_were_created,
    commits.commit_indexes_were_counted,
    commits.commit_indexes_are_backed,
    commits.sent_commits_are_backed,
    commits.chosen_in_later_logs,
    commits.chosen_was_counted,
    completeness.committed_in_later_logs,
    completeness.committed_is_open,
    completeness.no_quorum_lacks_committed,
    completeness.committed_ends_in_own_term,
    completeness.matches_are_of_this_term,
    completeness.acknowledgers_reached_their_terms,
    completeness.matches_were_held,
    completeness.acknowledged_was_held,
    completeness.no_quorum_holds_lost_entries,
    completeness.candidates_have_open_entries,
    completeness.later_entries_follow_open_ones,
    completeness.last_terms_are_highest,
    completeness.candidates_reached_their_terms,
    completeness.vote_requests_describe_logs,
    completeness.holders_keep_open_entries,
    completeness.winners_have_open_entries,
    logs.sent_entries_were_created,
    logs.stored_entries_were_created,
    logs.logs_match_term_logs,
    logs.logs_have_creators,
    logs.logs_fit,
    logs.logs_are_prefixes,
    logs.term_logs_match,
    logs.term_logs_have_creators,
    logs.requests_are_slices,
    logs.requests_come_from_winners,
    logs.leaders_have_term_log,
    logs.no_log_without_a_winner,
    elections.winners_do_not_run_again,
    elections.winners_had_quorums,
    elections.counted_votes_were_cast,
    elections.granted_votes_were_cast,
    elections.votes_are_remembered,
]
