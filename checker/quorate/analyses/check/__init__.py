"""Explicit-state model checking (`quorate check`), with optional scenarios, audits and vacuity detection. Start with
the function `check` in `check.py`."""
