"""Scenario tests: check that a model allows or forbids a given sequence of steps. See `step_sequence.py`."""
