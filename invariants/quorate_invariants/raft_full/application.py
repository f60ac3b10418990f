"""The properties of a state machine that lags behind the commit index."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import lemma


@lemma("disk_lags snapshots_are_committed indexes_are_in_range")
def applied_index_in_range(m: Any) -> bool:
    """A server applies only committed entries, and compacts only applied ones (figure 3.1, 5.1)."""
    return all(
        m.snapshot_index[i] <= m.last_applied[i] <= m.commit_index[i] and len(m.state_machine[i]) == m.last_applied[i]
        for i in m.Server
    )


@lemma(
    "disk_lags request_terms_are_won logs_are_prefixes requests_are_slices log_entries_are_as_created",
    "request_entries_are_as_created commits_are_in_later_logs snapshots_are_committed applied_index_in_range",
)
def entries_applied_in_order(m: Any) -> bool:
    """A state machine has applied the start of the log, with no entry skipped or repeated."""
    return all(
        k < len(m.log[i]) and m.state_machine[i][k] == m.log[i][k]
        for i in m.Server
        for k in m.Index
        if k < len(m.state_machine[i])
    )


@lemma("deposed_leaders_need_electors read_ids_are_past stale_readers_are_deposed electors_confirm_no_stale_read")
def reads_wait_for_application(m: Any) -> bool:
    """A read is answered from a state machine with every entry that was committed when the read began (6.4)."""
    return all(m.last_applied[i] >= m.read_must_see[i] for i in m.Server if m.may_answer_read(i))


PROPERTIES = [applied_index_in_range, entries_applied_in_order, reads_wait_for_application]
