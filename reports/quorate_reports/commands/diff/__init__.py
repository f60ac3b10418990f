"""The `diff` command, which compares a model with another version or a TLA+ spec. Read `command.py` first."""
