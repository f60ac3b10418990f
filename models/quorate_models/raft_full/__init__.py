"""Raft as it is deployed (Ongaro, "Consensus: Bridging Theory and Practice", 2014). Read `protocol` first."""

from quorate_models.raft_full.model import RaftFull

__all__ = ["RaftFull"]
