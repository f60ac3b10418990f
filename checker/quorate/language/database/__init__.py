"""Database transactions in models: a `@transaction` method is split at its SQL statements into ordinary actions.

Start with `declarations.py` for the user API and `build.py` for the pipeline. A method is normalized to one query per
statement (`normalize.py`) and split into steps (`split_transaction.py`); `statements/` generates each query's step
under the isolation rules in `dialects/`. In the string templates, `W` (or `w`) is the client, `r_` (or `r`) a row id,
`row_` the current row and `new_` the row being written.
"""
