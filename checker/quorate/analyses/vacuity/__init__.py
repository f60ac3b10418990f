"""Detection of vacuous invariants, which hold in every type-correct state and so cannot catch a bug in any action. It
also flags reachability checks that need no step. Read `vacuity.py` first."""
