"""Trace export for Apalache: every value matches the declared type of its variable.

Apalache itself is not run. The oracle follows its reader (`ItfJsonToTla.scala`, release 0.62) and the type syntax of
its ADR 2, as its parser accepts it.
"""

import json
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.data.errors import Exit
from quorate.data.trace import StepData, Trace
from quorate_reports.formats.apalache import infer_type, trace_to_apalache_json

TOKEN = re.compile(r"->|[A-Za-z_][A-Za-z0-9_]*|[{}(),:|]")


class Types:
    """A parser for Apalache types: `Int`, `Seq(T)`, `{ a: T }`, `A(T) | B(U)`, `(T -> U)`."""

    def __init__(self, text):
        self.tokens = TOKEN.findall(text)
        assert "".join(self.tokens) == re.sub(r"\s", "", text)

    def take(self, *wanted):
        token = self.tokens.pop(0)
        assert not wanted or token in wanted, (token, wanted)
        return token

    def whole(self):
        found = self.read()
        assert not self.tokens
        return found

    def read(self):
        token = self.take()
        if token == "(":
            found = self.read()
            self.take(")")
        elif token == "{":
            found = {}
            while self.tokens[0] != "}":
                name = self.take()
                self.take(":")
                found[name] = self.read()
                if self.tokens[0] == ",":
                    self.take()
            self.take("}")
            assert found
        elif token in ("Set", "Seq"):
            self.take("(")
            found = (token, self.read())
            self.take(")")
        elif token in ("Int", "Str", "Bool", "UNIT"):
            found = token
        else:
            found = ("variant", {})
            while True:
                self.take("(")
                assert token not in found[1]
                found[1][token] = self.read()
                self.take(")")
                if self.tokens[:1] != ["|"]:
                    break
                self.take()
                token = self.take()
        if self.tokens[:1] == ["->"]:
            self.take()
            found = ("->", found, self.read())
        return found


def is_of(value, kind):
    """Return whether Apalache's reader accepts `value` as an instance of the type `kind`."""
    is_model_value = isinstance(value, str) and re.fullmatch(r"[a-zA-Z0-9_]+_OF_[A-Z_][A-Z0-9_]*", value)
    match kind:
        case "Bool":
            return isinstance(value, bool)
        case "Int":
            return value.keys() == {"#bigint"} and bool(re.fullmatch("-?[0-9]+", value["#bigint"]))
        case "Str":
            return isinstance(value, str) and not is_model_value
        case "UNIT":
            return bool(is_model_value) and value.endswith("_OF_UNIT")
        case ("Seq", of):
            return isinstance(value, list) and all(is_of(item, of) for item in value)
        case ("Set", of):
            return value.keys() == {"#set"} and all(is_of(item, of) for item in value["#set"])
        case ("->", key, of):
            return value.keys() == {"#map"} and all(is_of(a, key) and is_of(b, of) for a, b in value["#map"])
        case ("variant", tags):
            return value.keys() == {"tag", "value"} and is_of(value["value"], tags[value["tag"]])
    return value.keys() == kind.keys() and all(is_of(value[name], kind[name]) for name in kind)


def holds_to_its_types(text):
    """Assert that every state has exactly the declared variables, each with a value of its declared type."""
    itf = json.loads(text)
    types = {name: Types(kind).whole() for name, kind in itf["#meta"]["varTypes"].items()}
    assert [*types] == itf["vars"]
    for state in itf["states"]:
        assert state.keys() - {"#meta"} == types.keys()
        assert all(is_of(state[name], types[name]) for name in types), state
    return True


@pytest.mark.parametrize("name", ["trace", "lasso", "cti_trace"])
def test_sample_traces_are_well_typed(request, name):
    assert holds_to_its_types(trace_to_apalache_json(request.getfixturevalue(name)))


# Each type is represented by a strategy that generates its values.
scalars = st.sampled_from([st.booleans(), st.integers(), st.sampled_from(["s1", "OUT_OF_STOCK", ""])])
kinds = st.recursive(
    scalars,
    lambda below: (
        below.map(lambda of: st.none() | of)
        | below.map(lambda of: st.lists(of, max_size=2))
        | below.map(lambda of: st.lists(of, max_size=2).map(lambda items: {"#set": items}))
        | below.map(lambda of: st.lists(of, max_size=2).map(lambda items: {"#bag": items}))
        | below.map(lambda of: st.lists(st.tuples(st.integers(), of).map(list), max_size=2).map(lambda p: {"#map": p}))
        | below.map(lambda of: st.fixed_dictionaries({"a": of, "b": st.integers()}))
        | below.map(
            lambda of: st.fixed_dictionaries({"tag": st.sampled_from("AB"), "value": st.fixed_dictionaries({"x": of})})
        )
        | st.just(st.just({"tag": "Empty", "value": {}}))
    ),
    max_leaves=4,
)


@given(st.data())
def test_arbitrary_values_match_inferred_type(data):
    values = data.draw(st.lists(data.draw(kinds), min_size=1, max_size=4))
    steps = tuple(StepData(None, {}, {"x": value}) for value in values)
    assert holds_to_its_types(trace_to_apalache_json(Trace("M", {"n": 3}, "run", None, steps)))


@pytest.mark.parametrize("values", [[1, True], [1, "a"], [[1, "a"]], [{"a": 1}, {"b": 1}]])
def test_values_without_common_type_are_rejected(values):
    with pytest.raises(ValueError, match="Apalache"):
        infer_type(values)


def test_show_writes_apalache_format(quorate, tmp_path, monkeypatch, trace):
    monkeypatch.chdir(tmp_path)
    trace.save("t.json")
    result = quorate("show", "t.json", "--format", "apalache")
    assert result.code == Exit.HOLDS
    assert holds_to_its_types(result.out)
