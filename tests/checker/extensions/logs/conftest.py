"""Shared fixtures for the tests of log checking."""

import pytest


@pytest.fixture(autouse=True)
def _folder(monkeypatch, tmp_path):
    """Run in a temporary directory, because failing tests write diagrams to the working directory."""
    monkeypatch.chdir(tmp_path)
