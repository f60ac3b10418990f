"""The conversion of an execution to a trace, with what diagrams need. Read `participants.py` first."""
