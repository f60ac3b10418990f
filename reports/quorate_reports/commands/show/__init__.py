"""The `show` command: displays and exports saved traces and state graphs. Read `command` first."""
