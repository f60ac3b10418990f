"""The export of a database counterexample as SQL (`quorate show --format sql`). Start with `sql_script.py`."""
