"""Suites of checks, and their baselines.

Start with `run` and its `stages`.
`config` reads a suite, `scheduler` and `runner` execute its `checks`, and `answer` judges them.
"""
