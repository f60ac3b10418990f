"""Inductive invariant inference: find clauses that hold in sampled reachable states and block counterexamples to
induction (CTIs). Read `inference.py` first, then `clause_search.py`."""
