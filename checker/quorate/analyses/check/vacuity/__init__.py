"""Vacuous invariants: those that every type-correct state satisfies, so that no change to an action can break them."""
