"""The model `raft-full`."""

from __future__ import annotations

from quorate_models.raft_full.history import ProofHistory


class RaftFull(ProofHistory):
    """Raft as it is deployed: every request and reply can be delayed, lost, duplicated and reordered.

    Parameters switch on asynchronous disks, leadership transfer, membership changes, learners, snapshots, CheckQuorum,
    reads and PreVote.
    """

    idea = "Raft"
