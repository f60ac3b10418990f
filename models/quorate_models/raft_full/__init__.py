"""Raft as it is deployed (Ongaro, "Consensus: Bridging Theory and Practice", 2014). Read `protocol` first."""

from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.progress import Progress
from quorate_models.raft_full.stalls import (
    ChecksOneHalfOfJointQuorum,
    CommitStopsAtOlderTerm,
    DemandsLongerLog,
    DropsStalePreVote,
    HeartbeatUndoesBacktracking,
    IgnoresUnknownCandidate,
    NeverStepsBack,
    RefusesTransferTarget,
    RejectsConflictingSnapshot,
    RepeatedAddBlocksChanges,
    RetiresBeforeCommit,
    StaysInSnapshotState,
    TransferOutlivesLeadership,
    WaitsAfterRestart,
)

__all__ = [
    "ChecksOneHalfOfJointQuorum",
    "CommitStopsAtOlderTerm",
    "DemandsLongerLog",
    "DropsStalePreVote",
    "HeartbeatUndoesBacktracking",
    "IgnoresUnknownCandidate",
    "NeverStepsBack",
    "Progress",
    "RaftFull",
    "RefusesTransferTarget",
    "RejectsConflictingSnapshot",
    "RepeatedAddBlocksChanges",
    "RetiresBeforeCommit",
    "StaysInSnapshotState",
    "TransferOutlivesLeadership",
    "WaitsAfterRestart",
]
