"""Sequence diagrams of traces, with a lifeline per node and an arrow per message. Read `diagram` first: it builds the
data that `svg`, `text` and `mermaid` render."""
