"""The pytest options and hooks for simulation tests of real code. Start with `pytest_plugin.py`."""
