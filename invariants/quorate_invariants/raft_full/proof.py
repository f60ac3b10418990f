"""The lemmas that make the safety properties of `raft-full` inductive, at every size and for every membership mode.

docs/explanation/raft-proof.md outlines the argument.
"""

from __future__ import annotations

from quorate import Message
from quorate.language.properties.base import Property
from quorate_invariants.raft_full import (
    commit_lemmas,
    config_lemmas,
    entry_lemmas,
    heartbeat_lemmas,
    log_lemmas,
    quorum_lemmas,
    read_lemmas,
    safety,
    vote_lemmas,
)
from quorate_invariants.raft_full.terminology import lemma

GOALS = [
    lemma("only_winners_are_elected")(safety.election_safety),
    lemma(
        "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates leaders_are_winners",
        "no_log_without_a_winner leader_logs_are_term_logs leader_logs_are_current won_terms_have_no_other_quorum",
    )(safety.leader_append_only),
    lemma(
        "entries_have_a_creator term_logs_match logs_are_prefixes log_entries_are_as_created",
        "leader_logs_are_term_logs leader_entries_are_as_created",
    )(safety.log_matching),
    lemma(
        "only_winners_are_elected leader_logs_are_term_logs leader_entries_are_as_created committed_within_term_log",
        "committed_in_later_logs",
    )(safety.leader_completeness),
    lemma(
        "no_log_without_a_winner logs_are_prefixes log_entries_are_as_created leader_logs_are_term_logs",
        "leader_entries_are_as_created committed_within_term_log committed_in_later_logs commit_indexes_are_backed",
    )(safety.state_machine_safety),
    lemma("deposed_leaders_need_electors read_ids_are_past stale_readers_are_deposed electors_confirm_no_stale_read")(
        safety.no_stale_read
    ),
    lemma(
        "committed_entries_end_in_commit committed_configs_need_replicas replicas_keep_committed_entries",
        "committed_configs_are_latest",
    )(safety.no_acknowledged_write_lost),
]

TOPICS = [vote_lemmas, log_lemmas, entry_lemmas, commit_lemmas, config_lemmas, quorum_lemmas, read_lemmas]
DECLARED = [value for topic in TOPICS for value in vars(topic).values() if isinstance(value, Property)]

# An invariant that follows from later ones in the same state needs no induction step, so conclusions come first.
LEMMAS = [*GOALS, *reversed(DECLARED)]


def lemmas_for(heartbeat: Message) -> list[Property]:
    """Return the lemmas for a protocol with this declaration of `Heartbeat`, which may carry a commit index."""
    if "commit" not in heartbeat.fields:
        return LEMMAS
    added = [heartbeat_lemmas.heartbeat_commits_are_backed, heartbeat_lemmas.holders_keep_entries_within_term]
    backed = commit_lemmas.commit_indexes_are_backed
    extended = lemma(*backed.used_names, *(prop.name for prop in added), "held_within_term_log")(backed)
    return [*(extended if prop is backed else prop for prop in LEMMAS), *added]
