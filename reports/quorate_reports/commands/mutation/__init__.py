"""The `quorate mutate` command and its file of accepted survivors. Start with `command.py`."""
