"""The shipped models and the starters compile completely, without a warning: none shares an object that changes, or
depends on the order of a set."""

from pathlib import Path

import pytest

import quorate_reports.cli
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model, installed_model_names
from quorate.language.model import with_history

STARTERS = sorted(Path(quorate_reports.cli.__file__).with_name("starters").glob("[a-z]*.py"))
SPECS = {name: name for name in (*installed_model_names(), "gossip:Convergence")}
SPECS |= {f"starter {path.stem}": str(path) for path in STARTERS}


def test_there_are_starters():
    assert STARTERS


@pytest.mark.slow
@pytest.mark.parametrize("name", SPECS)
def test_a_model_compiles_without_a_warning(name):
    build = ModelBuild(with_history(find_model(SPECS[name])()))
    assert build.fallback() is None
    assert build.object_warnings() == ()
