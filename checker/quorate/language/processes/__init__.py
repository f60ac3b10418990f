"""Sequential processes: a `@process` generator method is split at its yields into ordinary actions.

Start with `declarations.py` for the decorator, then `build.py`, which adds the program counter and steps to a class.
"""
