"""Joins, which prove safety on bags and FIFO networks by storing one joined network for each key.

`docs/decisions/0033-joins.md` defines the terms and argues soundness. `plan.py` has the side conditions, `main_loop.py`
is the search, and `search.py` drives it. The other modules are native code (see `codegen/native/primitives.py`).
"""
