"""The modeling language. The modules at this level define what a model declares.

Read `model.py` first, then `declarations.py` and `actions.py`. `runtime/` has the reference semantics, in which CPython
executes the model's methods.
"""
