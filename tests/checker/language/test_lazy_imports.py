"""`lazy` imports run while a model loads, and never in a step."""

import subprocess
import sys

import pytest

from quorate import LoadError, check
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import Int, Model, action, invariant, require
{imports}

class Counter(Model):
    x = Int(0, 3, init=0)

    @action
    def step(self):
        require(self.x < {limit})
        self.x += 1

    @invariant
    def small(self):
        return self.x <= 2
"""


def load(folder, imports, limit="LIMIT", **modules):
    for name, source in modules.items():
        (folder / f"{name}.py").write_text(source)
    (folder / "counter.py").write_text(MODEL.format(imports=imports, limit=limit))
    return find_model(str(folder / "counter.py"))


@pytest.mark.parametrize(
    ("imports", "limit"),
    [
        ("lazy from limits import LIMIT", "LIMIT"),
        ("lazy import limits", "limits.LIMIT"),
        ("__lazy_modules__ = ['limits']\nfrom limits import LIMIT", "LIMIT"),
    ],
)
def test_a_step_reads_a_lazy_import(tmp_path, imports, limit):
    model = load(tmp_path, imports, limit, limits="LIMIT = 2")
    assert check(model).assert_holds().states.distinct == 3


def test_a_lazy_import_provides_a_submodule(tmp_path):
    """Regression: the package lacked the attribute, so `getattr` returned its default."""
    (tmp_path / "config").mkdir()
    modules = {"config/__init__": "", "config/limits": "LIMIT = 2"}
    model = load(tmp_path, "lazy import config.limits", "config.limits.LIMIT", **modules)
    assert check(model).assert_holds().states.distinct == 3


def test_lazy_imports_may_form_a_chain_and_a_cycle(tmp_path):
    limits = "lazy from counter import Counter\nlazy from numbers_2 import TWO\ndef limit(): return TWO"
    model = load(tmp_path, "from limits import limit", "limit()", limits=limits, numbers_2="TWO = 2")
    assert check(model).assert_holds().states.distinct == 3


def test_an_edit_of_a_lazily_imported_file_is_noticed(tmp_path):
    load(tmp_path, "lazy from limits import LIMIT", limits="LIMIT = 2")
    (tmp_path / "limits.py").write_text("LIMIT = 3")
    check(find_model(str(tmp_path / "counter.py"))).assert_violates("small")


def test_a_missing_module_fails_every_load(tmp_path):
    for _ in range(2):
        with pytest.raises(LoadError, match="no_limits"):
            load(tmp_path, "lazy from no_limits import LIMIT")


SCRIPT = """\
from quorate import *
{imports}

class Election(Model):
    leader = Int(0, 2, init=0)

    @action
    def elect(self):
        {call}

    @invariant
    def never_two(self):
        return self.leader != 2

print(check(Election).exit_code)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("imports", "call", "mode"),
    [
        ("lazy from tools.picking import any_of", "self.leader = any_of()", "normal"),
        ("lazy from tools.picking import any_of", "choose = any_of; self.leader = choose()", "normal"),
        ("lazy import tools.picking", "choose = tools.picking.any_of; self.leader = choose()", "normal"),
        ("import chain\nlazy import no_such_module", "choose = chain.any_of; self.leader = choose()", "normal"),
        ("from tools.picking import any_of", "require(self.leader == 0); self.leader = any_of()", "all"),
    ],
)
def test_a_script_checks_a_helper_that_it_imports_lazily(tmp_path, imports, call, mode):
    """Regression: the helper saw one order of its set or was refused, and `import *` found no names in mode "all"."""
    (tmp_path / "tools").mkdir()
    (tmp_path / "tools/__init__.py").touch()
    (tmp_path / "tools/picking.py").write_text("def any_of():\n    return next(iter({1, 2}))")
    (tmp_path / "chain.py").write_text("lazy from tools.picking import any_of")
    (tmp_path / "election.py").write_text(SCRIPT.format(imports=imports, call=call))
    command = [sys.executable, "-X", f"lazy_imports={mode}", "election.py"]
    script = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (script.stdout.strip(), script.stderr) == (str(Exit.SAFETY), "")


def test_a_helper_may_import_the_model_that_imports_it_lazily(tmp_path):
    limits = "from counter import Counter\ndef limit(): return 2"
    model = load(tmp_path, "lazy from limits import limit", "limit()", limits=limits)
    assert check(model).assert_holds().states.distinct == 3
