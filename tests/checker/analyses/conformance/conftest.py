"""What tests of real code share."""

import pytest


@pytest.fixture(autouse=True)
def _folder(monkeypatch, tmp_path):
    """Where a failure is drawn."""
    monkeypatch.chdir(tmp_path)
