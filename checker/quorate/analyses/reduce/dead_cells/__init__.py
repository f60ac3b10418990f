"""Dead-cell reduction: reset the messages and variables that can never affect a property again. Start with `sweep.py`.

A *cell* is one message of a network that is stored as a bitset, one entry of a map, or a whole variable. Soundness
rests on `verifier.py`, `rules.py` and `places.py`. The other modules only propose and describe rules.
"""
