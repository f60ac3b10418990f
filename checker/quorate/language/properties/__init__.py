"""Declarations of invariants, LTL formulas, fairness and probabilistic queries.
Read `base.py` first.
"""
