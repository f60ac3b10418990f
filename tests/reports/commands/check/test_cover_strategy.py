"""`check --strategy cover`: its refusals, reports and limits."""

import json
import re
from pathlib import Path

import pytest

from quorate import Int, Message, Model, Network, check, init, receive
from quorate.analyses.cover.space import CoveredSpace
from quorate.data.errors import UsageError
from quorate_reports.cli.app import run

pytestmark = pytest.mark.slow

SOURCE = """\
from quorate import *

class Echo(Model):
    Peer = Node(2)
    Ping = Message(src=Peer, dst=Peer)
    net = Network(Ping)
    heard = Map(Peer, Int(0, 2), init=0)

    @action(p=Peer, q=Peer)
    def ping(self, p, q):
        self.net.send(self.Ping(src=p, dst=q))

    @receive(Ping)
    def hear(self, m):
        self.heard[m.dst] = min(2, self.heard[m.dst] + 1)

    @step_invariant
    def remembers(self, new):
        return all(new.heard[p] >= self.heard[p] for p in self.Peer)

class Broken(Echo):
    @invariant
    def silent(self):
        return sum(self.heard.values()) == 0

    @invariant
    def quiet(self):
        return sum(self.heard.values()) < 4

class Reading(Echo):
    @action
    def impossible(self):
        require(len(self.net) > 4)

class Capped(Echo):
    net = Network(Echo.Ping, capacity=4)

class Endless(Echo):
    clock = Int(0, 10**9, init=0)

    @action
    def tick(self):
        self.clock += 1

class Refining(Echo):
    is_echo = refines(Echo)

class Versioned(Echo):
    Stamp = Version(2)
    stamp = Var(Stamp, init=0)
"""
COVER = ("--strategy", "cover", "--no-z3", "--threads", "1")


def location(text):
    return f"echo.py:{len(SOURCE[: SOURCE.index(text) + 1].splitlines())}"


@pytest.fixture
def cover(quorate):
    Path("echo.py").write_text(SOURCE, encoding="utf-8")
    return lambda name, *options: quorate("check", f"echo.py:{name}", *COVER, *options)


@pytest.fixture
def report(cover):
    """A function that returns the JSON report, which the `quorate` fixture has validated."""
    return lambda *words: json.loads(cover(*words, "--format", "json").out)


@pytest.mark.parametrize("option", ["--deadlock", "--max-depth 3", "--store states", "--reduce", "--along silent"])
def test_a_refusal_names_the_option(cover, option):
    outcome = cover("Broken", *option.split())
    assert outcome.code == 2
    assert option.split()[0] in outcome.err
    assert "--strategy exact" in outcome.err


@pytest.mark.parametrize(("name", "cause"), [("Refining", "is_echo"), ("Versioned", location("stamp"))])
def test_a_refusal_names_the_property_or_line(cover, name, cause):
    outcome = cover(name)
    assert outcome.code == 2
    assert cause in outcome.err


def test_the_other_properties_of_a_refining_model_can_be_selected(cover):
    assert cover("Refining", "--only", "remembers").code == 0


def test_json_names_the_strategy(report, quorate):
    data = report("Echo")
    assert (data["strategy"], data["verdict"]) == ("cover", "holds")
    # One state for each unordered pair of counts from 0 to 2.
    assert (data["covering"]["kept"], data["covering"]["messages"]) == (6, ["Ping"])
    assert "--strategy cover" in data["reproduce"]
    exact = json.loads(quorate("check", "echo.py:Echo", "--no-z3", "--format", "json").out)
    assert (exact["strategy"], exact["covering"]) == ("exact", None)


@pytest.mark.parametrize("options", ["", "-v", "--format junit", "--format github", "--report report.html"])
def test_the_stored_states_are_not_called_reachable(cover, options):
    outcome = cover("Echo", *options.split())
    text = Path("report.html").read_text("utf-8") if "html" in options else outcome.out
    assert outcome.code == 0
    assert "junit" in options or "6 stored states cover" in text
    assert not re.findall(r"\b6 (?:reachable|distinct)|all 6 states", text)


def test_the_html_report_has_the_counterexample(cover):
    assert cover("Broken", "--report", "report.html").code == 12
    assert "hear(" in Path("report.html").read_text("utf-8")


def test_a_trace_is_called_shortest_only_if_that_is_known(cover, report, monkeypatch):
    assert report("Broken")["covering"]["shortest"]
    monkeypatch.setattr("quorate.analyses.cover.traces.CoverTraces._shallow_findings", lambda *_: [])
    assert not report("Broken")["covering"]["shortest"]
    assert "shortest counterexample" not in cover("Broken").out.lower()


def test_the_line_that_keeps_messages_in_the_key_is_named(cover):
    assert location("len(self.net)") in cover("Reading").out


def test_a_needless_capacity_is_reported(report):
    assert report("Capped")["covering"]["needless_capacities"] == ["net"]


def test_an_action_that_is_never_taken_is_reported(report):
    data = report("Reading")
    assert [action["name"] for action in data["actions"] if not action["generated"]] == ["impossible"]
    assert any("impossible" in warning for warning in data["warnings"])


@pytest.mark.parametrize(("option", "value"), [("states", "100"), ("memory", "20M"), ("time", "0.05")])
def test_a_limit_makes_the_search_inconclusive(cover, option, value):
    outcome = cover("Endless", f"--max-{option}", value)
    assert outcome.code == 20
    assert option in outcome.out.splitlines()[0].partition(":")[2]
    assert "cover all" not in outcome.out


@pytest.mark.usefixtures("cover")
def test_a_search_reports_progress_and_can_be_interrupted(monkeypatch, capsys):
    snapshots = []
    progress = CoveredSpace.progress

    def record(space, seconds):
        snapshots.append(progress(space, seconds))
        return snapshots[-1]

    monkeypatch.setattr(CoveredSpace, "progress", record)
    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0)
    code = run(
        ["check", "echo.py:Endless", *COVER, "--max-states", "500k"], lambda: any(item.distinct for item in snapshots)
    )
    assert code == 20
    assert snapshots[-1].covering_round == 1
    assert "interrupted" in capsys.readouterr().out.lower()


def test_keep_going_decides_every_property(report):
    verdicts = {item["name"]: item["verdict"] for item in report("Broken", "--keep-going")["properties"]}
    assert verdicts == {"remembers": "holds", "silent": "violated", "quiet": "violated"}


def test_an_audit_confirms_every_reachable_state(report):
    # A peer has no ping, or one of three nonempty sets of pings with one of three counts.
    assert report("Echo", "--audit")["covering"]["confirmed"] - report("Echo")["covering"]["confirmed"] == 10 * 10


@pytest.mark.parametrize(("faults", "verdict"), [("crash=1", "violated"), ("partition=1", "holds")])
def test_faults_are_injected(report, faults, verdict):
    data = report("Echo", "--faults", faults)
    assert (data["strategy"], data["verdict"]) == ("cover", verdict)


def test_verbose_output_names_the_round_variable(quorate):
    result = quorate("check", "raft-paper", "--strategy", "cover", "-p", "max_log=1", "-p", "servers=2", "-v")
    assert "round by round: current_term" in " ".join(result.out.split())


def test_an_initial_state_with_too_many_messages_is_refused():
    class Backlog(Model):
        Job = Message(number=Int(0, 299), checksum=Int(0, 999))
        net = Network(Job)
        highest = Int(0, 299, init=0)

        @init
        def start(self):
            for number in range(300):
                self.net.send(self.Job(number, 0))

        @receive(Job)
        def work(self, m):
            self.highest = max(self.highest, m.number)

    with pytest.raises(UsageError, match="an initial state has more than 256"):
        check(Backlog, strategy="cover")


def test_a_long_trace_is_not_saved_after_the_time_limit(quorate, tmp_path, monkeypatch):
    source = "from quorate import *\nclass M(Model):\n    n = Int(0, 300, init=0)\n"
    source += "    @action\n    def up(self): self.n += 1\n    @invariant\n    def low(self): return self.n < 250\n"
    (tmp_path / "m.py").write_text(source)
    monkeypatch.setattr("quorate_reports.commands.check.run_check.CheckRunner._is_late", lambda *_: True)
    result = quorate("check", str(tmp_path / "m.py"), "--out", str(tmp_path / "out"))
    assert result.code == 12
    assert not list(tmp_path.glob("out/**/*.json"))
