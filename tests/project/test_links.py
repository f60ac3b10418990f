"""Relative links, anchors and file names in the Markdown pages refer to targets that exist."""

import re
import subprocess
from collections import Counter

import pytest

LINK = re.compile(r"\]\((?!https?:|mailto:)([^)\s]+)\)")
NAMED = re.compile(r"`([a-z][a-z0-9_./-]*(?:\.py|/))`")
FENCED = re.compile(r"^ *(`{3,}).*?^ *\1$", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#{1,6} +(.+)$", re.MULTILINE)


def prose(page):
    """Return a page without its fenced code blocks, whose comments would look like headings."""
    return FENCED.sub("", page.read_text(encoding="utf-8"))


def anchors(page):
    """Return the anchors that GitHub and MyST derive from a page's headings. Repeated ones get a number."""
    titles = (re.sub(r"\]\([^)]*\)", "", title) for title in HEADING.findall(prose(page)))
    slugs = Counter(re.sub(r"[^\w -]", "", title.strip().lower()).replace(" ", "-") for title in titles)
    return {f"{slug}-{n}" if n else slug for slug, count in slugs.items() for n in range(count)}


def link_error(page, link):
    """Return the reason that a link on `page` is broken, or None."""
    path, _, anchor = link.partition("#")
    target = page.parent / path if path else page
    if target.is_dir():
        return "is a folder"
    if not target.exists():
        return "does not exist"
    if anchor and target.suffix == ".md" and anchor not in anchors(target):
        return "has no such heading"
    return None


def test_relative_links_resolve(repository):
    listed = subprocess.run(["git", "ls-files", "*.md"], cwd=repository, capture_output=True, text=True, check=True)
    pages = [repository / name for name in listed.stdout.splitlines()]
    links = [(page, link) for page in pages if page.exists() for link in LINK.findall(prose(page))]
    assert len(links) > 50
    assert [
        f"{page.relative_to(repository)}: {link} {error}" for page, link in links if (error := link_error(page, link))
    ] == []


@pytest.mark.parametrize(
    ("link", "error"),
    [
        ("page.md", None),
        ("#the---along-option", None),
        ("page.md#the---along-option-1", None),
        ("page.md#the---along-option-2", "has no such heading"),
        ("#comment", "has no such heading"),
        ("missing.md", "does not exist"),
        ("./", "is a folder"),
    ],
)
def test_broken_links_are_detected(tmp_path, link, error):
    page = tmp_path / "page.md"
    page.write_text("# The `--along` option\n```python\n# comment\n```\n## The `--along` option\n", encoding="utf-8")
    assert LINK.findall(f"[text]({link})") == [link]
    assert link_error(page, link) == error


def test_files_mentioned_in_docs_exist(repository):
    """A page may refer to a file by any suffix of its path. This catches references left stale by a move."""
    listed = subprocess.run(["git", "ls-files"], cwd=repository, capture_output=True, text=True, check=True)
    files = [f"/{name}" for name in listed.stdout.splitlines()]
    suffixes = {name[at:] for name in files for at in range(len(name)) if name[at] == "/"}
    folders = {name[: at + 1] for name in suffixes for at in range(1, len(name)) if name[at] == "/"}
    names = (
        "CONTRIBUTING.md",
        "tests/README.md",
        "docs/architecture.md",
        "checker/README.md",
        "reports/README.md",
        "docs/limitations.md",
    )
    pages = [repository / name for name in names]
    pages += (repository / "docs" / "decisions").glob("*.md")
    mentions = [(page, name) for page in pages for name in NAMED.findall(page.read_text())]
    assert len(mentions) > 100
    assert [f"{page.name}: {name}" for page, name in mentions if f"/{name}" not in suffixes | folders] == []
