"""The short way to a module leads to what Python's own way does."""

import os
import py_compile
import shutil
from importlib.machinery import PathFinder

import pytest

from quorate_reports.cli.own_modules import OwnModules


def value(folder):
    spec, scope = OwnModules.find_spec("quorate.one", [str(folder)]), {}
    code = spec.loader.get_code(spec.name)
    exec(code, scope)
    return scope["value"], code.co_filename


@pytest.fixture
def source(tmp_path):
    file = tmp_path / "here" / "one.py"
    file.parent.mkdir()
    file.write_text("value = 1")
    py_compile.compile(str(file), invalidation_mode=py_compile.PycInvalidationMode.TIMESTAMP)
    return file


@pytest.mark.parametrize("name", ["quorate.check", "quorate.search", "quorate.search.search", "quorate_reports.cli"])
def test_it_finds_what_python_finds(name):
    parent = __import__(name.rpartition(".")[0], fromlist=["__path__"])
    ours, usual = (finder.find_spec(name, parent.__path__) for finder in (OwnModules, PathFinder))
    for part in ("origin", "cached", "submodule_search_locations", "parent", "has_location"):
        assert getattr(ours, part, None) == getattr(usual, part, None)


def test_other_modules_are_left_to_python(source):
    assert OwnModules.find_spec("mine.one", [str(source.parent)]) is None


def test_bytecode_is_used_until_the_file_is_written(source):
    found = source.stat()
    source.write_text("value = 2")
    os.utime(source, ns=(found.st_atime_ns, found.st_mtime_ns))
    assert value(source.parent) == (1, str(source))
    os.utime(source, (found.st_atime, found.st_mtime + 2))
    assert value(source.parent) == (2, str(source))


def test_a_folder_that_has_been_moved_has_its_new_name_in_tracebacks(source):
    moved = source.parent.rename(source.parent.with_name("there"))
    assert value(moved) == (1, str(moved / "one.py"))


def test_it_does_without_bytecode(source):
    shutil.rmtree(source.parent / "__pycache__")
    assert value(source.parent) == (1, str(source))
