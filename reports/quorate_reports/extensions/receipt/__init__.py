"""The `quorate receipt` command, which builds, renders and verifies assurance reports. Start with `command.py`."""
