"""Class names are unique across the checker and the reports."""

import ast
from collections import defaultdict

import pytest


@pytest.mark.slow
def test_class_names_are_unique(repository):
    """Regression: five classes were named `Row`, distinguished only by their folders."""
    classes = defaultdict(list)
    for root in ("checker", "reports"):
        for path in (repository / root).rglob("*.py"):
            if path.parent.name == "starters":  # Templates for `quorate new`, which may share names.
                continue
            for node in ast.walk(ast.parse(path.read_bytes())):
                if isinstance(node, ast.ClassDef):
                    classes[node.name.lstrip("_")].append(f"{path.relative_to(repository)}:{node.lineno}")
    assert len(classes) > 300
    assert {name: locations for name, locations in classes.items() if len(locations) > 1} == {}
