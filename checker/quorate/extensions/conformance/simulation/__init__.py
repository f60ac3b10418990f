"""Deterministic simulation testing of asyncio and threaded code, with a model as the test oracle.

Start with `schedules` (the decorator), then read `schedule_search` and `run`.
"""
