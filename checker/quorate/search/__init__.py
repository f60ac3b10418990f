"""Explicit-state search: compiled BFS over packed states, symmetry reduction, liveness checking and trace replay.

Read `bfs.py` first. `exploration.py` runs a search from the compiled model to its verdicts.
"""
