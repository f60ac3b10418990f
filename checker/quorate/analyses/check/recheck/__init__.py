"""A second opinion on a search, from the model's own functions on plain Python objects.

This package must not import the compiler, the code generator or the search.
"""
