"""Naming conventions: class names are unique, and each concept has one term."""

import ast
import re
from collections import defaultdict

import pytest

RELEASED = {"how_likely"}
"""Public names that break the conventions but must stay for compatibility."""
HEAD = "| word | what it is | not |\n|---|---|---|\n"


@pytest.fixture(scope="module")
def definitions(repository):
    """The (name, kind, location) of every module, class and function, except in the `quorate new` templates."""
    entries = []
    for root in ("checker", "reports"):
        for path in (repository / root).rglob("*.py"):
            if path.parent.name == "starters":
                continue
            relative = str(path.relative_to(repository))
            entries.append((path.stem, "module", relative))
            for node in ast.walk(ast.parse(path.read_bytes())):
                if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
                    entries.append((node.name, type(node).__name__, f"{relative}:{node.lineno}"))
    return entries


@pytest.mark.slow
def test_class_names_are_unique(definitions):
    """Regression: five classes were named `Row`, distinguished only by their folders."""
    classes = defaultdict(list)
    for name, kind, location in definitions:
        if kind == "ClassDef":
            classes[name.lstrip("_")].append(location)
    assert len(classes) > 300
    assert {name: locations for name, locations in classes.items() if len(locations) > 1} == {}


@pytest.mark.slow
def test_names_avoid_banned_synonyms(repository, definitions):
    """The table in CONTRIBUTING.md lists each term and its banned synonyms."""
    _, _, table = (repository / "CONTRIBUTING.md").read_text().partition(HEAD)
    rows = table.partition("\n\n")[0].splitlines()
    banned = {word for row in rows for word in re.findall(r"\w+", row.split("|")[3])}
    assert {"odds", "orbit"} <= banned
    assert len(rows) <= 30
    offenders = [
        f"{location}: {name}"
        for name, _, location in definitions
        if name not in RELEASED and not banned.isdisjoint(words_of(name))
    ]
    assert offenders == []


def words_of(name: str) -> set[str]:
    """Return the words in an identifier, each with and without a plural s."""
    words = {word.lower() for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+", name)}
    return words | {word.removesuffix("s") for word in words}
