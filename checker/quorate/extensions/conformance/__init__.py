"""Conformance testing: check that a real program takes only the steps that its model allows.

Start with `adapter`, which connects code to a model, and `monitor`, the runtime monitor behind every check.
"""
