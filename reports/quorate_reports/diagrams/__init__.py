"""Sequence diagrams and state graphs, built as format-independent data and rendered as SVG, PNG, text, Mermaid or DOT.
Start with `sequence.diagram` or `state_graph.labels`."""
