"""Ctrl-C and time limits end every phase, and a result names the steps that were cut short."""

import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate import Bool, Int, Map, Model, Node, action, check, eventually, init, invariant, prove, require, run_suite
from quorate.analyses.prove import session
from quorate.analyses.suite import runner, stages
from quorate.analyses.suite.run import SuiteObserver
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, StoppedError
from quorate.execution.trace_building import participants
from quorate.host import interrupt, pool
from quorate.host.deadline import Deadline
from quorate.host.interrupt import (
    AbortableStep,
    DeferredInterrupt,
    abort_if_overdue,
    call_abortably,
    forbid_abort,
    is_in_native_call,
)
from quorate.language.runtime.interpreter import Interpreter
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.graph import TransitionGraph
from quorate.search.liveness.liveness import LivenessChecker
from quorate.search.symmetry import reduction
from quorate.search.verdicts import CheckResultBuilder
from quorate_reports.cli import app
from quorate_reports.commands.check.next_commands import MAX_EXAMPLE_CHOICES, _example_first_step
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.formats.proof_json import proof_result_to_data
from quorate_reports.text.trace import FALSE_PREFIX, trace_to_text

FLIP = """
from quorate import Bool, Int, Map, Model, Node, action, check, eventually, init, invariant, prove, require, run_suite

class Flip(Model):
    x = Int(0, 3, init={start})

    @action()
    def flip(self):
        self.x = (self.x + 2) % 4

    @invariant
    def never_three(self):
        return self.x != 3
"""


class Wide(Model):
    x = Int(0, 999, init=0)

    @action(value=Int(0, 999))
    def put(self, value):
        self.x = value

    @invariant
    def natural(self):
        return self.x >= 0


@pytest.fixture(autouse=True)
def without_grace(monkeypatch):
    monkeypatch.setattr(interrupt, "GRACE_SECONDS", 0)
    monkeypatch.setattr(pool, "GRACE_SECONDS", 0)


def test_a_phase_never_outlasts_its_parent():
    now = [0.0]
    total = Deadline(10, clock=lambda: now[0])
    phases = total.within(2), total.share(0.5), total.within(99)
    now[0] = 5
    assert [phase.is_over() for phase in phases] == [True, True, False]
    assert phases[2].seconds_left == 5
    assert Deadline().share(0.5).remaining is None
    assert Deadline(interrupted=lambda: True).within(99).is_over()


def test_ctrl_c_aborts_a_compilation():
    with DeferredInterrupt(may_abort=True):
        signal.raise_signal(signal.SIGINT)
        with pytest.raises(KeyboardInterrupt):
            ModelBuild(Wide()).system()


def test_a_phase_that_has_noticed_ctrl_c_can_still_compile():
    with DeferredInterrupt(may_abort=True) as interrupted:
        signal.raise_signal(signal.SIGINT)
        assert interrupted()
        assert ModelBuild(Wide()).system().actions


def test_ctrl_c_abandons_a_native_call():
    release = threading.Event()
    with DeferredInterrupt(may_abort=True):
        assert call_abortably(lambda: 7) == 7
        with pytest.raises(ZeroDivisionError):
            call_abortably(lambda: 1 // 0)
        signal.raise_signal(signal.SIGINT)
        with pytest.raises(KeyboardInterrupt):
            call_abortably(release.wait)
    assert is_in_native_call()
    [thread] = (thread for thread in threading.enumerate() if thread.name == interrupt.NATIVE_THREAD)
    release.set()
    thread.join()


@pytest.mark.slow
def test_a_job_that_ignores_the_interrupt_is_killed():
    def work(job, interrupted, report):
        report("started")
        threading.Event().wait()

    started = []
    results = pool.run_jobs(work, ["job"], 1, lambda: bool(started), lambda *progress: started.append(progress))
    assert list(results) == [("job", None)]


def test_an_interrupted_check_names_the_steps_that_it_omits(tmp_path):
    result = check(Wide, z3_time=60, interrupted=lambda: True, cache_dir=tmp_path)
    assert result.cut_short == ("the background proofs", "the vacuity check")
    assert "Cut short: the background proofs and the vacuity check" in str(result)


def test_the_hint_after_a_stopped_search_tries_few_steps(monkeypatch):
    attempts = []
    monkeypatch.setattr(Interpreter, "run_action", lambda *arguments: attempts.append(arguments))
    assert _example_first_step(Wide(), has_states=True) == "put"
    assert len(attempts) == MAX_EXAMPLE_CHOICES


def test_ctrl_c_after_a_search_does_not_discard_its_result():
    with DeferredInterrupt(may_abort=True) as interrupted:
        check(Wide, max_depth=1, interrupted=interrupted)
        signal.raise_signal(signal.SIGINT)
        assert ModelBuild(Wide()).system().actions


class Idle(Model):
    x = Int(0, 3, init=...)

    @init(value=Int(0, 1))
    def start(self, value):
        self.x = value

    @action()
    def stay(self):
        self.x = self.x

    @invariant
    def small(self):
        return self.x < 2


@pytest.mark.slow
def test_a_vacuous_proof_does_not_pass_if_its_vacuity_check_is_cut_short(monkeypatch):
    assert prove(Idle, workers=1, generalize=False).exit_code == Exit.VACUOUS
    original = session._vacuity_reason
    monkeypatch.setattr(session, "_vacuity_reason", lambda model, states, _: original(model, states, lambda: True))
    result = prove(Idle, workers=1, generalize=False)
    assert result.exit_code == Exit.INCONCLUSIVE
    assert "vacuity check" in str(result)


@pytest.mark.slow
@pytest.mark.never_sampled
def test_an_interrupted_run_writes_no_baseline(tmp_path, monkeypatch):
    finished = []
    monkeypatch.setattr(SuiteObserver, "on_checks_done", lambda observer: finished.append(observer))
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "two-phase-commit"\n')
    with pytest.raises(StoppedError):
        run_suite(tmp_path, update=True, workers=1, interrupted=lambda: bool(finished))
    assert not (tmp_path / "quorate.lock").exists()


def press_ctrl_c_before(monkeypatch, owner, name):
    original = getattr(owner, name)

    def interrupted_call(*arguments, **keywords):
        signal.raise_signal(signal.SIGINT)
        return original(*arguments, **keywords)

    monkeypatch.setattr(owner, name, interrupted_call)


def test_an_abortable_step_ends_even_if_it_has_noticed_ctrl_c():
    events = []
    with DeferredInterrupt(may_abort=True) as interrupted:
        with AbortableStep(interrupted, lambda: events.append("aborted")):
            signal.raise_signal(signal.SIGINT)
            assert interrupted()
            ModelBuild(Wide()).system()
            events.append("finished")
        assert ModelBuild(Wide()).system().actions
    assert events == ["aborted"]


def test_an_abortable_step_passes_on_a_second_ctrl_c():
    with DeferredInterrupt(may_abort=True) as interrupted:
        signal.raise_signal(signal.SIGINT)
        with pytest.raises(KeyboardInterrupt), AbortableStep(interrupted):
            signal.raise_signal(signal.SIGINT)


@pytest.mark.slow
@pytest.mark.parametrize(("start", "code"), [(0, Exit.INCONCLUSIVE), (1, Exit.SAFETY)])
def test_only_a_counterexample_is_reported_without_its_fingerprints(tmp_path, monkeypatch, start, code):
    (tmp_path / "flip.py").write_text(FLIP.format(start=start))
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "flip.py"\n')
    press_ctrl_c_before(monkeypatch, runner, "with_claims")
    with DeferredInterrupt(may_abort=True) as interrupted:
        result = run_suite(tmp_path, workers=1, interrupted=interrupted)
    assert result.exit_code == code
    assert not result.outcomes[0].claims


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("owner", "function", "step"),
    [
        (stages.BoundAdviser, "advise", "the search with larger bounds"),
        (stages.BugHunter, "find_bugs", "the hunt for a bug"),
        (stages, "describe_changes", "the comparison with the previous version"),
        (stages, "find_vacuous_invariants", "the vacuity check"),
    ],
)
def test_a_suite_keeps_its_outcomes_and_names_the_interrupted_step(tmp_path, monkeypatch, owner, function, step):
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "two-phase-commit"\n')
    monkeypatch.setattr(owner, function, lambda *arguments: ModelBuild(Wide()).system())
    press_ctrl_c_before(monkeypatch, owner, function)
    with DeferredInterrupt(may_abort=True) as interrupted:
        result = run_suite(tmp_path, workers=1, interrupted=interrupted)
    assert [outcome.exit_code for outcome in result.outcomes] == [Exit.HOLDS]
    assert result.notes.count(f"{step} was cut short") == 1


class Overflowing(Model):
    x = Int(0, 3, init=1)

    @action()
    def increase(self):
        self.x += 1

    @invariant
    def positive(self):
        return self.x > 0


@pytest.mark.slow
def test_a_proof_says_that_it_did_not_search_for_a_failing_step(monkeypatch):
    assert prove(Overflowing, workers=1, generalize=False).exit_code != Exit.HOLDS
    press_ctrl_c_before(monkeypatch, session, "find_step_failure")
    result = prove(Overflowing, workers=1, generalize=False)
    assert result.possible_failures
    assert proof_result_to_data(result, reproduce="")["cut_short"] == ["the search for a failing step"]
    assert "Cut short: the search for a failing step" in str(result)


@pytest.mark.slow
def test_such_a_proof_does_not_verify_a_suite(tmp_path, monkeypatch):
    (tmp_path / "flip.py").write_text(FLIP.format(start=0).replace(" % 4", "").replace("!= 3", "% 2 == 0"))
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "flip.py"\nengine = "prove"\n')
    press_ctrl_c_before(monkeypatch, session, "find_step_failure")
    result = run_suite(tmp_path, workers=1)
    assert result.exit_code == Exit.INCONCLUSIVE
    assert "inconclusive" in result.outcomes[0].problems[0]
    assert "Verified" not in str(result)


@pytest.mark.slow
def test_a_simulation_keeps_the_counterexample_that_it_has_found(tmp_path, monkeypatch):
    (tmp_path / "flip.py").write_text(FLIP.format(start=1))
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "flip.py"\nengine = "simulate"\nwalks = 10\n')
    press_ctrl_c_before(monkeypatch, CheckResultBuilder, "build")
    with DeferredInterrupt(may_abort=True) as interrupted:
        assert run_suite(tmp_path, workers=1, interrupted=interrupted).exit_code == Exit.SAFETY


def test_a_result_is_protected_until_the_end_of_its_step():
    events = []
    with DeferredInterrupt(may_abort=True), AbortableStep(on_abort=lambda: events.append("outer aborted")):
        forbid_abort()
        signal.raise_signal(signal.SIGINT)
        with AbortableStep(on_abort=lambda: events.append("inner aborted")):
            abort_if_overdue()
        abort_if_overdue()
    assert events == ["inner aborted"]


def test_a_library_call_is_never_aborted():
    with DeferredInterrupt(), AbortableStep(on_abort=pytest.fail):
        signal.raise_signal(signal.SIGINT)
        assert ModelBuild(Wide()).system().actions


def test_any_thread_skips_dispensable_work_after_ctrl_c():
    with DeferredInterrupt(may_abort=True), ThreadPoolExecutor() as threads:
        assert threads.submit(interrupt.call_unless_interrupted, lambda: 7).result() == 7
        signal.raise_signal(signal.SIGINT)
        assert threads.submit(interrupt.call_unless_interrupted, lambda: 7).result() is None


@pytest.mark.slow
def test_ctrl_c_ends_the_drawing_of_expected_counterexamples(tmp_path, monkeypatch, capsys):
    (tmp_path / "flip.py").write_text(FLIP.format(start=1))
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "flip.py"\nverdict = "violated"\n')
    monkeypatch.chdir(tmp_path)
    press_ctrl_c_before(monkeypatch, SuiteTextWriter, "write")
    with DeferredInterrupt(may_abort=True) as interrupted:
        app.run(["test", "--workers", "1"], interrupted)
    output = capsys.readouterr().out
    assert "1 check as expected" in output
    assert "the HTML report was cut short" in output
    assert not list(tmp_path.rglob("*.svg"))


class Relay(Model):
    """Nothing is fair, so the last node may never get ready."""

    Peer = Node(3)
    ready = Map(Peer, Bool, init=False)

    @action(peer=Peer)
    def prepare(self, peer):
        require(not self.ready[peer])
        self.ready[peer] = True

    @eventually
    def all_ready(self):
        return all(self.ready[peer] for peer in self.Peer)


@pytest.fixture(params=[False, True])
def symmetry(request, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    return request.param


@pytest.mark.slow
def test_the_search_for_fair_cycles_stops_at_its_first_poll(monkeypatch, symmetry):
    press_ctrl_c_before(monkeypatch, FairCycleQuery, "find_fair_states")
    monkeypatch.setattr(TransitionGraph, "find_sccs", lambda *_: pytest.fail("the search went on"))
    result = check(Relay, symmetry=symmetry)
    assert result.verdict.cause == "interrupted"
    assert result.states.distinct == 8
    assert not symmetry or result.symmetry.kept == 4


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("may_abort", [False, True])
def test_ctrl_c_during_the_advice_on_fairness_keeps_the_violation(monkeypatch, symmetry, may_abort):
    """On a quotient graph, the interrupt used to replace the counterexample with an inconclusive verdict."""
    assert check(Relay, symmetry=symmetry).verdict.trace.fairness_notes
    press_ctrl_c_before(monkeypatch, LivenessChecker, "_fairness_hints")
    with DeferredInterrupt(may_abort=may_abort) as interrupted:
        trace = check(Relay, symmetry=symmetry, interrupted=interrupted).verdict.trace
    assert trace.reasons[-1] == "no advice on fairness: interrupted"
    assert not trace.fairness_notes


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("phase", ["with_explanation", "blocked_steps"])
def test_ctrl_c_ends_an_explanation_and_keeps_the_counterexample(monkeypatch, phase):
    complete = check(Relay).verdict.trace
    press_ctrl_c_before(monkeypatch, participants, phase)
    with DeferredInterrupt(may_abort=True) as interrupted:
        trace = check(Relay, interrupted=interrupted).verdict.trace
    assert trace.reasons[0] == "no explanation: interrupted"
    assert FALSE_PREFIX not in trace_to_text(trace)
    assert (trace.property, trace.steps, trace.loop) == (complete.property, complete.steps, complete.loop)
