"""The validation of a model class, and its resolution at given parameter values. Read `resolution.py` first."""
