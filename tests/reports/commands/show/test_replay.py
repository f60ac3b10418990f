"""Traces that are run again as they are shown: exit codes, keys, and what is said of an edited model."""

import json
import random
from pathlib import Path

import pytest

from quorate import rerun
from quorate.data.errors import Exit
from quorate.data.trace import StepData, Trace
from quorate.execution.rerun_outcome import Gone, Still
from quorate.language.loading.finder import find_model, shipped_names, split_spec
from quorate.language.state import data_of
from quorate_reports.formats.itf import trace_to_itf
from quorate_reports.formats.itf_reader import trace_from_itf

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
    """Save a trace of a lock, then change its text."""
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
    """What came of a trace in a model, as JSON; the exit code is what it says, and that of the text too."""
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
def test_outcomes(edit, quorate, golden, change, outcome, code):
    trace = edit(*change)
    data = replayed(quorate, trace, "lock.py")
    assert set(data) == KEYS
    assert (data["outcome"], data["exit_code"]) == (outcome, code)
    assert (data["reason"] is None) == (outcome == "still")
    text = quorate("show", trace, "--model", "lock.py").out.replace(str(Path.cwd()), "FOLDER")
    # the trace itself, as any other is shown, follows
    golden(f"replay-{outcome}.txt", text.partition("\n\n")[0] + "\n")


def test_a_blocked_step(edit, quorate):
    blocked = replayed(quorate, edit(GUARD), "lock.py")["blocked"]
    place = blocked.pop("place")
    assert blocked == {"step": 4, "action": "take", "arguments": {"c": "c2"}, "cut": False}
    assert Path("lock.py").read_text().splitlines()[place["line"] - 1][place["column"] - 1 :] == GUARD[1]


def test_what_the_model_has_gained_and_lost(edit, quorate):
    trace = edit(
        ("    spare = Param(1)\n", "    shut = Bool(init=False)\n"),
        ("    looked = Map(Client, Bool(), init=False)\n", "    seen = Map(Client, Bool(), init=False)\n"),
        ("self.looked", "self.seen"),
    )
    data = replayed(quorate, trace, "lock.py")
    assert data["outcome"] == "still"
    assert (data["gained"], data["lost"], data["lost_parameters"]) == (["shut", "seen"], ["looked"], ["spare"])
    assert data["divergence"] is None


def test_where_the_run_becomes_another(edit, quorate):
    assert replayed(quorate, edit(GONE), "lock.py")["divergence"] == {"step": 4, "variables": ["holders"]}


def test_the_model_is_the_one_named(edit, quorate):
    trace = edit()
    assert replayed(quorate, trace, "lock.py")["outcome"] == "still"
    Path("other.py").write_text(LOCK.replace(*GUARD))
    assert replayed(quorate, trace, "other.py:Lock")["outcome"] == "blocked"


@pytest.mark.slow
def test_a_file_that_only_a_trace_names_is_never_run(edit, quorate):
    """A trace from a stranger could have any Python file of the disk run."""
    trace = edit()
    data = json.loads(trace.read_text())
    Path("trap.py").write_text(f"open('ran', 'w')\n{LOCK}")
    Path("traces").mkdir()
    Path("quorate.toml").write_text('[[check]]\nmodel = "lock-server"\nallow = "ask"\n')
    for named in ("trap.py", "./trap.py:Trap", "trap", "trap:Trap", "trap.Trap", "HEAD:trap.py"):
        data |= {
            "source": dict(zip(("place", "name"), split_spec(named), strict=True), faults={}),
            "reproduce": f"quorate check {named}",
        }
        trace.write_text(json.dumps(data))
        Path("traces/kept.json").write_text(trace.read_text())
        Path("trace.itf.json").write_text(quorate("show", trace, "--format", "itf").out)
        for arguments in (["--why", "look"], ["--eval", "m.looked"]):
            for kept in (trace, "trace.itf.json"):
                outcome = quorate("show", kept, *arguments)
                assert outcome.code == Exit.USAGE
                # the command to type is told
                assert named in outcome.err.partition("help: ")[2]
                assert quorate("show", kept).code == 0
        assert quorate("test", "--workers", "1").code == Exit.USAGE
    assert not Path("ran").exists()


def test_a_trace_that_names_no_model_asks_for_one(edit, quorate):
    trace = edit()
    trace.write_text(json.dumps(json.loads(trace.read_text()) | {"source": None}))
    assert quorate("show", trace, "--why", "look").code == Exit.USAGE
    assert quorate("show", trace, "--model", "lock.py").code == Exit.SAFETY


def test_a_trace_of_diff_is_one_of_the_version_that_does_it(edit, quorate):
    """It was taken again in the old version, which by its nature does not do it."""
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


def test_the_faults_are_those_of_the_command_that_found_it(quorate):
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


def test_a_trace_in_itf_is_replayed_as_well(edit, quorate):
    trace = edit()
    Path("t.itf.json").write_text(quorate("show", trace, "--format", "itf").out)
    again, itf = replayed(quorate, trace, "lock.py"), replayed(quorate, "t.itf.json", "lock.py")
    assert itf == again


def test_a_trace_of_another_tool_is_held_against_the_model(edit, quorate):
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


def test_what_is_no_trace_is_refused(edit, quorate):
    edit()
    Path("lock.json").write_text(LOCK)
    assert quorate("show", "lock.json").code == Exit.USAGE
    assert quorate("show", "missing.json", "--model", "lock.py").code == Exit.USAGE


@pytest.mark.slow
@pytest.mark.parametrize(
    "variant",
    ["paxos:ForgetfulAcceptor", "raft-liveness:EqualTimeouts", "lock-server:ImpatientServer"],
)
def test_shipped_counterexamples_still_happen(quorate, variant):
    assert quorate("check", variant, "--no-z3", "--out", "out").code in (Exit.SAFETY, Exit.LIVENESS)
    traces = list(Path("out").glob("*.trace.json"))
    assert traces
    for trace in traces:
        data = json.loads(quorate("show", trace, "--format", "json").out)["again"]
        assert (data["outcome"], data["divergence"]) == ("still", None)
        assert data["exit_code"] in (Exit.SAFETY, Exit.LIVENESS)
        assert quorate("show", trace).code == Exit.HOLDS


def walk(model, steps, seed):
    """A run of a model, as a trace of which nothing is said."""
    choose = random.Random(seed)
    state = choose.choice(model.initial_states())
    taken = [StepData(None, {}, state.to_data())]
    for _ in range(steps):
        step = choose.choice(kept(model, state) or [None])
        if step is None:
            break
        state = step.state
        arguments = {name: data_of(value) for name, value in step.arguments.items()}
        taken.append(StepData(step.action, arguments, state.to_data()))
    return Trace(type(model).__name__, model.parameter_values, "run", None, tuple(taken))


def kept(model, state):
    """The steps from a state to those that no constraint drops."""
    return [step for step in model.successors(state) if all(one(model.at(step.state)) for one in model.constraints())]


def of_another_tool(itf):
    """A trace in ITF without what only Quorate writes there: neither actions nor the kind of trace."""
    itf["#meta"] = {}
    for state in itf["states"]:
        state["#meta"] = {"index": state["#meta"]["index"]}
        del state["mbt::actionTaken"], state["mbt::nondetPicks"]
    return itf


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", shipped_names())
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in (1, 2))])
def test_a_run_of_a_shipped_model_is_one_again_also_by_way_of_itf(name, seed):
    model = find_model(name)()
    trace = walk(model, 12, f"{name} {seed}")
    # in `consensus` a single step is all that happens
    assert len(trace.steps) > 1
    views = [model.at(model.state_from_data(dict(step.state))) for step in trace.steps]
    fails = any(prop.kind == "invariant" and not prop(view) for prop in model.model_properties() for view in views)
    for read in (trace, trace_from_itf(trace_to_itf(trace)), trace_from_itf(of_another_tool(trace_to_itf(trace)))):
        again = rerun(model, read)
        # some models show what fails in a design, at their defaults
        ends = (Gone, Still) if fails else (Gone,)
        assert isinstance(again.outcome, ends), again.outcome
        assert again.divergence is None
        assert len(again.outcome.trace.steps) == len(trace.steps) or fails
