"""`show --model MODEL` selects the latest trace of that model."""

import json
import os
from pathlib import Path

import pytest

from quorate.data.errors import Exit

MODEL = """
from quorate import Bool, Model, action, invariant

class Switch(Model):
    VARIABLE = Bool(init=False)

    @action
    def flip(self):
        self.VARIABLE = True

    @invariant
    def VARIABLE_is_off(self):
        return not self.VARIABLE
"""


@pytest.fixture(autouse=True)
def traces(tmp_path, monkeypatch, quorate):
    """Two models with the same file and class name, whose traces share a folder. The trace of `fan` is newer."""
    monkeypatch.chdir(tmp_path)
    for time, name in enumerate(("lamp", "fan"), start=1):
        Path(name).mkdir()
        Path(name, "switch.py").write_text(MODEL.replace("VARIABLE", name))
        assert quorate("check", f"{name}/switch.py", "--no-z3").code == Exit.SAFETY
        os.utime(f"quorate-out/switch/{name}_is_off.trace.json", (time, time))


def test_trace_is_selected_however_the_model_is_spelled(quorate):
    Path("quorate-out/damaged.trace.json").write_text("{")
    for spec in ("lamp/switch.py", "./lamp/switch.py:Switch", Path("lamp/switch.py").absolute()):
        shown = quorate("show", "--model", spec, "--format", "json")
        assert (shown.code, shown.err) == (Exit.SAFETY, "")
        assert json.loads(shown.out)["property"] == "lamp_is_off"
    assert quorate("show", "lamp/switch.py", "--why", "flip").code == 0


def test_model_without_a_trace_uses_only_that_of_a_related_model(quorate):
    Path("copy_of_lamp.py").write_text(MODEL.replace("VARIABLE", "lamp"))
    shown = quorate("show", "--model", "copy_of_lamp.py")
    assert shown.code == Exit.SAFETY
    assert "lamp_is_off.trace.json" in shown.err
    Path("oven.py").write_text(MODEL.replace("VARIABLE", "oven"))
    refused = quorate("show", "--model", "oven.py")
    assert refused.code == Exit.USAGE
    assert "no counterexample has been saved for oven.py" in refused.err
