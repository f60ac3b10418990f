"""Lowering of Python syntax trees to the IR."""
