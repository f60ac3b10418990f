"""Display widths agree with rich, including on the fast path that bypasses it."""

import pytest
from rich.cells import cell_len

from quorate_reports.text.columns import NARROW_SYMBOLS, text_width


@pytest.mark.parametrize("letters", [NARROW_SYMBOLS, "".join(map(chr, range(128))), "é語🙂\u0301\u200d"])
def test_display_width_matches_rich(letters):
    texts = [f"a{letter}✓" for letter in letters]
    assert list(map(text_width, texts)) == list(map(cell_len, texts))
