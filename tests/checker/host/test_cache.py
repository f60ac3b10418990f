"""The digest of the checker's own code, by which it knows what an earlier version has left in the cache."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.host import cache


@pytest.fixture
def digest(tmp_path, monkeypatch):
    """That of a folder of source files, as a new process finds it."""
    monkeypatch.setattr(cache, "__file__", str(tmp_path / "host/cache.py"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "search/deep").mkdir(parents=True)

    def found() -> str:
        cache._folder_digest.cache_clear()
        return cache.source_digest("search")

    yield found
    cache._folder_digest.cache_clear()


def test_it_changes_with_each_file(digest, tmp_path):
    """Also if the file is as long as before."""
    seen = set()
    for name, text in [("a.py", "1"), ("deep/b.py", "1"), ("a.py", "2"), ("deep/b.py", "3")]:
        (tmp_path / "search" / name).write_text(text)
        seen.add(digest())
    assert len(seen) == 4


def test_it_is_of_what_the_files_say_and_not_of_when_they_were_written(digest, tmp_path):
    """A cache that goes from one checkout to the next is still good."""
    file = tmp_path / "search/a.py"
    file.write_text("1")
    before = digest()
    os.utime(file, ns=(1, 1))
    assert digest() == before


def test_files_that_nobody_wrote_are_not_read_again(digest, tmp_path, monkeypatch):
    (tmp_path / "search/a.py").write_text("1")
    before = digest()
    monkeypatch.setattr(Path, "read_bytes", lambda path: pytest.fail(f"{path} is read"))
    assert digest() == before


@pytest.mark.parametrize("platform", ["linux", "darwin", "win32"])
def test_xdg_cache_home_is_used_on_every_system(platform, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(cache, "sys", SimpleNamespace(platform=platform))
    assert cache.default_cache_dir() == tmp_path / "quorate"
