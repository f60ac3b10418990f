"""Assurance reports (`quorate receipt`): what has been verified about a model and its code, and what has not. Start
with `receipt.py`, which runs the analyses in the other modules in order."""
