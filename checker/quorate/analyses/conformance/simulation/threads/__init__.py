"""Deterministic thread scheduling."""
