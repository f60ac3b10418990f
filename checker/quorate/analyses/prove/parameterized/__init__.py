"""Parameterized verification: inductive proofs for any number of nodes and all values of other integer parameters.

The model is encoded in first-order logic and checked with z3. Start reading at `prover`.
"""
