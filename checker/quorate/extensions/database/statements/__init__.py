"""Generation of the step for each SQL statement. Start with `writer.py`; `innodb.py` overrides it for MySQL."""
