"""Automatic reduction of searches (`check --reduce`). Read `reduce.py` first."""
