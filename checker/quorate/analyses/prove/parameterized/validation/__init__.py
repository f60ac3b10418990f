"""Differential testing of the parameterized encoding against native Python, on states and steps sampled from small
instances. Start with `validate`."""
