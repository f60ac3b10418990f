"""Hints for errors in a model's class body, which quote the user's code with the fix."""
