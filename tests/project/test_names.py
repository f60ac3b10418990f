"""One name for one thing: whoever searches for a word finds all of it, and nothing else."""

import ast
import re
from collections import defaultdict

import pytest

RELEASED = {"how_likely"}
"""Names that users have, and that would be others today."""
HEAD = "| word | what it is | not |\n|---|---|---|\n"


@pytest.fixture(scope="module")
def definitions(repository):
    """All names of modules, classes and functions, each with its place. What `quorate new` writes is the user's own."""
    found = []
    for root in ("checker", "reports"):
        for path in (repository / root).rglob("*.py"):
            if path.parent.name == "starters":
                continue
            where = str(path.relative_to(repository))
            found.append((path.stem, "module", where))
            for node in ast.walk(ast.parse(path.read_bytes())):
                if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
                    found.append((node.name, type(node).__name__, f"{where}:{node.lineno}"))
    return found


@pytest.mark.slow
def test_no_two_classes_have_one_name(definitions):
    """Five classes were called `Row`, and the folder alone told them apart."""
    classes = defaultdict(list)
    for name, kind, place in definitions:
        if kind == "ClassDef":
            classes[name.lstrip("_")].append(place)
    assert len(classes) > 300
    assert {name: places for name, places in classes.items() if len(places) > 1} == {}


@pytest.mark.slow
def test_a_thing_is_called_by_its_word(repository, definitions):
    """CONTRIBUTING.md has the words, and what not to say instead."""
    _, _, table = (repository / "CONTRIBUTING.md").read_text().partition(HEAD)
    rows = table.partition("\n\n")[0].splitlines()
    banned = {word for row in rows for word in re.findall(r"\w+", row.split("|")[3])}
    assert {"odds", "orbit"} <= banned
    assert len(rows) <= 30
    wrong = [
        f"{place}: {name}"
        for name, _, place in definitions
        if name not in RELEASED and not banned.isdisjoint(words_of(name))
    ]
    assert wrong == []


def words_of(name: str) -> set[str]:
    """The words of a name, also without a plural's s."""
    words = {word.lower() for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+", name)}
    return words | {word.removesuffix("s") for word in words}
