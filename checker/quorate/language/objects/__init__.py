"""Steps and properties on plain Python objects. Start with `step.py`."""
