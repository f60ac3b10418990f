"""Placeholders: the parameters, types, named records and named nodes that have a value only in a model instance.

Python would compare or test one without complaint, and get a wrong answer. Running code therefore reads the value
instead (`code_analysis/placeholder_reads.py`), and a declaration that tests one is rejected (`params.py` and
`code_analysis/parameter_tests.py`).
"""
