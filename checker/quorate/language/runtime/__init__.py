"""The reference semantics, in which CPython executes a model's methods. Read `interpreter.py` first."""
