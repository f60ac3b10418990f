"""A second opinion on small searches, in plain Python.

This package uses only the interpreter. It must not import the compiler, the code generator or the search.
"""
