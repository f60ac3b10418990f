"""Isolation rules of each database."""
