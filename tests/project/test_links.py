"""Relative links and file names in the Markdown pages refer to files that exist."""

import re
import subprocess

LINK = re.compile(r"\]\((?!https?:|mailto:|#)([^)#\s]+)(?:#[^)]*)?\)")
NAMED = re.compile(r"`([a-z][a-z0-9_./-]*(?:\.py|/))`")


def test_relative_links_resolve(repository):
    listed = subprocess.run(["git", "ls-files", "*.md"], cwd=repository, capture_output=True, text=True, check=True)
    pages = [repository / name for name in listed.stdout.splitlines()]
    links = [(page, link) for page in pages if page.exists() for link in LINK.findall(page.read_text())]
    assert len(links) > 50
    assert [
        f"{page.relative_to(repository)}: {link}" for page, link in links if not (page.parent / link).exists()
    ] == []


def test_files_mentioned_in_docs_exist(repository):
    """A page may refer to a file by any suffix of its path. This catches references left stale by a move."""
    listed = subprocess.run(["git", "ls-files"], cwd=repository, capture_output=True, text=True, check=True)
    files = [f"/{name}" for name in listed.stdout.splitlines()]
    suffixes = {name[at:] for name in files for at in range(len(name)) if name[at] == "/"}
    folders = {name[: at + 1] for name in suffixes for at in range(1, len(name)) if name[at] == "/"}
    pages = [repository / name for name in ("CONTRIBUTING.md", "docs/architecture.md", "docs/limitations.md")]
    pages += (repository / "docs" / "decisions").glob("*.md")
    mentions = [(page, name) for page in pages for name in NAMED.findall(page.read_text())]
    assert len(mentions) > 100
    assert [f"{page.name}: {name}" for page, name in mentions if f"/{name}" not in suffixes | folders] == []
