"""History variables: auxiliary state that only lemmas read. Start with `declarations.py`, then `erasure.py`."""
