"""The covering search, which decides safety while storing only the states with the most messages.

`docs/decisions/0032-covering-search.md` defines its terms and argues its soundness. `plan.py` decides the side
conditions, `engine/main_loop.py` is the search, and `search.py` drives it.
"""
