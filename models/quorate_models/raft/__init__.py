"""Raft in layers (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014).

Read them in this order: `elections`, `replication`, `state_machine`, `messages`; the last is `raft`, and `bugs` has
the mistakes that implementations have made in it. On the same layers stand `disk`, `membership` and `reads`, each with
its own mistakes. `prevote` and `progress` ask what must happen at last; so does `raft-liveness`: is a leader elected?
`figure2` adds invariants for the individual rules of the paper's figure 2.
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
    "Figure2",
    "ForgetsItsVote",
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
