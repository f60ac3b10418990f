"""The `test` command and its pytest plugin: run suites of checks and compare them with a baseline.

Start with `command`. `config` reads suites, `scheduler` and `runner` execute them, and `answer` judges the outcomes.
"""
