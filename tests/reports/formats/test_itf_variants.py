"""A record with exactly the fields `tag` and `value` is a variant in ITF. Regression: it was exported silently."""

import json

import pytest

from quorate import Bool, Message, Model, Record, Set, action, check, invariant
from quorate.data.trace import StepData, Trace
from quorate_reports.formats.itf import variant_warning

CELL = {"tag": "New", "value": 1}


def trace_of(value, /, **arguments):
    return Trace("M", {}, "run", None, (StepData(None, {}, {"cell": None}), StepData("go", arguments, {"cell": value})))


@pytest.mark.parametrize(
    "value",
    [CELL, [CELL], {"#map": [[0, CELL]]}, {"tag": "Put", "value": CELL}, {"tag": "New", "value": {"#set": []}}],
)
def test_a_record_is_found_at_any_depth(value):
    assert "cell" in variant_warning(trace_of(value))
    assert "nondetPicks" in variant_warning(trace_of(0, item=value))


def test_the_arguments_of_steps_form_a_record():
    assert "nondetPicks" in variant_warning(trace_of(0, tag=1, value=1))


@pytest.mark.parametrize("value", [{"#bag": [1]}, {"tag": "Put", "value": {"value": 1}}, {**CELL, "owner": 0}])
def test_messages_and_other_records_cause_no_warning(value):
    assert variant_warning(trace_of(value)) is None


class Register(Model):
    Inner = Record(on=Bool())
    Cell = Record(tag=Bool(), value=Inner)
    Ping = Message(value=Bool())
    cells = Set(Cell, init=set())
    pings = Set(Ping, init=set())

    @action()
    def ping(self):
        self.pings.add(self.Ping(value=True))

    @invariant
    def silent(self):
        return not self.pings


@pytest.mark.slow
def test_every_export_warns_by_the_declared_type(quorate, tmp_path):
    trace = check(Register()).verdict.trace
    assert trace.tagged_records == ("cells",)
    with pytest.warns(UserWarning, match="cells") as caught:
        trace.save(tmp_path / "a.itf.json")
    assert caught[0].filename == __file__
    trace.save(tmp_path / "a.json")
    assert quorate("show", tmp_path / "a.json", "--format", "json").code == 0
    for name in ("itf", "apalache"):
        result = quorate("show", tmp_path / "a.json", "--format", name)
        assert result.code == 0
        assert json.loads(result.out)["states"]
        assert "cells" in result.err
    assert not quorate("show", tmp_path / "a.json", "--format", "itf", "--hide", "cells").err
