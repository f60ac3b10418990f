"""The `prove` command and its reports. Read `command.py` first."""
