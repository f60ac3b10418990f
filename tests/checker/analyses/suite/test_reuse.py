"""A run that reuses results gives the answer, claims and counts of a fresh one."""

import json
import random
from pathlib import Path

import pytest
from sample_sizes import scaled

from quorate import run_suite
from quorate.analyses.prove.workers import SolverProcessPool
from quorate.analyses.suite.run import SuiteObserver
from quorate.data.errors import Exit
from quorate.host import result_folder

MODEL = """
from pathlib import Path
from quorate import *

LIMIT = int(Path("limit.txt").read_text())

class Lock(Model):
    clients = Param(2, minimum=1)
    resets = Param(False)
    Client = Node(clients)
    holders = Set(Client, init=set())
    is_used = Bool(init=False)
    rounds = Int(0, 3, init=0)

    @action(c=Client, fair="weak")
    def acquire(self, c):
        require(len(self.holders) == 0)
        self.holders.add(c)
        self.is_used = True

    @action(c=Client)
    def release(self, c):
        require(c in self.holders and self.rounds < LIMIT)
        self.holders.discard(c)
        self.rounds += 1

    @action
    def reset(self):
        require(self.resets)
        if self.rounds > 0:
            self.rounds = 0

    @invariant
    def exclusive(self):
        return all(a == b for a in self.holders for b in self.holders)

    @invariant
    def few(self):
        return self.rounds < 3

    def is_held(self):
        return len(self.holders) > 0

    is_granted = eventually(is_held)
"""
SEARCHES = '[[check]]\nmodel = "lock.py"\nparameters = { resets = [false, true] }\n'
WALKS = '[[check]]\nmodel = "lock.py"\nengine = "simulate"\nwalks = 20\nmax_depth = 20\nseed = 1\n'
PROOF = '[[check]]\nmodel = "lock.py"\nengine = "prove"\nparameters = { clients = "any" }\n'
EDITS = {
    "comment": ("lock.py", "class Lock(Model):", "# A lock.\n\nclass Lock(Model):  # of clients"),
    "optional feature": ("lock.py", "if self.rounds > 0", "if self.rounds > 1"),
    "guard": ("lock.py", "len(self.holders) == 0", "c not in self.holders"),
    "spacing": ("lock.py", "require(self.resets)", "require(self. resets)"),
    "initial value": ("lock.py", "3, init=0", "3, init=3"),
    "fairness": ("lock.py", 'fair="weak"', "fair=None"),
    "formula": ("lock.py", "= eventually(", "= always_eventually("),
    "property": ("lock.py", "self.rounds < 3", "self.rounds < 2"),
    "unread write": ("lock.py", "self.is_used = True", "self.is_used = self.rounds > 0"),
    "data file": ("limit.txt", "2", "3"),
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").write_text(MODEL)
    Path("limit.txt").write_text("2")
    Path("quorate.toml").write_text(SEARCHES)


def toggle(edit):
    file, old, new = EDITS[edit]
    text = Path(file).read_text()
    assert old in text or new in text
    Path(file).write_text(text.replace(new, old) if new in text else text.replace(old, new))
    # A process loads a model again only if its source has changed.
    Path("lock.py").write_text(Path("lock.py").read_text() + "\n")


def run(**options):
    return run_suite("quorate.toml", workers=1, **options)


def reused(result):
    return [outcome.is_reused for outcome in result.outcomes]


def run_warm_and_fresh():
    warm = run()
    fresh = run(fresh=True)
    assert not any(reused(fresh))
    assert (warm.answer, warm.exit_code, warm.notes) == (fresh.answer, fresh.exit_code, fresh.notes)
    for ours, theirs in zip(warm.outcomes, fresh.outcomes, strict=True):
        assert (ours.verdict, ours.claims, ours.counts) == (theirs.verdict, theirs.claims, theirs.counts)
    return warm


@pytest.mark.slow_after_first
@pytest.mark.parametrize("edit", EDITS)
def test_only_the_checks_that_an_edit_cannot_affect_are_reused(edit):
    run().assert_verified()
    toggle(edit)
    expected = {"comment": [True, True], "optional feature": [True, False]}.get(edit, [False, False])
    assert reused(run_warm_and_fresh()) == expected


@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=pytest.mark.full if seed else pytest.mark.slow) for seed in range(scaled(60))]
)
def test_a_sequence_of_edits_gets_the_results_of_fresh_runs(seed):
    Path("quorate.toml").write_text(SEARCHES + WALKS + PROOF)
    run(update=True).assert_verified()
    for edit in random.Random(seed).choices(list(EDITS), k=6):
        toggle(edit)
        if run_warm_and_fresh().answer != "verified":
            toggle(edit)
            assert all(reused(run()))


@pytest.mark.slow
def test_a_proof_repeats_only_the_obligations_of_the_edited_action(monkeypatch):
    Path("quorate.toml").write_text(PROOF)
    run().assert_verified()
    asked = []
    answers = SolverProcessPool.answers

    def record(pool, queries, stopped):
        asked.extend(queries)
        return answers(pool, queries, stopped)

    monkeypatch.setattr(SolverProcessPool, "answers", record)
    toggle("unread write")
    run().assert_verified()
    assert {query.action for query in asked} == {0}


COUNTER = """
from quorate import *

@invariant
def at_most_50(m):
    return m.x <= 50

@invariant
def below_51(m):
    return m.x < 51

class Counter(Model):
    clients = Param(3, minimum=1)
    x = Int(0, clients, init=0)

    @action
    def count(self):
        require(self.x < self.clients)
        self.x += 1
"""


@pytest.mark.slow
@pytest.mark.never_sampled
def test_two_false_invariants_do_not_prove_each_other_after_they_are_swapped():
    Path("quorate.toml").write_text(PROOF + 'verdict = "inconclusive"')
    for order in ("at_most_50, below_51", "below_51, at_most_50") * 2:
        Path("lock.py").write_text(f"{COUNTER}    properties = [{order}]\n")
        assert run().outcomes[0].verdict == "inconclusive"


def test_a_filter_that_reads_the_environment_is_never_reused(monkeypatch):
    source = MODEL.replace(', fair="weak"', "").replace("LIMIT =", "import os\nLIMIT =")
    Path("lock.py").write_text(
        source + '    fairness = [weak(acquire, where=lambda m, c: os.environ["FAIR"] == "1")]\n'
    )
    for value, answer in [("1", "verified"), ("0", "broken")]:
        monkeypatch.setenv("FAIR", value)
        assert run().answer == answer


def test_an_unchanged_model_is_not_even_compiled(monkeypatch):
    run()
    toggle("comment")
    monkeypatch.delattr("quorate.analyses.suite.runner.run_on_build")
    assert all(reused(run()))


def test_a_cache_inside_the_project_supplies_no_result(monkeypatch):
    monkeypatch.setattr("quorate.host.result_folder.default_cache_dir", lambda: Path("cache"))
    run()
    assert not any(reused(run()))


@pytest.mark.parametrize("case", ["no home", "submodule"])
def test_no_project_around_a_source_can_hold_the_cache(monkeypatch, case):
    Path(".git").mkdir(exist_ok=True)
    Path("inner").mkdir()
    if case == "submodule":
        Path("inner/.git").touch()
    else:
        monkeypatch.setattr("os.path.expanduser", lambda path: path)
    monkeypatch.setattr(result_folder, "default_cache_dir", lambda: Path("cache"))
    monkeypatch.setattr(result_folder, "ResultStore", lambda folder, _: folder)
    assert result_folder.open_results([Path("inner/m.py")], is_fresh=False) is None


class Order(SuiteObserver, list):
    def on_finished(self, outcome):
        self.append(outcome.check.name)


@pytest.mark.slow
def test_walks_run_first_and_then_the_checks_that_failed(quorate):
    Path("quorate.toml").write_text(SEARCHES + WALKS)
    Path("lock.py").write_text(MODEL.replace("self.rounds = 0", "self.rounds = 3"))
    order = Order()
    run(observer=order)
    assert order[0].startswith("simulate")
    toggle("unread write")
    report = json.loads(quorate("test", "-x", "--workers=1", "--format", "json").out)
    assert [check["verdict"] for check in report["checks"]] == ["not run", "violated", "not run"]
    assert (report["answer"], report["exit_code"]) == ("broken", Exit.SAFETY)


def test_the_first_counterexample_is_printed_before_the_next_check_starts(quorate, monkeypatch):
    toggle("guard")
    monkeypatch.setattr("quorate_reports.commands.suite.progress.SuiteProgress.on_progress", mark_start)
    _, first, second = quorate("test", "--workers=1").out.split("START")
    assert "acquire(c2)" in first
    assert "acquire(c2)" not in second
    assert "violated: exclusive" in second


def mark_start(observer, name, progress):
    if progress is None:
        observer.failures.page.line("START")


TWO_COUNTS = """
from pathlib import Path
from quorate import *

class Counter(Model):
    on = Param(False)
    nodes = Param(2, minimum=1)
    Server = Node(nodes)
    x = Int(0, 3, init=0)
    y = Int(0, 3, init=0)

    @action
    def count(self):
        require(self.x < 2)
        self.x += 1
"""
SMALL = "    @invariant\n    def small(self):\n        return self.x < 3\n"


def write_counter(members, options=""):
    Path("counter.py").write_text(TWO_COUNTS + members)
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "counter.py"\n{options}')


def test_switched_off_code_that_widens_a_cone_of_influence_prevents_reuse():
    actions = """
    @action
    def overflow(self):
        self.y += 1

    @action
    def off(self):
        require(self.on)
        self.x = """
    write_counter(f"{SMALL}{actions}0", "reduce = true")
    run().assert_verified()
    write_counter(f"{SMALL}{actions}self.y", "reduce = true")
    assert run_warm_and_fresh().exit_code == Exit.MODEL_FAULT


def test_a_class_from_an_executed_file_is_part_of_the_question():
    settings = 'names = {}\nexec(Path("settings.cfg").read_text(), names)\nConfig = names["Config"]\n'
    for limit, code in ((3, Exit.HOLDS), (2, Exit.SAFETY)):
        Path("settings.cfg").write_text(f"class Config:\n    LIMIT = {limit}\n")
        write_counter(SMALL.replace("3", "Config.LIMIT") + settings + "\n" * limit)
        assert run().exit_code == code


def test_history_before_a_false_guard_is_still_checked_for_effects():
    members = """
    h = History(Int(0, 3, init=0))

    @property
    def checked(self):
        assert self.x < 2
        return self.x

    @action
    def off(self):
        self.h = self.checked
        require(self.on)
"""
    write_counter(SMALL + members)
    assert "Q508" in run().outcomes[0].error


@pytest.mark.slow
def test_a_new_invariant_can_free_a_reused_proof_of_a_constraint():
    members = """
    @action
    def copy(self):
        self.y = self.x + 1

    @invariant
    def follows(self):
        return self.x > 0 or self.y <= 1

    @constraint
    def bounded(self):
        return self.x < 3
"""
    proof = 'engine = "prove"\nparameters = { nodes = "any" }'
    write_counter(members, proof)
    assert run().outcomes[0].claims[0].scope.bounds
    write_counter(members + SMALL, proof)
    assert not run_warm_and_fresh().outcomes[0].claims[0].scope.bounds


def test_fail_fast_does_not_take_a_skipped_sweep_for_removed():
    write_counter(SMALL, SEARCHES)
    run(update=True).assert_verified()
    write_counter(SMALL.replace("3", "2"), SEARCHES)
    assert run().answer == "broken"
    Path("lock.py").write_text("(")
    assert run(fail_fast=True).lost_claims == ()
