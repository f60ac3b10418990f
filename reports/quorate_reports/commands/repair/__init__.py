"""The command `mend`."""
