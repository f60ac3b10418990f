"""Behavioral diff: the states and transitions that only one of two model versions can reach. Start with `diff.compare`.
The `tla` subpackage compares a model with a TLA+ specification instead."""
