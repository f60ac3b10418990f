"""Receipts of models that a test writes."""

import pytest

from quorate.analyses.mutation.mutation_testing import Setting
from quorate.analyses.receipt.receipt import receipt


@pytest.fixture
def receipt_of(tmp_path):
    """The receipt of a model's text."""

    def made(text, seconds=60.0):
        path = tmp_path / "jobs.py"
        path.write_text(text)
        return receipt(Setting(str(path), {}, {}), workers=1, seconds=seconds)

    return made
