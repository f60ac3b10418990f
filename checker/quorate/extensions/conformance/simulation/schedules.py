"""The `schedules` decorator, which runs a test under many schedules and checks its steps against a model."""

import functools
import inspect
import warnings
from collections.abc import Callable, Collection
from typing import Any, overload

from quorate.data.errors import UsageError, did_you_mean, join_names
from quorate.extensions.conformance.adapter import Adapter, require_adapter_class
from quorate.extensions.conformance.simulation.choice_sequence import DELAYS
from quorate.extensions.conformance.simulation.environment import simulated_environment
from quorate.extensions.conformance.simulation.failure_report import describe_modules
from quorate.extensions.conformance.simulation.fixtures import SCHEDULES_TEST_ATTR, bind_fixtures, isolate_monkeypatch
from quorate.extensions.conformance.simulation.network.streams import MESSAGE_FAULTS
from quorate.extensions.conformance.simulation.pytest_context import RunningTest
from quorate.extensions.conformance.simulation.schedule_search import ScheduleSearch
from quorate.extensions.conformance.simulation.sqlite_snapshots import snapshot_databases
from quorate.extensions.conformance.simulation.switch_points import NEVER_PREEMPTED, is_in_packages
from quorate.extensions.conformance.simulation.threads.existing_locks import patch_existing_locks
from quorate.extensions.conformance.simulation.threads.scheduler import TIME_LIMIT
from quorate.extensions.conformance.simulation.unsupported_apis import install_audit_hook
from quorate.extensions.conformance.simulation.watchdog import Watchdog
from quorate.host.signatures import signature_of

REQUEST = "request"
"""The name of the pytest fixture that describes the running test."""

SUPPORTED_FAULTS = (*MESSAGE_FAULTS, "crash")
"""The faults that a test can enable in addition to delays."""

Scenario = Callable[..., Any]


@overload
def schedules(
    adapter: type[Adapter] | None = ...,
    *,
    runs: int = ...,
    seed: int = ...,
    longest: float = ...,
    within: float = ...,
    faults: Collection[str] = ...,
    preempt: Collection[str] = ...,
) -> Callable[[Scenario], Callable[..., None]]: ...
@overload
def schedules(adapter: Scenario) -> Callable[..., None]: ...
def schedules(
    adapter: type[Adapter] | Scenario | None = None,
    *,
    runs: int = 300,
    seed: int = 1,
    longest: float = DELAYS[-1],
    within: float = TIME_LIMIT,
    faults: Collection[str] = (),
    preempt: Collection[str] = (),
) -> Callable[..., Any]:
    """Turn a coroutine function, or a function that uses threads, into a deterministic simulation test.

    The test runs up to `runs` times in virtual time, and the steps that it reports are checked against the model of
    `adapter`:

        @schedules(Jobs)
        async def test_a_deploy():
            ...

    Without an adapter, as `@schedules` or `@schedules(runs=50)`, the test checks only its own assertions, and reported
    steps are ignored.

    The first run is unperturbed; the others get random delays derived from `seed`. A failure is shrunk to the fewest
    perturbations that cause it, and is reported with the steps taken and a replay command. Every run must start from
    the same state, so create mutable objects inside the test.

    `longest` is the maximum injected delay, and `within` is the time limit of a run, both in virtual seconds. `faults`
    enables "loss", "duplication", "reordering" and "disconnection" for messages, and "crash" for a `Machine`.

    Threads are preempted in your code and in installed packages. `preempt` limits that to the named packages or
    modules, which may also belong to the standard library.

    The test raises `NotAsTheModel` for a step that the model forbids, `NeverEnds` for a run that does not terminate,
    and NothingCheckedError if it has a model and no run reports a step. Exceptions from the code also fail it.
    """
    bare_test = adapter if inspect.isfunction(adapter) else None
    adapter_class: Any = None if bare_test else adapter
    if adapter_class is not None:
        require_adapter_class(adapter_class)
    faults = [faults] if isinstance(faults, str) else faults
    _check_faults(faults)
    packages = [preempt] if isinstance(preempt, str) else list(preempt)
    _check_packages(packages)
    if runs < 1:
        raise UsageError(f"runs={runs} checks nothing", hint="set runs to at least 1")

    def decorate(scenario: Scenario) -> Callable[..., None]:
        @functools.wraps(scenario)
        def test(*args: Any, **fixtures: Any) -> None:
            __tracebackhide__ = True
            context = RunningTest(fixtures.get(REQUEST) if REQUEST in params else fixtures.pop(REQUEST, None))
            deferred = context.deferred_fixtures
            fixtures, undo_patches = isolate_monkeypatch(fixtures)
            bound = bind_fixtures(scenario, fixtures, deferred) if deferred else functools.partial(scenario, **fixtures)
            program = functools.partial(bound, *args)
            watchdog = Watchdog()

            def after_run() -> None:
                undo_patches()
                watchdog.raise_if_timed_out()

            search = ScheduleSearch(adapter_class, program, context, longest, within, faults, after_run, packages)
            failure = _find_failure(search, watchdog, runs, context.seed_override or seed)
            if failure is not None:
                raise failure
            for obstacle in sorted(search.pool.obstacles):
                warnings.warn(f"@schedules could not preempt threads: {obstacle}", RuntimeWarning, stacklevel=2)
            context.report_preempted(describe_modules(search.pool.preempted_modules))
            if search.dfa is not None:
                statistics = None if search.statistics is None else search.statistics.to_data(search.dfa)
                context.report(search.dfa.unused_actions, statistics)

        # Make pytest pass the `request` fixture in addition to the scenario's own.
        signature = signature_of(scenario)
        params = signature.parameters
        extra = [] if REQUEST in params else [inspect.Parameter(REQUEST, inspect.Parameter.KEYWORD_ONLY)]
        setattr(test, SCHEDULES_TEST_ATTR, True)
        test.__signature__ = signature.replace(parameters=sorted([*params.values(), *extra], key=lambda p: p.kind))  # type: ignore[attr-defined]
        return test

    return decorate if bare_test is None else decorate(bare_test)


def _find_failure(search: ScheduleSearch, watchdog: Watchdog, runs: int, seed: object) -> BaseException | None:
    """Run the search in the simulated environment. A failure takes precedence over a later timeout or Ctrl-C."""
    __tracebackhide__ = True
    install_audit_hook()
    # A run can be aborted at any point, which leaves connections open.
    ignore_leaks = warnings.catch_warnings(action="ignore", category=ResourceWarning)
    failure = None
    try:
        with (
            watchdog.watch(),
            ignore_leaks,
            patch_existing_locks(),
            snapshot_databases(),
            simulated_environment(search.clock) as repatch,
        ):
            failure = search.find_failure(runs, seed, repatch)
    except BaseException as interruption:
        if not (watchdog.has_timed_out or isinstance(interruption, KeyboardInterrupt)):
            raise
        if failure is None:
            failure = search.report_unconfirmed_failure("a timeout" if watchdog.has_timed_out else "Ctrl-C")
        if failure is None:
            raise
        if not watchdog.has_timed_out and not search.test.stop_session():
            raise interruption from failure
    return failure


def _check_faults(faults: Collection[str]) -> None:
    for fault in faults:
        if fault not in SUPPORTED_FAULTS:
            hint = did_you_mean(fault, SUPPORTED_FAULTS) or f"choose from {join_names(SUPPORTED_FAULTS)}"
            raise UsageError(f"unknown fault {fault!r}", hint=hint)


def _check_packages(packages: Collection[object]) -> None:
    for package in packages:
        if not isinstance(package, str):
            raise UsageError(f"preempt expects names, not {package!r}", hint='write preempt=["cachetools"]')
        if is_in_packages(package, NEVER_PREEMPTED):
            hint = "the simulation itself relies on that package; name the code that uses it"
            raise UsageError(f"threads cannot be preempted in {package}", hint=hint)
