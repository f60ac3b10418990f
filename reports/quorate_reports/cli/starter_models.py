"""The small models with a bug that `quorate new` writes and the playground offers."""

from __future__ import annotations

from pathlib import Path

STARTERS = {
    "queue": "a job queue",
    "messages": "a note on two phones",
    "cache": "a cache before a database",
    "lock": "a lock that expires",
    "worker": "two clerks at one counter",
}
"""The files in `starters/`, and what each one models."""


def starter(name: str) -> bytes:
    """Return the source of one of the `STARTERS`."""
    return (Path(__file__).parent / "starters" / f"{name}.py").read_bytes()
