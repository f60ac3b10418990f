"""A search stored by an earlier release resumes and gives the same counts as a fresh search.

Each `searches/format_N` folder was written by a release that stopped at depth 8, and is never edited. Regression:
changing a comment in the checker made every stored search unreadable.
"""

import json
import shutil
from functools import partial
from pathlib import Path

import pytest

import quorate
from quorate.analyses.disk_search.checkpoint import CheckpointCodec
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.disk_search.search_directory import FORMAT_VERSION, SearchDirectory
from quorate.codegen.coverage import plan_coverage
from quorate.compiler.compile import compile_model
from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_model

SEARCHES = Path(__file__).with_name("searches")
FORMATS = sorted(SEARCHES.glob("format_*"), key=lambda folder: int(folder.name.removeprefix("format_")))
OPTIONS = {"deadlock": False, "keep_going": False, "symmetry": True}


def test_every_format_version_has_a_stored_search():
    assert [folder.name for folder in FORMATS] == [f"format_{number}" for number in range(1, FORMAT_VERSION + 1)]


@pytest.mark.slow
@pytest.mark.parametrize("stored", FORMATS, ids=lambda folder: folder.name)
def test_stored_search_resumes(stored, tmp_path):
    folder = shutil.copytree(stored, tmp_path / "levels")
    model = find_model(str(SEARCHES / "post_office.py"))()
    result, fresh = quorate.check(model, store=folder, resume=True), quorate.check(model)
    assert (result.states, result.levels, result.actions) == (fresh.states, fresh.levels, fresh.actions)
    assert (result.cuts, result.coverage) == (fresh.cuts, fresh.coverage)
    assert [prop.verdict.name for prop in result.properties] == [prop.verdict.name for prop in fresh.properties]
    # The stored levels were reused unchanged.
    levels = list(stored.glob("level-*"))
    assert len(levels) == 8
    assert all((folder / path.name).read_bytes() == path.read_bytes() for path in levels)
    assert json.loads((folder / "search.json").read_text())["format"] == FORMAT_VERSION
    assert quorate.check(model, store=folder, resume=True).levels == fresh.levels


EDITS = {
    "a comment": ("self.count += 1", "self.count += 1  # one more", None),
    "a docstring": ("Seen after it went on.", "Both are gone.", None),
    "a milestone": ("    def is_free(", '    @milestone("{clerk} is free")\n    def is_free(', None),
    "a bound": ("len(self.sent) < 2", "len(self.sent) < 1", "send"),
    "a condition of a property": ("len(self.scales) == 1", "len(self.scales) == 2", "weighed"),
    "a constraint": ("not all(self.busy", "not any(self.busy", "not_all_busy"),
    "a type": ("count = Int(0, 9", "count = Int(0, 8", "count"),
    "a helper": ("return not busy[clerk]", "return busy[clerk]", "take"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("stored", FORMATS, ids=lambda folder: folder.name)
@pytest.mark.parametrize("edit", EDITS)
def test_only_semantic_model_edits_invalidate_a_stored_search(stored, edit, tmp_path):
    old, new, edited = EDITS[edit]
    source = (SEARCHES / "post_office.py").read_text()
    assert old in source
    (tmp_path / "post_office.py").write_text(source.replace(old, new).replace("    within,", "    within, milestone,"))
    model = find_model(str(tmp_path / "post_office.py"))()
    system = compile_model(model)
    folder = shutil.copytree(stored, tmp_path / "levels")
    make_key = partial(compute_resume_key, model, system, model._meta.model_properties(), OPTIONS)
    open_search = partial(
        SearchDirectory, folder, make_key, CheckpointCodec(system, plan_coverage(system)), resume=True
    )
    if edited is None:
        open_search().close()
        return
    with pytest.raises(UsageError, match=f": {edited}") as refusal:
        open_search()
    # Before 1.0.0, an upgrade is as likely a cause as an edit.
    assert ("upgrade" in refusal.value.message) == (stored.name in ("format_1", "format_2"))


@pytest.mark.slow
@pytest.mark.parametrize("stored", FORMATS, ids=lambda folder: folder.name)
def test_stored_search_survives_a_changed_default(stored, tmp_path):
    source = (SEARCHES / "post_office.py").read_text()
    (tmp_path / "post_office.py").write_text(source.replace("parcels = Param(3", "parcels = Param(2"))
    edited = find_model(str(tmp_path / "post_office.py"))
    assert edited()._meta.parameter_values == {"parcels": 2}
    result = quorate.check(edited, store=shutil.copytree(stored, tmp_path / "levels"), resume=True)
    assert result.levels == quorate.check(edited(parcels=3)).levels
