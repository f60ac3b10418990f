"""A search that an earlier release left in a folder goes on, and counts what a search from the beginning counts.

`searches/format_N` are folders as a release wrote them when it stopped at a depth of 8; they are never edited. A
comment in the checker once made every stored search unreadable.
"""

import json
import shutil
from pathlib import Path

import pytest

import quorate
from quorate.analyses.disk_search.format_1 import FirstFormat
from quorate.analyses.disk_search.format_2 import Format2Fingerprints
from quorate.analyses.disk_search.resume_key import difference, identity
from quorate.analyses.disk_search.search_directory import FORMAT
from quorate.compiler.compile import compile_model
from quorate.compiler.fingerprint import Fingerprints
from quorate.language.loading.finder import find_model

SEARCHES = Path(__file__).with_name("searches")
FORMATS = sorted(SEARCHES.glob("format_*"), key=lambda folder: int(folder.name.removeprefix("format_")))
OPTIONS = {"deadlock": False, "keep_going": False, "symmetry": True}


def test_each_format_has_a_search():
    assert [folder.name for folder in FORMATS] == [f"format_{number}" for number in range(1, FORMAT + 1)]


@pytest.mark.slow
@pytest.mark.parametrize("stored", FORMATS, ids=lambda folder: folder.name)
def test_it_goes_on(stored, tmp_path):
    folder = shutil.copytree(stored, tmp_path / "levels")
    model = find_model(str(SEARCHES / "post_office.py"))()
    result, whole = quorate.check(model, store=folder, resume=True), quorate.check(model)
    assert (result.states, result.levels, result.actions) == (whole.states, whole.levels, whole.actions)
    assert (result.cuts, result.coverage) == (whole.cuts, whole.coverage)
    assert [prop.verdict.name for prop in result.properties] == [prop.verdict.name for prop in whole.properties]
    # none of its states was looked for again
    levels = list(stored.glob("level-*"))
    assert len(levels) == 8
    assert all((folder / path.name).read_bytes() == path.read_bytes() for path in levels)


EDITS = {
    "a comment": ("self.count += 1", "self.count += 1  # one more", None),
    "a docstring": ("Seen after it went on.", "Both are gone.", None),
    "a bound": ("len(self.sent) < 2", "len(self.sent) < 1", "send"),
    "a condition of a property": ("len(self.scales) == 1", "len(self.scales) == 2", "weighed"),
    "a constraint": ("not all(self.busy", "not any(self.busy", "not_all_busy"),
    "a type": ("count = Int(0, 9", "count = Int(0, 8", "count"),
    "a helper": ("return not busy[clerk]", "return busy[clerk]", "take"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("stored", FORMATS, ids=lambda folder: folder.name)
@pytest.mark.parametrize("edit", EDITS)
def test_only_the_search_of_the_same_model_goes_on(stored, edit, tmp_path):
    old, new, edited = EDITS[edit]
    text = (SEARCHES / "post_office.py").read_text()
    assert old in text
    (tmp_path / "post_office.py").write_text(text.replace(old, new))
    model = find_model(str(tmp_path / "post_office.py"))()
    system = compile_model(model)
    about = json.loads((stored / "search.json").read_text())
    method = Format2Fingerprints if about.get("format") == 2 else Fingerprints
    wanted = identity(model, system, model.model_properties(), OPTIONS, method)
    if "format" in about:
        why = difference(about, {**about, **wanted})
    else:
        why = FirstFormat(stored, about, wanted, system).difference()
    assert (why is None) == (edited is None)
    assert edited is None or f": {edited}" in why
