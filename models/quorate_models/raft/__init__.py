"""Raft in layers (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014).

Read the layers in this order: `elections`, `replication`, `state_machine`, `messages`. The last defines the model
`raft`, and `bugs` has bugs from real implementations. `history` has the history variables of the proof. `disk`,
`membership` and `reads` extend the same layers, each with its own broken variants. `prevote`, `progress` and the model
`raft-liveness` check liveness. `figure2` adds invariants for the individual rules of the paper's figure 2, and
`election_record` checks Election Safety over the whole execution.
"""

from quorate_models.raft.bugs import (
    AcceptsStaleTerms,
    CommitsOlderTerms,
    CommitsPastNewEntries,
    CommitsWithoutMajority,
    DoubleVote,
    ForgetsItsVote,
    HalfElects,
    MatchGoesBack,
    NeverStepsDown,
    SkipsPrevIndexCheck,
    SkipsPrevTermCheck,
    TruncatesAlways,
    VotesWithoutComparingLogs,
)
from quorate_models.raft.disk import CountsItselfTooSoon, Disks
from quorate_models.raft.election_record import ElectionRecord, ForgetsOwnVote
from quorate_models.raft.fallbacks import Figure2WithFallbacks
from quorate_models.raft.figure2 import Figure2
from quorate_models.raft.membership import ChangesBeforeItCommits, Membership
from quorate_models.raft.messages import Raft
from quorate_models.raft.prevote import PreVote, StandsUnasked
from quorate_models.raft.progress import Progress, RetriesNoMore
from quorate_models.raft.reads import AnswersAlone, Reads, ReadsBeforeItCommits

__all__ = [
    "AcceptsStaleTerms",
    "AnswersAlone",
    "ChangesBeforeItCommits",
    "CommitsOlderTerms",
    "CommitsPastNewEntries",
    "CommitsWithoutMajority",
    "CountsItselfTooSoon",
    "Disks",
    "DoubleVote",
    "ElectionRecord",
    "Figure2",
    "Figure2WithFallbacks",
    "ForgetsItsVote",
    "ForgetsOwnVote",
    "HalfElects",
    "MatchGoesBack",
    "Membership",
    "NeverStepsDown",
    "PreVote",
    "Progress",
    "Raft",
    "Reads",
    "ReadsBeforeItCommits",
    "RetriesNoMore",
    "SkipsPrevIndexCheck",
    "SkipsPrevTermCheck",
    "StandsUnasked",
    "TruncatesAlways",
    "VotesWithoutComparingLogs",
]
