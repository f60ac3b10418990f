"""Explicit-state model checking (`quorate check`), with optional scenarios and audits. Start with
the function `check` in `check.py`."""
