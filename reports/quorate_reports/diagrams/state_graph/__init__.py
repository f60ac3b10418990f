"""Output of state graphs as Graphviz DOT, a text summary, JSON and GraphML. Read `labels` first: it builds the drawing
that `dot` renders."""
