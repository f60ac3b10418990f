"""A network needs no capacity, and an overflow of a declared one does not hide a bug from a plain check."""

import io
import json
from functools import partial
from itertools import count

import pytest

from quorate import Bool, Message, Network, check, prove
from quorate.compiler.build import ModelBuild
from quorate.data.errors import DeclarationError, Exit
from quorate.data.reasons.inconclusive import SendAlwaysPruned
from quorate.data.search_statistics import Progress
from quorate.language.loading.finder import find_model
from quorate.language.networks import DEFAULT_QUEUE_CAPACITY
from quorate_reports.cli.progress import ProgressLine

SOURCE = """\
from quorate import *
class Beats(Model):
    limit = Param(3)
    ordered = Param(True)
    Server = Node(2)
    Beat = Message(src=Server, dst=Server)
    tcp = Network(Beat, {keywords})
    heard = Int(0, 4, init=0)  # 4 is unreachable, but keeps the invariant from being vacuous
    @action(a=Server, b=Server)
    def beat(self, a, b):
        require(a != b)
        self.tcp.send(self.Beat(src=a, dst=b))
    @receive(Beat)
    def hear(self, m):
        self.heard = min(self.heard + 1, 3){more}
    @invariant
    def hears_little(self):
        return self.heard < self.limit
"""
FIFO, BAG = 'order="fifo"', "duplicates=False"
PASSING = ("-p", "limit=4")


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    numbers = count()

    def write(keywords, more=""):
        path = tmp_path / f"beats{next(numbers)}.py"
        path.write_text(SOURCE.format(keywords=keywords, more=more))
        return str(path)

    return write


@pytest.fixture(params=[(), ("beat", "hear")], ids=["compiled", "CPython"])
def build(request, write):
    return lambda keywords, **values: ModelBuild(find_model(write(keywords))(**values), interpreted=request.param)


# -- no capacity


@pytest.mark.parametrize(("keywords", "bound"), [(FIFO, DEFAULT_QUEUE_CAPACITY), (BAG, 6)])
def test_a_search_bounds_an_unbounded_network(build, keywords, bound):
    result = check(build(keywords, limit=4))
    # There are 4 values of `heard`, and the two directions have a queue each, or share the bag.
    contents = (bound + 1) ** 2 if keywords == FIFO else (bound + 1) * (bound + 2) // 2
    assert (result.verdict.name, result.states.distinct) == ("holds within bounds", 4 * contents)
    assert [cut.condition for cut in result.cuts] == [f"tcp.capacity={bound}"]
    assert check(build(keywords)).exit_code == Exit.SAFETY


@pytest.mark.parametrize("faults", [(), ("--faults", "duplication=1")])
def test_the_verdict_has_the_option_that_raises_the_bound(quorate, write, faults):
    command = "check", write(FIFO), *PASSING, *faults, "--no-z3"
    option = f"tcp.capacity={DEFAULT_QUEUE_CAPACITY + 1}"
    assert f"-p {option}" in quorate(*command).out
    raised = json.loads(quorate(*command, "-p", option, "--format", "json").out)
    assert [cut["condition"] for cut in raised["cuts"]] == [option]


def test_a_parameter_can_still_select_the_default_network(write):
    model = find_model(write("duplicates=ordered"))
    assert check(model(limit=4, ordered=True)).verdict.name == "holds"
    assert check(model(limit=4, ordered=False)).verdict.name == "holds within bounds"


def test_an_unbounded_network_cannot_overflow():
    with pytest.raises(DeclarationError, match="capacity"):
        Network(Message(ok=Bool()), duplicates=False, when_full="error")


@pytest.mark.slow
def test_a_baseline_records_the_bound(quorate, write, tmp_path, monkeypatch):
    path = write(FIFO)
    (tmp_path / "quorate.toml").write_text(f"[[check]]\nmodel = {json.dumps(path)}\nparameters = {{ limit = 4 }}\n")
    assert quorate("test", "--workers", "1", "--update").code == Exit.HOLDS
    assert quorate("test", "--workers", "1").code == Exit.HOLDS
    write_text = (tmp_path / "beats0.py").read_text().replace(FIFO, f'{FIFO}, capacity=1, when_full="prune"')
    (tmp_path / "beats0.py").write_text(write_text)
    outcome = quorate("test", "--workers", "1")
    assert outcome.code != Exit.HOLDS
    assert f"1 instead of {DEFAULT_QUEUE_CAPACITY}" in " ".join(outcome.out.split())


BROADCAST = """\
from quorate import *
class Asks(Model):
    C = Node(3)
    Ask = Message(src=C, dst=C)
    net = Network(Ask, {keywords})
    asked = Set(C, init=set())
    @action(i=C, fair="weak", fair_per=("i",))
    def ask(self, i):
        require({guard})
        self.asked.add(i)
        for j in self.C:
            self.net.send(self.Ask(src=i, dst=j))
    @receive(Ask)
    def on_ask(self, m): pass
    @invariant
    def asks(self): return all(m.src in self.asked for m in self.net.of(self.Ask))
    {more}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keywords", "guard", "more", "passes"),
    [
        (FIFO, "True", "", True),
        (
            BAG,
            "i not in self.asked",
            "@eventually\n    def done(self): return all(c in self.asked for c in self.C)",
            True,
        ),
        (BAG, "True", "@invariant\n    def few(self): return len(self.net) <= 1000", False),
    ],
)
def test_a_proof_for_any_size_has_no_bound(quorate, tmp_path, monkeypatch, keywords, guard, more, passes):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "asks.py").write_text(BROADCAST.format(keywords=keywords, guard=guard, more=more))
    outcome = quorate("prove", "asks.py", "-p", "C=any", "--workers", "1", "--max-time", "60")
    assert (outcome.code == Exit.HOLDS) == passes
    assert not passes or "capacity" not in outcome.out


# -- an overflow


@pytest.mark.parametrize("keywords", [FIFO, BAG, "duplicates=ordered"])
def test_a_violation_replaces_the_overflow(build, keywords):
    declared = build(f"{keywords}, capacity=2", ordered=False)
    check(declared).assert_violates("hears_little", steps=6)
    assert check(declared, strategy="exact").exit_code == Exit.MODEL_FAULT


def test_the_counterexample_is_a_run_of_the_declared_model(quorate, write, tmp_path):
    path = write(f"{FIFO}, capacity=2")
    report = json.loads(quorate("check", path, "--format", "json").out)
    assert "when_full" not in json.dumps(report)
    [trace] = tmp_path.rglob("*.trace.json")
    assert quorate("show", trace, "--model", path).code == Exit.SAFETY


@pytest.mark.parametrize(("keywords", "values"), [(', when_full="error"', {}), ("", {"tcp.when_full": "error"})])
def test_an_explicit_error_stops_at_once(build, keywords, values):
    result = check(build(f"{FIFO}, capacity=2{keywords}", **values))
    assert (result.exit_code, result.advice) == (Exit.MODEL_FAULT, None)


def test_the_overflow_remains_if_nothing_else_fails(build):
    result = check(build(f"{FIFO}, capacity=2", limit=4))
    assert result.exit_code == Exit.MODEL_FAULT
    assert result.properties["hears_little"].verdict.name == "holds within bounds"
    assert "-p tcp.when_full=prune" in str(result)
    assert check(build(f"{FIFO}, capacity=2", limit=4, **{"tcp.when_full": "prune"}))


def test_another_error_replaces_the_overflow(write):
    model = find_model(write(f"{FIFO}, capacity=2", "\n        assert self.heard < 3"))
    assert check(model(limit=4)).exit_code == Exit.ASSERTION


@pytest.mark.parametrize("is_abrupt", [False, True])
def test_the_overflow_remains_after_ctrl_c(write, monkeypatch, is_abrupt):
    pressed = []
    derive = ModelBuild.with_pruned_overflows

    def press(build):
        pressed.append(True)
        pruning = derive(build)
        if is_abrupt:
            monkeypatch.setattr(pruning, "for_safety", raise_interrupt)
        return pruning

    def raise_interrupt(selected):
        raise KeyboardInterrupt

    monkeypatch.setattr(ModelBuild, "with_pruned_overflows", press)
    result = check(find_model(write(f"{FIFO}, capacity=2")), interrupted=lambda: bool(pressed))
    assert result.exit_code == Exit.MODEL_FAULT
    assert result.properties["hears_little"].verdict.name == "inconclusive"
    assert "interrupted" in result.advice.edits[0].obstacle


def test_the_overflow_remains_after_the_time_limit(write, monkeypatch):
    monkeypatch.setattr("quorate.search.limits.Limits.time_left", lambda limits, elapsed: 0.0)
    result = check(find_model(write(f"{FIFO}, capacity=2")))
    assert result.exit_code == Exit.MODEL_FAULT
    assert "time limit" in result.advice.edits[0].obstacle


def test_the_first_progress_line_after_the_overflow_names_it(write, monkeypatch):
    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0)
    reports: list[Progress] = []
    check(find_model(write(f"{FIFO}, capacity=2")), on_progress=reports.append)
    stream, seconds = io.StringIO(), count(step=1000)
    line = ProgressLine(stream, width=80, clock=lambda: next(seconds))
    for report in reports:
        line(report)
    first = [report.has_overflowed for report in reports].index(True)
    named = [number for number, text in enumerate(stream.getvalue().splitlines()) if "overflowed" in text]
    assert named == [first]


BURSTS = {
    "action": "@action(a=Server, b=Server)",
    "initial state": "@init(a=Server, b=Server)",
}


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("decorator", BURSTS.values(), ids=BURSTS)
@pytest.mark.parametrize("analyze", [check, partial(prove, generalize=False)], ids=["check", "prove"])
def test_a_burst_that_never_fits_the_bound_does_not_pass(write, decorator, analyze):
    more = f"""
    {decorator}
    def burst(self, a, b):
        if a != b:
            for _ in range({DEFAULT_QUEUE_CAPACITY + 1}):
                self.tcp.send(self.Beat(src=a, dst=b))
            self.heard = 4"""
    model = find_model(write(FIFO, more))
    assert isinstance(analyze(model(limit=4)).verdict.why, SendAlwaysPruned)
    assert check(model(limit=4, **{"tcp.capacity": DEFAULT_QUEUE_CAPACITY + 1})).exit_code == Exit.SAFETY
