"""Proofs of invariants by k-induction, invariant inference and bounded model checking, all with z3. Start with `prove`,
whose `session` drives the Houdini loop in `induction` and the solver queries in `queries`."""
