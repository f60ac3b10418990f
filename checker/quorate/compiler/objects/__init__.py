"""The analysis that finds where the IR's values may differ from Python's objects. Start with `provenance.py`."""
