"""The shipped models and the starters mean the same in compiled code as in Python, so none has warning Q910 or Q912."""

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
def test_a_model_has_no_warning(name):
    assert ModelBuild(with_history(find_model(SPECS[name])())).object_warnings() == ()
