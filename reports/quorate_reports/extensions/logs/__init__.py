"""The `check-log` command, implemented in `command`."""
