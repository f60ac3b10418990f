"""The command `receipt`."""
