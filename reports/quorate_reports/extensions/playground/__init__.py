"""The Python side of the browser playground in `docs/playground/`. Start with `playground.py`."""
