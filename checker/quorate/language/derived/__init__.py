"""Subclasses that Quorate derives from a model, with further statements or without some rules."""
