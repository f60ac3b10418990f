"""The small, deliberately buggy models that `quorate new` writes and the playground offers."""

from __future__ import annotations

from pathlib import Path

STARTERS = {
    "queue": "a job queue",
    "messages": "a note on two phones",
    "cache": "a cache before a database",
    "lock": "a lock that expires",
    "worker": "two clerks at one counter",
}
"""A description of each model in `starters/`, by file stem."""


def read_starter(name: str) -> bytes:
    return (Path(__file__).parent / "starters" / f"{name}.py").read_bytes()
