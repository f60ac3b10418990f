"""`auto` also searches a model on the default network and at smaller sizes. That never contradicts the exact search."""

import json
import random
import shlex

import pytest
from sample_sizes import scaled_range

from quorate import check
from quorate.analyses.check import size_advice
from quorate.analyses.check.auto import policy
from quorate.analyses.check.auto.work import SearchMeter
from quorate.analyses.cover.space import CoveredSpace
from quorate.data.errors import Exit
from quorate.data.reasons.size_advice import PruneWhenFull
from quorate.data.verdict import Inconclusive, Violated
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import find_model
from quorate.search.bfs import BreadthFirstSearch

pytestmark = pytest.mark.slow

QUICK = {"z3_time": None, "threads": 1}
DEFAULT_NETWORK = "covering on the default network"
SMALLER_SIZE = "a search of a smaller size"


@pytest.fixture
def only(monkeypatch):
    """Let some engines do their work as soon as the exact search has checked the initial states."""

    def read_one_more_second(meter):
        meter.total += 10**9
        return meter.total

    def give_turns(*methods):
        monkeypatch.setattr(policy, "HEAD_START", 0)
        monkeypatch.setattr(policy, "SHARES", {method: 30 * (method in methods) for method in policy.SHARES})
        monkeypatch.setattr(SearchMeter, "read", read_one_more_second)

    return give_turns


@pytest.fixture
def load(tmp_path):
    def load_source(source):
        path = tmp_path / f"model_{len(list(tmp_path.glob('*.py')))}.py"
        path.write_text(source)
        return find_model(str(path))

    return load_source


COUNTER = """\
from quorate import *


class Counter(Model):
    top = Bound(3, minimum=1)
    N = Node(2)
    Put = Message(src=N, dst=N, number=Int(0, top))
    net = Network(Put, {network})
    sent = Map(N, Int(0, top), init=0)
    got = Map(N, Int(0, top), init=0)

    @action(a=N, b=N)
    def put(self, a, b):
        require(a != b)
        within(self.sent[a] < self.top)
        self.sent[a] += 1
        self.net.send(self.Put(src=a, dst=b, number=self.sent[a]))

    @receive(Put)
    def on_put(self, m):
        self.got[m.dst] = {update}

    @invariant
    def holds(self):
        return {invariant}
{more}"""
FIFO = 'order="fifo", capacity=2, when_full="prune"'
BAG = 'duplicates=False, capacity=3, when_full="prune"'
NOTHING_INVENTED = "max(self.got.values()) <= max(self.sent.values())"
GOAL = "\n    @reachable\n    def goal(self):\n        return {}\n"
GROWS = """
    @step_invariant
    def grows(self, after):
        return all(after.got[n] >= self.got[n] for n in self.N)
"""
NEEDS_A_MESSAGE = """
    @action(n=N)
    def skip(self, n):
        require(len(self.net) > 0)
        self.got[n] = 1
"""


def counter(network=FIFO, update="m.number", invariant=NOTHING_INVENTED, more=""):
    return COUNTER.format(network=network, update=update, invariant=invariant, more=more)


def methods(result):
    return [item.method for item in result.properties]


def test_the_default_network_decides_invariants_and_a_goal_gets_a_run_of_the_declared_one(only, load):
    only(DEFAULT_NETWORK)
    model = load(counter(more=GOAL.format("min(self.got.values()) == 2")))
    result = check(model, strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [DEFAULT_NETWORK, None])
    assert [step.action for step in result.properties["goal"].witness.steps].count("on_put") == 4


def test_a_goal_that_needs_a_duplicate_is_not_reached(only, load):
    only(DEFAULT_NETWORK)
    goal = GOAL.format("max(self.got.values()) > max(self.sent.values())")
    model = load(counter(update="min(self.got[m.dst] + 1, self.top)", invariant="True", more=goal))
    assert check(model, strategy="auto", **QUICK).exit_code == Exit.VACUOUS


def test_only_the_exact_search_rules_out_an_overflow(only, load):
    only(DEFAULT_NETWORK)
    model = load(counter(network='order="fifo", capacity=2'))
    assert check(model, strategy="auto", **QUICK).trace.fault.kind == "capacity"
    stopped = check(model, strategy="auto", max_states=2, **QUICK)
    assert stopped.exit_code == Exit.INCONCLUSIVE


def test_pruning_is_advised_once_only_an_overflow_is_left(only, load):
    only(DEFAULT_NETWORK)
    source = counter(network='order="fifo", capacity=9').replace("Bound(3,", "Bound(9,")
    stopped = check(
        load(source.replace("m.number\n", "max(self.got[m.dst], m.number)\n")),
        strategy="auto",
        max_states=2000,
        **QUICK,
    )
    assert (stopped.exit_code, methods(stopped)) == (Exit.INCONCLUSIVE, [DEFAULT_NETWORK])
    assert stopped.advice.edits == (PruneWhenFull(("net",)),)
    assert "-p net.when_full=prune" in str(stopped)


def test_the_default_network_decides_a_model_with_network_options(only, load):
    only(DEFAULT_NETWORK)
    model = load(counter(network='order="fifo", capacity=9'))(**{"net.when_full": "prune", "net.capacity": 2})
    result = check(model, strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [DEFAULT_NETWORK])
    assert result.parameters == {"top": 3, "net.when_full": "prune", "net.capacity": 2}


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"network": BAG, "update": "min(self.got[m.dst] + 1, self.top)"}, "is duplicated"),
        ({"more": GROWS}, "overtakes an earlier message"),
        ({"more": NEEDS_A_MESSAGE}, "blocks skip"),
    ],
)
def test_a_counterexample_of_the_default_network_must_replay(only, load, changes, cause):
    only(DEFAULT_NETWORK)
    news = []
    result = check(load(counter(**changes)), strategy="auto", on_progress=news.append, **QUICK)
    assert (result.exit_code, set(methods(result))) == (Exit.HOLDS, {None})
    [obstacle] = [progress.advice.obstacle for progress in news if progress.advice]
    assert obstacle.endswith(f"{cause}.")


@pytest.mark.parametrize(("method", "changes"), [(DEFAULT_NETWORK, {"network": BAG}), (SMALLER_SIZE, {"network": BAG})])
def test_a_violation_that_replays_counts_but_is_not_called_shortest(only, load, method, changes):
    only(method)
    result = check(load(counter(more=GROWS, **changes)), strategy="auto", **QUICK)
    assert (result.trace.property, result.properties["grows"].method) == ("grows", method)
    assert result.trace.parameters == {"top": 3}
    assert "a shorter counterexample may exist" in str(result)


def test_a_run_replays_from_any_of_many_initial_states_up_to_its_first_violation(only, load):
    only(DEFAULT_NETWORK)
    start = "    key = Int(0, 299, init=...)\n    @init(k=Int(0, 299))\n    def start(self, k): self.key = k\n"
    model = load(counter(invariant="self.key < 299 or not any(self.got.values())", more=start))
    result = check(model, strategy="auto", **QUICK)
    assert (methods(result), len(result.trace.steps)) == ([DEFAULT_NETWORK], 3)


@pytest.mark.parametrize("last", ["self.got[n] = len(self.net) - 1", "self.net.discard(m)"])
def test_an_init_that_depends_on_the_form_of_the_network_hides_no_run(only, load, last):
    only(DEFAULT_NETWORK)
    body = "m = self.Put(src=n, dst=n, number=0)", "self.net.send(m)", "self.net.send(m)", last
    start = "    @init(n=N)\n    def start(self, n):\n" + "".join(f"        {line}\n" for line in body)
    update = "self.got[m.dst] + (m.number == 0 and self.got[m.dst] < 3)"
    invariant = "not any(self.got.values())" if "discard" in last else "True"
    result = check(load(counter(BAG, update, invariant, start)), strategy="auto", **QUICK)
    expected = (Exit.SAFETY, [DEFAULT_NETWORK]) if "discard" in last else (Exit.VACUOUS, [None])
    assert (result.exit_code, methods(result)) == expected


def method(header, *lines):
    decorator, _, signature = header.rpartition("; ")
    return f"\n    {decorator}\n    def {signature}:\n" + "".join(f"        {line}\n" for line in lines)


def extra_action(*lines):
    return method("@action(a=N, b=N); extra(self, a, b)", *lines)


PUT = "self.Put(src=a, dst=b, number=1)"
IS_IDLE = method("is_idle(self, limit=0)", "return len(self.net) <= limit")
CALM = method("@constraint; calm(self)", "return len(self.net) < 2 and self.sent[self.N[0]] < 3")
RELAXED = {
    "clear": (FIFO, extra_action("self.net.clear(src=a, dst=b)")),
    "discard": (BAG, extra_action(f"self.net.discard({PUT})")),
    "clear in a helper": (
        FIFO,
        extra_action("self.cut(a)") + method("cut(self, a, both=True)", "if both:", "    self.net.clear(dst=a)"),
    ),
    "a kept conjunct": (FIFO, extra_action("require(not self.net and self.sent[a] == 3)", "self.got[b] = 3")),
    "a negation": (FIFO, extra_action("require(not any(m.src == a for m in self.net.of(self.Put)))")),
    "a disjunction": (BAG, extra_action(f"within(a == b or {PUT} in self.net)")),
    "a helper": (BAG, extra_action("require(self.is_idle())") + IS_IDLE),
    "a constraint": (FIFO, CALM),
    "a constraint with a local": (FIFO, method("@constraint; calm(self)", "top = 2", "return len(self.net) < top")),
    "an init": (BAG, method("@init(a=N, b=N); start(self, a, b)", "require(a == b and not self.net)")),
    "enabled of another action": (FIFO, extra_action("require(not self.enabled(self.put, a, b))", "self.net.clear()")),
    "a history variable": (
        FIFO,
        "    cut = History(Bool(init=False))\n" + extra_action("self.net.clear()", "self.cut = True"),
    ),
    "late and duplicates": (FIFO + ", late=1, duplicates=True", extra_action("require(not self.net)")),
}


@pytest.mark.parametrize(("network", "more"), RELAXED.values(), ids=RELAXED)
def test_removals_and_guards_that_read_the_network_are_omitted(only, load, network, more):
    only(DEFAULT_NETWORK)
    result = check(load(counter(network, more=more)), strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [DEFAULT_NETWORK])


BREAK = "self.got[a] = 3"
WAIT = method("@action; wait(self)", "require(len(self.net) == 0)")
BREAK_AFTER_SEND = extra_action("require(self.sent[a] == 1)", BREAK)
SENT = "sum(self.sent.values())"
FAILING = {
    "an error in a conjunct": extra_action("require(1 // (2 - len(self.net)) >= 0)"),
    "an error in a constraint": method("@constraint; calm(self)", "return 1 // (2 - len(self.net)) >= 0"),
    "an error in an argument": extra_action("self.net.discard(self.Put(src=a, dst=b, number=self.sent[a] + 1))"),
    "an assert in a helper": extra_action("require(self.probe())")
    + method("probe(self)", "assert len(self.net) < 2", "return True"),
    "an effect in a helper": extra_action("require(self.probe(a))")
    + method("probe(self, a)", BREAK, "return len(self.net) == 0"),
    "an effect beside a read": extra_action("require(self.probe(a) > len(self.net))")
    + method("probe(self, a)", BREAK, "return 1"),
    "an effect in an argument": extra_action("self.net.discard(self.probe(a, b))")
    + method("probe(self, a, b)", BREAK, f"return {PUT}"),
    "an effect on a local": extra_action("seen = []", "require(self.probe(seen))", "self.got[a] = 3 * len(seen)")
    + method("probe(self, seen)", "seen.append(1)", "return len(self.net) == 0"),
    "an assignment": extra_action("n = 0", "require((n := len(self.net)) == 1)", "self.got[a] = 3 * n"),
    "a local": extra_action("n = len(self.net)", "require(n == 1)", "self.got[a] = 3 * n"),
    "a negated conjunction": extra_action("require(not (len(self.net) == 0 and self.sent[a] < 9))", BREAK),
    "a disjunction": extra_action("require(self.sent[a] > 9 or len(self.net) == 1)", BREAK),
    "enabled in a value": WAIT + extra_action("self.got[a] = 0 if self.enabled(self.wait) else 3"),
    "enabled in a guard": WAIT + extra_action("require(not self.enabled(self.wait))", BREAK),
    "enabled in an invariant": WAIT + method("@invariant; waits(self)", "return self.enabled(self.wait)"),
    "enabled in a local of a constraint": WAIT
    + method("@constraint; calm(self)", "idle = self.enabled(self.wait)", f"return not idle or {SENT} == 0")
    + BREAK_AFTER_SEND,
    "enabled in a branch of a constraint": WAIT
    + method("@constraint; calm(self)", "if self.enabled(self.wait):", f"    return {SENT} == 0", "return True")
    + BREAK_AFTER_SEND,
    "a constraint as a helper": method("@constraint; calm(self)", "return len(self.net) < 2")
    + extra_action(f"self.net.send({PUT})", f"self.net.send({PUT})", "assert self.calm()", "require(False)"),
    "a constraint that calls another": method("@constraint; calm(self)", "return len(self.net) < 9")
    + method("@constraint; other(self)", "return self.sent[self.N[0]] < 9 and len(self.net) < 9 and self.calm()")
    + extra_action(BREAK),
}


@pytest.mark.parametrize("more", FAILING.values(), ids=FAILING)
def test_omitting_a_guard_hides_no_failure(only, load, more):
    only(DEFAULT_NETWORK)
    model = load(counter(BAG, more=more))
    exact = check(model, strategy="exact", **QUICK)
    assert exact.trace is not None
    assert check(model, strategy="auto", **QUICK).exit_code == exact.exit_code


@pytest.mark.parametrize("guarded", ["require(1 // self.sent[a] >= 0)", "self.got[a] = self.sent[a] - 1"])
def test_an_error_that_an_omitted_guard_prevents_is_not_reported(only, load, guarded):
    only(DEFAULT_NETWORK)
    more = extra_action("require(any(m.src == a for m in self.net.of(self.Put)))", guarded)
    result = check(load(counter(more=more)), strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [None])


START = "@init(k=Int(0, 1), n=N); start(self, k, n)"
SPURIOUS_STARTS = {
    "an error in an init": method(START, "require(k == 1 or len(self.net) > 0)", "self.sent[n] = 1 // k"),
    "an error in a constraint": method(START, "self.sent[n] = k")
    + method("@constraint; calm(self)", f"return ({SENT} > 0 or len(self.net) > 0) and 1 // {SENT} >= 0"),
    "a violation in a dropped state": method(START, "require(k == 0 or len(self.net) > 0)", "self.got[n] = k")
    + method("@constraint; calm(self)", f"return {NOTHING_INVENTED}"),
}


@pytest.mark.parametrize("more", SPURIOUS_STARTS.values(), ids=SPURIOUS_STARTS)
def test_a_failure_at_the_start_that_an_omitted_guard_prevents_is_not_reported(only, load, more):
    only(DEFAULT_NETWORK)
    result = check(load(counter(more=more)), strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [None])


def random_relaxed_source(draw):
    is_fifo = draw.random() < 0.5
    removal = "self.net.clear(src=a, dst=b)" if is_fifo else f"self.net.discard({PUT})"
    reads = ["len(self.net) == 1", "not self.net", f"{PUT} in self.net", "self.is_idle(1)", "self.enabled(self.wait)"]
    reads += ["any(m.src == a for m in self.net.of(self.Put))", "1 // (3 - len(self.net)) == 0"]
    others = ["self.sent[a] > 1", "a != b", "self.got[b] < self.sent[a]", "self.sent[a] == 3"]

    def condition(depth):
        if not depth:
            return draw.choice(draw.choice([reads, others]))
        shape = draw.choice(["{} and {}", "{} and {}", "({} or {})", "not ({} and {})", "not ({})"])
        return shape.format(condition(depth - 1), condition(draw.randrange(depth)))

    guard = f"{draw.choice(['require', 'within'])}({condition(draw.randint(1, 2))})"
    effects = ["self.got[b] = self.sent[a]", "self.got[b] = 0", "self.got[b] = 2", "self.got[b] = self.sent[a] - 1"]
    effects += [f"self.net.send({PUT})", f"self.got[b] = 2 if {condition(0)} else 0"]
    lines = [guard, *draw.sample([removal, draw.choice(effects)], draw.randint(1, 2))]
    more = extra_action(*lines) + IS_IDLE + WAIT
    more += "".join(part for part in (CALM, GROWS, GOAL.format("min(self.got.values()) == 2")) if draw.random() < 0.2)
    network = (FIFO if is_fifo else BAG) + draw.choice(["", "", ", loss=True", ", late=1"])
    return counter(network, draw.choice(["m.number", "max(self.got[m.dst], m.number)"]), more=more)


@pytest.mark.parametrize("seed", scaled_range(0, 60))
def test_no_verdict_on_a_relaxed_model_contradicts_the_exact_search(seed, only, load):
    only(DEFAULT_NETWORK)
    assert_agrees_with_exact_search(load(random_relaxed_source(random.Random(seed))))


@pytest.fixture
def exact_search_runs_out_of_memory(monkeypatch):
    check_limits = BreadthFirstSearch._check_limits

    def stop_the_leader(search):
        check_limits(search)
        if search.on_block is not None and search.stats.depth > 4:
            raise MemoryError

    monkeypatch.setattr(BreadthFirstSearch, "_check_limits", stop_the_leader)


@pytest.mark.usefixtures("exact_search_runs_out_of_memory")
def test_a_goal_stays_reached_after_the_exact_search_runs_out_of_memory(load):
    # The shortest witness on the default network receives the second message first.
    result = check(load(counter(more=GOAL.format("max(self.got.values()) == 2"))), strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [DEFAULT_NETWORK, None])


@pytest.mark.usefixtures("exact_search_runs_out_of_memory")
def test_covering_starts_again_once_it_has_all_the_memory(only, load, monkeypatch):
    only(DEFAULT_NETWORK)
    advance = CoveredSpace.advance

    def advance_if_alone(space):
        if space.reserved_bytes:
            raise MemoryError
        return advance(space)

    monkeypatch.setattr(CoveredSpace, "advance", advance_if_alone)
    result = check(load(counter()), strategy="auto", z3_time=None, threads=2)
    assert (result.exit_code, methods(result)) == (Exit.HOLDS, [DEFAULT_NETWORK])


def test_a_lossy_queue_replays_a_run_that_skips_a_message(only, load):
    only(DEFAULT_NETWORK)
    model = load(counter(FIFO + ", loss=True", "self.got[m.dst] or m.number", "max(self.got.values()) != 2"))
    result = check(model, strategy="auto", **QUICK)
    assert methods(result) == [DEFAULT_NETWORK]
    assert [step.action for step in result.trace.steps[-2:]] == ["lose_net", "on_put"]


def test_no_edit_is_advised_that_a_network_with_a_parameter_rejects(only, load):
    only(DEFAULT_NETWORK, SMALLER_SIZE)
    source = counter("duplicates=repeats, capacity=18", "max(self.got[m.dst], m.number)")
    model = load(source.replace("top = Bound(3, minimum=1)", "top = Param(9); repeats = Param(False)"))
    result = check(model, strategy="auto", max_states=2000, **QUICK)
    assert (methods(result), result.advice) == ([DEFAULT_NETWORK], None)


def test_a_violation_that_only_a_smaller_size_has_does_not_count(only, load):
    only(SMALLER_SIZE)
    model = load(counter(invariant=f"{NOTHING_INVENTED} and (self.top == 3 or not any(self.got.values()))"))
    assert check(model, strategy="auto", **QUICK).exit_code == Exit.HOLDS


@pytest.mark.parametrize("options", [{"deadlock": True}, {"properties": ["settles"]}])
def test_no_size_is_reported_for_what_its_search_would_not_check(only, load, options):
    only(SMALLER_SIZE)
    model = load(counter(more="\n    @recoverable\n    def settles(self):\n        return True\n"))
    assert not check(model, strategy="auto", max_states=60, **QUICK, **options).advice.finished


def test_finished_sizes_are_reported_with_commands_that_repeat_them(only, quorate, tmp_path, monkeypatch):
    only(SMALLER_SIZE)
    monkeypatch.setattr(size_advice, "LATE_BOUNDS", ())
    reset = "\n    @action(n=N)\n    def reset(self, n):\n        require(self.got[n] == 3)\n        self.got[n] = 0\n"
    path = tmp_path / "counter.py"
    path.write_text(counter(network=BAG.replace("3", "1"), more=reset + GOAL.format("max(self.got.values()) == 3")))
    options = "--strategy", "auto", "--no-z3", "--max-states", "30", "--format", "json"
    outcome = quorate("check", path, *options)
    assert outcome.code == Exit.INCONCLUSIVE
    [size] = json.loads(outcome.out)["finished_sizes"]
    assert (size["parameters"], size["idle_actions"], size["unreached_goals"]) == ({"top": 2}, ["reset"], ["goal"])
    repeated = json.loads(quorate(*shlex.split(size["command"])[1:], "--format", "json").out)
    assert [item["verdict"] for item in repeated["properties"]] == ["holds within bounds", "vacuous"]


LASSO = """\
from quorate import *


class Lasso(Model):
    top = Bound(3, minimum=2)
    x = Int(0, 3, init=0)
    done = Bool(init=False)

    @action(fair="weak")
    def spin(self):
        self.x = {spin}

    @action(fair="weak")
    def finish(self):
        require({guard})
        self.done = True

    @{kind}
    def finishes(self):
        return {goal}
"""


def lasso(spin="1 - self.x", guard="False", kind="eventually", goal="self.done"):
    return LASSO.format(spin=spin, guard=guard, kind=kind, goal=goal)


@pytest.mark.parametrize("spin", ["1 - self.x", "1"])
def test_a_lasso_of_a_smaller_size_counts_at_the_declared_one(only, load, spin):
    only(SMALLER_SIZE)
    result = check(load(lasso(spin)), strategy="auto", **QUICK)
    assert (result.exit_code, methods(result)) == (Exit.LIVENESS, [SMALLER_SIZE])
    assert result.trace.parameters == {"top": 3}
    assert result.trace.loop is not None


@pytest.mark.parametrize(
    "changes",
    [
        pytest.param({"guard": "self.top == 3"}, id="unfair"),
        pytest.param({"spin": "1", "guard": "self.top == 3"}, id="unfair stuttering"),
        pytest.param({"spin": "(self.x + 1) % self.top", "guard": "self.x == 2", "goal": "self.x == 2"}, id="goal"),
        pytest.param({"spin": "[1, 2, 3 * (self.top == 3), 3][self.x]", "guard": "self.x == 3"}, id="does not close"),
        pytest.param({"goal": "self.top == 3 and self.x == 1"}, id="satisfied"),
    ],
)
def test_a_lasso_that_only_a_smaller_size_has_does_not_count(only, load, changes):
    only(SMALLER_SIZE)
    model = load(lasso(**changes))
    assert check(model(top=2), strategy="exact", **QUICK).exit_code == Exit.LIVENESS
    assert check(model, strategy="auto", **QUICK).exit_code == Exit.HOLDS


def test_advice_lists_late_first_and_names_the_properties_that_it_leaves_out(only, quorate, tmp_path):
    only(SMALLER_SIZE)
    path = tmp_path / "counter.py"
    more = "\n    @recoverable\n    def returns(self):\n        return True\n"
    path.write_text(counter(more=more + "\n    @eventually\n    def starts(self):\n        return True\n"))
    options = "--strategy", "auto", "--no-z3", "--max-states", "50", "--format", "json"
    data = json.loads(quorate("check", path, *options).out)
    size = data["finished_sizes"][0]
    assert (list(size["parameters"]), size["undecided"]) == (["net.late"], ["returns"])
    assert "left out: returns" in data["notes"][-1]
    repeated = json.loads(quorate(*shlex.split(size["command"])[1:], "--format", "json").out)
    assert [item["name"] for item in repeated["properties"]] == ["holds", "starts"]


def random_source(draw):
    form = draw.choice(['order="fifo"', "duplicates=False"])
    keywords = [form, f"capacity={draw.randint(1, 3)}"]
    keywords += ["loss=True"] * draw.randint(0, 1) + ['when_full="prune"'] * (draw.random() < 0.8)
    drop = "self.net.clear(src=a, dst=b)" if "fifo" in form else "self.net.discard(self.Put(src=a, dst=b, number=1))"
    extras = [
        GROWS,
        GOAL.format(draw.choice(["min(self.got.values()) == 2", "max(self.got.values()) > max(self.sent.values())"])),
        f"\n    @action(a=N, b=N)\n    def drop(self, a, b):\n        {drop}\n",
        "\n    @action(n=N)\n    def rest(self, n):\n        require(len(self.net) == 0)\n        self.got[n] = 3\n",
        "\n    @action(n=N)\n    def go(self, n):\n        require(self.sent[n]==self.top)\n        self.got[n] = 0\n",
        "\n    @eventually_always\n    def settles(self):\n        return min(self.got.values()) == 0\n",
        "\n    @always_eventually\n    def catches_up(self):\n        return sum(self.got.values()) >= self.top - 2\n",
        "\n    @constraint\n    def calm(self):\n        return sum(self.got.values()) < 4\n",
    ]
    updates = [
        "m.number",
        "max(self.got[m.dst], m.number)",
        "min(self.got[m.dst] + 1, self.top)",
        "self.got[m.dst] + 1",
    ]
    invariants = [NOTHING_INVENTED] * 3 + ["sum(self.got.values()) < 2 * self.top", "len(self.net) < 3", "self.top > 1"]
    more = "".join(extra for extra in extras if draw.random() < 0.2)
    return counter(", ".join(keywords), draw.choice(updates), draw.choice(invariants), more)


@pytest.mark.parametrize("seed", scaled_range(0, 400))
def test_no_verdict_contradicts_the_exact_search(seed, only, tmp_path):
    only(DEFAULT_NETWORK, SMALLER_SIZE)
    draw = random.Random(seed)
    path = tmp_path / "random_model.py"
    path.write_text(random_source(draw))
    faults = draw.choice([None, None, FaultBudgets(crash=1), FaultBudgets(partition=1)])
    assert_agrees_with_exact_search(load_with_faults(str(path), faults)())


def assert_agrees_with_exact_search(model):
    auto = check(model, strategy="auto", **QUICK)
    exact = check(model, strategy="exact", **QUICK)
    # Of several failures, another may come first.
    assert auto.exit_code == exact.exit_code or (auto.trace is not None and exact.trace is not None)
    for item in auto.properties:
        if item.kind != "fault" and not isinstance(item.verdict, Inconclusive):
            alone = check(model, properties=[item.name], strategy="exact", **QUICK).properties[item.name].verdict
            assert isinstance(alone, Inconclusive) or isinstance(alone, Violated) == isinstance(item.verdict, Violated)
