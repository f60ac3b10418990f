"""Figure 2 of the Raft paper (Ongaro & Ousterhout, 2014). `model` has the whole protocol, and `bugs` its variants."""

from quorate_models.raft_paper.bugs import (
    CommitsEarlierTerms,
    CountsStaleVotes,
    ForgetsVoteOnRestart,
    IgnoresPrevLogTerm,
    KeepsConflictingEntries,
    TruncatesWithoutConflict,
    VotesForOutdatedLog,
)
from quorate_models.raft_paper.model import RaftPaper

__all__ = [
    "CommitsEarlierTerms",
    "CountsStaleVotes",
    "ForgetsVoteOnRestart",
    "IgnoresPrevLogTerm",
    "KeepsConflictingEntries",
    "RaftPaper",
    "TruncatesWithoutConflict",
    "VotesForOutdatedLog",
]
