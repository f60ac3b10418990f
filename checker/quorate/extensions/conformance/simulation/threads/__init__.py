"""Deterministic scheduling of real threads, which run one at a time. Start with `scheduler`."""
