"""Tests for the cache directory and for the source digest that invalidates entries of other Quorate versions."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.host import cache


@pytest.fixture
def digest(tmp_path, monkeypatch):
    """Yield a function that digests a temporary source folder, bypassing the in-process memo."""
    monkeypatch.setattr(cache, "__file__", str(tmp_path / "host/cache.py"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "search/deep").mkdir(parents=True)

    def found() -> str:
        cache._folder_digest.cache_clear()
        return cache.source_digest("search")

    yield found
    cache._folder_digest.cache_clear()


def test_source_digest_changes_when_any_file_changes(digest, tmp_path):
    """This includes edits that leave the file size unchanged."""
    seen = set()
    for name, text in [("a.py", "1"), ("deep/b.py", "1"), ("a.py", "2"), ("deep/b.py", "3")]:
        (tmp_path / "search" / name).write_text(text)
        seen.add(digest())
    assert len(seen) == 4


def test_source_digest_ignores_modification_times(digest, tmp_path):
    """A cache must stay valid when it is copied to another checkout."""
    file = tmp_path / "search/a.py"
    file.write_text("1")
    before = digest()
    os.utime(file, ns=(1, 1))
    assert digest() == before


def test_unmodified_files_are_not_read_again(digest, tmp_path, monkeypatch):
    (tmp_path / "search/a.py").write_text("1")
    before = digest()
    monkeypatch.setattr(Path, "read_bytes", lambda path: pytest.fail(f"{path} is read"))
    assert digest() == before


@pytest.mark.parametrize("platform", ["linux", "darwin", "win32"])
def test_xdg_cache_home_is_used_on_every_system(platform, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(cache, "sys", SimpleNamespace(platform=platform))
    assert cache.default_cache_dir() == tmp_path / "quorate"
