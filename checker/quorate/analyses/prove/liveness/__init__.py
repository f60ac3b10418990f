"""Proofs of liveness properties for any number of nodes. `settling.py` has the rule; read it first."""
