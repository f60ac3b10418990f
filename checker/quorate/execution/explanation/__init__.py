"""The explanation of a property's value, of a step and of a violation. Read `explain_violation.py` first."""
