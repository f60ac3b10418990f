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
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.rules import Rules

__all__ = [
    "AcksBeforeSync",
    "AppendsAfterSteppingDown",
    "AppendsCompactedEntriesAgain",
    "ChangesBeforeItCommits",
    "CommitsOlderTerms",
    "CompactsBeforeSnapshotSync",
    "CountsOldHeartbeats",
    "CountsOldVotes",
    "CountsPreVotes",
    "CountsVotesTwice",
    "InstallsOldSnapshot",
    "JointIgnoresOutgoing",
    "KeepsTruncatedConfig",
    "LeaderGrantsPreVote",
    "LoneVoterCommitsBeforeSync",
    "LoneVoterIgnoresJoint",
    "MatchIndexGoesBack",
    "MatchesOwnLog",
    "MissingEntriesMatch",
    "OldLeaderLowersTerm",
    "PreCandidateForgetsVote",
    "RaftFull",
    "ReadQuorumTooSmall",
    "ReadsBeforeItCommits",
    "ReadsLocally",
    "RestoresOlderSnapshot",
    "RollsBackToCompactedConfig",
    "RollsBackWithoutConflict",
    "Rules",
    "SecondSnapshotLosesConfig",
    "SnapshotDropsConfig",
    "SnapshotDropsOutgoing",
    "SnapshotDropsSuffix",
    "SnapshotKeepsConflicts",
    "TrustsOldAcks",
    "VotesBeforeSync",
]
