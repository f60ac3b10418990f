"""Tests for cache entries, the cache directory, and the digest that separates versions of Quorate."""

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
        cache.source_digest.cache_clear()
        return cache.source_digest()

    yield found
    cache.source_digest.cache_clear()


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
    read = Path.read_bytes
    monkeypatch.setattr(Path, "read_bytes", lambda path: pytest.fail(str(path)) if path.suffix == ".py" else read(path))
    assert digest() == before


@pytest.mark.parametrize("platform", ["linux", "darwin", "win32"])
def test_xdg_cache_home_is_used_on_every_system(platform, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(cache, "sys", SimpleNamespace(platform=platform))
    assert cache.default_cache_dir() == tmp_path / "quorate"


def test_an_edit_that_preserves_size_and_modification_time_changes_the_digest(digest, tmp_path):
    file = tmp_path / "search/a.py"
    file.write_text("1")
    before, status = digest(), file.stat()
    while file.stat().st_ctime_ns == status.st_ctime_ns:
        file.write_text("2")
    os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
    assert digest() != before


@pytest.mark.parametrize("damage", [b"", b"\xff", b"0" * 64, b"0" * 200])
def test_damaged_source_entry_is_a_miss(digest, tmp_path, damage):
    """Regression: an entry that was not UTF-8 crashed every check."""
    (tmp_path / "search/a.py").write_text("1")
    before = digest()
    [entry] = (tmp_path / "cache/quorate").glob("*.source")
    entry.write_bytes(damage)
    assert digest() == before
    assert entry.read_bytes() != damage


def test_every_altered_byte_makes_an_entry_a_miss(tmp_path):
    entry = cache.cache_entry(tmp_path, "answer", "question")
    entry.write_json([True, 7])
    intact = entry.path.read_bytes()
    assert entry.read_json() == [True, 7]
    for index in range(len(intact)):
        entry.path.write_bytes(intact[:index] + bytes([intact[index] ^ 1]) + intact[index + 1 :])
        assert entry.read_json() is None


def test_the_answer_to_another_question_is_a_miss(tmp_path):
    first, second = (cache.cache_entry(tmp_path, "answer", question) for question in "ab")
    first.write_json(True)
    first.path.rename(second.path)
    assert second.read_json() is None
