"""Validation of the parameterized encoding against native Python, on sampled states and steps at small sizes."""
