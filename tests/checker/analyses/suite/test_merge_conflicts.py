"""Conflict markers in a baseline. Regression: a regular expression took quadratic time for unbalanced markers."""

from pathlib import Path

import pytest

from quorate.analyses.suite.baseline.lock_file import read_baseline
from quorate.analyses.suite.baseline.merge_conflicts import split_conflicts
from quorate.data.errors import UsageError


@pytest.mark.parametrize("base", ["", "||||||| base\nold\n", "||||||| base\n<<<<<<<<< a\n=========\n>>>>>>>>> b\n"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_each_side_keeps_the_common_lines(base, newline):
    text = f"a\n<<<<<<< HEAD\nours\n{base}=======\ntheirs\n>>>>>>> topic\nz\n".replace("\n", newline)
    sides = split_conflicts(text * 2, Path("quorate.lock"))
    assert [side.split() for side in sides] == [["a", "ours", "z"] * 2, ["a", "theirs", "z"] * 2]


@pytest.mark.parametrize("markers", ["<", "<|", "<=", "<>", "=", ">"])
@pytest.mark.parametrize("count", [1, 20_000])
def test_unbalanced_markers_are_refused(tmp_path, markers, count):
    path = tmp_path / "quorate.lock"
    path.write_text("version = 5\n" + "".join(f"{marker * 7}\n" for marker in markers) * count)
    with pytest.raises(UsageError, match="merge conflict"):
        read_baseline(path, allows_conflicts=True)
