"""`constraints.txt` pins every dependency, independently of the machine that generated it."""

import itertools
import re
import tomllib

import pytest


@pytest.fixture
def pins(repository):
    lines = (repository / "constraints.txt").read_text().splitlines()
    return [line for line in lines if line.strip() and not line.lstrip().startswith("#")]


def plain_name(requirement):
    return re.match(r"[\w.-]+", requirement)[0].lower().replace("_", "-")


def test_every_declared_dependency_is_pinned(repository, pins):
    project = tomllib.loads((repository / "pyproject.toml").read_text())["project"]
    declared = [*project["dependencies"], *itertools.chain(*project["optional-dependencies"].values())]
    assert {plain_name(requirement) for requirement in declared} <= {plain_name(pin) for pin in pins}, "run `make lock`"


def test_pins_are_exact_versions_without_paths_or_urls(pins):
    assert not [pin for pin in pins if not re.fullmatch(r"[\w.-]+==[\w.]+( ; [^/@]+)?", pin)]
