"""Parsing of values and steps."""
