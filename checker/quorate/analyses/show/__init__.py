"""State graphs for visualization: all reachable states, the neighborhood of a trace, or groups of states. Read
`state_graph.py` first."""
