"""Random search for a failing schedule, followed by shrinking and a check that the failure is reproducible."""

import gc
import inspect
import io
import logging
import os
import sys
import traceback
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import NothingCheckedError, QuorateError, UsageError, join_names
from quorate.extensions.conformance.adapter import Adapter
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.monitored_run import NO_STEP_HINT, NO_STEP_MESSAGE, attach_monitor
from quorate.extensions.conformance.simulation.choice_sequence import (
    DELAYS,
    ChoiceSequence,
    Schedule,
    shrink,
    simple_schedules,
)
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.event_loop import MAX_CALLBACKS
from quorate.extensions.conformance.simulation.failure_report import (
    EMPTY_SCHEDULE,
    annotate_failure,
    describe_modules,
    describe_trigger,
    format_schedule,
    parse_schedule,
)
from quorate.extensions.conformance.simulation.nondeterminism_diagnosis import (
    UnorderedSetDetector,
    changed_globals,
    snapshot_globals,
)
from quorate.extensions.conformance.simulation.preemption_pool import PreemptionPool
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR, RunningTest
from quorate.extensions.conformance.simulation.run import run
from quorate.extensions.conformance.simulation.run_statistics import RunStatistics
from quorate.extensions.conformance.simulation.switch_points import is_in_packages
from quorate.extensions.conformance.simulation.threads.scheduler import NO_PREEMPTION, TIME_LIMIT, NeverEnds
from quorate.host import shell
from quorate.language.model import as_model_instance

MAX_SHRINK_RUNS = 400
"""Shrinking stops after this many runs, or earlier if the runs are long."""
REPLAY_CALLBACK_BUDGET = 2_000
"""The number of unperturbed callbacks after which a replay of a nonterminating run counts as nonterminating."""
MAX_REPLAYS = 5
"""The number of replays that confirm that a failure is deterministic. A very long run is replayed only once."""
UNPERTURBED = Schedule()


@dataclass(frozen=True)
class SimulatedRunResult:
    """The result of one run: its failure, if any, its choices, its conformance monitor and its callback count."""

    failure: BaseException | None
    choices: ChoiceSequence
    monitor: RuntimeMonitor | None
    callbacks: int

    @property
    def steps(self) -> int:
        return 0 if self.monitor is None else self.monitor.event_count

    @property
    def event_counts(self) -> tuple[int, int]:
        """The number of choice points and the number of reported steps."""
        return len(self.choices.values), self.steps

    def fails_like(self, other: SimulatedRunResult) -> bool:
        """Return whether both runs ended with the same exception type."""
        return type(self.failure) is type(other.failure)


class ScheduleSearch:
    """A randomized search for a schedule under which a test scenario fails."""

    def __init__(
        self,
        adapter: type[Adapter] | None,
        scenario: Callable[[], Any],
        test: RunningTest,
        max_delay: float = DELAYS[-1],
        time_limit: float = TIME_LIMIT,
        faults: Collection[str] = (),
        after_run: Callable[[], None] = lambda: None,
        packages: Collection[str] = (),
    ) -> None:
        self.adapter, self.scenario, self.test = adapter, scenario, test
        self.after_run = after_run
        self.max_delay, self.time_limit, self.faults = max_delay, time_limit, faults
        self.is_async = inspect.iscoroutinefunction(scenario)
        self.choice_points, self.pool = 0, PreemptionPool(packages)
        self.first_result: SimulatedRunResult | None = None
        self._unconfirmed: tuple[SimulatedRunResult, str, bool] | None = None
        """A failing run that is still being analyzed, its origin, and whether it was the first run of the process."""
        self.clock = VirtualClock()
        self.dfa = None if adapter is None else MonitorAutomaton(as_model_instance(adapter.model), adapter.hidden)
        self.statistics = RunStatistics() if test.wants_receipt and adapter is not None else None

    def find_failure(self, runs: int, seed: object, repatch: Callable[[], None] = lambda: None) -> BaseException | None:
        """Try `runs` schedules, or replay the one in the environment. Return the exception to raise, or None.

        `repatch` installs the virtual clock in modules that the first run imports.
        """
        replay = os.environ.get(REPLAY_VAR)
        if replay is not None:
            return self.replay(replay, repatch)
        steps = 0
        for i in range(runs):
            with suppress_output():
                result, is_first = (
                    (self.run_random(f"{seed}/{i}"), False) if i else self.run_first(UNPERTURBED, repatch)
                )
            steps += result.steps
            self.first_result = self.first_result or result
            self.choice_points = self.choice_points or len(result.choices.values)
            if result.failure is not None:
                return self.explain_failure(result, f"run {i + 1} of {runs}, seed {seed}", is_first=is_first)
        if not steps and self.adapter is not None:
            return NothingCheckedError(NO_STEP_MESSAGE, hint=NO_STEP_HINT)
        for package in () if self.pool.obstacles else self.pool.index.packages:
            if not any(is_in_packages(module, [package]) for module in self.pool.reached_modules):
                hint = "name packages as they are imported; only Python code that runs after a thread starts counts"
                return NothingCheckedError(f"preempt names {package!r}, but no thread ran its code", hint=hint)
        return None

    def replay(self, encoded: str, repatch: Callable[[], None]) -> BaseException | None:
        """Run the schedules in `encoded`, and report the last one. The others only warm up the process."""
        *warmups, schedule = map(parse_schedule, encoded.split("/"))
        if schedule.preemptions and not warmups:
            # The search never preempts in a cold process, where a cache miss can pass the same location.
            warmups = [UNPERTURBED]
        for warmup in warmups:
            with suppress_output():
                self.run_first(warmup, repatch)
        result, _ = self.run_first(schedule, repatch)
        if result.choices.has_obsolete_preemption:
            hint = f"run the test without {REPLAY_VAR} to get a new replay command"
            raise UsageError(f"{REPLAY_VAR}={encoded} has a preemption in the format of an earlier release", hint=hint)
        missed = [preemption for preemption in schedule.preemptions if preemption not in result.choices.preemptions]
        if missed and result.failure is None:
            message = f"the replay never reached {format_schedule(Schedule((), missed))}, so its pass proves nothing"
            return NothingCheckedError(message, hint=f"if the code has changed, run the test without {REPLAY_VAR}")
        return self.report_failure(result, describe_trigger(result.choices.descriptions, f"from {REPLAY_VAR}"))

    def run_random(self, seed: str) -> SimulatedRunResult:
        preemptions, has_delays = self.pool.draw(seed)
        return self.run(Schedule((), preemptions), seed if has_delays else None)

    def run_first(self, schedule: Schedule, repatch: Callable[[], None]) -> tuple[SimulatedRunResult, bool]:
        """Run `schedule`. Repeat the run if it imported modules, since those saw the real clock.

        Return the last result and a flag, which is False if the run was repeated after passing.
        """
        loaded = len(sys.modules)
        result = self.run(schedule)
        if len(sys.modules) == loaded or isinstance(result.failure, QuorateError):
            return result, True
        repatch()
        if result.failure is not None:
            self._unconfirmed = result, "first run", True
        rerun = self.run(schedule)
        self._unconfirmed = None
        return rerun, result.failure is not None

    def run(
        self,
        schedule: Schedule = UNPERTURBED,
        seed: str | None = None,
        *,
        detector: UnorderedSetDetector | None = None,
        callback_budget: int | None = None,
    ) -> SimulatedRunResult:
        """Run the test once under one schedule. `detector` is called at every choice point."""
        choices = ChoiceSequence(
            schedule.choices,
            seed,
            max_delay=self.max_delay,
            choice_points=self.choice_points,
            preemptions=schedule.preemptions,
            pool=self.pool,
            on_choice=self.statistics.record_choice if detector is None and self.statistics is not None else detector,
        )
        monitor = None if self.dfa is None else RuntimeMonitor(self.dfa)
        with self._check_steps(monitor) as raise_if_failed, self._defer_collection():
            try:
                failure, callbacks = run(
                    self.scenario,
                    choices,
                    self.clock,
                    raise_if_failed,
                    self.faults,
                    self.time_limit,
                    callback_budget,
                    is_async=self.is_async,
                )
            finally:
                self.after_run()
        if self.statistics is not None:
            self.statistics.end_run([*choices.values, *choices.preemptions])
        return SimulatedRunResult(failure, choices, monitor, callbacks)

    @contextmanager
    def _check_steps(self, monitor: RuntimeMonitor | None) -> Iterator[Callable[[], None]]:
        """Send reported steps to `monitor`, if any. Yield a function that raises the first violation."""
        if self.adapter is None or monitor is None:
            yield lambda: None
            return
        with attach_monitor(self.adapter(), monitor, NO_PREEMPTION) as listener:
            listener.on_action = None if self.statistics is None else self.statistics.record_step
            yield listener.raise_if_failed

    @contextmanager
    def _defer_collection(self) -> Iterator[None]:
        """Collect cyclic garbage only between runs, so that finalizers and weak references do not affect a run."""
        was_enabled = gc.isenabled()
        gc.disable()
        try:
            yield
        finally:
            if was_enabled:
                if self.pool.reached_modules:
                    gc.collect(1)
                gc.enable()

    # -- failure analysis

    def explain_failure(self, result: SimulatedRunResult, origin: str, *, is_first: bool) -> BaseException | None:
        """Shrink and report a failure, or explain why it is not reproducible."""
        if isinstance(result.failure, QuorateError):
            return self.report_failure(result, "")
        self._unconfirmed = result, origin, is_first
        if self.test.is_killed_on_timeout:
            # Nothing can be reported after such a timeout, but it prints the output that was captured before.
            summary = "".join(traceback.format_exception_only(result.failure)).strip()
            command = self._unconfirmed_command(result, is_first=is_first)
            sys.stderr.write(f"Shrinking a failure ({origin}): {summary}\nreproduce: {command}\n")
        with suppress_output():
            flakiness = "" if is_first else self.diagnose_flakiness(UNPERTURBED, None)
            result = result if flakiness else self.shrink_failure(result)
            flakiness = flakiness or self.diagnose_flakiness(result.choices.schedule, result)
        if flakiness:
            return self.report_failure(result, f"{flakiness} ({origin})", self.test.seeded_command)
        encoded = format_schedule(result.choices.schedule)
        if not isinstance(result.failure, NeverEnds):
            # Rerun with output enabled, so that pytest captures this run's prints and logs.
            rerun = self.run(parse_schedule(encoded))
            result = rerun if rerun.fails_like(result) else result
        needs_warmup = not (is_first or result.choices.preemptions or self.matches_first_run())
        command = shell.with_env_var(REPLAY_VAR, f"{EMPTY_SCHEDULE}/" * needs_warmup + encoded, self.test.command)
        return self.report_failure(result, describe_trigger(result.choices.descriptions, origin), command)

    def report_unconfirmed_failure(self, cause: str) -> BaseException | None:
        """Return the failure whose analysis `cause` interrupted, with its original schedule, or None."""
        if self._unconfirmed is None:
            return None
        result, origin, is_first = self._unconfirmed
        trigger = describe_trigger(result.choices.descriptions, origin)
        trigger += f"\nThis schedule is neither shrunk nor confirmed, because {cause} interrupted the test."
        return self.report_failure(result, trigger, self._unconfirmed_command(result, is_first=is_first))

    def _unconfirmed_command(self, result: SimulatedRunResult, *, is_first: bool) -> str:
        # The failure may depend on a process that an earlier run has warmed up.
        warmup = "" if is_first or result.choices.preemptions else f"{EMPTY_SCHEDULE}/"
        return shell.with_env_var(REPLAY_VAR, warmup + format_schedule(result.choices.schedule), self.test.command)

    def matches_first_run(self) -> bool:
        """Return whether an unperturbed run still behaves like the first, which may have filled a connection pool."""
        with suppress_output():
            rerun = self.run()
        return self.first_result is not None and rerun.event_counts == self.first_result.event_counts

    def report_failure(self, result: SimulatedRunResult, trigger: str, command: str = "") -> BaseException | None:
        """Return the run's failure with its report attached, or None if the run passed."""
        if result.failure is None:
            return None
        command = command or shell.with_env_var(REPLAY_VAR, format_schedule(result.choices.schedule), self.test.command)
        if trigger and self.pool.preempted_modules:
            trigger += f"\nThreads were preempted in: {describe_modules(self.pool.preempted_modules)}"
        return annotate_failure(result.failure, result.monitor, trigger, command, self.test)

    def shrink_failure(self, result: SimulatedRunResult) -> SimulatedRunResult:
        """Return a run that fails in the same way with as few perturbations as the shrinker can find."""
        tries, callbacks, budget = 0, 0, _replay_budget(result)

        def fails(schedule: Schedule) -> bool:
            nonlocal tries, callbacks
            if tries == MAX_SHRINK_RUNS or callbacks > 2 * MAX_CALLBACKS:
                return False
            attempt = self.run(schedule, callback_budget=budget)
            tries, callbacks = tries + 1, callbacks + attempt.callbacks
            return attempt.fails_like(result)

        schedule = result.choices.schedule
        if schedule.preemptions:
            schedule = next(filter(fails, simple_schedules(result.choices)), schedule)
        minimal = shrink(schedule, fails)
        # Confirm with the full callback budget, under which the run may terminate after all.
        confirmed = result if minimal == result.choices.schedule else self.run(minimal)
        return confirmed if confirmed.fails_like(result) else result

    def diagnose_flakiness(self, schedule: Schedule, original: SimulatedRunResult | None) -> str:
        """Replay `schedule` and explain any outcome that differs from `original` (None for a pass), or return ""."""
        replays, callbacks, padding = list[SimulatedRunResult](), 0, list[object]()
        while len(replays) < MAX_REPLAYS and callbacks <= MAX_CALLBACKS:
            # Shift the heap, so that each replay's objects get different addresses.
            padding += [object() for _ in range(7 * len(replays))]
            replays.append(self.run(schedule, callback_budget=_replay_budget(original)))
            callbacks += replays[-1].callbacks
        expected = None if original is None else type(original.failure)
        deviating = [end for end in replays if (None if end.failure is None else type(end.failure)) is not expected]
        if not deviating:
            return ""
        sets, snapshot = UnorderedSetDetector(), snapshot_globals()
        for end in [*replays, self.run(schedule, detector=sets), *([] if original is None else [original])]:
            sets.scan_traceback(end.failure)
        changed = changed_globals(snapshot, snapshot_globals())
        if changed and (len(deviating) == len(replays) or not sets.names):
            return f"State leaks between runs through {join_names(changed)}: create that state inside the test"
        cause = (
            f"the iteration order of {join_names(sets.names)}" if sets.names else "something that differs between runs"
        )
        return f"Replaying the same schedule gives a different result. The code depends on {cause}"


def _replay_budget(result: SimulatedRunResult | None) -> int | None:
    """Return a smaller callback limit if `result` did not terminate, since its replays diverge early too, or None."""
    return REPLAY_CALLBACK_BUDGET if result is not None and isinstance(result.failure, NeverEnds) else None


@contextmanager
def suppress_output() -> Iterator[None]:
    """Discard printed and logged output, which would otherwise pile up over hundreds of runs."""
    root, sink = logging.getLogger(), io.StringIO()
    handlers, root.handlers = root.handlers, []
    try:
        with redirect_stdout(sink), redirect_stderr(sink):
            yield
    finally:
        root.handlers = handlers
