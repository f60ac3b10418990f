"""Random simulation: bug finding by random walks, for state spaces too large to explore exhaustively. Read
`simulate.py` first."""
