"""The small, deliberately buggy models that `quorate new` writes and the playground offers."""

from pathlib import Path

STARTERS = {
    "queue": "a job queue",
    "messages": "a note shared by two phones",
    "cache": "a read-through cache",
    "lock": "a lock that expires",
    "worker": "a seat booking by two clerks",
}
"""A description of each model in `starters/`, by file stem."""


def read_starter(name: str) -> bytes:
    return (Path(__file__).parent / "starters" / f"{name}.py").read_bytes()
