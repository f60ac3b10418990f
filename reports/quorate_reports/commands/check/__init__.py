"""The `check` command: exhaustive model checking, parameter sweeps and their reports. Read `command` first."""
