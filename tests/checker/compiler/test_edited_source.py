"""The compiled source must be the code that Python runs, even after a file edit or in a notebook cell."""

import importlib
import linecache
import os
import sys
import types
from pathlib import Path

import pytest

from quorate import check
from quorate.data.errors import LoadError

TEXT = """
from quorate import Int, Model, action, invariant, require

class Count(Model):
    n = Int(0, 9, init=0)

    @action()
    def up(self):
        require(self.n < {top})
        self.n += 1

    @invariant
    def small(self):
        return self.n < 5
"""


@pytest.fixture
def edited(tmp_path, monkeypatch):
    """Import a model, then edit its file without changing the size or modification time."""
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)

    def write(top):
        path = tmp_path / "count_up.py"
        path.write_text(TEXT.format(top=top))
        os.utime(path, (1_700_000_000, 1_700_000_000))

    write(3)
    module = importlib.import_module("count_up")
    assert check(module.Count()).states.distinct == 4
    write(7)
    yield module
    del sys.modules["count_up"]


def test_reloaded_model_uses_the_edited_source(edited):
    assert check(importlib.reload(edited).Count()).verdict.name == "violated"


def test_edited_model_is_refused_without_a_reload(edited):
    with pytest.raises(LoadError, match="edited") as caught:
        check(edited.Count())
    assert "reload" in caught.value.hint


def typed(text, name):
    """Execute source as notebooks and the REPL do, registering it in `linecache` under a name with no file."""
    linecache.cache[name] = (len(text), None, text.splitlines(keepends=True), name)
    module = types.ModuleType("typed")
    exec(compile(text, name, "exec"), vars(module))
    return module.Count


CELLS = ["<ipython-input-1-0a1b2c>", "/tmp/ipykernel_71/2385.py", "<python-input-0>"]


@pytest.mark.parametrize("name", CELLS)
def test_notebook_model_uses_the_source_of_its_own_cell(name):
    old = typed(TEXT.format(top=3), name)
    assert check(old()).states.distinct == 4
    new = typed(TEXT.format(top=7), f"{name[:-1]}0{name[-1]}")
    assert check(new()).verdict.name == "violated"
    assert check(old()).states.distinct == 4


def test_model_is_refused_if_its_cell_source_was_overwritten():
    """Some notebooks use the same file name for every cell."""
    old = typed(TEXT.format(top=3), CELLS[0])
    typed(TEXT.format(top=7), CELLS[0])
    with pytest.raises(LoadError, match="edited"):
        check(old())


def test_diagnostic_in_a_cell_has_a_source_span():
    model = typed(TEXT.format(top=3).replace("init=0", "init=10"), CELLS[0])
    with pytest.raises(LoadError) as caught:
        check(model())
    [diagnostic] = caught.value.diagnostics
    assert (diagnostic.span.path, diagnostic.span.text()) == (CELLS[0], "10")


def test_declaration_error_is_located_in_the_edited_source(edited):
    """Regression: the span was looked up in the source cached by the first check."""
    path = Path(edited.__file__)
    path.write_text("# above\n" * 3 + path.read_text().replace("Int(0, 9", "Int(9, 0"))
    with pytest.raises(LoadError) as caught:
        check(importlib.reload(edited).Count())
    assert "Int(9, 0" in caught.value.diagnostics[0].span.text()
