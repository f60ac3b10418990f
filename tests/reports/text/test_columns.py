"""A text is as wide as rich says, also where rich is not asked."""

import pytest
from rich.cells import cell_len

from quorate_reports.text.columns import OWN_SIGNS, columns_of


@pytest.mark.parametrize("letters", [OWN_SIGNS, "".join(map(chr, range(128))), "é語🙂\u0301\u200d"])
def test_each_letter_takes_the_columns_that_rich_says(letters):
    texts = [f"a{letter}✓" for letter in letters]
    assert list(map(columns_of, texts)) == list(map(cell_len, texts))
