"""Analysis of transaction methods: queries are parsed, normalized and split into steps. Start with `live_locals.py`."""
