"""`quorate check-log`: validating a program's log against a model through an adapter."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit

ADAPTERS = """\
from quorate import Adapter
from quorate_models.raft_election import RaftElection


class Log(Adapter):
    model = RaftElection
    hidden = ("on_vote",)

    def observe(self, event):
        if event["what"] == "noise":
            return None
        known = {"state": {"role": {event["server"]: event["role"]}}} if "role" in event else {}
        return {"action": event["what"], "arguments": {"i": event["server"]}, **known}


class Own(Adapter):
    model = RaftElection


class Lost(Own):
    hidden = ("nothing",)


class Text(Own):
    def observe(self, line):
        action, server = line.split()
        return {"action": action, "arguments": {"i": server}}
"""
LOG = [
    {"what": "time_out", "server": "s1", "role": "CANDIDATE"},
    {"what": "noise"},
    {"what": "on_request_vote", "server": "s2"},
    {"what": "become_leader", "server": "s1", "role": "LEADER"},
]


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """A working directory that contains a log and its adapters."""
    monkeypatch.chdir(tmp_path)
    Path("adapters.py").write_text(ADAPTERS)
    write(LOG)


def write(events):
    Path("run.ndjson").write_text("".join(json.dumps(event) + "\n" for event in events))


FOLLOW = ["check-log", "adapters.py:Log", "run.ndjson"]


def test_conforming_log_passes_and_lists_unseen_actions(folder, quorate):
    assert quorate(*FOLLOW).code == 0
    data = json.loads(quorate(*FOLLOW, "--format", "json").out)
    assert (data["conforms"], data["events"]) == (True, 3)
    assert data["never"] == []
    write(LOG[:3])
    assert json.loads(quorate(*FOLLOW, "--format", "json").out)["never"] == ["become_leader"]


def test_nonconforming_log_reports_line_and_failed_guard(folder, quorate):
    write([*LOG[:2], LOG[3]])
    result = quorate(*FOLLOW, "--format", "json")
    data = json.loads(result.out)
    assert result.code == Exit.SAFETY
    assert (data["conforms"], data["line"], data["events"]) == (False, 3, 1)
    assert data["nearest"] == "become_leader(i=s1)"
    assert "len(self.votes[s1]) >= self.majority (0 >= 2)" in data["blocked"]
    assert "raft_election.py:" in data["place"]
    text = quorate(*FOLLOW)
    assert text.code == Exit.SAFETY
    assert "line 3" in text.out


def test_plain_text_log_is_accepted(folder, quorate):
    Path("run.log").write_text("time_out s1\n\non_request_vote s2\n")
    data = json.loads(quorate("check-log", "adapters.py:Text", "run.log", "--format", "json").out)
    assert (data["conforms"], data["events"]) == (True, 2)


@pytest.mark.parametrize(
    ("lines", "adapter", "code"),
    [
        (["{"], "Own", Exit.USAGE),
        (["[1]"], "Own", Exit.USAGE),
        (["time_out s1"], "Own", Exit.USAGE),
        (["time_out"], "Text", Exit.USAGE),
        (['{"who": "s1"}'], "Log", Exit.USAGE),
        (['{"action": "time_out", "arguments": [1]}'], "Own", Exit.USAGE),
        (['{"action": "timeout"}'], "Own", Exit.PARAMETER),
        (['{"state": {"terms": {}}}'], "Own", Exit.PARAMETER),
        (["{}"], "Own", Exit.USAGE),
        ([], "Lost", Exit.PARAMETER),
        ([], "Missing", Exit.PARAMETER),
    ],
)
def test_invalid_log_or_adapter_is_reported(folder, quorate, lines, adapter, code):
    Path("run.ndjson").write_text("\n".join(lines))
    result = quorate("check-log", f"adapters.py:{adapter}", "run.ndjson")
    assert result.code == code
    assert result.err.startswith("error: ")


def test_ambiguous_adapter_is_rejected(folder, quorate):
    assert quorate("check-log", "adapters.py", "run.ndjson").code == Exit.PARAMETER


def test_missing_log_is_usage_error(folder, quorate):
    assert quorate("check-log", "adapters.py:Own", "nothing.ndjson").code == Exit.USAGE


COUNTER = """\
from quorate import Adapter, Int, Model, action, require


class Counter(Model):
    charges = Int(0, 1, init=0)

    @action()
    def charge(self):
        require(self.charges < 1)
        self.charges += 1

    @action()
    def refund(self):
        require(self.charges > 0)
        self.charges -= 1


class Objects(Adapter):
    model = Counter

    def observe(self, line):
        return {"action": line["event"], **line.get("more", {})} if isinstance(line, dict) else None


class Words(Adapter):
    model = Counter

    def observe(self, line):
        return {"action": line} if line in ("charge", "refund") else None
"""


@pytest.fixture
def follow(tmp_path, monkeypatch, quorate):
    """A function that checks a log against a charge-once model and returns (exit code, event count)."""
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(COUNTER)

    def followed(adapter: str, content: bytes) -> tuple[int, int | None]:
        Path("run.log").write_bytes(content)
        done = quorate("check-log", f"counter.py:{adapter}", "run.log", "--format", "json")
        return done.code, json.loads(done.out).get("events")

    return followed


@pytest.mark.slow_after_first
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize(("adapter", "line"), [("Objects", '{{"event": "{}", "by": "Jörg"}}'), ("Words", "{}")])
def test_no_event_is_skipped_in_any_log_encoding(follow, encoding, adapter, line):
    """Regression: a log with a double charge conformed, because its first line began with a byte order mark."""

    def log(*events):
        return "\r\n".join([*map(line.format, events), "Grüße"]).encode(encoding)

    assert follow(adapter, log("charge", "refund")) == (0, 2)
    assert follow(adapter, log("charge", "charge")) == (Exit.SAFETY, 1)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "cp1252"])
@pytest.mark.parametrize(("adapter", "line"), [("Objects", '{"event": "charge", "by": "Jörg"}'), ("Words", "Grüße")])
def test_log_in_another_encoding_gets_no_verdict(follow, encoding, adapter, line):
    assert follow(adapter, f"{line}\r\n".encode(encoding)) == (Exit.USAGE, None)


@pytest.mark.parametrize(
    "line", ['{"event": "charge", "file": "C:\\jobs"}', '{"event": "char', ' { "event": "charge"},']
)
def test_malformed_json_line_is_rejected_not_skipped(follow, line):
    assert follow("Objects", f'{{"event": "charge"}}\n{line}\n'.encode()) == (Exit.USAGE, None)


@pytest.mark.parametrize("value", ["1", '"1"', "1.0", '"1.0"'])
def test_integer_may_be_logged_as_string_or_float(follow, value):
    log = '{"event": "charge", "more": {"state": {"charges": %s}}}'
    assert follow("Objects", (log % value).encode()) == (0, 1)
    assert follow("Objects", (log % value.replace("1", "0")).encode()) == (Exit.SAFETY, 0)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("value", ["null", '"n/a"', "NaN", "1.5", "[1]", '{"a": 1}', "true"])
def test_wrongly_typed_value_is_log_error_not_violation(follow, value):
    """A wrong type means that the adapter misread the log, not that the program misbehaved."""
    log = f'{{"event": "charge", "more": {{"state": {{"charges": {value}}}}}}}'
    assert follow("Objects", log.encode()) == (Exit.PARAMETER, None)
    assert follow("Objects", log.replace(value, "7").encode()) == (Exit.SAFETY, 0)


def test_follow_option_reads_growing_log_until_violation(tmp_path, monkeypatch, quorate):
    """The offending line arrives in two parts while the command waits."""
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(COUNTER)
    log = Path("run.log")
    log.write_text("charge\n")
    more = iter(["char", "ge\n"])

    def write_on(_):
        with log.open("a") as file:
            file.write(next(more))

    monkeypatch.setattr("quorate.host.input.time.sleep", write_on)
    result = quorate("check-log", "counter.py:Words", "run.log", "--follow", "--format", "json")
    assert (result.code, json.loads(result.out)["line"]) == (Exit.SAFETY, 2)


def test_spans_are_reported_by_span_number(tmp_path, monkeypatch, quorate):
    """Line numbers would not help, because all spans may be on one line."""
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(COUNTER.replace('line["event"]', 'line["name"]'))
    spans = [{"name": "charge", "startTimeUnixNano": str(n), "endTimeUnixNano": str(n)} for n in (1, 5)]
    Path("run.log").write_text(json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]}))
    result = quorate("check-log", "counter.py:Objects", "run.log", "--explain")
    assert "span 2 is not a step of the model" in result.out
    assert "between spans 1 and 2: refund()" in result.out


@pytest.mark.parametrize("time", ["2016-12-31T23:59:60Z", "2026-13-45 00:00:00"])
def test_invalid_timestamp_is_ignored(quorate, folder, time):
    Path("timed.py").write_text(ADAPTERS + "\n    def observe(self, line):\n        return line['event']\n")
    write([{"time": time, "event": event} for event in ({"action": "time_out", "begins": 1}, {"ends": 1})])
    assert quorate("check-log", "timed.py:Text", "run.ndjson").code == Exit.HOLDS


@pytest.mark.parametrize("resource", [1, {"resource": {"attributes": [{}]}}])
def test_malformed_opentelemetry_export_is_a_usage_error(quorate, folder, resource):
    write([{"resourceSpans": [resource]}])
    assert quorate(*FOLLOW).code == Exit.USAGE
