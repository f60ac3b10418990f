"""Figure 2 of the Raft paper (Ongaro & Ousterhout, 2014).

`model` has the whole protocol, `history` and `lemmas` its proof, and `progress` its liveness.
`bugs` has the broken variants.
"""

from quorate_models.raft_paper.bugs import (
    CommitsEarlierTerms,
    CommitStopsAtOlderTerm,
    CountsStaleVotes,
    ForgetsVoteOnRestart,
    IgnoresPrevLogTerm,
    KeepsConflictingEntries,
    TruncatesWithoutConflict,
    VotesBeforeSaving,
    VotesForOutdatedLog,
    WaitsAfterRestart,
)
from quorate_models.raft_paper.history import RaftPaper
from quorate_models.raft_paper.progress import Stable

__all__ = [
    "CommitStopsAtOlderTerm",
    "CommitsEarlierTerms",
    "CountsStaleVotes",
    "ForgetsVoteOnRestart",
    "IgnoresPrevLogTerm",
    "KeepsConflictingEntries",
    "RaftPaper",
    "Stable",
    "TruncatesWithoutConflict",
    "VotesBeforeSaving",
    "VotesForOutdatedLog",
    "WaitsAfterRestart",
]
