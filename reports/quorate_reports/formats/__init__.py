"""Machine-readable output: JSON with schemas, ITF traces, JUnit XML, GitHub annotations and SQL scripts.

Start with `check_json`.
"""
