"""The `chance` command (probabilistic model checking) and its reports. Read `command.py` first."""
