"""The `quorate mend` command and its text, JSON and HTML reports. Start with `command.py`."""
