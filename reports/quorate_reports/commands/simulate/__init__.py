"""The `simulate` command, which checks a model by random walks. It is implemented in `command.py`."""
