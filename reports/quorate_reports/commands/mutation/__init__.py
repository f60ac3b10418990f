"""The command `mutate`."""
