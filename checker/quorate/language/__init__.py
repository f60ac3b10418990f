"""The modeling language and its reference semantics, in which CPython executes the model's methods.

Read `model.py` first, then `declarations.py` and `actions.py`.
"""
