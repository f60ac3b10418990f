"""Loading unusual models: shadowed standard modules, Latin-1 source, packages and reserved names."""

import keyword
import subprocess
import sys
from pathlib import Path

import pytest
from lint_file import lint

from quorate.data.errors import Exit, LoadError
from quorate.language.model import Model

MODEL = """\
# -*- coding: latin-1 -*-
from queue import MOST

from quorate import Int, Model, action, invariant, require

from .sizes import STEP


class Höhe(Model):
    '''Für größere Höhen.'''

    n = Int(0, MOST + 1, init=0)

    @action
    def wächst(self):
        require(self.n < MOST)
        self.n += STEP  # größer

    @invariant
    def klein(self):
        return self.n <= MOST
"""
SUITE = (
    '[[check]]\nmodel = "shop/höhe.py"\ndistinct = 4\n' * 2 + '[[check]]\nmodel = "shop/höhe.py"\nengine = "prove"\n'
)


@pytest.fixture
def shop(tmp_path, monkeypatch):
    """A package with a model, where sibling and parent files shadow standard library modules."""
    monkeypatch.chdir(tmp_path)
    package = tmp_path / "shop"
    package.mkdir()
    (package / "__init__.py").touch()
    (package / "queue.py").write_text("MOST = 3\n")
    (package / "sizes.py").write_text("STEP = 1\n")
    (package / "höhe.py").write_bytes(MODEL.encode("latin-1"))
    for name in ("types", "random"):
        (tmp_path / f"{name}.py").write_text("raise ImportError('this is not the module that you look for')\n")
    Path("quorate.toml").write_text(SUITE, encoding="utf-8")
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        ["check", "shop/höhe.py", "--no-z3"],
        ["prove", "shop/höhe.py"],
        ["mutate", "shop/höhe.py", "--at-most", "2"],
        ["simulate", "shop/höhe.py", "--walks", "5"],
        ["test", "--workers", "1"],
        ["test", "--workers", "2"],
        ["pytest", "-q", "-p", "no:cacheprovider"],
    ],
)
def test_every_command_loads_latin1_model_with_shadowed_modules(shop, words):
    tool = Path(sys.executable).with_name("quorate")
    command = [sys.executable, "-P", "-m", *words] if words[0] == "pytest" else [tool, *words]
    result = subprocess.run(command, capture_output=True, text=True, encoding="utf-8")
    assert result.returncode in (Exit.HOLDS, Exit.INCONCLUSIVE if words[0] == "simulate" else 0), result
    assert "Traceback" not in result.stderr
    if words[0] == "mutate":
        assert "mutation score" in result.stdout
        assert "unknown" not in result.stdout


NAMED = """\
from quorate import Int, Map, Model, Node, Param, action, invariant, require


class Shop(Model):
    size = Param(2)
    Place = Node(2)
    {name} = {declared}

    @action({argument}=Place)
    def step(self, {argument}):
        require(True)
        self.{name}

    @invariant
    def fine(self):
        return True
"""
NAMES = sorted({
    *(name for name in (*dir(Model), *Model.__annotations__) if not name.startswith("__")),
    *keyword.softkwlist, "list", "len", "sum", "any", "print", "id", "int", "Int", "Model", "require", "self_", "x",
})  # fmt: skip


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("declared", ["Int(0, 2, init=0)", "Param(1)", "Map(Place, Int(0, 1), init=0)", "Node(3)"])
def test_reserved_declaration_names_are_rejected_by_name(tmp_path, declared):
    path, rejected = tmp_path / "shop.py", set()
    for name in NAMES:
        if declared.startswith("Node") and name == "_":
            continue
        path.write_text(NAMED.format(name=name, declared=declared, argument="s"))
        try:
            diagnostics = lint(str(path))
        except LoadError as error:
            diagnostics = error.diagnostics
        errors = [item for item in diagnostics if item.severity == "error"]
        assert all(name in item.message for item in errors if item.code == "Q007")
        if any(item.code == "Q007" for item in errors):
            rejected.add(name)
    assert {"properties", "_meta"} <= rejected
    assert not rejected & {"list", "len", "match", "x", "id", "parameters", "variables"}
