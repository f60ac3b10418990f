"""Replaying a trace with `quorate show`: exit codes, JSON keys, and reports about an edited model."""

import json
import random
from pathlib import Path

import pytest

from quorate import rerun
from quorate.data.errors import Exit
from quorate.data.trace import StepData, Trace
from quorate.execution.rerun_outcome import Gone, Still
from quorate.execution.trace_files.itf_reader import trace_from_itf
from quorate.language.loading.finder import find_model, installed_model_names, split_spec
from quorate.language.state import value_to_data
from quorate_reports.formats.itf import trace_to_itf

LOCK = """
from quorate import Bool, Map, Model, Node, Param, Set, action, invariant, require

class Lock(Model):
    clients = Param(2)
    spare = Param(1)
    Client = Node(clients)
    looked = Map(Client, Bool(), init=False)
    holders = Set(Client, init=set())

    @action(c=Client)
    def look(self, c):
        require(len(self.holders) == 0)
        self.looked[c] = True

    @action(c=Client)
    def take(self, c):
        require(self.looked[c])
        self.holders.add(c)

    @invariant
    def exclusive(self):
        return len(self.holders) <= 1
"""
GUARD = ("require(self.looked[c])", "require(self.looked[c] and len(self.holders) == 0)")
GONE = ("self.holders.add(c)", "self.holders = {c}")
RENAMED = ("def exclusive", "def exclusiv")
KEYS = {"outcome", "exit_code", "reason", "blocked", "gained", "lost", "lost_parameters", "divergence"}


@pytest.fixture
def edit(quorate):
    """Save a counterexample of the lock, and return a function that edits the model and returns the trace path."""
    path = Path("lock.py")
    path.write_text(LOCK)
    assert quorate("check", path, "-p", "clients=3", "--out", "out").code == Exit.SAFETY

    def change(*pairs):
        text = LOCK
        for old, new in pairs:
            assert old in text
            text = text.replace(old, new)
        path.write_text(text)
        return Path("out/exclusive.trace.json")

    return change


def replayed(quorate, trace, model, *options):
    """Replay a trace and return the JSON result, asserting that text and JSON output have the same exit code."""
    arguments = ("show", trace, "--model", model, *options)
    result = quorate(*arguments, "--format", "json")
    data = json.loads(result.out)["again"]
    assert data["exit_code"] == result.code == quorate(*arguments).code
    return data


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("change", "outcome", "code"),
    [
        ([], "still", Exit.SAFETY),
        ([GUARD], "blocked", Exit.HOLDS),
        ([GONE], "gone", Exit.HOLDS),
        ([RENAMED], "undecided", Exit.INCONCLUSIVE),
    ],
)
def test_replay_outcome_after_model_edit(edit, quorate, golden, change, outcome, code):
    trace = edit(*change)
    data = replayed(quorate, trace, "lock.py")
    assert set(data) == KEYS
    assert (data["outcome"], data["exit_code"]) == (outcome, code)
    assert (data["reason"] is None) == (outcome == "still")
    text = quorate("show", trace, "--model", "lock.py").out.replace(str(Path.cwd()), "FOLDER")
    # Compare only the first paragraph; the rest is the usual trace output.
    golden(f"replay-{outcome}.txt", text.partition("\n\n")[0] + "\n")


def test_blocked_step_is_reported_with_guard_location(edit, quorate):
    blocked = replayed(quorate, edit(GUARD), "lock.py")["blocked"]
    location = blocked.pop("place")
    assert blocked == {"step": 4, "action": "take", "arguments": {"c": "c2"}, "cut": False}
    assert Path("lock.py").read_text().splitlines()[location["line"] - 1][location["column"] - 1 :] == GUARD[1]


def test_added_and_removed_variables_are_reported(edit, quorate):
    trace = edit(
        ("    spare = Param(1)\n", "    shut = Bool(init=False)\n"),
        ("    looked = Map(Client, Bool(), init=False)\n", "    seen = Map(Client, Bool(), init=False)\n"),
        ("self.looked", "self.seen"),
    )
    data = replayed(quorate, trace, "lock.py")
    assert data["outcome"] == "still"
    assert (data["gained"], data["lost"], data["lost_parameters"]) == (["shut", "seen"], ["looked"], ["spare"])
    assert data["divergence"] is None


def test_divergence_reports_step_and_variables(edit, quorate):
    assert replayed(quorate, edit(GONE), "lock.py")["divergence"] == {"step": 4, "variables": ["holders"]}


def test_replay_uses_model_given_by_option(edit, quorate):
    trace = edit()
    assert replayed(quorate, trace, "lock.py")["outcome"] == "still"
    Path("other.py").write_text(LOCK.replace(*GUARD))
    assert replayed(quorate, trace, "other.py:Lock")["outcome"] == "blocked"


@pytest.mark.slow
@pytest.mark.never_sampled
def test_model_named_only_by_trace_is_never_run(edit, quorate):
    """Regression: an untrusted trace could run any Python file on the disk."""
    trace = edit()
    data = json.loads(trace.read_text())
    Path("trap.py").write_text(f"open('ran', 'w')\n{LOCK}")
    Path("traces").mkdir()
    Path("quorate.toml").write_text('[[check]]\nmodel = "lock-server"\nallow = "ask"\n')
    for spec in ("trap.py", "./trap.py:Trap", "trap", "trap:Trap", "trap.Trap", "HEAD:trap.py"):
        data |= {
            "source": dict(zip(("place", "name"), split_spec(spec), strict=True), faults={}),
            "reproduce": f"quorate check {spec}",
        }
        trace.write_text(json.dumps(data))
        Path("traces/kept.json").write_text(trace.read_text())
        Path("trace.itf.json").write_text(quorate("show", trace, "--format", "itf").out)
        for arguments in (["--why", "look"], ["--eval", "m.looked"]):
            for trace_file in (trace, "trace.itf.json"):
                outcome = quorate("show", trace_file, *arguments)
                assert outcome.code == Exit.USAGE
                # The hint gives the command that names the model explicitly.
                assert spec.removeprefix("./") in outcome.err.partition("help: ")[2]
                assert quorate("show", trace_file).code == 0
        assert quorate("test", "--workers", "1").code == Exit.USAGE
    assert not Path("ran").exists()


def test_trace_without_source_requires_model_option(edit, quorate):
    trace = edit()
    trace.write_text(json.dumps(json.loads(trace.read_text()) | {"source": None}))
    assert quorate("show", trace, "--why", "look").code == Exit.USAGE
    assert quorate("show", trace, "--model", "lock.py").code == Exit.SAFETY


def test_diff_trace_refers_to_version_that_allows_it(edit, quorate):
    """Regression: the trace was replayed in the old version, which by definition cannot take it."""
    edit()
    Path("safe.py").write_text(LOCK.replace(*GUARD))
    assert quorate("diff", "safe.py", "lock.py").code == Exit.SAFETY
    [gained] = Path("quorate-out/diff/gained").glob("*.trace.json")
    assert "lock.py" in quorate("show", gained, "--why", "look").err
    assert replayed(quorate, gained, "lock.py")["outcome"] == "still"
    assert replayed(quorate, gained, "safe.py")["outcome"] == "blocked"
    assert quorate("diff", "lock.py", "safe.py").code == Exit.VACUOUS
    [lost] = Path("quorate-out/diff/lost").glob("*.trace.json")
    assert "lock.py" in quorate("show", lost, "--why", "look").err


def test_replay_uses_faults_of_original_check(quorate):
    arguments = ("--faults", "crash=1", "--deadlock", "--no-z3", "--out", "out", "--only", "quorum_up")
    Path("up.py").write_text(
        """
from quorate import Int, Map, Model, Node, action, invariant, require

class Up(Model):
    Server = Node(2)
    term = Map(Server, Int(0, 1), init=0, durable=True)
    count = Map(Server, Int(0, 1), init=0)

    @action(s=Server)
    def count_up(self, s):
        require(self.count[s] == 0)
        self.count[s] = 1
        self.term[s] = 1

    @invariant
    def quorum_up(m):
        return all(m.count[s] == m.term[s] for s in m.Server)
"""
    )
    assert quorate("check", "up.py", *arguments).code == Exit.SAFETY
    data = replayed(quorate, "out/quorum_up.trace.json", "up.py")
    assert (data["outcome"], data["lost"], data["exit_code"]) == ("still", [], Exit.SAFETY)


def test_itf_trace_replays_like_native_trace(edit, quorate):
    trace = edit()
    Path("t.itf.json").write_text(quorate("show", trace, "--format", "itf").out)
    again, itf = replayed(quorate, trace, "lock.py"), replayed(quorate, "t.itf.json", "lock.py")
    assert itf == again


def test_apalache_trace_is_replayed_against_model(edit, quorate):
    edit()

    def state(looked, holders):
        pairs = [[f"c{n}_OF_CLIENT", n in looked] for n in (1, 2, 3)]
        return {"looked": {"#map": pairs}, "holders": {"#set": [f"c{n}_OF_CLIENT" for n in holders]}}

    states = [state([], []), state([2], []), state([2, 1], []), state([1, 2], [1]), state([1, 2], [2, 1])]
    first = {"clients": {"#bigint": "3"}} | states[0]
    trace = {"params": ["clients"], "vars": ["looked", "holders"], "states": [first, *states[1:]]}
    Path("apalache.itf.json").write_text(json.dumps(trace))
    data = replayed(quorate, "apalache.itf.json", "lock.py")
    assert (data["outcome"], data["exit_code"]) == ("still", Exit.SAFETY)
    shown = json.loads(quorate("show", "apalache.itf.json", "--model", "lock.py", "--format", "json").out)
    assert shown["property"] == "exclusive"
    assert [step["action"] for step in shown["steps"]] == [None, "look", "look", "take", "take"]
    assert quorate("show", "apalache.itf.json").code == Exit.HOLDS


def test_invalid_or_missing_trace_is_usage_error(edit, quorate):
    edit()
    Path("lock.json").write_text(LOCK)
    assert quorate("show", "lock.json").code == Exit.USAGE
    assert quorate("show", "missing.json", "--model", "lock.py").code == Exit.USAGE


@pytest.mark.slow
@pytest.mark.parametrize(
    "variant",
    ["paxos:ForgetfulAcceptor", "raft-liveness:EqualTimeouts", "lock-server:ImpatientServer"],
)
def test_shipped_counterexamples_reproduce(quorate, variant):
    assert quorate("check", variant, "--no-z3", "--out", "out").code in (Exit.SAFETY, Exit.LIVENESS)
    traces = list(Path("out").glob("*.trace.json"))
    assert traces
    for trace in traces:
        data = json.loads(quorate("show", trace, "--format", "json").out)["again"]
        assert (data["outcome"], data["divergence"]) == ("still", None)
        assert data["exit_code"] in (Exit.SAFETY, Exit.LIVENESS)
        assert quorate("show", trace).code == Exit.HOLDS


def walk(model, steps, seed):
    """Return a random walk of the model as a trace without a property."""
    choose = random.Random(seed)
    state = choose.choice(model.initial_states())
    taken = [StepData(None, {}, state.to_data())]
    for _ in range(steps):
        step = choose.choice(kept(model, state) or [None])
        if step is None:
            break
        state = step.state
        arguments = {name: value_to_data(value) for name, value in step.arguments.items()}
        taken.append(StepData(step.action, arguments, state.to_data()))
    return Trace(type(model).__name__, model._meta.parameter_values, "run", None, tuple(taken))


def kept(model, state):
    """Return the steps from `state` whose targets satisfy all constraints."""
    return [
        step for step in model.successors(state) if all(one(model.at(step.state)) for one in model._meta.constraints())
    ]


def of_another_tool(itf):
    """Strip the action names and Quorate's metadata from an ITF trace, in place, and return it."""
    itf["#meta"] = {}
    for state in itf["states"]:
        state["#meta"] = {"index": state["#meta"]["index"]}
        del state["mbt::actionTaken"], state["mbt::nondetPicks"]
    return itf


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", installed_model_names())
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in (1, 2))])
def test_random_walk_replays_directly_and_through_itf(name, seed):
    model = find_model(name)()
    trace = walk(model, 12, f"{name} {seed}")
    # `consensus` takes only one step.
    assert len(trace.steps) > 1
    views = [model.at(model._interpreter.state_from_data(dict(step.state))) for step in trace.steps]
    fails = any(
        prop.kind == "invariant" and not prop(view) for prop in model._meta.model_properties() for view in views
    )
    for loaded in (trace, trace_from_itf(trace_to_itf(trace)), trace_from_itf(of_another_tool(trace_to_itf(trace)))):
        replay = rerun(model, loaded)
        # Some models deliberately violate an invariant at their default parameters.
        expected_outcomes = (Gone, Still) if fails else (Gone,)
        assert isinstance(replay.outcome, expected_outcomes), replay.outcome
        assert replay.divergence is None
        assert len(replay.outcome.trace.steps) == len(trace.steps) or fails
