"""Advice that lets a large search finish. Read `advise.py` first."""
