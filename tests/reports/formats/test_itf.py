"""The Informal Trace Format (ITF): round trips, third-party readers, and traces from Quint and Apalache."""

import json
import os
import subprocess
from collections import Counter
from dataclasses import replace

import itf_py
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.data.errors import Exit, UsageError
from quorate.data.trace import Source, StepData, Trace
from quorate.execution.trace_files.itf_reader import trace_from_itf
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.trace_file import MAX_NESTING_DEPTH, trace_to_json
from quorate_reports.formats.itf import trace_to_itf, trace_to_itf_json

TRACES = ["trace", "fault_trace", "lasso", "cti_trace"]

names = st.text(min_size=1, max_size=8).filter(lambda text: not text.startswith("#") and text != "tag")
scalars = st.none() | st.booleans() | st.integers() | st.text(max_size=8)
data = st.recursive(
    scalars,
    lambda below: (
        st.lists(below, max_size=3)
        | st.lists(below, max_size=3).map(lambda items: {"#set": items})
        | st.lists(below, max_size=3).map(lambda items: {"#bag": items * 2})
        | st.lists(st.tuples(below, below).map(list), max_size=3).map(lambda pairs: {"#map": pairs})
        | st.dictionaries(names, below, max_size=3)
        | st.builds(lambda tag, fields: {"tag": tag, "value": fields}, names, st.dictionaries(names, below, max_size=2))
    ),
    max_leaves=8,
)
values = st.dictionaries(names, data, max_size=3)


@pytest.fixture(params=TRACES)
def each(request):
    return request.getfixturevalue(request.param)


def unordered(value):
    """Normalize a serialized value so that sets, bags and maps compare equal regardless of order."""
    match value:
        case {"#set": items} | {"#bag": items}:
            return ("set" if "#set" in value else "bag", frozenset(Counter(map(unordered, items)).items()))
        case {"#map": pairs}:
            return ("map", frozenset(Counter(map(unordered, pairs)).items()))
        case list():
            return tuple(map(unordered, value))
        case dict():
            return frozenset((name, unordered(item)) for name, item in value.items())
    return (type(value), value)


def as_read(trace):
    steps = [
        replace(step, arguments=unordered(dict(step.arguments)), state=unordered(dict(step.state)))
        for step in trace.steps
    ]
    return replace(trace, steps=(), parameters={}), unordered(dict(trace.parameters)), steps


def through_itf(trace):
    return trace_from_itf(json.loads(trace_to_itf_json(trace)))


def one(value):
    """Return a single-state trace whose variable `x` has the given value."""
    return Trace("M", {}, "deadlock", None, (StepData(None, {}, {"x": value}),))


@pytest.mark.slow
@given(data)
def test_arbitrary_value_round_trips(value):
    assert unordered(through_itf(one(value)).steps[0].state["x"]) == unordered(value)


@pytest.mark.slow
@given(st.lists(st.tuples(st.none() | names, values), min_size=1, max_size=3), values, st.sets(names), st.data())
def test_arbitrary_trace_round_trips(calls, parameters, variables, drawn):
    states = [{f"v{name}": drawn.draw(data) for name in variables} for _ in calls]
    steps = [StepData(action, arguments, state) for (action, arguments), state in zip(calls, states, strict=True)]
    loop = drawn.draw(st.none() | st.integers(0, len(steps) - 1))
    params = {f"p{name}": value for name, value in parameters.items()}
    trace = Trace("M", params, "eventually", "done", tuple(steps), loop=loop, reasons=("because",), reproduce="again")
    trace = replace(trace, source=Source("raft", faults={"crash": 1}))
    restored = through_itf(trace)
    assert as_read(restored) == as_read(trace)
    assert (restored.reproduce, restored.source) == (trace.reproduce, trace.source)


def test_sample_traces_round_trip(each):
    assert as_read(through_itf(each)) == as_read(each)


def test_lanes_and_message_metadata_round_trip(trace):
    request, vote = trace.steps[2].arguments["m"], trace.steps[3].arguments["m"]
    first, second, third, fourth = trace.steps
    steps = (
        first,
        replace(second, node="s1", sent=(request, request)),
        replace(third, node="s2", received=request, sent=(vote,)),
        replace(fourth, received=vote, failure="loss"),
    )
    annotated = replace(trace, steps=steps, lanes=("s1", "s2", "s3"))
    assert as_read(through_itf(annotated)) == as_read(annotated)


def test_itf_matches_golden(each, golden, request):
    golden(f"{request.node.callspec.params['each']}.itf.json", trace_to_itf_json(each))


def test_header_lists_metadata_parameters_and_variables(trace):
    itf = trace_to_itf(trace)
    assert itf["#meta"]["format"] == "ITF"
    assert set(itf["#meta"]) >= {"format-description", "source", "status", "description"}
    assert itf["params"] == ["servers", "max_term", "mode", "prevote"]
    assert itf["vars"] == [*trace.steps[0].state, "mbt::actionTaken", "mbt::nondetPicks"]
    assert "loop" not in itf
    assert [state["#meta"]["index"] for state in itf["states"]] == [0, 1, 2, 3]
    assert all(set(state) >= set(itf["vars"]) for state in itf["states"])
    # Parameter values appear only in the first state.
    assert [name for name in itf["params"] if name in itf["states"][0]] == itf["params"]
    assert not any(name in state for name in itf["params"] for state in itf["states"][1:])


def test_actions_and_arguments_are_written_to_mbt_variables(trace):
    states = trace_to_itf(trace)["states"]
    assert [state["mbt::actionTaken"] for state in states] == ["init", "time_out", "on_request_vote", "on_vote"]
    none = {"tag": "None", "value": {"#tup": []}}
    assert states[0]["mbt::nondetPicks"] == {"i": none, "m": none}
    assert states[1]["mbt::nondetPicks"] == {"i": {"tag": "Some", "value": "s1"}, "m": none}
    assert json.loads(states[3]["#meta"]["quorate"])["arguments"]["m"]["value"]["term"] == {"#bigint": "1"}


@pytest.mark.parametrize("name", ["trace", "fault_trace", "cti_trace", "lasso"])
def test_extra_meta_values_are_strings_for_rust_reader(request, name):
    itf = trace_to_itf(request.getfixturevalue(name))
    metas = [itf["#meta"], *(state["#meta"] for state in itf["states"])]
    assert {type(value) for meta in metas for key, value in meta.items() if key != "index"} == {str}


@pytest.mark.parametrize(
    ("value", "written"),
    [
        (True, True),
        (0, {"#bigint": "0"}),
        (-(10**20), {"#bigint": "-100000000000000000000"}),
        ("s1", "s1"),
        (None, {"tag": "None", "value": {"#tup": []}}),
        ([2, 1], [{"#bigint": "2"}, {"#bigint": "1"}]),
        ({"#set": [10, 9, -1]}, {"#set": [{"#bigint": "-1"}, {"#bigint": "9"}, {"#bigint": "10"}]}),
        ({"#map": [["b", True], ["a", None]]}, {"#map": [["a", {"tag": "None", "value": {"#tup": []}}], ["b", True]]}),
        ({"#bag": ["b", "b"]}, {"tag": "Bag", "value": {"#map": [["b", {"#bigint": "2"}]]}}),
        ({"f": {"#set": []}}, {"f": {"#set": []}}),
        ({"tag": "Vote", "value": {"term": 1}}, {"tag": "Vote", "value": {"term": {"#bigint": "1"}}}),
    ],
)  # fmt: skip
def test_encoding_of_each_value_type(value, written):
    assert trace_to_itf(one(value))["states"][0]["x"] == written


def test_lasso_has_loop_index_and_omits_repeated_state(lasso):
    itf = trace_to_itf(lasso)
    assert itf["loop"] == 1
    assert len(itf["states"]) == len(lasso.steps) - 1 == 4
    assert through_itf(lasso).returns()


def test_terminating_trace_loops_on_last_state(trace):
    ending = replace(trace, kind="eventually", loop=3)
    itf = trace_to_itf(ending)
    assert itf["loop"] == 3
    assert len(itf["states"]) == 4
    assert through_itf(ending) == ending


# -- third-party readers


def plain(value):
    """Rewrite variants as records, because itf-py fails on `None` and on number or collection payloads."""
    match value:
        case {"tag": tag, "value": inside}:
            return {"tag_": tag, "value_": plain(inside)}
        case dict():
            return {name: plain(item) for name, item in value.items()}
        case list():
            return [plain(item) for item in value]
    return value


def from_reader(value):
    """Convert an itf-py value to Quorate's serialized form."""
    if isinstance(value, bool | int | str):
        return value
    if isinstance(value, frozenset):
        return {"#set": list(map(from_reader, value))}
    if isinstance(value, list):
        return list(map(from_reader, value))
    if hasattr(value, "_asdict"):
        fields = {name.removesuffix("_"): from_reader(item) for name, item in value._asdict().items()}
        return None if fields == {"tag": "None", "value": ()} else fields
    if isinstance(value, tuple):
        return tuple(map(from_reader, value))
    return {"#map": [[from_reader(key), from_reader(item)] for key, item in value.items()]}


def test_itf_py_reads_same_values(each):
    itf = trace_to_itf(each)
    itf["states"] = [plain(state) for state in itf["states"]]
    parsed = itf_py.trace_from_json(itf)
    steps = each.steps[:-1] if each.returns() else each.steps
    assert parsed.loop == each.loop
    assert parsed.params == list(each.parameters)
    assert len(parsed.states) == len(steps)
    for state, step in zip(parsed.states, steps, strict=True):
        decoded = {name: from_reader(state.values[name]) for name in step.state}
        assert unordered(decoded) == unordered(dict(step.state))
        assert state.values["mbt::actionTaken"] == (step.action or ("init" if step is steps[0] else ""))


def test_itf_py_reads_messages_as_variants(trace):
    votes = trace_to_itf(trace)["states"][2]["network"]
    assert {type(message).__name__ for message in itf_py.value_from_json(votes)} == {"RequestVote", "Vote"}


# A script that round-trips a trace through Quint's own ITF reader and writer.
QUINT = """
const { ofItf, toItf } = require(process.argv[1] + "/node_modules/@informalsystems/quint/dist/src/itf")
const itf = JSON.parse(require("fs").readFileSync(0))
console.log(JSON.stringify(toItf(itf.vars, ofItf(itf)).value.states))
"""


@pytest.mark.skipif("QUORATE_QUINT" not in os.environ, reason="QUORATE_QUINT names no folder with Quint from npm in it")
def test_trace_round_trips_through_quint(each):
    itf = trace_to_itf(each)
    command = ["node", "-e", QUINT, os.environ["QUORATE_QUINT"]]
    result = subprocess.run(command, input=json.dumps(itf), capture_output=True, text=True, check=True)
    assert [state | {"#meta": None} for state in json.loads(result.stdout)] == [
        state | {"#meta": None} for state in itf["states"]
    ]


# -- traces from other tools


def foreign(*states, **more):
    """Build an ITF trace as Quint and Apalache write it."""
    variables = [name for name in states[0] if "::" not in name and name != "#meta"]
    return {"vars": variables, "states": list(states), **more}


@pytest.mark.parametrize(
    ("written", "value"),
    [
        (3, 3),
        ({"#tup": ["a", {"#bigint": "1"}]}, ["a", 1]),
        ({"tag": "None", "value": {"#tup": []}}, None),
        ({"tag": "None", "value": "U_OF_UNIT"}, None),
        ({"tag": "None", "value": {}}, None),
        ({"tag": "Some", "value": {"#bigint": "4"}}, 4),
        ({"tag": "Leader", "value": {"#tup": []}}, "Leader"),
        ({"tag": "Leader", "value": {"tag": "UNIT"}}, "Leader"),
        ({"tag": "Vote", "value": {"term": {"#bigint": "1"}}}, {"tag": "Vote", "value": {"term": 1}}),
        ("s1_OF_SERVER", "s1"),
        ({"#set": ["s2_OF_SERVER"]}, {"#set": ["s2"]}),
    ],
)
def test_foreign_values_map_to_closest_quorate_value(written, value):
    assert trace_from_itf(foreign({"x": written})).steps[0].state == {"x": value}


@pytest.mark.parametrize(
    ("types", "text", "value"),
    [
        ({"x": "Str"}, "OUT_OF_STOCK", "OUT_OF_STOCK"),
        ({"x": "{ STOCK: Int }"}, "OUT_OF_STOCK", "OUT_OF_STOCK"),
        ({"x": "Str -> Set(STOCK)"}, "OUT_OF_STOCK", "OUT"),
        ({"x": "Set(SERVER)"}, "s1_OF_SERVER", "s1"),
        ({"x": "Str"}, "s1_OF_SERVER", "s1_OF_SERVER"),
        (None, "OUT_OF_STOCK", "OUT_OF_STOCK"),
    ],
)
def test_type_suffix_is_stripped_only_for_declared_types(types, text, value):
    """Regression: the string `OUT_OF_STOCK` was read as node `OUT` of an undeclared type `STOCK`."""
    meta = {} if types is None else {"varTypes": types}
    assert trace_from_itf(foreign({"x": text}, **{"#meta": meta})).steps[0].state == {"x": value}


@given(st.integers(2**53, 10**60), st.sampled_from([1, -1]), st.integers(0, 30))
def test_quint_bignumber_is_decoded(size, sign, zeros):
    """Older Quint releases write BigNumber fields: sign, exponent, and 14-digit groups without trailing zeros."""
    size *= 10**zeros
    exponent = len(str(size)) - 1
    digits = str(size).rstrip("0")
    first = exponent % 14 + 1
    rest = digits[first:]
    parts = [digits[:first].ljust(first, "0"), *(rest[at : at + 14].ljust(14, "0") for at in range(0, len(rest), 14))]
    written = {name: {"#bigint": str(value)} for name, value in (("s", sign), ("e", exponent))}
    written["c"] = [{"#bigint": part} for part in parts]
    assert trace_from_itf(foreign({"x": written})).steps[0].state == {"x": sign * size}


def test_record_resembling_bignumber_stays_a_record():
    for fields in ({"s": 1, "e": 0, "c": [5]}, {"s": 1, "e": 18, "c": [2, 5]}, {"s": 3, "e": 18, "c": [20000, 5]}):
        assert trace_from_itf(foreign({"x": fields})).steps[0].state == {"x": fields}


COUNT = """\
from quorate import Int, Model, Node, Option, action, invariant, require


class Count(Model):
    Server = Node(2)
    n = Int(0, 2, init=0)
    last = Option(Server, init=None)

    @action(i=Server)
    def add(self, i):
        require(self.n < 2)
        self.n += 1
        self.last = i

    @invariant
    def small(self):
        return self.n < 2
"""
SOME = {"tag": "Some", "value": "s2"}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("path", ["", "main::count::"])
@pytest.mark.parametrize("action", [None, "", "step", "add", "main::count::add"])
def test_foreign_trace_is_replayed_against_model(quorate, tmp_path, monkeypatch, path, action):
    """Quint qualifies variable names with their module, and its action names may be missing or generic."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "count.py").write_text(COUNT)
    metadata = [{}] * 3 if action is None else [{"mbt::actionTaken": name} for name in ("init", action, action)]
    lasts = [{"tag": "None", "value": {"#tup": []}}, SOME, SOME]
    states = [
        {f"{path}n": n, f"{path}last": last, **meta} for n, (last, meta) in enumerate(zip(lasts, metadata, strict=True))
    ]
    (tmp_path / "run.itf.json").write_text(json.dumps({"vars": [f"{path}n", f"{path}last"], "states": states}))
    result = quorate("show", "run.itf.json", "--model", "count.py", "--format", "json")
    assert result.code == Exit.SAFETY
    data = json.loads(result.out)
    assert (data["again"]["outcome"], data["again"]["lost"], data["property"]) == ("still", [], "small")
    assert [step["arguments"] for step in data["steps"][1:]] == [{"i": "s2"}] * 2


def test_only_first_state_is_labeled_init():
    written = trace_to_itf(trace_from_itf(foreign({"x": 0}, {"x": 1}, {"x": 2})))
    assert [state["mbt::actionTaken"] for state in written["states"]] == ["init", "", ""]


def test_quint_actions_and_nondet_picks_are_read():
    picks = {"i": {"tag": "Some", "value": "s1"}, "v": {"tag": "None", "value": {"#tup": []}}}
    first = {"#meta": {"index": 0}, "x": 0, "mbt::actionTaken": "init", "mbt::nondetPicks": {}}
    second = {"#meta": {"index": 1}, "x": 1, "mbt::actionTaken": "grow", "mbt::nondetPicks": picks}
    parsed = trace_from_itf(foreign(first, second, **{"#meta": {"source": "m.qnt", "status": "violation"}}))
    assert (parsed.kind, parsed.property, parsed.model) == ("run", None, "m.qnt")
    assert parsed.steps == (StepData(None, {}, {"x": 0}), StepData("grow", {"i": "s1"}, {"x": 1}))


def test_foreign_lasso_gets_closing_step():
    read = trace_from_itf(foreign({"x": 0}, {"x": 1}, {"x": 2}, loop=1))
    assert [step.state["x"] for step in read.steps] == [0, 1, 2, 1]
    assert read.returns()


@pytest.mark.parametrize(
    "broken",
    [
        {"vars": ["x"], "states": []},
        {"vars": ["x"], "states": 3},
        {"vars": None, "states": [{"x": 1}]},
        {"vars": [1], "states": [{}]},
        {"vars": ["x"], "states": [{}]},
        {"vars": ["x"], "states": [3]},
        {"vars": ["x"], "states": [{"x": 1.5}]},
        {"vars": ["x"], "states": [{"x": None}]},
        {"vars": ["x"], "states": [{"x": {"#bigint": "1.5"}}]},
        {"vars": ["x"], "states": [{"x": {"#bigint": 3}}]},
        {"vars": ["x"], "states": [{"x": {"#set": 3}}]},
        {"vars": ["x"], "states": [{"x": {"#map": [["a"]]}}]},
        {"vars": ["x"], "states": [{"x": {"#unserializable": "Nat"}}]},
        {"vars": ["x"], "states": [{"x": {"#new": []}}]},
        {"vars": ["x"], "states": [{"x": {"tag": "Bag", "value": {"#map": [["a", -1]]}}}]},
        {"vars": ["x"], "states": [{"x": {"tag": "Bag", "value": {"#map": [["a", 10**9]]}}}]},
        {"vars": ["x"], "states": [{"x": 1}], "loop": 1},
        {"vars": ["x"], "states": [{"x": 1}], "loop": "0"},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": []},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": {"quorate": "{"}},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": {"quorate": "[]"}},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": {"quorate": {}}},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": {"quorate": {"kind": "run", "lanes": ["a", "a"]}}},
        {"vars": ["x"], "states": [{"x": 1}], "#meta": {"quorate": {"kind": "deadlock"}}},
        {"vars": ["x"], "states": [{"x": 1, "mbt::actionTaken": 3}, {"x": 1}]},
    ],
)
def test_malformed_itf_is_rejected(tmp_path, broken):
    path = tmp_path / "t.itf.json"
    path.write_text(json.dumps(broken))
    with pytest.raises(UsageError):
        read_trace(path)


def test_excessive_nesting_is_rejected(tmp_path):
    path = tmp_path / "t.itf.json"
    nested = json.loads("[" * (MAX_NESTING_DEPTH + 1) + "]" * (MAX_NESTING_DEPTH + 1))
    path.write_text(json.dumps({"vars": ["x"], "states": [{"x": nested}]}))
    with pytest.raises(UsageError):
        read_trace(path)


@given(st.data())
def test_corrupted_file_is_read_or_rejected_without_crash(tmp_path_factory, data):
    text = trace_to_itf_json(one({"#map": [["a", None], ["b", {"#bag": [1, 1]}]]})).encode()
    start, stop = sorted(data.draw(st.tuples(st.integers(0, len(text)), st.integers(0, len(text)))))
    path = tmp_path_factory.mktemp("file") / "t.itf.json"
    path.write_bytes(text[:start] + data.draw(st.binary(max_size=8)) + text[stop:])
    try:
        read = read_trace(path)
    except UsageError:
        return
    assert isinstance(read, Trace)


# -- command line


def test_show_writes_and_reads_itf(quorate, tmp_path, trace):
    (tmp_path / "a.trace.json").write_text(trace_to_json(trace))
    written = quorate("show", "a.trace.json", "--format", "itf")
    assert (written.code, written.err) == (Exit.HOLDS, "")
    (tmp_path / "a.itf.json").write_text(written.out)
    assert quorate("show", "a.itf.json").out == quorate("show", "a.trace.json").out
    assert as_read(read_trace(tmp_path / "a.itf.json")) == as_read(trace)


def test_control_characters_in_file_are_escaped(quorate, tmp_path):
    text = '\x1b]0;x\x07\x00\n<b>"\\\ud800\u202e#'
    states = [{text: {"#set": [text]}, "y": {"tag": text, "value": {text: n}}} for n in (0, 1)]
    trace = {"#meta": {"source": text}, "params": [text], "vars": [text, "y"], "states": states, "loop": 0}
    (tmp_path / "a.itf.json").write_text(json.dumps(trace))
    shown = quorate("show", "a.itf.json")
    assert shown.code == Exit.HOLDS
    assert not set(shown.out) & set("\x1b\x07\x00\ud800\u202e")
    written = quorate("show", "a.itf.json", "--format", "itf")
    assert json.loads(written.out)["states"][0][text] == {"#set": [text]}
    assert quorate("show", "a.itf.json", "--model", "paxos").code == Exit.INCONCLUSIVE


def test_loop_with_growing_versions_cannot_be_exported():
    steps = tuple(
        StepData(action, {}, {"now": now, "_given_Time": now + 1}) for now, action in enumerate([None, "tick"])
    )
    with pytest.raises(UsageError, match=r"\.json|versions grow"):
        trace_to_itf(Trace("M", {}, "eventually", "p", steps, loop=0))
