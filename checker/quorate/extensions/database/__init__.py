"""Database transactions in models: a `@transaction` method is split at its SQL statements into ordinary actions.

Start with `declarations.py` for the user API and `build.py` for the pipeline. `frontend/` normalizes a method to one
query per statement and splits it into steps; `statements/` generates each query's step under the isolation rules in
`dialects/`. In the templates, `W` (or `w`) is the client, `r_` (or `r`) a row id, `row_` the current row and `new_` the
row being written.
"""
