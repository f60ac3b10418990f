"""Searches of 1.6.0 resume after the edit that error Q510 requires, also in a user's copy of a shipped model."""

import ast
import json
import runpy
import tarfile
from pathlib import Path

import pytest

import quorate
import quorate_models
from quorate.analyses.disk_search import revalidation
from quorate.analyses.disk_search.stored_parameters import instance_to_resume
from quorate.analyses.suite.definitions.versions import step_source
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

HERE = Path(__file__).parent
RECORDER = runpy.run_path(str(HERE / "shipped_searches.py"))


def unpack(search, parent):
    target = parent / "stored"
    target.mkdir()
    with tarfile.open(HERE / "1.6.0" / RECORDER["ARCHIVE"]) as archive:
        for member in archive:
            if Path(member.name).parent.name == search:
                (target / Path(member.name).name).write_bytes(archive.extractfile(member).read())
    return target


def resume(model_class, folder):
    """Return the resumed search, and a fresh one to the same depth.

    The fresh search is on disk too, because one in memory does not count the transient states of `late=`.
    """
    metadata = json.loads((folder / "search.json").read_text())
    options = {"properties": [name for name, _ in metadata["properties"]], "max_depth": 4, **metadata["options"]}
    model = instance_to_resume(model_class, folder, {})
    resumed = quorate.check(model, store=folder, resume=True, threads=1, **options)
    return resumed, quorate.check(model, store=folder.with_name("fresh"), threads=1, **options)


@pytest.fixture
def rechecked_levels(monkeypatch):
    levels = []
    original = revalidation.revalidate_level

    def revalidate_level(search, level):
        levels.append(level)
        original(search, level)

    monkeypatch.setattr(revalidation, "revalidate_level", revalidate_level)
    return levels


@pytest.mark.parametrize(
    "search",
    [
        *("eureka-peers", "gossip-rounds", "raft-reads", "redis-replication", "tombstones", "zab"),
        "zab.EpochBeforeHistory",
        pytest.param("raft-full", marks=pytest.mark.full),
    ],
)
def test_a_search_of_a_corrected_model_rechecks_its_states(search, tmp_path, rechecked_levels):
    resumed, fresh = resume(type(RECORDER["load_model"](search)), unpack(search, tmp_path))
    assert resumed.levels == fresh.levels
    assert rechecked_levels[0] == 0


def test_a_search_of_another_model_is_not_rechecked(tmp_path, rechecked_levels):
    resume(type(RECORDER["load_model"]("paxos")), unpack("paxos", tmp_path))
    assert not rechecked_levels


def test_a_copy_of_a_model_is_refused_until_it_has_the_edit(tmp_path, rechecked_levels):
    edited = Path(quorate_models.__file__).with_name("tombstones.py").read_text(encoding="utf-8")
    (tmp_path / "edited.py").write_text(edited, encoding="utf-8")
    (tmp_path / "released.py").write_text(edited.replace("set(both)", "both"), encoding="utf-8")
    name = type(RECORDER["load_model"]("tombstones")).__name__
    released, corrected = (find_model(f"{tmp_path / file}:{name}") for file in ("released.py", "edited.py"))
    folder = unpack("tombstones", tmp_path)

    with pytest.raises(quorate.LoadError) as refusal:
        resume(released, folder)
    assert "self.had[s] = set(both)" in refusal.value.diagnostics[0].hint
    resumed, fresh = resume(corrected, folder)
    assert resumed.levels == fresh.levels
    assert rechecked_levels[0] == 0

    # A baseline of that release has the fingerprints of the model without the edit.
    sources = [step_source(model(), 7) for model in (released, corrected)]
    trees = [source.definition(source.model._meta.lookup("meet").body) for source in sources]
    assert len(set(map(ast.dump, trees))) == 1
