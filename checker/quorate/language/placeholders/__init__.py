"""Placeholders: the parameters, types, named records and named nodes that have a value only in a model instance.

Python would compare or test one without complaint, and get a wrong answer. Running code therefore reads the value
instead (`reads.py`, `values.py`), and a declaration that tests one is rejected (`declaration_tests.py`, `params.py`).
"""
