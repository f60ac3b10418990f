"""Paxos Made Simple (Lamport, 2001). `model` has the whole protocol, `lemmas` its proof, and `bugs` its variants."""

from quorate_models.paxos_paper.bugs import (
    AcceptsWithoutPromising,
    AdoptsDefaultValue,
    AdoptsLastReport,
    CountsAcrossProposals,
    CountsStalePromises,
    ForgetsPromiseOnRestart,
    PromisesBeforeSaving,
    ReusesNumberOnRestart,
)
from quorate_models.paxos_paper.model import PaxosPaper

__all__ = [
    "AcceptsWithoutPromising",
    "AdoptsDefaultValue",
    "AdoptsLastReport",
    "CountsAcrossProposals",
    "CountsStalePromises",
    "ForgetsPromiseOnRestart",
    "PaxosPaper",
    "PromisesBeforeSaving",
    "ReusesNumberOnRestart",
]
