"""The `check-log` command, implemented in `command`, and its legacy form `trace-check`."""
