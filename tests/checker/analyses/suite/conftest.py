import pytest


@pytest.fixture
def without_hunts(monkeypatch):
    """Skip the hunt after an edit. It takes seconds, and the comparison alone must notice a change."""
    monkeypatch.setattr("quorate.analyses.suite.hunt.HUNT_SECONDS", 0)
