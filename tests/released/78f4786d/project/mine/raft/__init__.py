"""The model Raft."""

from raft.messages import Raft

__all__ = ["Raft"]
