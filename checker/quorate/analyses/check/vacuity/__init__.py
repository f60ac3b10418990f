"""Detection of vacuous invariants, which hold in every type-correct state and so cannot catch a bug in any action. Read
`vacuity.py` first."""
