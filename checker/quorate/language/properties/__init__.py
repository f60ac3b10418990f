"""Declarations of properties."""
