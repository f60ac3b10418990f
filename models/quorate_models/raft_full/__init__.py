"""Raft as it is deployed (Ongaro, "Consensus: Bridging Theory and Practice", 2014). Read `protocol` first."""

from quorate_models.raft_full.bugs.elections import (
    CountsOldVotes,
    CountsPreVotes,
    CountsVotesTwice,
    LeaderGrantsPreVote,
    OldLeaderLowersTerm,
    PreCandidateForgetsVote,
)
from quorate_models.raft_full.bugs.membership import (
    ChangesBeforeItCommits,
    JointIgnoresOutgoing,
    KeepsTruncatedConfig,
    LoneVoterIgnoresJoint,
    RollsBackToCompactedConfig,
    SecondSnapshotLosesConfig,
    SnapshotDropsConfig,
    SnapshotDropsOutgoing,
)
from quorate_models.raft_full.bugs.reads import (
    CountsOldHeartbeats,
    ReadQuorumTooSmall,
    ReadsBeforeItCommits,
    ReadsLocally,
)
from quorate_models.raft_full.bugs.replication import (
    AppendsAfterSteppingDown,
    CommitsOlderTerms,
    MatchesOwnLog,
    MatchIndexGoesBack,
    RollsBackWithoutConflict,
    TrustsOldAcks,
)
from quorate_models.raft_full.bugs.snapshots import (
    AppendsCompactedEntriesAgain,
    InstallsOldSnapshot,
    MissingEntriesMatch,
    SnapshotDropsSuffix,
    SnapshotKeepsConflicts,
)
from quorate_models.raft_full.bugs.storage import (
    AcksBeforeSync,
    CompactsBeforeSnapshotSync,
    LoneVoterCommitsBeforeSync,
    RestoresOlderSnapshot,
    VotesBeforeSync,
)
from quorate_models.raft_full.fallbacks import RulesWithFallbacks
from quorate_models.raft_full.layers.application import DelayedApplication
from quorate_models.raft_full.layers.applied_configs import AppliedConfigs
from quorate_models.raft_full.layers.widened import Widened, WidenedAppliedConfigs
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.progress import Progress
from quorate_models.raft_full.recovery import Recovery
from quorate_models.raft_full.rules import Rules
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
    "AcksBeforeSync",
    "AppendsAfterSteppingDown",
    "AppendsCompactedEntriesAgain",
    "AppliedConfigs",
    "ChangesBeforeItCommits",
    "ChecksOneHalfOfJointQuorum",
    "CommitStopsAtOlderTerm",
    "CommitsOlderTerms",
    "CompactsBeforeSnapshotSync",
    "CountsOldHeartbeats",
    "CountsOldVotes",
    "CountsPreVotes",
    "CountsVotesTwice",
    "DelayedApplication",
    "DemandsLongerLog",
    "DropsStalePreVote",
    "HeartbeatUndoesBacktracking",
    "IgnoresUnknownCandidate",
    "InstallsOldSnapshot",
    "JointIgnoresOutgoing",
    "KeepsTruncatedConfig",
    "LeaderGrantsPreVote",
    "LoneVoterCommitsBeforeSync",
    "LoneVoterIgnoresJoint",
    "MatchIndexGoesBack",
    "MatchesOwnLog",
    "MissingEntriesMatch",
    "NeverStepsBack",
    "OldLeaderLowersTerm",
    "PreCandidateForgetsVote",
    "Progress",
    "RaftFull",
    "ReadQuorumTooSmall",
    "ReadsBeforeItCommits",
    "ReadsLocally",
    "Recovery",
    "RefusesTransferTarget",
    "RejectsConflictingSnapshot",
    "RepeatedAddBlocksChanges",
    "RestoresOlderSnapshot",
    "RetiresBeforeCommit",
    "RollsBackToCompactedConfig",
    "RollsBackWithoutConflict",
    "Rules",
    "RulesWithFallbacks",
    "SecondSnapshotLosesConfig",
    "SnapshotDropsConfig",
    "SnapshotDropsOutgoing",
    "SnapshotDropsSuffix",
    "SnapshotKeepsConflicts",
    "StaysInSnapshotState",
    "TransferOutlivesLeadership",
    "TrustsOldAcks",
    "VotesBeforeSync",
    "WaitsAfterRestart",
    "Widened",
    "WidenedAppliedConfigs",
]
