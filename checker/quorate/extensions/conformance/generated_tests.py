"""Model-based test generation: pytest cases that run allowed steps on the code and attempt forbidden ones."""

import copy
from collections.abc import Callable

import pytest

from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.conformance.adapter import Adapter, NotAsTheModel, adapter_arguments, implemented_actions
from quorate.extensions.conformance.adapter_driver import AdapterDriver
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.format_steps import recent_steps
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.reasons import describe_rejection
from quorate.extensions.conformance.transition_tours import Tour, TourGenerator, format_step
from quorate.language.model import as_model_instance


def covers(adapter: type[Adapter]) -> Callable[..., None]:
    """Generate a parametrized pytest test from the state graph of an adapter's model: `test_jobs = covers(Jobs)`.

    Each pair of actions that can occur in succession gets a test case, the shortest run that ends with the pair, such
    as `test_jobs[charge(w2) after take(w1)]`. So does each kind of outcome of an action. Further cases attempt each
    action that is forbidden after another, and each step that a single `require` forbids: the code must raise an
    exception or keep its state. The observable state is compared after every step. If the model allows several
    outcomes, any of them passes.

    An action that the adapter neither implements nor hides becomes a skipped test. Raises UsageError if the adapter
    implements no action or has no `state` method.
    """
    implemented = implemented_actions(adapter)
    dfa = MonitorAutomaton(as_model_instance(adapter.model), adapter.hidden)
    tours = list(TourGenerator(dfa.model, implemented).tours())
    if not any(tour.is_allowed for tour in tours):
        raise NothingCheckedError(f"the adapter implements no action that {type(dfa.model).__name__} enables initially")
    handled = {*implemented, *adapter.hidden}
    unhandled = [
        action.name for action in dfa.model._meta.actions if action.kind != "init" and action.name not in handled
    ]
    tests = [pytest.param(tour, id=tour.name) for tour in tours]
    for name in unhandled:
        skipped = pytest.mark.skip(reason=f"{adapter.__name__} neither implements nor hides {name}")
        tests.append(pytest.param(None, id=name, marks=skipped))

    @pytest.mark.parametrize("tour", tests)
    def test(tour: Tour) -> None:
        __tracebackhide__ = True
        run_tour(tour, adapter, dfa)

    return test


def run_tour(tour: Tour, adapter: type[Adapter], dfa: MonitorAutomaton) -> None:
    """Run a tour on the code and compare states after each step. Raises NotAsTheModel at the first mismatch."""
    __tracebackhide__ = True
    driver, monitor = AdapterDriver(adapter), RuntimeMonitor(dfa)
    try:
        observed = driver.state()
        if not observed:
            raise UsageError("the adapter's state() returns no variables, so nothing would be compared")
        monitor.observe(Event(0, None, {}, observed))
        if monitor.failure is not None:
            raise NotAsTheModel(f"in the initial state, {describe_rejection(monitor.failure.reason)}")
        for number, step in enumerate(tour.steps, start=1):
            event = Event(number, step.action, adapter_arguments(step))
            if monitor.allows(event):
                _run_allowed_step(driver, event, monitor)
            elif step.state is None:
                _attempt_forbidden_step(driver, event, monitor)
            else:
                pytest.skip(f"the code took another allowed branch, on which {format_step(step)} is not enabled")
            if monitor.failure is not None:
                raise NotAsTheModel(str(monitor.trace()))
    finally:
        driver.teardown()


def _run_allowed_step(driver: AdapterDriver, event: Event, monitor: RuntimeMonitor) -> None:
    assert event.action is not None
    try:
        driver.call_action(event.action, event.arguments)
        observed = driver.state()
    except Exception as error:
        history = "".join(f"\n{line}" for line in recent_steps(monitor))
        error.add_note(f"The code raised this in {event.action}{', after these steps:' if history else ''}{history}")
        raise
    monitor.observe_with_polled_state(Event(event.line, event.action, event.arguments, observed))


def _attempt_forbidden_step(driver: AdapterDriver, event: Event, monitor: RuntimeMonitor) -> None:
    """Attempt a step that the model forbids. The code passes if it raises an exception or keeps its state."""
    assert event.action is not None
    before = copy.deepcopy(driver.state())
    try:
        driver.call_action(event.action, event.arguments)
    except Exception:  # noqa: BLE001 - any exception counts as a refusal
        return
    observed = driver.state()
    if observed != before:
        monitor.observe(Event(event.line, event.action, event.arguments, observed))
