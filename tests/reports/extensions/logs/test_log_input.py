"""`quorate check-log` on real input: several files, timestamps, skipped lines, ids and trace exports.

The files in `exports/` hold the same three spans, written by version 1.46 of the OpenTelemetry SDK for Python:
a acquires the lock, and then b acquires it while a releases it.
"""

import json
import os
import random
import runpy
from itertools import permutations
from pathlib import Path

import pytest

from quorate import Bool, Model, Node, ParameterError, UsageError, check_log, during, judged, step
from quorate.data.errors import Exit, NothingCheckedError
from quorate.extensions.conformance.adapter import NotAsTheModel
from quorate.extensions.conformance.id_binding import IdBindings
from quorate.extensions.logs.records import RecordStream
from quorate.extensions.logs.timestamps import LogClock

EXPORTS = Path(__file__).parent / "exports"
LOCK = """\
from quorate import Adapter, Map, Model, Node, Option, action, require


class Lock(Model):
    Worker = Node(3)
    Key = Node(1)
    holder = Map(Key, Worker | None, init=None)

    @action(w=Worker, k=Key)
    def acquire(self, w, k):
        require(self.holder[k] is None)
        self.holder[k] = w

    @action(w=Worker, k=Key)
    def release(self, w, k):
        require(self.holder[k] == w)
        self.holder[k] = None

    @action
    def reset(self):
        for k in self.Key:
            self.holder[k] = None


class Log(Adapter):
    model = Lock

    def observe(self, line):
        if "attributes" in line:
            return {"action": line.get("name") or line["body"], "arguments": {"w": line["attributes"]["worker"]}}
        more = {key: line[key] for key in ("begins", "ends", "thread", "state") if key in line}
        return {"action": line["msg"], "arguments": {key: line[key] for key in "wk" if key in line}, **more}


class PerKey(Log):
    per = "Key"


class BareEnds(Log):
    def observe(self, line):
        return super().observe(line) if "msg" in line else line


class Lenient(Log):
    def observe(self, line):
        return super().observe(line) if isinstance(line, dict) and "msg" in line else None


class Text(Log):
    def observe(self, line):
        name, at = line.split()
        return {"action": name, "arguments": {"w": self.log_file}, "time": float(at)}
"""


@pytest.fixture
def adapters(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").write_text(LOCK)
    return runpy.run_path(str(tmp_path / "lock.py"))


def line(msg, w, time=None, **more):
    return {"msg": msg, "w": w, **({} if time is None else {"time": time}), **more}


def write(*files):
    """Write each list of records and raw lines to a file, and return the files' names."""
    for number, records in enumerate(files):
        lines = [record if isinstance(record, str) else json.dumps(record) + "\n" for record in records]
        Path(f"{number}.log").write_text("".join(lines))
    return [f"{number}.log" for number in range(len(files))]


@pytest.fixture
def report(adapters, quorate):
    """A function that checks files with the command, and returns the exit code and the JSON report."""

    def run(*files, adapter="Log", options=()):
        result = quorate("check-log", f"lock.py:{adapter}", *write(*files), "--format", "json", *options)
        return result.code, json.loads(result.out)

    return run


# -- several files


A = [line("acquire", "a", 1), line("release", "a", 3)]
B = [line("acquire", "b", 2), line("release", "b", 4)]


def test_files_are_merged_by_timestamp_within_the_skew(report):
    code, data = report(A, B)
    assert (code, data["file"], data["line"], data["clock_skew"]) == (Exit.SAFETY, "1.log", 1, 0.01)
    assert report(A, B, options=["--clock-skew", "999ms"])[0] == Exit.SAFETY
    code, data = report(A, B, options=["--clock-skew", "1s"])
    assert (code, data["reordered"], data["logs"]) == (0, 1, ["0.log", "1.log"])


def is_valid(order):
    holders = {}
    for _, record in order:
        if record["msg"] == "reset":
            holders.clear()
        elif holders.get(record["k"]) != (None if record["msg"] == "acquire" else record["w"]):
            return False
        else:
            holders[record["k"]] = record["w"] if record["msg"] == "acquire" else None
    return True


def has_valid_order(files, skew):
    """Try every order that keeps each file's order and moves no event past one that is more than `skew` earlier."""
    events = [((file, index), record) for file, records in enumerate(files) for index, record in enumerate(records)]

    def may_precede(first, second):
        return first[0] < second[0] if first[0][0] == second[0][0] else first[1]["time"] - second[1]["time"] <= skew

    return any(
        is_valid(order) and all(may_precede(a, b) for n, a in enumerate(order) for b in order[n + 1 :])
        for order in permutations(events)
    )


def test_log_is_rejected_even_if_the_source_of_the_guard_is_gone(adapters):
    Path("lock.py").unlink()
    assert check_log(adapters["Log"], *write([line("release", "a")])).exit_code == Exit.SAFETY


@pytest.mark.slow
@pytest.mark.parametrize(("adapter", "keys", "resets"), [("Log", "x", 0), ("PerKey", "xy", 0.2)])
def test_merge_agrees_with_brute_force(adapters, adapter, keys, resets):
    outcomes = set()
    for seed in range(120):
        rng = random.Random(seed)
        files, skew = [[], [], []], rng.randrange(4)
        for start in range(0, 6, 2):
            w, k = rng.choice("abc"), rng.choice(keys)
            for time, name in enumerate(("acquire", "release"), start):
                record = {"msg": "reset"} if rng.random() < resets else line(name, w, k=k)
                rng.choice(files).append({**record, "time": time + rng.randrange(4)})
        files = [sorted(records, key=lambda record: record["time"]) for records in files]
        if any(record["msg"] == "reset" for records in files for record in records):
            expected = has_valid_order(files, skew)
        else:
            slices = ([[record for record in records if record["k"] == k] for records in files] for k in keys)
            expected = all(has_valid_order(part, skew) for part in slices)
        assert check_log(adapters[adapter], *write(*files), clock_skew=skew).exit_code == (0 if expected else 12), seed
        outcomes.add(expected)
    assert outcomes == {True, False}


def test_skew_never_swaps_the_events_of_one_file(report):
    assert report([line("release", "a", 1), line("acquire", "a", 1)], [{"msg": "reset", "time": 1}])[0] == Exit.SAFETY


def test_call_ids_belong_to_their_file_unless_it_lacks_the_begin(report):
    a = [line("acquire", "a", 1), line("release", "a", 3, begins=1), line("release", "a", 5, ends=1)]
    b = [line("acquire", "b", 2, begins=1), line("acquire", "b", 4, ends=1)]
    assert report(a, b)[0] == 0
    assert report(a[:2], a[2:])[0] == 0
    assert report(a[:2], a[2:], b[:1])[0] == Exit.USAGE
    assert report(a, [b[0], {**b[1], "time": 2.5}])[0] == Exit.SAFETY


def test_delayed_line_may_precede_events_of_another_file(report):
    a = [{**record, "thread": "main"} for record in A]
    assert report(a, B)[0] == 0


def test_too_many_orders_are_inconclusive(report, monkeypatch):
    files = [[{"msg": "reset", "time": 1}] * 5 for _ in range(2)]
    assert report(*files, [line("release", "a", 2)])[0] == Exit.SAFETY
    monkeypatch.setattr("quorate.extensions.logs.merge.MAX_DEAD_ENDS", 5)
    assert report(*files, [line("release", "a", 2)])[0] == Exit.INCONCLUSIVE


def test_observe_gives_the_time_and_knows_its_file(adapters):
    result = check_log(adapters["Text"], *write(["acquire 1\n", "release 3\n"], ["acquire 2\n"]))
    assert (bool(result), result.file, result.line, result.events) == (False, "1.log", 1, 1)


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ([A + B], "line 3: time runs backwards, by 1 s since line 2"),
        ([A[::-1]], "line 2: time runs backwards"),
        ([A, B[::-1]], "1.log, line 2: time runs backwards"),
        ([A, [line("acquire", "b")]], "1.log, line 1: the event has no timestamp"),
        ([[line("acquire", "a", "2026-01-01T00:00:00Z")], [line("release", "a", "2026-01-01 00:00:01")]], "time zone"),
        ([[{"hits": {"hits": A}, "took": 3}]], "an object with the keys hits, took is no known export"),
        ([['{"x":' + "[" * 200 + "]" * 200 + "}\n"]], "nested too deeply"),
        ([['[{"x":' + "[" * 5000 + "]" * 5000 + "}]\n"]], "nested too deeply"),
        ([["[" + json.dumps(A[0]) + ",\n"]], "ends inside an array"),
        ([[{"resourceSpans": [3]}]], "malformed OTLP export"),
        ([[A[0], (EXPORTS / "otlp.json").read_text()]], "both in lines and in a trace export"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_unusable_log_is_refused(adapters, files, message):
    with pytest.raises(UsageError, match=message):
        check_log(adapters["Log"], *write(*files))


@pytest.mark.parametrize(
    ("first", "second", "code"),
    [
        ("2026-01-01 10:00:01 CET", "2026-01-01 10:00:02 CET", 0),
        ("2026-01-01 10:00:01 CET", "2026-01-01 11:00:02 EST", 2),
        ("2026-01-01 10:00:01 UTC", "2026-01-01 10:00:02 UTC+1", 2),
        ("2026-01-01T11:00:01+01:00", "2026-01-01 10:00:02 GMT", 0),
    ],
)
def test_named_time_zones_are_never_ignored(report, first, second, code):
    assert report([line("acquire", "a", first)], [line("release", "a", second)])[0] == code


def test_timestamps_may_change_their_form_within_a_file(report):
    now, reset = 1_797_000_000, {"msg": "reset", "time": 1_797_000_000}
    a = [line("acquire", "a", now + 1), line("release", "a", now + 3)]
    assert report(a, [reset, line("acquire", "b", (now + 2) * 1000)])[0] == Exit.SAFETY
    local = [line("acquire", "a", "2027-01-01 00:00:00")]
    assert report(local, [reset, line("release", "a", "2027-01-01 00:00:01")])[0] == Exit.USAGE


@pytest.mark.parametrize("key", [{}, {"k": "x"}])
@pytest.mark.parametrize("others", [[], [[{"msg": "reset", "time": 0}]]])
def test_step_must_end_in_the_slice_where_it_began(adapters, key, others):
    files = write([line("acquire", "a", 1, begins=1, **key), line("acquire", "a", 2, ends=1, k="y")], *others)
    with pytest.raises(UsageError, match="ends a step for y"):
        check_log(adapters["PerKey"], *files)


def test_explanation_includes_the_steps_with_a_begin_and_an_end(adapters, quorate):
    def call(name, w):
        return [line(name, w, k="x", begins=1), {"ends": 1}]

    files = write([*call("acquire", "a"), *call("acquire", "b"), *call("release", "b"), *call("acquire", "a")])
    result = quorate("check-log", "lock.py:BareEnds", *files, "--explain")
    inferred = result.out.partition("happened:")[2].partition("reproduce")[0].strip().splitlines()
    assert [text.partition(":")[0] for text in inferred] == ["between lines 2 and 4"]


def test_log_in_which_no_step_ends_does_not_pass(adapters):
    with pytest.raises(NothingCheckedError, match="ever ends"):
        check_log(adapters["Log"], *write([line("release", "a", begins=1)]))


def test_ignored_wrapper_is_refused_but_a_file_without_events_is_not(report):
    assert report(A, [{"items": B}], adapter="Lenient")[0] == Exit.USAGE
    assert report(A, [{"peers": [{"id": 1}]}, {"level": "info"}], adapter="Lenient")[0] == 0


@pytest.mark.parametrize("options", [["0.log"], ["--follow"], ["--clock-skew=-1"], ["--clock-skew", "soon"]])
def test_invalid_options_are_refused(report, options):
    assert report(A, B, options=options)[0] == Exit.USAGE


def test_small_step_back_in_time_is_reported(adapters, quorate):
    result = quorate("check-log", "lock.py:Log", *write([line("acquire", "a", 1.005), line("release", "a", 1)]))
    assert result.code == 0
    assert "time runs backwards by at most 10 ms, first at line 2" in result.out


@pytest.mark.skipif(not Path("/dev/fd").exists(), reason="needs a path for a pipe")
def test_violation_in_an_open_pipe_is_reported(adapters, monkeypatch):
    monkeypatch.setattr("quorate.host.input.PIPE_GRACE_SECONDS", 0.01)
    source, sink = os.pipe()
    with os.fdopen(source), os.fdopen(sink, "w") as writer:
        print(json.dumps(A[1]), file=writer, flush=True)
        assert check_log(adapters["Log"], f"/dev/fd/{source}").exit_code == Exit.SAFETY


@pytest.mark.parametrize(
    "template",
    [
        "2026-12-11 14:40:0{},250 INFO acquire",
        "[2026-12-11T14:40:0{}.25+01:00] acquire",
        "INFO node1 2026-12-11 14:40:0{}.250 UTC acquire",
        'level=info time="2026-12-11T14:40:0{}Z" msg=acquire',
        "2026/12/11 14:40:0{} acquire",
        "1:M 11 Dec 2026 14:40:0{}.250 * acquire",
        "Dec 11 14:40:0{} host app: acquire until 2027-01-01T00:00:00Z",
        "I1211 14:40:0{}.250000 1 lock.go:3] acquire",
        "14:40:0{}.250 [main] acquire",
        "179700000{}250 acquire",
        "[  1{}.250] acquire",
        "msg=acquire ts=179700000{}.25",
    ],
)
def test_leading_timestamp_formats(template):
    clock = LogClock()
    assert clock.find_time(template.format(3)) - clock.find_time(template.format(1)) == 2
    assert clock.find_time(template.format(1)) == LogClock().find_time(template.format(1))
    if ":40:" in template:
        assert clock.find_time(template.format(1).replace(":40:", ":41:")) - clock.find_time(template.format(1)) == 60


@pytest.mark.parametrize("scale", [1, 10**3, 10**6, 10**9])
def test_unix_time_in_any_unit(scale):
    assert LogClock().find_time({"ts": 1_797_000_000 * scale}) == 1_797_000_000


def test_later_date_in_a_line_is_no_timestamp():
    assert LogClock().find_time("the lease of a expires 2026-12-11T14:40:00Z") is None


# -- skipped lines


TRACEBACK = ["Traceback (most recent call last):\n", '  File "a.py", line 1\n', '    f({"a": 1})\n', "KeyError: 'a'\n"]


@pytest.mark.parametrize(
    ("lines", "adapter", "code"),
    [
        ([A[0], *TRACEBACK, A[1]], "Log", 0),
        ([A[0], *TRACEBACK, "b took the lock\n", A[1]], "Log", 20),
        ([A[0], *TRACEBACK, "During handling of the above exception:\n", *TRACEBACK[:3], "a.Stop\n", A[1]], "Log", 0),
        ([A[0], "panic: no\n", "goroutine 1 [running]:\n", "main.f(0x1)\n", "\t/a.go:3\n", A[1]], "Log", 0),
        ([A[0], *TRACEBACK, "INFO: b took the lock\n", A[1]], "Log", 20),
        ([A[0], *TRACEBACK, "  waiting... ", B[0], A[1]], "Log", 20),
        ([A[0], "Error: no\n", "    at f (a.js:1)\n", "acquire(b)\n", A[1]], "Log", 20),
        ([A[0], "Error: no\n", "    at f (a.js:1)\n", "acquire: b\n", A[1]], "Log", 20),
        ([A[0], "waiting... ", B[0], A[1]], "Log", 20),
        ([A[0], "waiting... ", B[0], A[1]], "Lenient", 20),
        ([A[0], "waiting... ", {"level": "debug"}, A[1]], "Lenient", 0),
        ([A[0], '{"msg": "acq'], "Log", 20),
        ([A[0], '{\n  "msg": "acquire",\n'], "Log", 20),
        ([A[0], "waiting... ", line("release", "a", 1), B[0]], "Log", 20),
        ([A[0], "listening\n", B[0], "waiting... ", A[1]], "Log", 12),
    ],
)
def test_skipped_line_that_may_hold_an_event_is_inconclusive(report, lines, adapter, code):
    actual, data = report(lines, adapter=adapter)
    assert (actual, data["conforms"], data["inconclusive"] is not None) == (code, code == 0, code == 20)


# -- ids


def test_two_ids_never_share_a_node(report):
    assert report([line("acquire", "main"), line("release", "w1")])[0] == Exit.SAFETY
    assert report([line("acquire", "w0"), line("release", "w0"), line("acquire", "w1")])[0] == 0


def test_ids_that_differ_in_case_or_type(report):
    assert report([line("acquire", "w1"), line("release", "W1")])[0] == Exit.USAGE
    assert report([line("acquire", "ab"), line("release", "AB")])[0] == Exit.SAFETY
    assert report([line("acquire", 1), line("release", True)])[0] == ParameterError.exit_code
    assert report([line("acquire", 1.0, k=7), line("release", "1", k=7.0)], adapter="PerKey")[0] == 0
    assert report([line("acquire", "a", k=None)], adapter="PerKey")[0] == ParameterError.exit_code
    assert report([line("acquire", "a", begins=1), line("acquire", "a", ends="1")])[0] == 0


def test_two_ids_never_share_a_node_in_running_code(adapters):
    with pytest.raises(NotAsTheModel), judged(adapters["Log"]):  # noqa: PT012
        step("acquire", w="main")
        step("release", w="w1")
    with pytest.raises(NotAsTheModel), judged(adapters["Log"]), during("release", w="w1"):
        step("acquire", w="main")


def test_name_of_a_bound_asymmetric_node_is_refused():
    class Asymmetric(Model):
        Server = Node(2, symmetric=False)
        up = Bool(init=True)

    ids, kind = IdBindings(), Asymmetric().Server
    assert ids.bind(kind, "main") == "s1"
    with pytest.raises(ParameterError, match="already bound"):
        ids.bind(kind, "s1")


def test_observed_map_is_printed_as_a_value(adapters, quorate):
    result = quorate("check-log", "lock.py:Log", *write([line("acquire", "a", state={"holder": {"k1": "b"}})]))
    assert "the log has {k1: w2}" in result.out


# -- JSON layouts and exports


@pytest.mark.parametrize("piece", [7, 10_000])
@pytest.mark.parametrize("indent", [None, 0, 2])
@pytest.mark.parametrize("layout", ["array", "arrays", "lines"])
def test_json_layouts_yield_the_same_records(layout, indent, piece):
    records = [{"n": n, "text": '}\n"]', "inner": [{"a": {}}] * n} for n in range(8)]
    documents = {"array": [records], "arrays": [[records[:3]], records[3:]], "lines": records}[layout]
    lines = "".join(json.dumps(document, indent=indent) + "\n" for document in documents).splitlines(keepends=True)
    pieces = [text[at : at + piece] for text in [*lines, "done\n"] for at in range(0, len(text), piece)]
    assert [value for _, _, value in RecordStream(pieces, "log")] == [*records, "done"]


def test_pretty_printed_objects_keep_their_line_numbers():
    lines = ["{\n", '  "a": 1\n', "}\n", "text\n", '{"a": 2}{"a": 3}\n', "[{:f :acquire}]\n", "{\n", "  a = 1\n"]
    assert [(number, type(value)) for number, _, value in RecordStream(lines, "log")] == [
        *[(1, dict), (4, str), (5, dict), (5, dict)],
        *[(6, str), (7, str), (8, str)],
    ]


def test_array_is_streamed_and_may_exceed_the_line_limit(report, monkeypatch):
    lines = iter(["[\n", '{"a": 1},\n', '{"a": 2}\n', "]\n"])
    assert next(iter(RecordStream(lines, "log")))[2] == {"a": 1}
    assert list(lines) == ['{"a": 2}\n', "]\n"]
    monkeypatch.setattr("quorate.host.input.MAX_INPUT_BYTES", 20)
    assert report([json.dumps(A)])[1]["events"] == 2


OTLP = json.loads((EXPORTS / "otlp.json").read_text())
ZIPKIN = json.loads((EXPORTS / "zipkin.json").read_text())
JAEGER = [
    {
        "traceID": span["traceId"],
        "spans": [
            {
                "spanID": span["id"],
                "operationName": span["name"],
                "startTime": span["timestamp"],
                "duration": span["duration"],
                "tags": [
                    {"key": key, "type": "string", "value": span["tags"][key]}
                    for key in ("worker", "otel.status_code")
                    if key in span["tags"]
                ],
                "processID": "p1",
            }
        ],
        "processes": {"p1": {"serviceName": "locks", "tags": []}},
    }
    for span in ZIPKIN
]
SAMPLES = {
    **{path.name: path.read_text() for path in sorted(EXPORTS.iterdir())},
    "collector": json.dumps(OTLP) + "\n",
    "tempo": json.dumps({"batches": OTLP["resourceSpans"]}),
    "tempo v2": json.dumps({"trace": OTLP}),
    "jaeger": json.dumps({"data": JAEGER}),
    "jaeger v3": json.dumps({"result": OTLP}),
    "zipkin traces": json.dumps([[span] for span in ZIPKIN]),
}


@pytest.mark.parametrize("name", SAMPLES)
def test_export_is_read_as_overlapping_spans(report, name):
    text = SAMPLES[name]
    code, data = report([text, "\n", {"resourceMetrics": []}, text])
    assert (code, data["events"], data["duplicates"], data["other_signals"]) == (0, 3, 3, 1)
    assert report([text.replace("release", "acquire")])[0] == Exit.SAFETY


def test_span_in_two_formats_counts_once(report):
    code, data = report([SAMPLES["console.txt"]], [SAMPLES["otlp.json"]], [SAMPLES["jaeger"]])
    assert (code, data["events"], data["duplicates"]) == (0, 3, 6)


def test_exported_log_records_are_events_only_without_spans(report):
    worker = [{"key": "worker", "value": {"stringValue": "a"}}]
    records = [
        {"timeUnixNano": f"179700000{second}000000000", "body": {"stringValue": name}, "attributes": worker}
        for second, name in ((2, "release"), (1, "acquire"))
    ]
    logs = {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}
    assert report([logs])[1]["events"] == 2
    data = report([logs, OTLP])[1]
    assert (data["events"], data["other_signals"]) == (3, 2)
    code, data = report([logs, logs])
    assert (code, data["events"], data["duplicates"]) == (0, 2, 2)


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"duration": 1}, "end time"),
        ({"tags": {"worker": "c"}}, "attribute worker"),
        ({"tags": {"otel.status_code": "ERROR"}}, "status"),
    ],
)
def test_conflicting_copies_of_a_span_are_refused(adapters, change, field):
    copy = ZIPKIN[0] | change | {"tags": ZIPKIN[0]["tags"] | change.get("tags", {})}
    with pytest.raises(UsageError, match=f"exported twice.*{field}"):
        check_log(adapters["Log"], *write([*ZIPKIN, copy]))


def test_client_and_server_may_share_a_span_id(report):
    data = report([ZIPKIN[0] | {"kind": "CLIENT"}, ZIPKIN[0] | {"kind": "SERVER"}])[1]
    assert data["duplicates"] == 0


@pytest.mark.parametrize("side", ["start", "end"])
def test_zero_is_no_time_in_otlp(adapters, side):
    export = json.loads(SAMPLES["otlp.json"])
    export["resourceSpans"][0]["scopeSpans"][0]["spans"][0][f"{side}TimeUnixNano"] = "0"
    with pytest.raises(UsageError, match=f"no {side} time"):
        check_log(adapters["Log"], *write([export]))
