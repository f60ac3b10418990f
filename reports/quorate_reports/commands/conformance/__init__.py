"""The command `check-log`."""
