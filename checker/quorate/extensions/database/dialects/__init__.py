"""The isolation rules of PostgreSQL, MySQL, MariaDB and SQLite. Start with `isolation.py`."""
