"""Symmetry reduction: verify that nodes are interchangeable, then store one representative of each orbit of states.
Read `reduction.py` first; `canonical_codegen.py` has the canonicalization algorithm."""
