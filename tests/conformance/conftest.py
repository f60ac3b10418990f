"""What the conformance tests share: the probe, the writer of random programs."""

import importlib.util
import sys
from pathlib import Path

import pytest


def module(name):
    """A module of this folder, under its bare name: test folders are no packages."""
    spec = importlib.util.spec_from_file_location(name, Path(__file__).with_name(f"{name}.py"))
    loaded = importlib.util.module_from_spec(spec)
    sys.modules[name] = loaded
    spec.loader.exec_module(loaded)
    return loaded


@pytest.fixture(scope="session", name="module")
def module_of_this_folder():
    """A function that gives a module of this folder."""
    return module


@pytest.fixture(scope="session")
def probe():
    """The module `probe`."""
    return module("probe")


@pytest.fixture(scope="session")
def programs():
    """The module `programs`."""
    module("phrases")
    module("statements")
    return module("programs")


@pytest.fixture(scope="session")
def sized(programs):
    """The module `sized`."""
    return module("sized")


@pytest.fixture(scope="session")
def meetings():
    """The module `meetings`."""
    return module("meetings")


@pytest.fixture(scope="session")
def naive():
    """The module `naive`, a second interpreter of the language."""
    module("naive_values")
    module("naive_processes")
    module("naive_runs")
    return module("naive")


@pytest.fixture(scope="session")
def everything():
    """The module `everything`: values of all types."""
    return module("everything")


@pytest.fixture(scope="session")
def solved():
    """The module `solved`."""
    return module("solved")


@pytest.fixture(scope="session")
def folder(tmp_path_factory):
    """Where the texts of models are written."""
    return tmp_path_factory.mktemp("models")
