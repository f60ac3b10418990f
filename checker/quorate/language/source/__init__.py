"""Access to a model's source code."""
