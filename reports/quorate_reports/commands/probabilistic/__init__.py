"""The command `chance`."""
