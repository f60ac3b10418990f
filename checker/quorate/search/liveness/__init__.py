"""Liveness checking: LTL properties, recoverability and refinement, decided on the explored state graph. Read
`liveness.py` first. It looks for a fair, accepting cycle in the product of the graph and a Büchi automaton."""
